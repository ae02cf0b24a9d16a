// Tracks this node's recent invalidations until all replicas and near caches have applied them, so
// that operators can check on any node whether a purge is complete.

import { appendTo } from "../../base/maps.js";
import { counter, list, message, optional, struct, text, type ValueOf } from "../../base/schema.js";
import { after, distantPast, earlier, type Instant } from "../../base/time.js";
import { isNodeId, type NodeId, type ShardId, sequence } from "../../model/ids.js";
import {
  isShardIdReused,
  isWithin,
  lastRenumbering,
  type ShardMap,
  type SlotRange,
} from "../../model/shard-map.js";
import type { DataNode } from "../data-node.js";
import {
  type DeliveryAck,
  type DeliveryReport,
  deliveryAck,
  deliveryResponse,
  encodeRequest,
} from "./delivery-message.js";
import type { DeliveryObserver } from "./delivery-status.js";
import { acksOf, type FoldedTimes, NearTimes, SharedNames } from "./near-times.js";

/** One shard's part of an invalidation. */
const tracedPart = struct({
  shard: counter<ShardId>(),
  epoch: counter(),
  sequence: counter(),
  copies: list(deliveryAck),
});
export type TracedPart = ValueOf<typeof tracedPart>;
const tracedParts = message(list(tracedPart));

const trace = struct({
  namespace: text(),
  ageMs: counter(),
  parts: list(tracedPart),
  nearCaches: list(deliveryAck),
});
export type Trace = ValueOf<typeof trace>;

/** The id of a receipt. */
export const traceRequest = message(text());
/** The receipt's trace; undefined if this node does not have it. */
export const traceResponse = message(optional(trace));

/** An invalidation to track. */
export type TrackedInvalidation = {
  readonly namespace: string;
  readonly isKeysOnly: boolean;
  readonly isFlush: boolean;
  readonly isLocal: boolean;
  readonly startedAt: Instant;
  readonly parts: readonly (Pick<TracedPart, "shard" | "epoch" | "sequence"> & {
    readonly slots: SlotRange;
  })[];
  /** Only replicas in this region count; undefined means all replicas and near caches. */
  readonly region: string | undefined;
  /** Whether a caller waits for all of them. */
  readonly isAwaited: boolean;
  readonly deadline: Instant;
};

/** Called with the receipt's id, the missing confirmations in each shard, and the trace. */
export type ReceiptListener = (
  id: string,
  missing: ReadonlyMap<ShardId, readonly string[]>,
  trace: Pick<Trace, "parts">,
) => void;

/** The maximum numbers of receipts that a node retains, and that it tracks concurrently. */
const receiptsMax = 1000;
const trackedMax = 256;
/**
 * The timeout of a request to a primary, long enough for an unresponsive near cache to expire, and
 * the retry delay for a shard without a primary.
 */
const requestMs = 2000;
const retryMs = 100;

export class Receipts {
  readonly #node: DataNode;
  readonly #observer: DeliveryObserver;
  readonly #receipts = new Map<string, Pick<Receipt, "trace">>();
  readonly #pending = new Set<Receipt>();
  readonly #names = new SharedNames();
  #count = 0;

  constructor(node: DataNode, observer: DeliveryObserver) {
    this.#node = node;
    this.#observer = observer;
    node.calls.serve("receipt", ({ payload, reply }) => {
      const trace = this.#receipts.get(traceRequest.decode(payload))?.trace(node.clock.now());
      reply(traceResponse.encode(trace));
    });
    node.onTick((now) => {
      for (const receipt of this.#pending) this.#check(receipt, now);
      return this.#pending.size > 0 && "again";
    });
  }

  /**
   * Records and tracks an invalidation, and returns its id. Calls `done` once, with the replicas
   * and near caches of each shard that did not confirm by the deadline.
   */
  track(tracked: TrackedInvalidation, done: ReceiptListener): string {
    const id = this.#nextId();
    const receipt = new Receipt(id, tracked, done, this.#names);
    this.#store(id, receipt);
    // ⚑ callers-before-traces
    if (this.#pending.size >= trackedMax && tracked.isAwaited) this.#evictTrace();
    if (this.#pending.size >= trackedMax) this.#end(receipt);
    else {
      this.#pending.add(receipt);
      this.#check(receipt, this.#node.clock.now());
    }
    return id;
  }

  /** Records an invalidation that all replicas of all `shards` have applied. Returns its id. */
  addDelivered(delivered: Delivered, shards: ShardMap["shards"]): string {
    const id = this.#nextId();
    this.#store(id, new DeliveredReceipt(delivered, shards, this.#node.clock.now()));
    return id;
  }

  #nextId(): string {
    return this.#idOf(++this.#count);
  }

  #idOf(number: number): string {
    return `${this.#node.self}.${this.#node.bootId.slice(0, 8)}.${number}`;
  }

  #store(id: string, receipt: Pick<Receipt, "trace">): void {
    this.#receipts.set(id, receipt);
    // Finding the first key would pass over all the deleted ones.
    this.#receipts.delete(this.#idOf(this.#count - receiptsMax));
  }

  /**
   * The trace of an invalidation. Undefined if its node has dropped it or is gone, "silent" when
   * the node does not respond.
   */
  trace(
    id: string,
    deadline: Instant,
    respond: (trace: Trace | "silent" | undefined) => void,
  ): void {
    const [name = ""] = id.split(".");
    if (name === this.#node.self || !isNodeId(name)) {
      respond(this.#receipts.get(id)?.trace(this.#node.clock.now()));
      return;
    }
    const payload = traceRequest.encode(id);
    const request = {
      to: name,
      method: "receipt",
      payload,
      deadline,
      decode: traceResponse.decode,
    } as const;
    this.#node.calls.call(request, (outcome) => {
      const state = this.#node.map().nodes.get(name)?.state ?? "GONE";
      if (outcome.kind === "answered") respond(outcome.answer);
      else respond(state === "GONE" ? undefined : "silent");
    });
  }

  /** Stops tracking one invalidation without a waiting caller, to make room for another. */
  #evictTrace(): void {
    for (const receipt of this.#pending) {
      if (receipt.tracked.isAwaited) continue;
      this.#end(receipt);
      return;
    }
  }

  #end(receipt: Receipt): void {
    this.#pending.delete(receipt);
    receipt.end();
    this.#fold(receipt);
  }

  /** Compacts a receipt that has ended, unless a response may still add to its trace. */
  #fold(receipt: Receipt): void {
    if (receipt.inFlight > 0 || !this.#receipts.has(receipt.id)) return;
    this.#receipts.set(receipt.id, receipt.fold());
  }

  /** Queries the primaries for missing parts, and ends receipts that are complete or timed out. */
  #check(receipt: Receipt, now: Instant): void {
    // ⚑ receipt-follows-splits
    receipt.followSplits(this.#node.map(), now);
    if (receipt.isComplete || now >= receipt.tracked.deadline) {
      this.#end(receipt);
      return;
    }
    if (receipt.inFlight > 0 || now < receipt.nextAt) return;
    const map = this.#node.map();
    const byNode = new Map<NodeId, ShardId[]>();
    for (const shard of receipt.missing()) {
      const to = map.shards[shard]?.primary?.node;
      if (to === undefined) continue;
      appendTo(byNode, to, shard);
    }
    receipt.nextAt = after(now, retryMs);
    for (const [to, shards] of byNode) this.#query(receipt, to, shards);
  }

  #query(receipt: Receipt, to: NodeId, shards: readonly ShardId[]): void {
    const { clock, calls, self } = this.#node;
    const requestedAt = clock.now();
    const deadline = earlier(receipt.tracked.deadline, after(requestedAt, requestMs));
    const { region, isAwaited, namespace, isKeysOnly, isFlush, isLocal } = receipt.tracked;
    const request = {
      positions: receipt.positions(shards),
      region,
      isAwaited,
      namespace,
      isKeysOnly,
      isFlush,
      isLocal,
    };
    receipt.inFlight++;
    const onResponse = (report: DeliveryReport | undefined): void => {
      receipt.inFlight--;
      if (report !== undefined) receipt.addReport(to, report, requestedAt);
      // A response may arrive after the receipt has ended.
      if (this.#pending.has(receipt)) this.#check(receipt, clock.now());
      else this.#fold(receipt);
    };
    if (to === self) {
      this.#observer.observe(request, deadline, onResponse);
      return;
    }
    const payload = encodeRequest(request);
    const call = {
      to,
      method: "reach",
      payload,
      deadline,
      decode: deliveryResponse.decode,
    } as const;
    calls.call(call, (outcome) =>
      onResponse(outcome.kind === "answered" ? outcome.answer : undefined),
    );
  }
}

type Delivered = Pick<TrackedInvalidation, "namespace" | "startedAt" | "parts">;

/** Holds one number per shard, and builds the trace on demand: few traces are ever read. */
class DeliveredReceipt {
  readonly #namespace: string;
  readonly #startedAt: Instant;
  readonly #tookMs: number;
  readonly #shards: ShardMap["shards"];
  readonly #sequences: number[];

  constructor(
    { namespace, startedAt, parts }: Delivered,
    shards: ShardMap["shards"],
    now: Instant,
  ) {
    this.#namespace = namespace;
    this.#startedAt = startedAt;
    this.#tookMs = Math.ceil(now - startedAt);
    this.#shards = shards;
    this.#sequences = new Array(shards.length);
    for (const part of parts) this.#sequences[part.shard] = part.sequence;
  }

  trace(now: Instant): Trace {
    const parts = this.#shards.map(({ id, epoch, primary, backups }) => {
      const members = primary === undefined ? backups : [primary, ...backups];
      const copies = members.map(({ node }) => ({ name: node, ms: this.#tookMs }));
      return { shard: id, epoch, sequence: this.#sequences[id] ?? 0, copies };
    });
    const ageMs = Math.max(0, Math.floor(now - this.#startedAt));
    return { namespace: this.#namespace, ageMs, parts, nearCaches: [] };
  }
}

/** The trace of a tracked invalidation, without an object per shard or near cache. */
class FoldedReceipt {
  readonly #namespace: string;
  readonly #startedAt: Instant;
  readonly #parts: Uint8Array;
  readonly #nearCaches: FoldedTimes;

  constructor({ namespace, startedAt }: Delivered, parts: Trace["parts"], nearCaches: FoldedTimes) {
    this.#namespace = namespace;
    this.#startedAt = startedAt;
    // A copy does not retain the encoder's larger buffer.
    this.#parts = new Uint8Array(tracedParts.encode(parts));
    this.#nearCaches = nearCaches;
  }

  trace(now: Instant): Trace {
    return {
      namespace: this.#namespace,
      ageMs: Math.max(0, Math.floor(now - this.#startedAt)),
      parts: tracedParts.decode(this.#parts),
      nearCaches: acksOf(this.#nearCaches),
    };
  }
}

type Part = {
  readonly epoch: number;
  readonly sequence: number;
  copies: readonly DeliveryAck[];
  missing: string[] | undefined;
};

class Receipt {
  readonly id: string;
  readonly tracked: TrackedInvalidation;
  /** The number of open requests, and when the next may be sent. */
  inFlight = 0;
  nextAt: Instant;
  readonly #parts = new Map<ShardId, Part>();
  /** For shards that were split off, the shard that applied the invalidation. */
  readonly #origins = new Map<ShardId, ShardId>();
  readonly #nearCaches: NearTimes;
  /** The last merge that was handled, and when. Responses to earlier requests are ignored. */
  #renumbering = 0;
  #resubscribedAt: Instant = distantPast;
  #done: ReceiptListener | undefined;

  constructor(id: string, tracked: TrackedInvalidation, done: ReceiptListener, names: SharedNames) {
    this.id = id;
    this.#nearCaches = new NearTimes(names);
    this.tracked = tracked;
    this.nextAt = tracked.startedAt;
    this.#done = done;
    for (const part of tracked.parts) this.#trackPart(part.shard, part);
  }

  /** Extends the receipt to shards that were split off since: they have their own replicas ⚑. */
  followSplits(map: ShardMap, now: Instant): void {
    const { shards, mapVersion } = map;
    this.#followMerges(map, now);
    for (const part of this.tracked.parts) {
      const { lo, hi } = part.slots;
      const current = shards[part.shard]?.slots;
      if (part.epoch > mapVersion || (current !== undefined && isWithin(part.slots, current))) {
        this.#trackPart(part.shard, part);
        continue;
      }
      for (const { id, slots } of shards) {
        if (slots.hi < lo || hi < slots.lo) continue;
        if (this.#trackPart(id, part)) this.#origins.set(id, part.shard);
      }
    }
  }

  /** A merge renumbers the shards, so all parts must be tracked again. */
  #followMerges({ shards, mapVersion }: ShardMap, now: Instant): void {
    const isOutdated = ([id, { epoch }]: [ShardId, Part]) =>
      epoch <= mapVersion && isShardIdReused(Math.max(epoch, this.#renumbering), shards[id]);
    // ⚑ receipt-follows-merges
    if (![...this.#parts].some(isOutdated)) return;
    this.#renumbering = lastRenumbering(shards);
    this.#resubscribedAt = now;
    this.#parts.clear();
    this.#origins.clear();
  }

  /** Tracks a part for a shard. Returns false if a later sequence is already tracked. */
  #trackPart(
    shard: ShardId,
    { epoch: at, sequence: last }: TrackedInvalidation["parts"][number],
  ): boolean {
    const existing = this.#parts.get(shard);
    // With several keys of one shard, a replica that has the last one has them all.
    // ⚑ receipt-waits-for-last-key
    if (existing !== undefined && existing.sequence >= last) return false;
    this.#parts.set(shard, { epoch: at, sequence: last, copies: [], missing: undefined });
    return true;
  }

  get isComplete(): boolean {
    for (const { missing } of this.#parts.values()) if (missing?.length !== 0) return false;
    return true;
  }

  /** The shards with missing confirmations. */
  missing(): ShardId[] {
    return [...this.#parts].filter(([, { missing }]) => missing?.length !== 0).map(([id]) => id);
  }

  positions(shards: readonly ShardId[]) {
    return shards.map((shard) => ({
      shard,
      sequence: sequence(this.#parts.get(shard)?.sequence ?? 0),
    }));
  }

  /** Adds a primary's response. Its times are relative to the request. */
  addReport(from: NodeId, { shards, nearCaches }: DeliveryReport, requestedAt: Instant): void {
    if (requestedAt < this.#resubscribedAt) return;
    const offsetMs = Math.max(0, Math.ceil(requestedAt - this.tracked.startedAt));
    const withOffset = ({ name, ms }: DeliveryAck): DeliveryAck => ({
      name,
      ms: ms === undefined ? undefined : ms + offsetMs,
    });
    this.#nearCaches.add(from, nearCaches, offsetMs);
    const absent = nearCaches
      .filter(({ ms }) => ms === undefined)
      .map(({ name }) => `near cache ${name}`);
    for (const { shard, copies } of shards) {
      const part = this.#parts.get(shard);
      if (part === undefined) continue;
      const before = new Map(part.copies.map(({ name, ms }) => [name, ms]));
      part.copies = copies
        .map(withOffset)
        .map(({ name, ms }) => ({ name, ms: before.get(name) ?? ms }));
      const behind = part.copies.filter(({ ms }) => ms === undefined).map(({ name }) => name);
      part.missing = [...behind, ...absent];
    }
  }

  /** Reports the missing confirmations to the caller, at most once. */
  end(): void {
    const missing = new Map<ShardId, string[]>();
    for (const [shard, part] of this.#parts) {
      if (part.missing?.length === 0) continue;
      const origin = this.#origins.get(shard) ?? shard;
      const existing = missing.get(origin) ?? [];
      missing.set(origin, [...new Set([...existing, ...(part.missing ?? ["its primary"])])]);
    }
    this.#done?.(this.id, missing, { parts: this.#tracedParts() });
    this.#done = undefined;
  }

  fold(): FoldedReceipt {
    return new FoldedReceipt(this.tracked, this.#tracedParts(), this.#nearCaches.fold());
  }

  trace(now: Instant): Trace {
    return this.fold().trace(now);
  }

  #tracedParts(): TracedPart[] {
    return [...this.#parts].map(([shard, { epoch: at, sequence: last, copies }]) => {
      return { shard, epoch: at, sequence: last, copies };
    });
  }
}

/** The latest confirmation time; undefined if any is missing. */
function latest(times: readonly (number | undefined)[]): number | undefined {
  const measured = times.filter((ms) => ms !== undefined);
  return measured.length === times.length ? Math.max(0, ...measured) : undefined;
}

/** For each node that has applied the whole invalidation, how many milliseconds it took. */
export function appliedMsOf({ parts }: Pick<Trace, "parts">): ReadonlyMap<string, number> {
  const times = new Map<string, (number | undefined)[]>();
  for (const { name, ms } of parts.flatMap(({ copies }) => copies)) {
    times.set(name, [...(times.get(name) ?? []), ms]);
  }
  const applied = new Map<string, number>();
  for (const [name, all] of times) {
    const ms = latest(all);
    if (ms !== undefined) applied.set(name, ms);
  }
  return applied;
}
