// Optimistic concurrency control for a long script or command that runs in the background thread
// (PROTOCOL §16). It commits only if every item that it read is unchanged, so it takes effect as if
// it had run entirely at the moment of its commit.

import { byteText } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import {
  type Fetch,
  type Fetched,
  fetchRequest,
  fetchResponse,
  type LongOutcome,
  type LongWrite,
} from "../../model/long-steps/messages.js";
import { withoutAlias } from "../../model/one-slot.js";
import { pageNumberIn } from "../../model/page-key.js";
import { slotOf } from "../../model/slot.js";
import type { StepItem, StepItems, StepPages } from "../../model/step.js";

/** `version` 0 = the key was absent. */
type Read = { readonly key: Uint8Array; readonly version: number; readonly expiresAt: number };

/** Items up to this size are sent with their value. */
const eagerBytesMax = 8192;
/** A response ends with the read that exceeds this size. */
const responseBytes = 512 * 1024;

export class ReadSet {
  /** Whether an item was found changed, so that the operation has to restart. */
  hasConflict = false;
  /** Whether the operation has listed keys, and so depends on all keys of its namespace. */
  hasScanned = false;
  readonly #reads = new Map<string, Read>();

  has(key: Uint8Array): boolean {
    return this.hasScanned || this.#reads.has(byteText(withoutAlias(key)));
  }

  /** Serves the first read, and as many others as fit. @throws {CacheError} on a conflict */
  serve(asked: Uint8Array, items: StepItems): Uint8Array {
    const responses: Fetched[] = [];
    let bytes = 0;
    for (const request of fetchRequest.decode(asked)) {
      // Read-ahead must not fail the operation for a key that it may never use.
      const isAhead = responses.length > 0 && request.kind === "item";
      if (isAhead && slotOf(request.key) !== slotOf(items.key)) break;
      const response = this.#fetch(request, items);
      responses.push(response);
      bytes += "value" in response ? (response.value?.length ?? 0) : 0;
      if (bytes > responseBytes) break;
    }
    return fetchResponse.encode(responses);
  }

  #fetch(request: Fetch, items: StepItems): Fetched {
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
    const { version, expiresAt, bytes, frequency } = item;
    const hasPages = pages !== undefined;
    const value = hasPages || bytes <= eagerBytesMax ? item.value : undefined;
    return { kind: "item", version, expiresAt, bytes, frequency, hasPages, value };
  }

  /**
   * Repeats the operation's writes as an ordinary step, and returns its result.
   * @throws {CacheError} on a conflict, or with the operation's own error
   */
  commit(outcome: LongOutcome, items: StepItems): Uint8Array {
    const all = outcome.kind === "done" ? outcome.writes : [];
    const writes = all.filter((write) => !this.#hasLapsed(write, items));
    // ⚑ long-step-validates-reads
    this.#validate(writes, items);
    if (outcome.kind === "error") throw new CacheError(outcome.code, outcome.message);
    if (outcome.awaits !== undefined) items.wait(outcome.awaits);
    if (outcome.allowsOverLimit) items.allowOverLimit();
    // Before any write, which may replace the item that has the pages.
    const pages = writes.map((write) => write.pages && changedPages(write.pages, items));
    for (const [at, { key, isDeleted, value, tags, expiresAt }] of writes.entries()) {
      if (isDeleted) items.delete(key);
      const ttl = tags === undefined ? "keep" : "none";
      if (value !== undefined) items.set(key, value, { ttl, tags: tags ?? [], pages: pages[at] });
      if (expiresAt === undefined) continue;
      items.expire(key, expiresAt === 0 ? "none" : Math.max(1, Math.floor(expiresAt - items.now)));
    }
    return outcome.result;
  }

  /** Whether a write only changes an item that has expired since, together with that change. */
  #hasLapsed({ key, isDeleted, tags, expiresAt }: LongWrite, { now }: StepItems): boolean {
    if (isDeleted || tags !== undefined || expiresAt !== undefined) return false;
    const end = this.#reads.get(byteText(key))?.expiresAt ?? 0;
    return end !== 0 && end <= now;
  }

  #validate(writes: readonly LongWrite[], items: StepItems): void {
    if (this.hasConflict) throw this.#conflict();
    let modified: ReadonlySet<string> | undefined;
    for (const [name, read] of this.#reads) {
      const item = items.get(read.key);
      if (isUnchanged(read, item)) continue;
      // As in Redis, time stands still for the operation. Otherwise one that reads many keys with
      // a TTL would never commit.
      const hasExpired = item === undefined && read.expiresAt !== 0 && read.expiresAt <= items.now;
      modified ??= modifiedKeys(writes);
      if (!hasExpired || modified.has(name)) throw this.#conflict();
    }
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

/** The keys whose stored item or pages the writes build on. */
function modifiedKeys(writes: readonly LongWrite[]): Set<string> {
  const names = new Set<string>();
  for (const { key, isDeleted, tags, pages } of writes) {
    if (!isDeleted && tags === undefined) names.add(byteText(key));
    if (pages?.of !== undefined) names.add(byteText(pages.of));
  }
  return names;
}

function changedPages(
  { of, changes }: NonNullable<LongWrite["pages"]>,
  items: StepItems,
): StepPages {
  const pages = of === undefined ? items.newPages() : items.pages(of);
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
