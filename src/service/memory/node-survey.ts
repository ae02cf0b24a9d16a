// One node's part of the memory report: totals and miss ratio curves of its primaries, and
// optionally a sample of their items.

import {
  bytes,
  counter,
  list,
  message,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import type { Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import { CacheError } from "../../model/cache-error.js";
import type { NamespaceId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { type SampleQuota, type Steps, sampledItem } from "../../model/statistics/item-sample.js";
import { curveCounts } from "../../model/statistics/miss-curve.js";
import { SingleSlotNamespaces } from "../single-slot-namespaces.js";
import { PacedWork } from "./paced-work.js";

const requestShape = struct({
  /** Roughly how many items to sample; 0 means none. */
  sampleSize: counter(),
  /** The namespace to sample; empty for the largest namespaces. */
  namespace: text(),
});
export type SurveyRequest = ValueOf<typeof requestShape>;
export const surveyRequest = message(requestShape);

/** A sample is sent in small parts, so that it is never encoded or decoded all at once. */
export const samplePart = message(
  struct({ namespace: counter<NamespaceId>(), items: list(sampledItem) }),
);

const survey = struct({
  usedBytes: counter(),
  heldBytes: counter(),
  namespaces: list(
    struct({
      id: counter<NamespaceId>(),
      items: counter(),
      bytes: counter(),
      curve: optional(curveCounts),
    }),
  ),
  /** Parts of the sample. Undefined means that the node rate-limited the request. */
  sample: optional(list(bytes)),
});
export type Survey = ValueOf<typeof survey>;
export const surveyResponse = message(survey);

type Totals = { items: number; bytes: number };

/** The update interval of the miss ratio curves. */
const curveUpdateMs = 1000;
const itemsPerPart = 128;
/** The size limit of a sample, however long its keys and tags are. */
const sampleBytesMax = limits.messageBytesMax / 4;
/** The items that may be examined for each sampled one, to find those of small namespaces. */
const visitsPerItem = 32;

export class NodeSurvey {
  readonly #node: NodeDriver;
  readonly #work: PacedWork<readonly Uint8Array[]>;
  #curvesUpdatedAt: Instant;

  constructor(node: NodeDriver) {
    const { ports, engine } = node.options;
    this.#node = node;
    this.#work = new PacedWork(ports.clock, node.background);
    this.#curvesUpdatedAt = ports.clock.now();
    engine.curves.advance(0);
    node.onTick((now) => {
      if (now - this.#curvesUpdatedAt < curveUpdateMs) return;
      engine.curves.advance(now - this.#curvesUpdatedAt);
      this.#curvesUpdatedAt = now;
      this.#work.expire();
    });
    node.onStop(() => this.#work.stop());
    node.calls.serve("memory", ({ payload, reply }) => {
      this.collect(surveyRequest.decode(payload), (response) =>
        reply(surveyResponse.encode(response)),
      );
    });
  }

  collect(request: SurveyRequest, respond: (survey: Survey) => void): void {
    if (request.sampleSize === 0) {
      respond(this.#surveyWith([]));
      return;
    }
    this.#work.run(
      `${request.sampleSize} ${request.namespace}`,
      this.#sample(request),
      (sample) => {
        respond(this.#surveyWith(sample instanceof CacheError ? undefined : sample));
      },
    );
  }

  #surveyWith(sample: readonly Uint8Array[] | undefined): Survey {
    const { engine } = this.#node.options;
    const curves = engine.curves.counts();
    const namespaces = [...this.#totals()].map(([id, totals]) => {
      return { id, curve: curves.get(id), ...totals };
    });
    return { usedBytes: engine.bytesUsed(), heldBytes: engine.bytesHeld(), namespaces, sample };
  }

  #primaries(): ShardDriver[] {
    return [...this.#node.shardDrivers()].filter(({ replica }) => replica.role() === "primary");
  }

  /** Returns the totals of non-empty namespaces. */
  #totals(): Map<NamespaceId, Totals> {
    const totals = new Map<NamespaceId, Totals>();
    for (const { store } of this.#primaries()) {
      for (const { namespace, items, bytes } of store.stats()) {
        if (items === 0) continue;
        const sum = totals.get(namespace) ?? { items: 0, bytes: 0 };
        totals.set(namespace, { items: sum.items + items, bytes: sum.bytes + bytes });
      }
    }
    return totals;
  }

  /**
   * The fraction of each namespace's items to sample. Half of the sample is divided evenly, half by
   * memory.
   */
  #samplingRates({ namespace, sampleSize }: SurveyRequest): Map<NamespaceId, number> {
    const selected = this.#node.state.namespaces.get(namespace)?.id;
    const largest = [...this.#totals()]
      .filter(([id]) => namespace === "" || id === selected)
      .sort((a, b) => b[1].bytes - a[1].bytes)
      .slice(0, limits.sampledNamespacesMax);
    const all = largest.reduce((sum, [, { bytes }]) => sum + bytes, 0);
    return new Map(
      largest.map(([id, { items, bytes }]) => {
        return [id, (sampleSize * (1 / largest.length + bytes / all)) / 2 / items];
      }),
    );
  }

  *#sample(request: SurveyRequest): Steps<readonly Uint8Array[]> {
    const { state, options } = this.#node;
    const rates = this.#samplingRates(request);
    const slots = new SingleSlotNamespaces(() => state.namespaces);
    const primaries = this.#primaries();
    const visitsMax = (request.sampleSize * visitsPerItem) / primaries.length;
    const parts: Uint8Array[] = [];
    let partBytes = 0;
    for (const { store, replica } of primaries) {
      if (replica.role() !== "primary") continue;
      const quotas = new Map<NamespaceId, SampleQuota>();
      for (const { namespace, items } of store.stats()) {
        const small = Math.ceil(items * (rates.get(namespace) ?? 0));
        if (small === 0) continue;
        quotas.set(namespace, { small, large: small, largest: limits.largestItemsMax });
      }
      const now = replica.shardTime(options.ports.clock.now());
      for (const [namespace, sample] of yield* store.sample({ quotas, visitsMax, now })) {
        const name = store.configOf(namespace)?.name ?? "";
        for (let at = 0; at < sample.length && partBytes < sampleBytesMax; at += itemsPerPart) {
          const items = sample.slice(at, at + itemsPerPart).map((item) => {
            const key = slots.clientKey(name, item.key);
            return { ...item, key, keyLength: item.keyLength - (item.key.length - key.length) };
          });
          const part = samplePart.encode({ namespace, items });
          parts.push(part);
          partBytes += part.length;
          yield;
        }
      }
    }
    return parts;
  }
}
