// Lists a namespace's keys page by page. A cursor is a slot and a key hash, so it survives
// resharding. After a split or merge a range is scanned again: keys may repeat, but none is missed.
// Several shards are queried in parallel when one cannot fill a page.

import { emptyBytes } from "../base/bytes.js";
import type { Instant } from "../base/time.js";
import { CacheError } from "../model/cache-error.js";
import type { ScanReply } from "../model/data-request.js";
import { type ShardId, slot } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { ReadMode } from "../model/namespace-config.js";
import { withNamespaceTag } from "../model/one-slot.js";
import type { ShardMap } from "../model/shard-map.js";
import { scanEnd } from "../model/shard-store.js";
import { slotCount } from "../model/slot.js";
import type { Clock } from "../ports/clock.js";
import type { CacheService } from "./cache-service.js";
import type { ExecuteOptions } from "./request-context.js";
import type { SingleSlotNamespaces } from "./single-slot-namespaces.js";

export type KeyScanRequest = {
  readonly namespace: string;
  /** The cursor from the last response, or 0 to start. */
  readonly cursor: number;
  /** Roughly how many keys to return. */
  readonly count: number;
  readonly prefix: Uint8Array;
  /** See model/glob; empty means every key. */
  readonly pattern: Uint8Array;
  /** How many bytes of each value to return. */
  readonly headBytes: number;
  /** Selects the shards to scan. Defaults to all. */
  readonly includes?: (shard: ShardId) => boolean;
  /** The connection's session state, if replicas may serve the scan; see {@link ExecuteOptions}. */
  readonly readYourWrites?: ExecuteOptions["readYourWrites"];
  readonly waitsForFailover?: ExecuteOptions["waitsForFailover"];
  readonly readMode?: ReadMode | undefined;
  /** For the source Redis of an import: only keys of this type. */
  readonly type?: string | undefined;
  /** Whether to list the cluster's own keys even while an import's source is authoritative. */
  readonly isImporter?: boolean | undefined;
};

/** A page of keys. `cursor` is 0 on the last page. */
export type ScannedKeys = {
  readonly entries: ScanReply["entries"];
  readonly cursor: number;
  /** Whether all keys have the requested type, in which case their heads are omitted. */
  readonly isOfType?: boolean;
};

export type KeyScanOptions = {
  readonly cache: Pick<CacheService, "execute">;
  /** Omit if there are no single-slot namespaces. */
  readonly slots?: Pick<SingleSlotNamespaces, "homeOf">;
  readonly clock: Clock;
  readonly map: () => ShardMap;
};

/** The time after which a scan returns partial results. */
const scanMs = 20;
/** The minimum number of items that a request examines, to amortize its cost. */
const visitsMin = 64;
/** The number of shards that a scan queries concurrently. */
const concurrencyMax = 16;
const positionEnd = slotCount * scanEnd;
/** A cursor also encodes its shard's merge count, using this many distinct values. */
const mergeMarks = 64;
/** One past the highest cursor. */
export const cursorEnd = positionEnd * mergeMarks;
/** The mark of a cursor that does not continue an earlier response. */
const anyMark = mergeMarks - 1;

/** A cursor that starts at this fraction of the key space, in [0, 1). */
export function cursorAt(fraction: number): number {
  return anyMark * positionEnd + Math.floor(fraction * positionEnd);
}

export class KeyScan {
  readonly #options: KeyScanOptions;

  constructor(options: KeyScanOptions) {
    this.#options = options;
  }

  /** Calls `respond` once, by the deadline at the latest. */
  scan(
    request: KeyScanRequest,
    deadline: Instant,
    respond: (response: ScannedKeys | CacheError) => void,
  ): void {
    const home = this.#options.slots?.homeOf(request.namespace);
    if (home === undefined) {
      new Page(this.#options, { request, deadline, respond }).advance();
      return;
    }
    const { tag, slot: homeSlot } = home;
    const prefix = withNamespaceTag(tag, request.prefix);
    const pattern =
      request.pattern.length === 0 ? request.pattern : withNamespaceTag(tag, request.pattern);
    const { includes = () => true } = request;
    const isHome = (shard: ShardId): boolean =>
      this.#options.map().slotTable[homeSlot] === shard && includes(shard);
    const requested = { ...request, prefix, pattern, includes: isHome };
    const stripTag = (response: ScannedKeys | CacheError): void => {
      if (response instanceof CacheError) {
        respond(response);
        return;
      }
      const entries = response.entries.map((one) => ({
        ...one,
        key: one.key.subarray(tag.length),
      }));
      respond({ ...response, entries });
    };
    new Page(this.#options, { request: requested, deadline, respond: stripTag }).advance();
  }
}

/** Returns whether a namespace has any key. */
export function hasKeys(
  keys: Pick<KeyScan, "scan">,
  namespace: string,
  deadline: Instant,
  respond: (response: boolean | CacheError) => void,
): void {
  const allKeys = { namespace, prefix: emptyBytes, pattern: emptyBytes, headBytes: 0 };
  const scanFrom = (cursor: number): void => {
    keys.scan({ ...allKeys, cursor, count: 1 }, deadline, (response) => {
      if (response instanceof CacheError) respond(response);
      else if (response.entries.length > 0 || response.cursor === 0)
        respond(response.entries.length > 0);
      else scanFrom(response.cursor);
    });
  };
  scanFrom(0);
}

type Call = {
  readonly request: KeyScanRequest;
  readonly deadline: Instant;
  readonly respond: (response: ScannedKeys | CacheError) => void;
};

type MarkedReply = ScanReply & { readonly mark: number };

/** A response being assembled. */
class Page {
  readonly #options: KeyScanOptions;
  readonly #call: Call;
  readonly #startedAt: Instant;
  readonly #visits: number;
  readonly #entries: ScanReply["entries"][number][] = [];
  /** The scan position: a slot, and a key hash within its shard. */
  #slot: number;
  #hash: number;
  /** The merge mark of the shard that the hash refers to. */
  #mark: number;
  /** Replies by starting slot; undefined while the request is in flight. */
  readonly #replies = new Map<number, MarkedReply | CacheError | undefined>();
  #scanned = 0;
  /** The number of fully scanned shards, and how many to query concurrently. */
  #shardsDone = 0;
  #concurrency = 1;
  #isRunning = false;
  #isDone = false;

  constructor(options: KeyScanOptions, call: Call) {
    const { cursor, count } = call.request;
    this.#options = options;
    this.#call = call;
    this.#startedAt = options.clock.now();
    this.#visits = Math.min(limits.scanVisitsMax, Math.max(count, visitsMin));
    this.#slot = Math.floor((cursor % positionEnd) / scanEnd);
    this.#mark = Math.floor(cursor / positionEnd);
    this.#hash = cursor % scanEnd;
  }

  /** Consumes the available responses in slot order, and requests more. */
  advance(): void {
    // Local replies arrive synchronously, so guard against reentry.
    if (this.#isRunning || this.#isDone) return;
    this.#isRunning = true;
    while (!this.#isDone && this.#step());
    this.#isRunning = false;
  }

  /** Returns false if the next response is still in flight. */
  #step(): boolean {
    const { request } = this.#call;
    const slot = this.#nextIncluded(this.#slot);
    if (slot !== this.#slot) this.#seek(slot, 0);
    if (slot >= slotCount) return this.#finish({ entries: this.#entries, cursor: 0 });
    const reply = this.#replies.get(slot);
    const isOverdue =
      reply === undefined &&
      this.#scanned >= request.count &&
      this.#options.clock.now() - this.#startedAt > scanMs;
    if (this.#entries.length >= request.count || isOverdue) {
      return this.#finish({ entries: this.#entries, cursor: this.#cursor() });
    }
    if (reply !== undefined) return this.#consume(reply);
    this.#queryFrom(slot);
    return this.#replies.get(slot) !== undefined;
  }

  #consume(reply: MarkedReply | CacheError): boolean {
    this.#replies.delete(this.#slot);
    if (reply instanceof CacheError) return this.#finish(reply);
    for (const one of reply.entries) this.#entries.push(one);
    this.#scanned += this.#visits;
    if (reply.cursor < scanEnd) {
      this.#hash = reply.cursor;
      this.#mark = reply.mark;
      return true;
    }
    this.#shardsDone++;
    this.#seek(reply.slots.hi + 1, 0);
    // Shards after the end of the page would be read needlessly.
    const missing = this.#call.request.count - this.#entries.length;
    const estimatedShards = Math.ceil(
      (missing * this.#shardsDone) / Math.max(1, this.#entries.length),
    );
    this.#concurrency = Math.max(
      1,
      Math.min(2 * this.#concurrency, concurrencyMax, estimatedShards),
    );
    return true;
  }

  #cursor(): number {
    const position = this.#slot * scanEnd + this.#hash;
    // The first shard restarts, but a cursor of 0 would mean that the scan is complete.
    if (position === 0) return positionEnd;
    return (this.#hash === 0 ? 0 : this.#mark) * positionEnd + position;
  }

  #seek(slot: number, hash: number): void {
    this.#slot = slot;
    this.#hash = hash;
  }

  #finish(response: ScannedKeys | CacheError): false {
    this.#isDone = true;
    this.#call.respond(response);
    return false;
  }

  /** Queries a slot's shard and the next few shards, unless they were already queried. */
  #queryFrom(first: number): void {
    const { shards, slotTable } = this.#options.map();
    let hash = this.#hash;
    for (let at = first, left = this.#concurrency; at < slotCount && left > 0; left--) {
      if (!this.#replies.has(at)) this.#query(at, hash);
      hash = 0;
      const next = (shards[slotTable[at] ?? -1]?.slots.hi ?? slotCount) + 1;
      at = this.#nextIncluded(next);
    }
  }

  /** The first slot at or after `from` whose shard is included. */
  #nextIncluded(from: number): number {
    const { includes } = this.#call.request;
    const { shards, slotTable } = this.#options.map();
    let at = from;
    while (includes !== undefined && at < slotCount) {
      const shard = shards[slotTable[at] ?? -1];
      if (shard === undefined || includes(shard.id)) break;
      at = shard.slots.hi + 1;
    }
    return at;
  }

  #query(at: number, hash: number): void {
    const { namespace, prefix, pattern, headBytes, readYourWrites, readMode } = this.#call.request;
    const { shards, slotTable } = this.#options.map();
    const shard = shards[slotTable[at] ?? -1];
    const mark = shard?.merge === undefined ? 0 : 1 + (shard.merge.count % (anyMark - 1));
    // Keys from the other merged shard may sort before the cursor's hash.
    // ⚑ merged-is-listed-again
    const cursor = this.#mark === mark || this.#mark === anyMark ? hash : 0;
    const range = { slot: slot(at), cursor, looks: this.#visits };
    const filter = { namespace, prefix, pattern, headBytes, readMode };
    const request = { kind: "scan", ...filter, ...range } as const;
    const { deadline } = this.#call;
    const { waitsForFailover } = this.#call.request;
    const options = { deadline, mayForward: true, epoch: 0, readYourWrites, waitsForFailover };
    this.#replies.set(at, undefined);
    this.#options.cache.execute(request, options, (executed) => {
      if (!executed.ok) this.#replies.set(at, executed.error);
      else if (executed.reply.kind === "scan") {
        const { reply } = executed;
        const isMergedSince = cursor > 0 && reply.slots.hi > (shard?.slots.hi ?? slotCount);
        // A nearby replica may not have merged yet, so its position does not apply to the other
        // part.
        const isPreMerge = shard?.merge !== undefined && reply.fence.epoch <= shard.merge.epoch;
        const next = { mark: isPreMerge ? 0 : mark, cursor: isMergedSince ? 0 : reply.cursor };
        this.#replies.set(at, { ...reply, ...next });
      } else {
        const text = "unexpected response to a scan";
        this.#replies.set(at, new CacheError("INTERNAL", text));
      }
      this.advance();
    });
  }
}
