// The view of one slot's items that Redis commands run against: typed strings and collections with
// TTLs.

import { DecodeError } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import type { Random } from "../../base/random.js";
import type { StepItem, StepItems, StepKeys, StepWrite } from "../../model/atomic-operation.js";
import { limits } from "../../model/limits.js";
import { slotOf } from "../../model/slot.js";
import { editedValue, type ValueEdit } from "../../model/value-edits.js";
import { bytesOf, CommandError, crossSlot, textOf, unsupported, wrongType } from "./args.js";
import {
  type Elements,
  type Hash,
  type List,
  lengthOf,
  type Members,
  type Range,
  type Scores,
} from "./collection-access.js";
import {
  type CollectionForm,
  hashForm,
  listForm,
  scoresForm,
  setForm,
} from "./collection-forms.js";
import {
  type CollectionKind,
  decodePaged,
  decodeStream,
  encodePaged,
  expiresWithElements,
  headBytes,
  isPaged,
  kindOf,
  type ValueKind,
} from "./collections.js";
import { Packed } from "./packed-collections.js";
import { ExpiringHash } from "./paged/expiring-hash.js";
import { newPagedState, Trees } from "./paged/trees.js";
import type { SmallHash } from "./small-collections.js";
import { InlineTrees, type StreamTrees, streamTreeCount } from "./streams/trees.js";
import { WorkMeter } from "./work.js";

/** Larger collections are paged: decoding this many bytes costs as much as updating a few pages. */
const inlineBytesMax = 1536;
/** Reading a smaller value is part of a command's usual cost. */
const chargedBytesMin = 8192;

/** `keep` preserves the current TTL, or uses the namespace's default for a new key. */
export type Ttl = StepWrite["ttl"];

/** A key that a step has read or changed, for tracking clients. */
export type TrackedKey = {
  readonly key: Uint8Array;
  readonly isRead: boolean;
  /** The version of the item read; 0 if it was absent or the step has since changed it. */
  readonly version: number;
  /** Whether the step read its own write. */
  readonly isNew: boolean;
  /** Milliseconds until expiry; negative if the key has no TTL or is absent. */
  readonly ttlMs: number;
};

/** A key that a command has changed. */
export type ChangedKey = {
  readonly key: Uint8Array;
  readonly existed: boolean;
  /** Events that cannot be derived from the command's arguments. */
  readonly events: string[];
};

type ItemsOptions = {
  readonly random: Random;
  /** Whether {@link Items.trackedKeys} will be called. */
  readonly isTracking?: boolean;
  /** Whether {@link Items.endCommand} must return the keys that a command has changed. */
  readonly hasEvents?: boolean;
  readonly isOneSlot?: boolean;
  /** See {@link WorkMeter}. */
  readonly elementsMax?: number;
  readonly slice?: number | undefined;
};

export class Items {
  /** Unix time in milliseconds. */
  readonly wall: number;
  readonly #items: StepItems;
  /** How often keys were changed. */
  changeCount = 0;
  /**
   * For a long reply read in parts: this part's start and element limit, and the element counts of
   * the whole reply and of this part.
   */
  window:
    | { readonly from: number; readonly most: number; total: number; count: number }
    | undefined;
  /** The number of the current command. */
  #commandNumber = 0;
  #charged: Uint8Array | undefined;
  /** The trees that were stored last, which the next command of a pipeline need not decode. */
  #stored: { readonly value: Uint8Array; readonly trees: Trees } | undefined;
  /** The last command that read or changed each key; undefined if tracking is off. */
  readonly #read: Map<string, number> | undefined;
  readonly #changed: Map<string, number> | undefined;

  readonly #changedByCommand: Map<string, ChangedKey> | undefined;

  /** Whether all keys of the database are in one slot. */
  readonly isOneSlot: boolean;
  readonly work: WorkMeter;
  readonly random: Random;

  constructor(items: StepItems, wall: number, options: ItemsOptions) {
    const { isTracking, hasEvents, isOneSlot = false, elementsMax } = options;
    this.#items = items;
    this.wall = wall;
    this.random = options.random;
    this.isOneSlot = isOneSlot;
    this.work = new WorkMeter(elementsMax ?? Number.POSITIVE_INFINITY, options.slice);
    this.#read = isTracking ? new Map() : undefined;
    this.#changed = isTracking ? new Map() : undefined;
    this.#changedByCommand = hasEvents ? new Map() : undefined;
  }

  get isChanged(): boolean {
    return this.changeCount > 0;
  }

  /** Shard time. */
  get now(): number {
    return this.#items.now;
  }

  /**
   * Call this after each command. Returns its changes if notifications are enabled.
   * @param keys the keys that the command read
   */
  endCommand(keys: readonly Uint8Array[] | undefined): readonly ChangedKey[] | undefined {
    if (keys !== undefined)
      for (const key of keys) this.#read?.set(textOf(key), this.#commandNumber);
    this.#commandNumber++;
    if (!this.#changedByCommand?.size) return undefined;
    const changed = [...this.#changedByCommand.values()];
    this.#changedByCommand.clear();
    return changed;
  }

  /** Adds an event for keyspace notifications to a key that the command has changed. */
  notify(key: Uint8Array, event: string): void {
    this.#changedByCommand?.get(textOf(key))?.events.push(event);
  }

  /** Checks a key given in a command's options. @throws {CacheError} when the slots differ */
  requireSameSlot(key: Uint8Array, other: Uint8Array): void {
    if (!this.isOneSlot && slotOf(key) !== slotOf(other)) throw unsupported(crossSlot);
  }

  /** The state of the keys that commands have read or changed. */
  trackedKeys(): TrackedKey[] {
    const [read, changed] = [this.#read ?? new Map(), this.#changed ?? new Map()];
    return [...new Set([...read.keys(), ...changed.keys()])].map((name) => {
      const key = bytesOf(name);
      const ms = this.#msUntilExpiry(key);
      const [readAt, changedAt] = [read.get(name), changed.get(name)];
      return {
        key,
        isRead: readAt !== undefined,
        // A client that read it before the change has an outdated value.
        version: changedAt === undefined ? (this.item(key)?.version ?? 0) : 0,
        isNew: changedAt !== undefined && readAt !== undefined && readAt > changedAt,
        ttlMs: Number.isFinite(ms) ? Math.ceil(ms) : -1,
      };
    });
  }

  /** Milliseconds until the item or one of its fields expires. */
  #msUntilExpiry(key: Uint8Array): number {
    const hash = this.kind(key) === "hash" ? this.hash(key) : undefined;
    const fieldsAt = hash instanceof ExpiringHash ? hash.nextDeadline : undefined;
    const keyMs = this.ttlOf(key) ?? Number.POSITIVE_INFINITY;
    return Math.min(keyMs, this.#msUntil(fieldsAt ?? 0));
  }

  /** Whether the command is being retried after blocking. */
  get hasWaited(): boolean {
    return this.#items.hasWaited;
  }

  /** Signals that the command has nothing to do yet; see {@link StepItems.wait}. */
  wait(keys: readonly Uint8Array[], line: string): void {
    this.#items.wait({ keys, line });
  }

  /** See {@link StepItems.awaitReplicas}. */
  awaitReplicas(): void {
    this.#items.awaitReplicas();
  }

  /** See {@link StepItems.forwardsWrites}. */
  forwardsWrites(): boolean {
    return this.#items.forwardsWrites();
  }

  /** See {@link StepItems.countLookups}. */
  countLookups(isOn: boolean, areUses: boolean): void {
    this.#items.countLookups(isOn, areUses);
  }

  uncountCommand(): void {
    this.#items.uncountCommand?.();
  }

  /** See {@link StepItems.keys}. */
  keys(cursor: number, visits: number, pattern: Uint8Array): StepKeys {
    this.work.charge(visits / 4);
    const page = this.#items.keys(cursor, visits, pattern);
    this.work.spend(page.keys.length, "scan outside of the script");
    return page;
  }

  /** Whether {@link prefetch} has any effect. */
  get canPrefetch(): boolean {
    return this.#items.expect !== undefined;
  }

  /** See {@link StepItems.prefetch}. */
  prefetch(keys: readonly Uint8Array[]): void {
    this.#items.expect?.(keys);
  }

  item(key: Uint8Array): StepItem | undefined {
    return this.#items.get(key);
  }

  kind(key: Uint8Array): ValueKind | "none" {
    const item = this.#items.get(key);
    if (item === undefined) return "none";
    return item.isPartialRow ? "string" : kindOf(headOf(item));
  }

  /** @throws {CommandError} when the value is not a string */
  text(key: Uint8Array): Uint8Array | undefined {
    return this.#valueOf(key, "string");
  }

  /** Like `text(key)?.length`, without reading the string. */
  textLength(key: Uint8Array): number | undefined {
    return this.#itemOf(key, "string")?.length;
  }

  /** Like `text(key).subarray(start, end)`, reading only that part. A missing key is empty. */
  textRange(key: Uint8Array, start: number, end: number): Uint8Array {
    const part = this.#itemOf(key, "string")?.range(start, end) ?? emptyBytes;
    if (part.length >= chargedBytesMin) this.work.chargeBytes(part.length);
    return part;
  }

  // A missing key is an empty collection. A key of another type throws a CommandError.

  hash(key: Uint8Array): Hash {
    return this.#open(key, hashForm);
  }

  /** Returns a hash in the form that supports field expiry. */
  expiringHash(key: Uint8Array): ExpiringHash {
    const hash = this.hash(key);
    if ("trees" in hash) return new ExpiringHash(hash.trees as Trees, this.now);
    const trees = this.#newTrees();
    hashForm.fill(trees, decodedFormOf<SmallHash>(hash));
    return new ExpiringHash(trees, this.now);
  }

  members(key: Uint8Array): Members {
    return this.#open(key, setForm);
  }

  list(key: Uint8Array): List {
    return this.#open(key, listForm);
  }

  scores(key: Uint8Array): Scores {
    return this.#open(key, scoresForm);
  }

  /**
   * The range to return for `count` elements from `index`, limited to the current part if the reply
   * is read in parts. In reverse, the last elements come first.
   * @throws {CacheError} when there are too many elements for one step
   */
  replyRange(index: number, count: number, isReverse = false): Range {
    const { window } = this;
    if (window === undefined) {
      this.work.spend(count, "read it in parts");
      return { index, count };
    }
    const from = Math.min(window.from, count);
    window.total = count;
    window.count = Math.min(count - from, window.most);
    const first = isReverse ? count - from - window.count : from;
    return { index: index + first, count: window.count };
  }

  /** The elements to return: all, or the current part of a multi-part reply. */
  all<E>(elements: Elements<E>): Iterable<E> {
    const { index, count } = this.replyRange(0, lengthOf(elements));
    return elements.from(index, count);
  }

  /** The trees of a collection in pages, or new ones; see paged/entry-tree.ts. */
  trees(key: Uint8Array, kind: CollectionKind): Trees {
    const value = this.#valueOf(key, kind);
    return value === undefined ? this.#newTrees() : this.#treesIn(key, value);
  }

  #treesIn(key: Uint8Array, value: Uint8Array): Trees {
    const pages = this.#items.pages(key);
    if (pages === undefined) return this.#newTrees();
    const stored = this.#stored;
    // The caller may change them without storing them.
    this.#stored = undefined;
    if (stored?.value === value && stored.trees.pages === pages) return stored.trees;
    return new Trees(pages, this.work, decodeOrThrow(decodePaged, value), key);
  }

  #newTrees(): Trees {
    return new Trees(this.#items.newPages(), this.work, newPagedState(this.random));
  }

  #open<View extends Elements<unknown>, Inline extends View>(
    key: Uint8Array,
    form: CollectionForm<View, Inline>,
  ): View {
    const value = this.#valueOf(key, form.kind);
    if (value === undefined) return form.empty();
    return isPaged(value)
      ? form.open(this.#treesIn(key, value), this.now)
      : decodeOrThrow(form.decode, value);
  }

  /** Returns a stream's trees, or undefined if the key does not exist. */
  streamTrees(key: Uint8Array): StreamTrees | undefined {
    const value = this.#valueOf(key, "stream");
    if (value === undefined) return undefined;
    return isPaged(value) ? this.#treesIn(key, value) : decodeOrThrow(decodeStream, value);
  }

  /** An empty stream is not deleted, since it retains its last id. */
  putStreamTrees(key: Uint8Array, given: StreamTrees): void {
    let trees = given;
    if (trees instanceof InlineTrees) {
      const paged = this.#newTrees();
      for (let at = 0; at < streamTreeCount; at++) {
        const tree = trees.at(at);
        paged.at(at).fill(tree.entries(0, tree.size));
      }
      trees = paged;
    }
    this.putTrees(key, "stream", trees as Trees);
  }

  put(key: Uint8Array, value: Uint8Array, ttl: Ttl, tags: readonly string[] = []): void {
    this.#recordChange(key);
    this.#items.set(key, value, { ttl, tags });
  }

  /** Changes parts of a string, which keeps its TTL and tags. A missing key is empty. */
  editText(key: Uint8Array, edits: readonly ValueEdit[]): void {
    if (this.textLength(key) && this.#items.patch?.(key, edits)) this.#recordChange(key);
    else this.put(key, editedValue(this.text(key) ?? emptyBytes, edits), "keep");
  }

  // Collections keep their time to live when they change, and are removed when they become empty.

  putHash(key: Uint8Array, hash: Hash): void {
    if (hash instanceof ExpiringHash && hash.size > 0) this.#putExpiring(key, hash);
    else this.#store(key, hash, hashForm);
  }

  /**
   * If all fields expire, the item expires with the last of them, so that empty hashes need no
   * cleanup. Its value then stores the key's own TTL.
   * @param ownExpiry the key's new expiry, in shard time; 0 means never
   */
  #putExpiring(key: Uint8Array, hash: ExpiringHash, ownExpiry?: number): void {
    hash.removeExpired();
    const { trees, lastDeadline } = hash;
    const current = this.#items.get(key);
    const expiresAt = ownExpiry ?? (current === undefined ? 0 : keyExpiryOf(current));
    const didExpire = current !== undefined && expiresWithElements(headOf(current));
    const keyExpiresAt = lastDeadline === undefined ? undefined : expiresAt;
    const value = encodePaged("hash", { ...trees.state, keyExpiresAt });
    this.#recordChange(key);
    this.#items.set(key, value, { ttl: "keep", tags: [], pages: trees.pages });
    if (lastDeadline === undefined && !didExpire) return;
    const ms = Math.min(this.#msUntil(expiresAt), this.#msUntil(lastDeadline ?? 0));
    this.#items.expire(key, Number.isFinite(ms) ? boundedTtl(Math.floor(ms)) : "none");
  }

  putMembers(key: Uint8Array, members: Members): void {
    this.#store(key, members, setForm);
  }

  putList(key: Uint8Array, list: List): void {
    this.#store(key, list, listForm);
  }

  putScores(key: Uint8Array, scores: Scores): void {
    this.#store(key, scores, scoresForm);
  }

  putTrees(key: Uint8Array, kind: CollectionKind, trees: Trees): void {
    if (trees.at(0).size === 0) {
      this.remove(key);
      return;
    }
    const value = encodePaged(kind, trees.state);
    this.#recordChange(key);
    this.#stored = { value, trees };
    // ⚑ pages-are-written-with-their-item
    this.#items.set(key, value, { ttl: "keep", tags: [], pages: trees.pages });
  }

  #store<View extends Elements<unknown>, Inline extends View>(
    key: Uint8Array,
    collection: View,
    form: CollectionForm<View, Inline>,
  ): void {
    if (collection.size === 0) {
      this.remove(key);
      return;
    }
    if ("trees" in collection) {
      this.putTrees(key, form.kind, collection.trees as Trees);
      return;
    }
    const isPacked = collection instanceof Packed && collection.decoded === undefined;
    const value = isPacked ? collection.bytes : form.encode(decodedFormOf(collection));
    const isSmall =
      value.length <= inlineBytesMax ||
      (this.#fitsInline(key, value) && form.staysInline?.(value, collection.size) === true);
    if (isSmall) {
      this.put(key, value, "keep");
      return;
    }
    const trees = this.#newTrees();
    form.fill(trees, decodedFormOf(collection));
    this.putTrees(key, form.kind, trees);
  }

  /** Whether a value is safely below `max_item_bytes`, which does not apply to pages. */
  #fitsInline(key: Uint8Array, value: Uint8Array): boolean {
    const { maxItemBytes } = this.#items.namespace.config;
    return maxItemBytes === 0 || key.length + value.length < maxItemBytes / 2;
  }

  /** Renames an item, along with its pages. */
  rename(from: Uint8Array, to: Uint8Array): void {
    const { item, write } = this.#prepareCopy(from);
    if (item === undefined) return;
    const { value } = item;
    const pages = this.#items.pages(from);
    this.remove(from);
    this.#recordChange(to);
    this.#items.set(to, value, { ...write, pages });
  }

  /** @throws {CacheError} when it is too large to be copied at once */
  copy(from: Uint8Array, to: Uint8Array): void {
    const { item, write } = this.#prepareCopy(from);
    if (item === undefined) return;
    const kind = kindOf(item.value);
    if (kind === "string" || !isPaged(item.value)) {
      this.put(to, item.value, write.ttl, write.tags);
      return;
    }
    const old = this.trees(from, kind);
    const trees = this.#newTrees();
    for (const [at, { size }] of old.state.trees.entries()) {
      if (at === 0 || kind === "stream")
        this.work.spend(size, "read and write it in smaller parts");
      trees.at(at).fill(old.at(at).entries(0, size));
    }
    const value = encodePaged(kind, { ...decodePaged(item.value), ...trees.state });
    this.#recordChange(to);
    this.#items.set(to, value, { ...write, pages: trees.pages });
  }

  #prepareCopy(from: Uint8Array): {
    readonly item: StepItem | undefined;
    readonly write: StepWrite;
  } {
    const item = this.#items.get(from);
    const ms = this.#msUntil(item?.expiresAt ?? 0);
    // ⚑ tags-follow-value
    const tags = item?.tags ?? [];
    return { item, write: { ttl: Number.isFinite(ms) ? boundedTtl(ms) : "none", tags } };
  }

  /** Removes a key whose new value is empty. Returns whether it existed. */
  remove(key: Uint8Array): boolean {
    return this.#items.get(key) !== undefined && this.invalidate(key, true);
  }

  /**
   * Removes a key, and invalidates running loads, even if it is absent.
   * @param isWrite see {@link StepItems.delete}
   */
  invalidate(key: Uint8Array, isWrite = false): boolean {
    this.#recordChange(key);
    return this.#items.delete(key, isWrite);
  }

  /** Milliseconds until it expires; infinite means never, undefined means that there is no item. */
  ttlOf(key: Uint8Array): number | undefined {
    const item = this.#items.get(key);
    return item && this.#msUntil(keyExpiryOf(item));
  }

  /** @param expiresAt shard time; 0 means never */
  #msUntil(expiresAt: number): number {
    return expiresAt === 0 ? Number.POSITIVE_INFINITY : Math.max(1, expiresAt - this.now);
  }

  /** Sets the key's TTL in milliseconds. A TTL of 0 or less expires it immediately. */
  expireIn(key: Uint8Array, ms: number | "none"): boolean {
    const item = this.#items.get(key);
    if (item === undefined) return false;
    if (ms !== "none" && ms <= 0) return this.invalidate(key);
    if (expiresWithElements(headOf(item))) {
      this.#putExpiring(key, this.expiringHash(key), ms === "none" ? 0 : this.now + boundedTtl(ms));
      return true;
    }
    this.#recordChange(key);
    return this.#items.expire(key, ms === "none" ? ms : boundedTtl(ms));
  }

  /** Call this before a key is changed. */
  #recordChange(key: Uint8Array): void {
    this.changeCount++;
    this.#changed?.set(textOf(key), this.#commandNumber);
    if (this.#changedByCommand?.has(textOf(key)) !== false) return;
    this.#changedByCommand.set(textOf(key), {
      key,
      existed: this.item(key) !== undefined,
      events: [],
    });
  }

  /** Charges for the first read of a large value, which copies it. */
  #valueOf(key: Uint8Array, kind: ValueKind): Uint8Array | undefined {
    const value = this.#itemOf(key, kind)?.value;
    if (value === undefined || value.length < chargedBytesMin || value === this.#charged)
      return value;
    this.#charged = value;
    this.work.chargeBytes(value.length);
    return value;
  }

  #itemOf(key: Uint8Array, kind: ValueKind): StepItem | undefined {
    const item = this.#items.get(key);
    if (item !== undefined && kindOf(headOf(item)) !== kind) throw new CommandError(wrongType);
    return item;
  }
}

/** Enough of a value to tell its type. A small one is read whole, as most commands need it. */
function headOf(item: StepItem): Uint8Array {
  return item.length <= inlineBytesMax ? item.value : item.range(0, headBytes);
}

/** The decoded form of a collection that is not in pages. */
function decodedFormOf<Inline>(collection: Elements<unknown>): Inline {
  return (collection instanceof Packed ? collection.decode() : collection) as Inline;
}

/** The shard time at which a key expires; 0 means never. */
function keyExpiryOf(item: StepItem): number {
  return !item.isPartialRow && expiresWithElements(headOf(item))
    ? (decodeOrThrow(decodePaged, item.value).keyExpiresAt ?? 0)
    : item.expiresAt;
}

/** Clamps a TTL, since Redis allows longer ones than an item supports. */
export function boundedTtl(ms: number): number {
  return Math.min(limits.ttlMsMax, Math.max(1, Math.round(ms)));
}

function decodeOrThrow<T>(decode: (value: Uint8Array) => T, value: Uint8Array): T {
  try {
    return decode(value);
  } catch (error) {
    if (error instanceof DecodeError) throw new CommandError(wrongType);
    throw error;
  }
}
