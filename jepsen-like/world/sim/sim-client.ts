// A simulated client. It runs one operation at a time, retries it with the same request ID until it
// completes or times out, and records it in the history.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import type {
  Action,
  Ending,
  History,
  Operation,
  Result,
} from "../../../src/drill/history/history.js";
import type { DataReply, DataRequest, RequestIdentity } from "../../../src/model/data-request.js";
import { clientId, type NodeId } from "../../../src/model/ids.js";
import type { ShardMap } from "../../../src/model/shard-map.js";
import { slotOf } from "../../../src/model/slot.js";
import type { ReceiptPart } from "../../../src/service/invalidation/receipt-part.js";
import type { EventCounts } from "./facts.js";
import type { Scheduler } from "./scheduler.js";
import type { Attempt, SimListener, SimRequest } from "./sim-listener.js";
import type { SimNetwork } from "./sim-network.js";

/** A client's next operation, as its workload decides. */
export type Intent = {
  readonly namespace: string;
  readonly key: string;
  readonly action: Action;
  readonly insync: boolean;
  readonly linearizable: boolean;
  readonly tags: readonly string[];
  /** Whether the client gives the mutation an identity, and so may repeat it. */
  readonly identified: boolean;
  /** See {@link Operation}. Other deletes are sent without an identity. */
  readonly deduplicated?: boolean;
  /** For `cas`: the version that was read. */
  readonly fromVersion: number;
  /** The write concern of the request, if it differs from the namespace's. */
  readonly concern: "async" | "insync" | undefined;
  /** Whether the client times out its first attempts early, to force retries. */
  readonly hasty?: boolean;
};

/** Chooses intents, and gets their results. */
export type Workload = {
  next(random: Random): Intent;
  ended(operation: Operation, intent: Intent): void;
};

export type SimClientOptions = {
  readonly id: number;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly listener: SimListener;
  readonly network: Pick<SimNetwork, "lossReports">;
  readonly nodes: readonly NodeId[];
  readonly history: History;
  readonly workload: Workload;
  /** Longest pause between two operations, in true milliseconds. */
  readonly thinkMsMax: number;
  /** Whether it routes directly to primaries by its own map, which may be stale. */
  readonly routes: boolean;
  readonly facts: EventCounts;
};

const operationMs = 3000;
const retryPauseMs = 40;
/** The number of attempts that a `hasty` operation abandons early, and their maximum timeout. */
const hastyAttempts = 2;
const hastyMsMax = 4;

export class SimClient {
  readonly #options: SimClientOptions;
  #requestSeq = 0;
  #ackedUpTo = 0;
  #stopped = false;
  #busy = false;
  /** The first node to contact; the next ones follow in turn when one does not respond. */
  #preferredNode = 0;
  #map: ShardMap | undefined;
  /** The first map that it ever had. */
  #oldestMap: ShardMap | undefined;

  constructor(options: SimClientOptions) {
    this.#options = options;
    this.#preferredNode = options.random.between(0, options.nodes.length - 1);
  }

  /** Whether an operation is in progress. */
  get busy(): boolean {
    return this.#busy;
  }

  /** Begins with the first operation after a pause. */
  start(): void {
    this.#stopped = false;
    if (this.#options.routes) this.#refreshMap(() => this.#think());
    else this.#think();
  }

  /** Continues with the oldest map that it ever had; false when it has no older one. */
  regressMap(): boolean {
    const isOlder = this.#map !== undefined && this.#map !== this.#oldestMap;
    if (isOlder) this.#map = this.#oldestMap;
    return isOlder;
  }

  /** Finishes its current operation and begins no more. */
  stop(): void {
    this.#stopped = true;
  }

  /**
   * Runs one operation outside the workload; `done` gets its result.
   * @param only the node that all attempts go to
   */
  perform(intent: Intent, done: (operation: Operation) => void, only?: NodeId): void {
    this.#busy = true;
    const { scheduler, history, network, id } = this.#options;
    const reportsBefore = network.lossReports;
    const { namespace, key, action, insync, linearizable } = intent;
    const invokedAt = scheduler.now;
    const started = { client: id, namespace, key, action, insync, linearizable, invokedAt };
    const operation = history.begin({ deduplicated: intent.deduplicated, ...started });
    const run: Run = {
      operation,
      intent,
      only,
      identity: this.#identityFor(intent),
      deadline: invokedAt + operationMs,
      uncertain: false,
      done: (ended) => {
        // A node that forwarded it may have sent it again after each report.
        if (action.f === "delete" && run.identity === undefined)
          ended.attempts += network.lossReports - reportsBefore;
        this.#busy = false;
        done(ended);
      },
    };
    this.#attempt(run);
  }

  #think(): void {
    const { scheduler, random, workload, thinkMsMax } = this.#options;
    scheduler.after(random.float() * thinkMsMax, () => {
      if (this.#stopped || this.#busy) return;
      const intent = workload.next(random);
      this.perform(intent, (operation) => {
        workload.ended(operation, intent);
        this.#think();
      });
    });
  }

  #identityFor(intent: Intent): RequestIdentity | undefined {
    const { f } = intent.action;
    if (!intent.identified || !(hasIdentity(f) || intent.deduplicated)) return undefined;
    this.#requestSeq++;
    const { id, random } = this.#options;
    // A client may report its acknowledged requests late, but never too many.
    if (random.chance(0.7)) this.#ackedUpTo = this.#requestSeq - 1;
    return {
      clientId: clientId(`client-${id}`),
      requestSeq: this.#requestSeq,
      ackedUpTo: this.#ackedUpTo,
    };
  }

  #attempt(run: Run): void {
    const { scheduler, random, listener, nodes, routes } = this.#options;
    const { operation } = run;
    operation.attempts++;
    if (random.chance(0.3)) this.#preferredNode = random.between(0, nodes.length - 1);
    const owner = routes && run.only === undefined ? this.#ownerOf(run) : undefined;
    const node = run.only ?? owner?.node ?? nodes[this.#preferredNode];
    if (node === undefined) return;
    const left = run.deadline - scheduler.now;
    const hasShortTimeout = run.intent.hasty === true && operation.attempts <= hastyAttempts;
    const timeout = hasShortTimeout ? random.float() * hastyMsMax : 200 + random.float() * 1500;
    const timeoutMs = Math.min(left, timeout);
    listener.ask(node, queryOf(run, owner?.epoch ?? 0), timeoutMs, (attempt) => {
      this.#onAttemptEnd(run, attempt);
    });
  }

  /** The key's primary by this client's map. */
  #ownerOf({ intent }: Run): { readonly node: NodeId; readonly epoch: number } | undefined {
    const map = this.#map;
    if (map === undefined || intent.key === "") return undefined;
    const shard = map.shards[map.slotTable[slotOf(utf8(intent.key))] ?? -1];
    if (shard?.primary === undefined) return undefined;
    return { node: shard.primary.node, epoch: shard.epoch };
  }

  /** Asks some node for its map; ignores one that is older than this client's. */
  #refreshMap(done: () => void): void {
    const { listener, random, nodes } = this.#options;
    listener.ask(random.pick(nodes), { kind: "map" }, 100, (attempt) => {
      if (attempt.kind === "map" && attempt.map.mapVersion >= (this.#map?.mapVersion ?? 0)) {
        this.#map = attempt.map;
        this.#oldestMap ??= attempt.map;
      }
      done();
    });
  }

  #onAttemptEnd(run: Run, attempt: Attempt): void {
    switch (attempt.kind) {
      case "reply":
        this.#finish(run, "ok", responseOf(attempt.reply));
        return;
      case "receipt":
        if (attempt.complete) this.#finish(run, "ok", receiptResult(attempt.parts));
        else this.#retry(run, true, "incomplete receipt");
        return;
      case "error":
        run.operation.error = attempt.error.code;
        if (/^(?:WRONG_OWNER|STALE_EPOCH)$/.test(attempt.error.code))
          this.#options.facts.redirects++;
        this.#onError(run, attempt.error.outcome === "indeterminate", attempt.error.retryable);
        return;
      case "unreachable":
        this.#retry(run, false, "unreachable");
        return;
      case "lost":
        this.#retry(run, true, "lost");
        return;
      case "flushed":
        this.#finish(run, "ok", emptyResult);
        return;
      case "map":
      case "replied":
        return;
    }
  }

  #onError(run: Run, uncertain: boolean, retryable: boolean): void {
    if (retryable) this.#retry(run, uncertain, run.operation.error);
    else this.#finish(run, uncertain || run.uncertain ? "info" : "fail", undefined);
  }

  #retry(run: Run, uncertain: boolean, reason: string): void {
    const { scheduler, random, nodes } = this.#options;
    run.operation.error = reason;
    run.uncertain ||= uncertain;
    this.#preferredNode = (this.#preferredNode + 1) % nodes.length;
    const pause = random.float() * retryPauseMs;
    const mayRepeat = !uncertain || isRepeatable(run);
    if (!mayRepeat || scheduler.now + pause >= run.deadline) {
      this.#finish(run, run.uncertain ? "info" : "fail", undefined);
      return;
    }
    scheduler.after(pause, () => {
      if (this.#options.routes) this.#refreshMap(() => this.#attempt(run));
      else this.#attempt(run);
    });
  }

  #finish(run: Run, ending: Ending, answer: Result | undefined): void {
    const { operation } = run;
    operation.ending = ending;
    operation.answer = answer;
    if (ending !== "info") operation.endedAt = this.#options.scheduler.now;
    run.done(operation);
  }
}

type Run = {
  readonly operation: Operation;
  readonly intent: Intent;
  readonly only: NodeId | undefined;
  readonly identity: RequestIdentity | undefined;
  readonly deadline: number;
  /** Whether some attempt may have taken effect. */
  uncertain: boolean;
  readonly done: (operation: Operation) => void;
};

/** Whether it may be sent again although it may have taken effect. */
function isRepeatable({ intent, identity }: Run): boolean {
  return identity !== undefined || !hasIdentity(intent.action.f);
}

/** Whether an operation must not take effect twice, so that it needs an identity. */
function hasIdentity(f: Action["f"]): boolean {
  return f === "set" || f === "add" || f === "cas" || f === "increment";
}

function queryOf({ intent, identity }: Run, epoch: number): SimRequest {
  const { action, namespace, tags } = intent;
  if (action.f === "flush") return { kind: "flush", namespace };
  if (action.f === "invalidate") {
    const wholeNamespace = action.tag === "";
    return {
      kind: "invalidate",
      namespace,
      tags: wholeNamespace ? [] : [action.tag],
      wholeNamespace,
      wait: action.everywhere ? "ALL" : "IN_SYNC",
    };
  }
  return { kind: "data", epoch, request: requestOf(intent, identity, tags) };
}

function requestOf(
  intent: Intent,
  identity: RequestIdentity | undefined,
  tags: readonly string[],
): DataRequest {
  const { action, namespace, linearizable, concern } = intent;
  const key = utf8(intent.key);
  switch (action.f) {
    case "get":
      return { kind: "get", namespace, key, readMode: linearizable ? "linearizable" : "any" };
    case "delete":
    case "invalidate":
    case "flush":
      return { kind: "delete", namespace, key, ...(identity && { identity }) };
    case "increment":
      return {
        kind: "increment",
        namespace,
        key,
        delta: action.delta,
        initial: 0,
        ttl: "none",
        writeConcern: concern,
        identity,
      };
    default:
      return {
        kind: "set",
        namespace,
        key,
        value: utf8(action.value),
        ttl: (action.f === "set" ? action.ttlMs : undefined) ?? "none",
        ttlJitterPct: undefined,
        tags,
        graceMs: undefined,
        condition:
          action.f === "add"
            ? { kind: "if-absent" }
            : action.f === "cas"
              ? { kind: "if-version", version: intent.fromVersion }
              : { kind: "none" },
        writeConcern: concern,
        loadStamp: undefined,
        identity,
      };
  }
}

function responseOf(reply: DataReply): Result {
  const { shard, epoch, sequence } = reply.fence;
  const fence = { shard, epoch, sequence };
  switch (reply.kind) {
    case "get": {
      const value = reply.status === "HIT" ? fromUtf8(reply.value) : undefined;
      return { value, version: reply.version, ...fence };
    }
    case "set":
      return { stored: reply.status === "STORED", version: reply.version, ...fence };
    case "increment":
      return { value: String(reply.value), version: reply.version, ...fence };
    case "fill":
      return { stored: reply.status === "STORED", version: reply.version, ...fence };
    case "delete":
    case "touch":
    case "invalidate":
    case "step":
    case "scan":
    case "behind":
    case "refused":
      return { version: 0, ...fence };
  }
}

const emptyResult: Result = { version: 0, sequence: 0, shard: -1, epoch: 0 };

function receiptResult(parts: readonly ReceiptPart[]): Result {
  return {
    ...emptyResult,
    parts: parts.map(({ shard, sequence, slots }) => ({ shard, sequence, slots })),
  };
}
