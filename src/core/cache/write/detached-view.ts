// The view of a shard's items for a long script or command that runs in the background thread
// (PROTOCOL §16). It fetches items from the main thread and buffers its writes, which the main
// thread validates and commits.

import { pooledBytes } from "../../../base/byte-pool.js";
import { byteText } from "../../../base/bytes.js";
import { hash32 } from "../../../base/hash.js";
import { assertValid } from "../../../model/argument-check.js";
import type {
  StepItem,
  StepItems,
  StepKeys,
  StepPages,
  StepProgram,
  StepWait,
  StepWrite,
} from "../../../model/atomic-operation.js";
import { CacheError } from "../../../model/cache-error.js";
import type { TtlChoice } from "../../../model/data-request.js";
import type { Sequence, ShardTime } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import {
  type Fetch,
  type FetchResult,
  type LongJob,
  type LongOutcome,
  type LongWrite,
  longJob,
  longOutcome,
} from "../../../model/long-steps/messages.js";
import { pagesId } from "../../../model/page-key.js";
import { slotOf } from "../../../model/slot.js";
import { ReadAhead } from "./read-ahead.js";
import { checkKey, checkTtl, checkValue } from "./request-check.js";
import { withOwnChanges } from "./step-keys.js";
import { DraftPages } from "./step-pages.js";
import { pageChangeBytes, readOnlyError, tooManyBytes, tooManyKeys } from "./step-view.js";
import { computeExpiry } from "./ttl.js";

/** Runs a job and returns its outcome. @param fetch blocks until the primary has responded */
export function runDetached(
  program: StepProgram,
  encoded: Uint8Array,
  fetch: (request: Uint8Array) => Uint8Array,
): Uint8Array {
  const job = longJob.decode(encoded);
  const view = new DetachedView(job, new ReadAhead(fetch));
  try {
    return longOutcome.encode(view.outcome(program(job.call, view)));
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    return longOutcome.encode({ kind: "error", code: error.code, message: error.message });
  }
}

/** One key. The stored item is fetched on first use, so a blind write locks nothing. */
class Entry implements StepItem {
  readonly key: Uint8Array;
  /** See {@link LongWrite} for the next five fields. */
  isDeleted = false;
  isEmptied = false;
  written: Uint8Array | undefined = undefined;
  newTags: readonly string[] | undefined = undefined;
  expiry: ShardTime | undefined = undefined;
  pages: DraftPages | undefined = undefined;
  readonly #fetch: (request: Fetch) => FetchResult;
  #fetched: FetchResult | undefined;
  #value: Uint8Array | undefined;

  constructor(key: Uint8Array, fetch: (request: Fetch) => FetchResult) {
    this.key = key;
    this.#fetch = fetch;
  }

  /** The item before the operation. */
  get stored(): Extract<FetchResult, { kind: "item" }> | undefined {
    this.#fetched ??= this.#fetch({ kind: "item", key: this.key });
    return this.#fetched.kind === "item" ? this.#fetched : undefined;
  }

  get isReplaced(): boolean {
    return this.isDeleted || this.written !== undefined;
  }

  get exists(): boolean {
    return (this.isReplaced ? this.written : this.stored) !== undefined;
  }

  get value(): Uint8Array {
    if (this.written !== undefined) return this.written;
    this.#value ??= this.stored?.value ?? contentsOf(this.#fetch({ kind: "value", key: this.key }));
    if (this.#value === undefined) throw new CacheError("INTERNAL", "cannot fetch an item's value");
    return this.#value;
  }

  get length(): number {
    return this.written?.length ?? this.stored?.summary?.length ?? this.value.length;
  }

  /** A round trip costs more than a copy, so any part beyond the head fetches the whole value. */
  range(start: number, end: number): Uint8Array {
    const head = this.written ?? this.stored?.summary?.head;
    return (head !== undefined && end <= head.length ? head : this.value).subarray(start, end);
  }

  get version(): Sequence {
    return (this.isReplaced ? 0 : (this.stored?.version ?? 0)) as Sequence;
  }

  get expiresAt(): ShardTime {
    return this.expiry ?? this.stored?.expiresAt ?? (0 as ShardTime);
  }

  get tags(): readonly string[] {
    return this.newTags ?? this.stored?.tags ?? [];
  }

  get bytes(): number {
    return this.isReplaced ? 0 : (this.stored?.bytes ?? 0);
  }

  get frequency(): number {
    return this.isDeleted ? 0 : (this.stored?.frequency ?? 0);
  }
}

function contentsOf(fetched: FetchResult): Uint8Array | undefined {
  return fetched.kind === "contents" ? fetched.value : undefined;
}

/** Checks only the limits that bound its memory use. The commit checks all limits. */
class DetachedView implements StepItems {
  readonly namespace: StepItems["namespace"];
  readonly key: Uint8Array;
  readonly now: ShardTime;
  readonly last: Sequence;
  readonly hasWaited: boolean;
  readonly mayDefer = false;
  readonly expect: (keys: readonly Uint8Array[]) => void;
  readonly forwardsWrites: () => boolean;
  readonly #isRead: boolean;
  readonly #reads: ReadAhead;
  readonly #entries = new Map<string, Entry>();
  /** The keys that pages belonged to before the operation; RENAME moves them. */
  readonly #owners = new Map<DraftPages, Uint8Array>();
  #bytes = 0;
  #awaits: StepWait | undefined;
  #allowsOverLimit = false;
  #awaitsReplicas = false;

  constructor(job: LongJob, reads: ReadAhead) {
    this.namespace = job.namespace;
    this.key = job.key;
    this.now = job.now;
    this.last = job.last;
    this.hasWaited = job.hasWaited;
    this.forwardsWrites = () => job.forwardsWrites;
    this.#isRead = job.isRead;
    this.#reads = reads;
    this.expect = (keys) => reads.expect(keys.filter((key) => checkKey(key) === undefined));
  }

  get(key: Uint8Array): StepItem | undefined {
    const entry = this.#entryOf(key);
    return entry.exists ? entry : undefined;
  }

  set(key: Uint8Array, value: Uint8Array, { ttl, tags, pages }: StepWrite): void {
    const entry = this.#entryForWrite(key);
    assertValid(checkValue(value));
    this.#count(value.length - (entry.written?.length ?? 0));
    if (ttl !== "keep" || !entry.exists) {
      entry.expiry = this.#expiryOf(key, ttl === "keep" ? "default" : ttl);
      entry.newTags = tags;
    }
    entry.written = value;
    entry.pages = pages as DraftPages | undefined;
  }

  delete(key: Uint8Array, isWrite = false): boolean {
    const entry = this.#entryForWrite(key);
    const existed = entry.exists;
    entry.isEmptied = isWrite && (entry.isEmptied || !entry.isDeleted);
    entry.isDeleted = true;
    entry.written = undefined;
    entry.expiry = undefined;
    entry.pages = undefined;
    return existed;
  }

  expire(key: Uint8Array, ttl: TtlChoice): boolean {
    const entry = this.#entryForWrite(key);
    if (entry.exists) entry.expiry = this.#expiryOf(key, ttl);
    return entry.exists;
  }

  pages(key: Uint8Array): StepPages | undefined {
    const entry = this.#entryOf(key);
    if (entry.pages !== undefined || entry.isReplaced || !entry.stored?.hasPages)
      return entry.pages;
    entry.pages = this.#draftPages(({ number }) =>
      contentsOf(this.#reads.fetch({ kind: "page", key, page: number })),
    );
    this.#owners.set(entry.pages, key);
    return entry.pages;
  }

  newPages(): StepPages {
    return this.#draftPages(() => undefined);
  }

  wait(wait: StepWait): void {
    this.#awaits = wait;
  }

  keys(cursor: number, looks: number, pattern: Uint8Array): StepKeys {
    const stored = this.#reads.fetch({ kind: "keys", cursor, looks, pattern });
    if (stored.kind !== "keys")
      throw new CacheError("INTERNAL", "unexpected response to a key scan");
    this.expect(stored.keys);
    return withOwnChanges(stored, pattern, {
      find: (key) => this.#entries.get(byteText(key)),
      all: () => this.#entries.values(),
    });
  }

  discard(): void {
    this.#entries.clear();
    this.#owners.clear();
    this.#bytes = 0;
    this.#awaits = undefined;
  }

  allowOverLimit(): void {
    this.#allowsOverLimit = true;
  }

  awaitReplicas(): void {
    this.#awaitsReplicas = true;
  }

  countLookups(_isOn: boolean, areUses: boolean): void {
    // The main thread counts each key when it is fetched.
    this.#reads.areUses = areUses;
  }

  outcome(result: Uint8Array): LongOutcome {
    const writes: LongWrite[] = [];
    for (const entry of this.#entries.values()) {
      const { key, isDeleted, isEmptied, written: value, newTags: tags, expiry } = entry;
      if (!entry.isReplaced && expiry === undefined) continue;
      const pages = value && entry.pages && this.#pageWrites(entry.pages);
      writes.push({ key, isDeleted, isEmptied, value, tags, expiresAt: expiry, pages });
    }
    return {
      kind: "done",
      result,
      writes,
      allowsOverLimit: this.#allowsOverLimit,
      awaitsReplicas: this.#awaitsReplicas,
      awaits: this.#awaits,
    };
  }

  #pageWrites(pages: DraftPages): LongWrite["pages"] {
    const changes = pages.changes();
    for (const change of changes) this.#count(pageChangeBytes(change));
    return { of: this.#owners.get(pages), changes };
  }

  /** Only the page numbers matter here: the commit determines the id and the footprint. */
  #draftPages(read: (page: { readonly number: number }) => Uint8Array | undefined): DraftPages {
    const id = pagesId(slotOf(this.key), this.last, 0);
    return new DraftPages({ id, footprint: 0 }, read, pooledBytes);
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > limits.longStepBytesMax) throw tooManyBytes(limits.longStepBytesMax);
  }

  #entryOf(key: Uint8Array): Entry {
    const name = byteText(key);
    let entry = this.#entries.get(name);
    if (entry !== undefined) return entry;
    if (key.length > 0) assertValid(checkKey(key));
    if (this.#entries.size === limits.respArgsMax) throw tooManyKeys(limits.respArgsMax);
    entry = new Entry(key, this.#reads.fetch);
    this.#entries.set(name, entry);
    return entry;
  }

  #entryForWrite(key: Uint8Array): Entry {
    if (this.#isRead) throw readOnlyError();
    const entry = this.#entryOf(key);
    const keysMax = limits.longStepChangesMax;
    if (this.#entries.size > keysMax) throw tooManyKeys(keysMax);
    return entry;
  }

  #expiryOf(key: Uint8Array, ttl: TtlChoice): ShardTime {
    assertValid(checkTtl(ttl));
    const { now, last, namespace } = this;
    const jitterPct = ttl === "default" ? undefined : 0;
    return computeExpiry({
      ttl,
      jitterPct,
      config: namespace.config,
      now,
      hash: hash32(key),
      last,
    });
  }
}
