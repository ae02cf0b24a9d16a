// The items of one slot as an atomic operation (step) sees them. Changes go to drafts, so a step
// that fails has no effect (PROTOCOL §16). Hot path: `npm run bench -- mix`.

import { bytesEqual, byteText, emptyBytes, utf8Length } from "../../../base/bytes.js";
import { assertValid } from "../../../model/argument-check.js";
import type {
  StepItem,
  StepItems,
  StepKeys,
  StepPages,
  StepWait,
  StepWrite,
} from "../../../model/atomic-operation.js";
import { CacheError, invalid } from "../../../model/cache-error.js";
import type { GroupChange, PageChange, PageRef } from "../../../model/data-record.js";
import type { StepRequest, TtlChoice } from "../../../model/data-request.js";
import { errorFor } from "../../../model/error-reason.js";
import type { Sequence, ShardTime, Slot } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { aliasEmptyKey } from "../../../model/one-slot.js";
import { pagesId } from "../../../model/page-key.js";
import { scanEnd, type UsedKeys } from "../../../model/shard-store.js";
import { slotOf } from "../../../model/slot.js";
import { lengthAfter, patchesSince, type ValueEdit } from "../../../model/value-edits.js";
import { type Handle, none } from "../eviction/item-access.js";
import type { NewItem } from "../node-memory.js";
import { scanKeys } from "../scan.js";
import { patchedContent } from "../value-patches.js";
import type { ItemWrite } from "./capacity-check.js";
import { renewedExpiry, wasSpared } from "./renewal.js";
import { checkItemTags, checkKey, checkTtl, checkValue } from "./request-check.js";
import { Draft } from "./step-draft.js";
import { withOwnChanges } from "./step-keys.js";
import { DraftPages, storedPages, tooManyPages } from "./step-pages.js";
import { isSooner } from "./ttl.js";
import { dirtyMessage, type Target, type WriteContext } from "./write-context.js";

/** Up to this many drafts, comparing keys is faster than a Map. */
const unindexedMax = 24;

/** The items of one slot, with the changes that the step has made so far. */
export class StepView implements StepItems {
  readonly namespace: StepItems["namespace"];
  readonly key: Uint8Array;
  readonly now: ShardTime;
  readonly last: Sequence;
  /** The sequence that must be acknowledged before the reply; see {@link ReadResult}. */
  dependsOn = 0 as Sequence;
  /** The highest sequence that the step has read, acknowledged or not. */
  newest = 0 as Sequence;
  /** Whether the step read an absent key. */
  hasMissed = false;
  awaits: StepWait | undefined;
  /** See {@link StepItems.awaitReplicas}. */
  awaitsReplicas = false;
  /** The key of each counted lookup of a read-only step. */
  readonly keysRead: Uint8Array[] = [];
  readonly hasWaited: boolean;
  readonly mayDefer = true;
  /**
   * Whether the step replays a long operation's writes. That operation has counted its reads and
   * its keys, and does not return to a key that it has written, so drafts need no index.
   */
  readonly isReplay: boolean;
  readonly #context: WriteContext;
  readonly #request: StepRequest;
  readonly #slot: Slot;
  /**
   * Values may contain timestamps, so after a merge, steps continue with their slot's previous
   * clock.
   */
  readonly #behindMs: number;
  #drafts: Draft[] = [];
  #byKey: Map<string, Draft> | undefined;
  #lastUsed: Draft | undefined;
  /** Caches the last key looked up, since a command uses the same key several times. */
  #lastKey: Uint8Array | undefined;
  #bytes = 0;
  /** How many items were given new pages. */
  #pagedItems = 0;
  #command = 1;
  #isCounting = true;
  #areUses = true;

  constructor(context: WriteContext, request: StepRequest) {
    const { namespace, now, last } = context;
    this.#context = context;
    this.#request = request;
    this.#slot = slotOf(request.key);
    this.namespace = { name: request.namespace, config: namespace.config };
    this.key = request.key;
    this.last = last;
    this.isReplay = request.isReplay === true;
    this.hasWaited = (request.waitedMs ?? 0) > 0;
    // ⚑ steps-keep-their-clock
    this.#behindMs = context.state.mergeHistory.behindMs(this.#slot);
    this.now = (now - this.#behindMs) as ShardTime;
  }

  get used(): UsedKeys {
    return this.#drafts;
  }

  get(key: Uint8Array): StepItem | undefined {
    const draft = this.#draftOf(key);
    if (this.#isCounting && draft.countedIn !== this.#command) {
      this.#context.namespace.counts[draft.exists ? "hits" : "misses"]++;
      this.#recordCounted(draft);
    }
    if (this.#areUses && !draft.isUsed && !this.isReplay) {
      draft.isUsed = true;
      this.#context.namespace.recordRead(draft.target.live, draft.target.hash);
    }
    return draft.exists ? draft : undefined;
  }

  countLookups(isOn: boolean, areUses: boolean): void {
    this.#areUses = areUses;
    this.#isCounting = isOn;
    if (isOn) this.#command++;
  }

  uncountCommand(): void {
    const { counts } = this.#context.namespace;
    for (const { countedIn, exists } of this.#drafts) {
      if (countedIn === this.#command) counts[exists ? "hits" : "misses"]--;
    }
  }

  #recordCounted(draft: Draft): void {
    draft.countedIn = this.#command;
    if (this.#request.isRead) this.keysRead.push(draft.key);
  }

  pages(key: Uint8Array): StepPages | undefined {
    const draft = this.#draftOf(key);
    const stored = draft.pages === undefined ? draft.storedPages : undefined;
    if (stored !== undefined) draft.pages = this.#pagesOf(stored);
    return draft.pages;
  }

  newPages(): StepPages {
    const id = pagesId(this.#slot, this.last, this.#pagedItems++);
    return new DraftPages({ id, footprint: 0 }, undefined);
  }

  set(key: Uint8Array, value: Uint8Array, { ttl, tags, pages }: StepWrite): void {
    const draft = this.#draftForWrite(key);
    const distinct = tags.length < 2 ? tags : [...new Set(tags)];
    assertValid(checkValue(value) ?? checkItemTags(distinct));
    // Only the last value written to a key is in the record.
    this.#count(value.length - draft.writtenBytes);
    const isRetained = ttl === "keep" && draft.exists;
    if (!isRetained) draft.expiry = this.#expiryOf(draft, ttl === "keep" ? "default" : ttl);
    draft.set(value, isRetained ? undefined : distinct);
    draft.pages = pages as DraftPages | undefined;
  }

  patch(key: Uint8Array, edits: readonly ValueEdit[]): boolean {
    // ⚑ patch-needs-version
    if (this.#context.state.rules.clusterVersion < patchesSince) return false;
    if (!this.#draftOf(key).mayPatch(edits.length)) return false;
    const draft = this.#draftForWrite(key);
    const length = lengthAfter(draft.length, edits);
    if (length > limits.valueBytesMax) return false;
    // Zeros are not in the record, but take as long to write.
    const added = edits.reduce((sum, { bytes }) => sum + bytes.length, 0);
    const bytes = Math.max(added, length - draft.length);
    this.#count(bytes);
    draft.writtenBytes += bytes;
    draft.patch(edits);
    return true;
  }

  delete(key: Uint8Array, isWrite = false): boolean {
    const draft = this.#draftForWrite(key);
    const existed = draft.exists;
    draft.delete(isWrite);
    return existed;
  }

  expire(key: Uint8Array, ttl: TtlChoice): boolean {
    const draft = this.#draftForWrite(key);
    if (!draft.exists) return false;
    draft.expiry = this.#expiryOf(draft, ttl);
    const { live } = draft.target;
    if (draft.change !== "set") {
      draft.change = "touch";
      draft.expiry = renewedExpiry(this.#context, live, draft.expiry);
      if (wasSpared(this.#context, live) && !this.patch(key, [])) {
        this.set(key, draft.value, { ttl: "keep", tags: [], pages: this.pages(key) });
      }
    }
    // ⚑ shorter-ttl-awaits-replicas
    if (live !== none && isSooner(draft.expiry, this.#context.state.items.expiresAt(live))) {
      this.awaitReplicas();
    }
    return true;
  }

  keys(cursor: number, looks: number, pattern: Uint8Array): StepKeys {
    const { state, namespace, now } = this.#context;
    const query = { prefix: emptyBytes, pattern, looks, headBytes: 0 };
    const { entries, to, dependsOn } = scanKeys(state, namespace, cursor % scanEnd, query, now);
    this.#dependOn(dependsOn);
    const stored = { keys: entries.map(({ key }) => key), cursor: to < scanEnd ? to : 0 };
    const used = { find: (key: Uint8Array) => this.#findDraft(key), all: () => this.#drafts };
    return withOwnChanges(stored, pattern, used);
  }

  discard(): void {
    this.#drafts = [];
    this.#byKey = undefined;
    this.#lastUsed = undefined;
    this.#bytes = 0;
    this.#pagedItems = 0;
    this.awaits = undefined;
  }

  allowOverLimit(): void {
    this.#context.mayExceedLimit = true;
  }

  wait(wait: StepWait): void {
    // A timeout is a blocking request's final result, so a duplicate must get it too.
    // ⚑ timeout-is-recorded
    if (!this.#request.waitMs) return;
    this.awaits = { ...wait, keys: wait.keys.map(aliasEmptyKey) };
  }

  forwardsWrites(): boolean {
    return this.#context.state.rules.forwardsWrites?.(this.namespace.name) ?? false;
  }

  awaitReplicas(): void {
    this.awaitsReplicas = true;
    this.#dependOn(this.last);
  }

  /** Whether the step's response must wait for all in-sync replicas. */
  needsReplicas(): boolean {
    return this.#drafts.some(({ change, target, hasDeleted }) => {
      if (change === undefined) return false;
      const replaces = change === "set" && target.live !== none;
      return change === "delete" || hasDeleted || this.#context.isInsync(replaces);
    });
  }

  /** The changes of the step, each key once. */
  changes(insync: boolean): GroupChange[] {
    const changes: GroupChange[] = [];
    for (const draft of this.#drafts) {
      const change = draft.toChange(insync);
      if (change !== undefined) changes.push(change);
    }
    return changes;
  }

  /** The stored items that the result of {@link changes} replaces and deletes. */
  displaced(changes: readonly GroupChange[]): { items: ItemWrite[]; deleted: Handle[] } {
    const items: ItemWrite[] = [];
    const deleted: Handle[] = [];
    let at = 0;
    for (const { change, key, target } of this.#drafts) {
      const item = change === undefined ? undefined : changes[at++];
      if (item?.kind === "set") items.push({ key, item, replaced: target.present });
      else if (item?.kind === "delete") deleted.push(target.present);
      else if (item?.kind === "patch") {
        const content = patchedContent(this.#context.state.items, target.live, item);
        items.push({ key, item: content, replaced: target.live });
      }
    }
    return { items, deleted };
  }

  /** The keys that were deleted and then written again, for linked clusters. */
  recreated(): Uint8Array[] | undefined {
    let keys: Uint8Array[] | undefined;
    for (const { key, wasDeleted, exists } of this.#drafts) {
      if (!wasDeleted || !exists) continue;
      keys ??= [];
      keys.push(key);
    }
    return keys;
  }

  /** The keys that are absent as the result of a write, if the namespace forwards writes. */
  emptied(): Uint8Array[] | undefined {
    let keys: Uint8Array[] | undefined;
    for (const { key, wasEmptied, exists } of this.#drafts) {
      if (!wasEmptied || exists) continue;
      if (keys === undefined && !this.forwardsWrites()) return undefined;
      keys ??= [];
      keys.push(key);
    }
    return keys;
  }

  /** The changes of the pages that belong to written items. */
  pageChanges(): PageChange[] {
    const written: PageChange[] = [];
    for (const { change, pages } of this.#drafts) {
      if (change !== "set" || pages === undefined) continue;
      for (const one of pages.changes()) {
        written.push(one);
        this.#count(pageChangeBytes(one));
      }
    }
    // No replica could decode a record with more pages.
    if (written.length > limits.longStepPagesMax) throw tooManyPages(limits.longStepPagesMax);
    return written;
  }

  /** Returns the changed pages that need a new allocation. */
  pagesToAllocate(): NewItem[] {
    const items: NewItem[] = [];
    for (const { change, pages } of this.#drafts) {
      if (change === "set") pages?.addNewItems(this.#context.state, this.last, items);
    }
    return items;
  }

  /**
   * Tags count towards the record size: a record above the message limit would stall replication.
   */
  checkSizeWithTags(changes: readonly GroupChange[]): void {
    let bytes = this.#bytes;
    for (const change of changes) {
      if ("tags" in change) for (const tag of change.tags) bytes += utf8Length(tag);
    }
    const bytesMax = limits.longStepBytesMax;
    if (bytes <= bytesMax) return;
    const text = `an atomic operation writes at most ${bytesMax} bytes, including its items' tags`;
    throw new CacheError("ITEM_TOO_LARGE", text);
  }

  /** Counts bytes that the step writes. */
  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= limits.stepBytesMax) return;
    if (!this.isReplay) throw errorFor("slice-exceeded");
    if (this.#bytes > limits.longStepBytesMax) throw tooManyBytes(limits.longStepBytesMax);
  }

  #pagesOf(pages: PageRef): DraftPages {
    const { state, namespace } = this.#context;
    return storedPages(state, namespace, pages);
  }

  #draftForWrite(key: Uint8Array): Draft {
    if (this.#request.isRead) throw readOnlyError();
    const draft = this.#draftOf(key);
    if (this.#context.state.dirty.has(this.#context.namespace.id, draft.key)) {
      throw new CacheError("ORIGIN_BUSY", dirtyMessage);
    }
    if (draft.change === undefined) this.#count(key.length);
    if (this.isReplay || this.#drafts.length <= limits.longStepChangesMax) return draft;
    throw tooManyKeys(limits.longStepChangesMax);
  }

  #draftOf(key: Uint8Array): Draft {
    if (this.#lastKey === key && this.#lastUsed !== undefined) return this.#lastUsed;
    const stored = aliasEmptyKey(key);
    this.#lastUsed = this.#findDraft(stored) ?? this.#add(stored);
    this.#lastKey = key;
    return this.#lastUsed;
  }

  #findDraft(key: Uint8Array): Draft | undefined {
    const last = this.#lastUsed;
    if (this.isReplay) return last !== undefined && bytesEqual(last.key, key) ? last : undefined;
    if (this.#byKey !== undefined) return this.#byKey.get(byteText(key));
    for (const draft of this.#drafts) if (bytesEqual(draft.key, key)) return draft;
    return undefined;
  }

  #add(key: Uint8Array): Draft {
    assertValid(checkKey(key));
    if (key !== this.key && slotOf(key) !== this.#slot) {
      throw invalid("all keys of an atomic operation must be in one slot");
    }
    const draft = new Draft(this.#context, key, this.#behindMs, this.#request.isRead);
    this.#recordRead(draft.target);
    if (this.#isCounting) this.#recordCounted(draft);
    else this.#context.namespace.uncount(draft.exists);
    this.#byKey?.set(byteText(key), draft);
    if (this.#drafts.push(draft) > unindexedMax && !this.isReplay) {
      this.#byKey ??= new Map(this.#drafts.map((one) => [byteText(one.key), one]));
    }
    return draft;
  }

  #recordRead(target: Target): void {
    const { state, namespace, now } = this.#context;
    const { live, hash } = target;
    if (!this.isReplay) namespace.countLookup(live, hash, now, false);
    if (live === none) {
      this.#dependOn(this.#context.missDependency(target));
      this.hasMissed = true;
      return;
    }
    const version = state.items.version(live);
    if (state.items.insync(live)) this.#dependOn(version);
    else if (version > this.newest) this.newest = version;
  }

  #dependOn(sequence: Sequence): void {
    if (sequence > this.dependsOn) this.dependsOn = sequence;
    if (sequence > this.newest) this.newest = sequence;
  }

  #expiryOf({ target }: Draft, ttl: TtlChoice): ShardTime {
    assertValid(checkTtl(ttl));
    // An explicit TTL gets no jitter.
    return this.#context.expiry(target, ttl, ttl === "default" ? undefined : 0);
  }
}

/** The bytes that a change takes in a record. */
export function pageChangeBytes(change: PageChange): number {
  const { key } = change;
  if (change.kind === "remove") return key.length;
  if (change.kind === "write") return key.length + change.value.length;
  return change.edits.reduce((sum, { added }) => sum + added.length, key.length);
}

export function tooManyBytes(bytesMax: number): CacheError {
  return new CacheError("ITEM_TOO_LARGE", `an atomic operation writes at most ${bytesMax} bytes`);
}

export function tooManyKeys(keysMax: number): CacheError {
  return new CacheError("ITEM_TOO_LARGE", `an atomic operation uses at most ${keysMax} keys`);
}

export function readOnlyError(): CacheError {
  return invalid("cannot write in a read-only operation");
}
