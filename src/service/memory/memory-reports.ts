// Combines the memory statistics of all nodes into a report of memory usage and of the predicted
// hit ratio at other sizes.

import { DecodeError } from "../../base/binary.js";
import { toHex } from "../../base/bytes.js";
import { after, earlier, type Instant } from "../../base/time.js";
import { retainedBytesOf, sizeRefusal } from "../../core/control/commands/move-memory.js";
import type { ControlState, NamespaceRecord } from "../../core/control/state/control-state.js";
import { memberCount } from "../../core/control/state/registry.js";
import type { NodeDriver } from "../../driver/node.js";
import { unknownNamespace } from "../../driver/shard/refusals.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type { NamespaceId, NodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { SampledItem, Steps } from "../../model/statistics/item-sample.js";
import type {
  MemoryContents,
  MemoryReport,
  NamespaceMemory,
} from "../../model/statistics/memory-report.js";
import {
  type CurveCounts,
  curveScales,
  type MissCurve,
  missCurveOf,
  sampledReadsMin,
} from "../../model/statistics/miss-curve.js";
import type { AdminService } from "../admin/admin-service.js";
import { flagIfUnconfirmed, type StateAge } from "../admin/control-reader.js";
import { queryNodes } from "../admin/query-nodes.js";
import { adviceFor, type MemoryCandidate } from "./advice.js";
import { contentsOf } from "./contents.js";
import {
  NodeSurvey,
  type Survey,
  type SurveyRequest,
  samplePart,
  surveyRequest,
  surveyResponse,
} from "./node-survey.js";
import { PacedWork } from "./paced-work.js";

export type MemoryRequest = {
  /** Empty means all. */
  readonly namespace: string;
  /** Restricts the contents to keys with this prefix. Requires a namespace. */
  readonly prefix: Uint8Array;
};

export type MemoryResponse = MemoryReport & { readonly asOf: StateAge };

type Surveys = { readonly byNode: ReadonlyMap<NodeId, Survey>; readonly silent: readonly NodeId[] };

/** A namespace's totals across all nodes. `curve` may be based on too few reads. */
type NamespaceTotals = {
  readonly record: NamespaceRecord;
  readonly items: number;
  readonly bytes: number;
  readonly curve: MissCurve | undefined;
};

type Contents = ReadonlyMap<NamespaceId, MemoryContents>;

/** The total sample size across all nodes, which makes shares accurate to one percentage point. */
const sampleSize = 10_000;
/** The response timeout for other nodes. */
const timeoutMs = 10_000;

export class MemoryReports {
  readonly #node: NodeDriver;
  readonly #admin: Pick<AdminService, "read">;
  readonly #survey: NodeSurvey;
  readonly #work: PacedWork<Contents>;

  constructor(parts: { readonly node: NodeDriver; readonly admin: Pick<AdminService, "read"> }) {
    this.#node = parts.node;
    this.#admin = parts.admin;
    this.#survey = new NodeSurvey(parts.node);
    this.#work = new PacedWork(parts.node.options.ports.clock, parts.node.background);
    parts.node.onStop(() => this.#work.stop());
  }

  /** Totals and curves are current. Contents may be up to a few minutes old. */
  query(
    request: MemoryRequest,
    deadline: Instant,
    respond: (response: MemoryResponse | CacheError) => void,
  ): void {
    this.#admin.read(deadline, (state, asOf) => {
      const refusal = requestError(request, state);
      if (refusal !== undefined) {
        respond(flagIfUnconfirmed(refusal, asOf));
        return;
      }
      const { namespace, prefix } = request;
      const name = `${namespace} ${toHex(prefix)}`;
      const recent = this.#work.cachedResult(name);
      const size = recent === undefined ? Math.ceil(sampleSize / memberCount(state.nodes)) : 0;
      this.#queryAll(state, { namespace, sampleSize: size }, deadline, (surveys) => {
        const measured = measure(state, surveys);
        const finish = (contents: Contents | CacheError): void => {
          if (contents instanceof CacheError) respond(contents);
          else respond({ asOf, ...reportOf({ state, surveys, measured, contents, namespace }) });
        };
        const busy = [...surveys.byNode].find(([, { sample }]) => sample === undefined)?.[0];
        if (recent !== undefined) finish(recent);
        else if (busy === undefined)
          this.#work.run(name, groupSamples(surveys, measured, prefix), finish);
        else {
          const text = `memory sampling on ${busy} is rate limited; retry in a few minutes`;
          finish(new CacheError("OVERLOADED", text));
        }
      });
    });
  }

  /** The namespaces whose sizes may change. There are none unless all nodes respond. */
  candidates(
    deadline: Instant,
    respond: (candidates: readonly MemoryCandidate[], state: ControlState) => void,
  ): void {
    this.#admin.read(deadline, (state) => {
      this.#queryAll(state, { namespace: "", sampleSize: 0 }, deadline, (surveys) => {
        respond(candidatesOf(state, surveys, measure(state, surveys)), state);
      });
    });
  }

  #queryAll(
    state: ControlState,
    request: SurveyRequest,
    deadline: Instant,
    respond: (surveys: Surveys) => void,
  ): void {
    const { self, calls, options } = this.#node;
    const primaries = new Set(state.shards.map(({ primary }) => primary?.node));
    // A node that is down and has no primaries would only delay the report.
    const others = [...state.nodes.values()]
      .filter(({ id, state }) => id !== self && (state === "ACTIVE" || primaries.has(id)))
      .map(({ id }) => id);
    const now = options.ports.clock.now();
    const call = {
      method: "memory",
      payload: surveyRequest.encode(request),
      deadline: earlier(after(now, (deadline - now) / 2), after(now, timeoutMs)),
      decode: surveyResponse.decode,
    } as const;
    const byNode = new Map<NodeId, Survey>();
    let silent: readonly NodeId[] | undefined;
    const finish = (): void => {
      if (silent !== undefined && byNode.has(self)) respond({ byNode, silent });
    };
    queryNodes(calls, others, call, {
      onResponse: (from, survey) => byNode.set(from, survey),
      done: (nodes) => {
        silent = nodes;
        finish();
      },
    });
    this.#survey.collect(request, (survey) => {
      byNode.set(self, survey);
      finish();
    });
  }
}

function requestError(request: MemoryRequest, state: ControlState): CacheError | undefined {
  const { namespace, prefix } = request;
  if (namespace !== "" && !state.namespaces.has(namespace)) {
    return unknownNamespace(namespace.slice(0, 200));
  }
  if (namespace === "" && prefix.length > 0) {
    return invalid("filtering by key prefix requires a namespace");
  }
  if (prefix.length <= limits.sampledKeyBytesMax / 2) return undefined;
  const text = `key prefix has ${prefix.length} bytes; limit: ${limits.sampledKeyBytesMax / 2}`;
  return invalid(text);
}

function measure(state: ControlState, { byNode }: Surveys): NamespaceTotals[] {
  const rows = new Map<NamespaceId, Survey["namespaces"][number][]>();
  for (const { namespaces } of byNode.values()) {
    for (const row of namespaces) rows.set(row.id, [...(rows.get(row.id) ?? []), row]);
  }
  return [...state.namespaces.values()].map((record) => {
    const parts = rows.get(record.id) ?? [];
    const counts = parts.map(({ curve }) => curve);
    // Counts are usable only if they come from all nodes and were taken at the current size.
    const isCurrent = (one: CurveCounts | undefined): one is CurveCounts =>
      one?.maxBytes === record.config.maxBytes;
    return {
      record,
      items: parts.reduce((sum, { items }) => sum + items, 0),
      bytes: parts.reduce((sum, { bytes }) => sum + bytes, 0),
      curve: counts.every(isCurrent) ? missCurveOf(counts) : undefined,
    };
  });
}

function reliableCurve(curve: MissCurve | undefined): MissCurve | undefined {
  return curve !== undefined && curve.sampledReads >= sampledReadsMin ? curve : undefined;
}

function candidatesOf(
  state: ControlState,
  { silent }: Surveys,
  measured: readonly NamespaceTotals[],
): MemoryCandidate[] {
  if (silent.length > 0) return [];
  return measured
    .filter(({ record }) => sizeRefusal(record, state.namespaces) === undefined)
    .map(({ record: { name, config }, bytes, curve }) => {
      const { maxBytes } = config;
      return {
        name,
        maxBytes,
        bytes,
        curve: reliableCurve(curve),
        minBytes: retainedBytesOf(config),
      };
    });
}

function* groupSamples(
  { byNode }: Surveys,
  measured: readonly NamespaceTotals[],
  prefix: Uint8Array,
): Steps<Contents> {
  const samples = new Map<NamespaceId, SampledItem[]>();
  for (const { sample = [] } of byNode.values()) {
    for (const part of sample) {
      yield;
      try {
        const { namespace, items } = samplePart.decode(part);
        const all = samples.get(namespace) ?? [];
        all.push(...items);
        samples.set(namespace, all);
      } catch (error) {
        // If a peer's part is corrupt, the rest of the sample represents it.
        if (!(error instanceof DecodeError)) throw error;
      }
    }
  }
  const contents = new Map<NamespaceId, MemoryContents>();
  for (const { record, items, bytes } of measured) {
    const sample = samples.get(record.id);
    if (sample === undefined) continue;
    contents.set(record.id, yield* contentsOf(sample, { items, bytes, prefix }));
  }
  return contents;
}

function reportOf(parts: {
  readonly state: ControlState;
  readonly surveys: Surveys;
  readonly measured: readonly NamespaceTotals[];
  readonly contents: Contents;
  readonly namespace: string;
}): MemoryReport {
  const { state, surveys, measured, contents, namespace } = parts;
  const isSelected = (name: string): boolean => namespace === "" || name === namespace;
  const nodes = [...surveys.byNode].map(([node, { usedBytes, heldBytes }]) => {
    return { node, usedBytes, heldBytes, memoryBytes: state.nodes.get(node)?.memoryBytes ?? 0 };
  });
  return {
    namespaces: measured
      .filter(({ record }) => isSelected(record.name))
      .sort((a, b) => b.bytes - a.bytes)
      .map((one) => memoryOf(one, one.items === 0 ? undefined : contents.get(one.record.id))),
    advice: adviceFor(
      candidatesOf(state, surveys, measured),
      (from, to) => isSelected(from) || isSelected(to),
    ),
    nodes: nodes.sort((a, b) => (a.node < b.node ? -1 : 1)),
    silentNodes: surveys.silent,
  };
}

function memoryOf(
  measured: NamespaceTotals,
  contents: MemoryContents | undefined,
): NamespaceMemory {
  const { record, items, bytes } = measured;
  const { maxBytes } = record.config;
  const { observedMs = 0, sampledReads = 0, readsPerSecond = 0 } = measured.curve ?? {};
  const curve = (reliableCurve(measured.curve)?.missesPerSecond ?? []).map(
    (missesPerSecond, at) => ({
      maxBytes: Math.round(maxBytes * (curveScales[at] ?? 0)),
      hitRatio: 1 - missesPerSecond / readsPerSecond,
      missesPerSecond,
    }),
  );
  const basis = { observedMs: Math.round(observedMs), sampledReads: Math.max(0, sampledReads) };
  return { namespace: record.name, maxBytes, items, bytes, contents, curve, ...basis };
}
