// Optimistic concurrency control for a long script or command that runs in the background thread
// (PROTOCOL §16). It commits only if every item that it read is unchanged, so it takes effect as if
// it had run entirely at the moment of its commit.

import { byteText } from "../../base/bytes.js";
import type { StepItem, StepItems, StepPages } from "../../model/atomic-operation.js";
import { CacheError } from "../../model/cache-error.js";
import { groupSlice } from "../../model/data-record.js";
import {
  type Fetch,
  type FetchResult,
  fetchRequest,
  fetchResponse,
  type LongOutcome,
  type LongWrite,
} from "../../model/long-steps/messages.js";
import { unaliasEmptyKey } from "../../model/one-slot.js";
import { pageNumberIn } from "../../model/page-key.js";
import { slotOf } from "../../model/slot.js";

/** A `version` of 0 means that the key was absent. */
type Read = { readonly key: Uint8Array; readonly version: number; readonly expiresAt: number };

/** An outcome, arranged so that its commit visits each key once. */
export type Commit = {
  readonly outcome: LongOutcome;
  /** Each write with the read of its key, which is undefined for a blind write. */
  readonly writes: readonly { readonly write: LongWrite; readonly read: Read | undefined }[];
  /** The reads of keys that are not written. */
  readonly reads: readonly Read[];
  /** The reads of keys whose pages a write builds on. */
  readonly pageOwners: ReadonlyMap<LongWrite, Read>;
};

/** Items up to this size are sent with their value. */
const eagerBytesMax = 8192;
/** Of a larger one, this much is sent, which tells its type. */
const headBytes = 16;
/** A response ends with the read that exceeds this size. */
const responseBytes = 512 * 1024;

export class ReadSet {
  /** Whether an item was found changed, so that the operation has to restart. */
  hasConflict = false;
  /** Whether the operation has listed keys, and so depends on all keys of its namespace. */
  hasScanned = false;
  readonly #reads = new Map<string, Read>();

  has(key: Uint8Array): boolean {
    return this.hasScanned || this.#reads.has(byteText(unaliasEmptyKey(key)));
  }

  /** Serves the first read, and as many others as fit. @throws {CacheError} on a conflict */
  serve(requested: Uint8Array, items: StepItems): Uint8Array {
    const responses: FetchResult[] = [];
    let bytes = 0;
    const { requests, areUses } = fetchRequest.decode(requested);
    items.countLookups(true, areUses);
    for (const request of requests) {
      // Read-ahead must not fail the operation for a key that it may never use.
      const isReadAhead = responses.length > 0 && request.kind === "item";
      if (isReadAhead && slotOf(request.key) !== slotOf(items.key)) break;
      const response = this.#fetch(request, items);
      responses.push(response);
      bytes += "value" in response ? (response.value?.length ?? 0) : 0;
      if (bytes > responseBytes) break;
    }
    return fetchResponse.encode(responses);
  }

  #fetch(request: Fetch, items: StepItems): FetchResult {
    if (request.kind === "keys") {
      this.hasScanned = true;
      return { kind: "keys", ...items.keys(request.cursor, request.looks, request.pattern) };
    }
    const { key } = request;
    const item = items.get(key);
    const name = byteText(key);
    const earlier = this.#reads.get(name);
    if (earlier === undefined) {
      this.#reads.set(name, { key, version: item?.version ?? 0, expiresAt: item?.expiresAt ?? 0 });
    } else if (!isUnchanged(earlier, item)) throw this.#conflict();
    if (item === undefined) return { kind: "missing" };
    const pages = items.pages(key);
    if (request.kind !== "item") {
      const value = request.kind === "value" ? item.value : pages?.get(request.page);
      return value === undefined ? { kind: "missing" } : { kind: "contents", value };
    }
    const { version, expiresAt, bytes, frequency, tags } = item;
    const hasPages = pages !== undefined;
    const isEager = hasPages || (bytes <= eagerBytesMax && !item.isPartialRow);
    const value = isEager ? item.value : undefined;
    const hasSummary = !isEager && !item.isPartialRow;
    const summary = hasSummary
      ? { length: item.length, head: item.range(0, headBytes) }
      : undefined;
    return { kind: "item", version, expiresAt, bytes, frequency, tags, hasPages, value, summary };
  }

  /** Does the part of the commit that does not depend on the shard, in slices. */
  *prepare(outcome: LongOutcome): Generator<void, Commit> {
    const writes: Commit["writes"][number][] = [];
    const pageOwners = new Map<LongWrite, Read>();
    const written = new Set<Read | undefined>();
    for (const write of outcome.kind === "done" ? outcome.writes : []) {
      const read = this.#reads.get(byteText(write.key));
      const owner = write.pages?.of && this.#reads.get(byteText(write.pages.of));
      if (owner !== undefined) pageOwners.set(write, owner);
      written.add(read);
      if (writes.push({ write, read }) % (4 * groupSlice.items) === 0) yield;
    }
    const reads = [...this.#reads.values()].filter((read) => !written.has(read));
    return { outcome, writes, reads, pageOwners };
  }

  /**
   * Replays the operation's writes as an ordinary step, and returns its result.
   * @throws {CacheError} on a conflict, or with the operation's own error
   */
  commit({ outcome, writes, reads, pageOwners }: Commit, items: StepItems): Uint8Array {
    if (this.hasConflict) throw this.#conflict();
    for (const read of reads) this.#validate(read, items, false);
    if (outcome.kind === "error") throw new CacheError(outcome.code, outcome.message);
    if (outcome.awaits !== undefined) items.wait(outcome.awaits);
    if (outcome.allowsOverLimit) items.allowOverLimit();
    if (outcome.awaitsReplicas) items.awaitReplicas();
    // Look up the pages first, since a write may replace the item that owns them.
    const stored = new Map<LongWrite, StepPages | undefined>();
    for (const [write, owner] of pageOwners) {
      if (isExpiredWrite(write, this.#reads.get(byteText(write.key)), items)) continue;
      this.#validate(owner, items, true);
      stored.set(write, items.pages(owner.key));
    }
    for (const { write, read } of writes) {
      const isExpired = isExpiredWrite(write, read, items);
      if (read !== undefined) this.#validate(read, items, !isExpired && modifies(write));
      if (isExpired) continue;
      const { pages } = write;
      replay(
        write,
        items,
        pages && changedPages(pages, pages.of ? stored.get(write) : items.newPages()),
      );
    }
    return outcome.result;
  }

  /** @param isModified whether a write builds on the stored item or its pages */
  #validate(read: Read, items: StepItems, isModified: boolean): void {
    const item = items.get(read.key);
    if (isUnchanged(read, item)) return;
    // As in Redis, time is frozen during the operation. Otherwise an operation that reads many keys
    // with a TTL would never commit.
    const isExempt = item === undefined && hasExpired(read, items) && !isModified;
    // ⚑ long-step-validates-reads
    if (!isExempt) throw this.#conflict();
  }

  #conflict(): CacheError {
    this.hasConflict = true;
    const cause = "its keys were repeatedly invalidated or evicted while it ran";
    return new CacheError(
      "OVERLOADED",
      `a long operation was aborted and has had no effect: ${cause}; retry`,
    );
  }
}

function isUnchanged({ version, expiresAt }: Read, item: StepItem | undefined): boolean {
  return (item?.version ?? 0) === version && (item?.expiresAt ?? 0) === expiresAt;
}

function hasExpired({ expiresAt }: Read, { now }: StepItems): boolean {
  return expiresAt !== 0 && expiresAt <= now;
}

function modifies({ isDeleted, tags }: LongWrite): boolean {
  return !isDeleted && tags === undefined;
}

/** Whether the write modifies an item that has since expired, so that it can be skipped. */
function isExpiredWrite(write: LongWrite, read: Read | undefined, items: StepItems): boolean {
  if (read === undefined || write.expiresAt !== undefined) return false;
  return modifies(write) && hasExpired(read, items);
}

function replay(write: LongWrite, items: StepItems, pages: StepPages | undefined): void {
  const { key, isDeleted, value, tags, expiresAt } = write;
  if (isDeleted) items.delete(key, write.isEmptied);
  const ttl = tags === undefined ? "keep" : "none";
  if (value !== undefined) items.set(key, value, { ttl, tags: tags ?? [], pages });
  if (expiresAt === undefined) return;
  items.expire(key, expiresAt === 0 ? "none" : Math.max(1, Math.floor(expiresAt - items.now)));
}

function changedPages(
  { changes }: NonNullable<LongWrite["pages"]>,
  pages: StepPages | undefined,
): StepPages {
  if (pages === undefined)
    throw new CacheError("INTERNAL", "the pages of a large collection are missing");
  for (const change of changes) {
    const page = pageNumberIn(change.key);
    if (change.kind === "write") pages.write(page, change.value);
    else if (change.kind === "edit") pages.patch(page, change.edits);
    else pages.remove(page);
  }
  return pages;
}
