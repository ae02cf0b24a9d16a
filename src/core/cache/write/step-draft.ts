// The state of one key during an atomic operation (step): the stored item with the step's changes.
// Its value and metadata are read from the store on demand, so that EXISTS or EXPIRE never copies a
// large value. Hot path: `npm run bench -- mix`.

import { pooledCopy } from "../../../base/byte-pool.js";
import { emptyBytes } from "../../../base/bytes.js";
import type { StepItem } from "../../../model/atomic-operation.js";
import { CacheError } from "../../../model/cache-error.js";
import type { GroupChange, PageRef, rareFields } from "../../../model/data-record.js";
import type { Sequence, ShardTime } from "../../../model/ids.js";
import { columnStateOf } from "../../../model/pending-changes.js";
import {
  applyEditsTo,
  editedValue,
  lengthAfter,
  padded,
  type ValueEdit,
} from "../../../model/value-edits.js";
import { none } from "../eviction/item-access.js";
import { type Extras, noExtras } from "../item/item-extras.js";
import { valueLengthOf, valueRangeOf } from "../item/item-parts.js";
import { unflushedRow } from "../item-reads.js";
import { renewedStamp } from "./renewal.js";
import type { DraftPages } from "./step-pages.js";
import type { Target, WriteContext } from "./write-context.js";

const partialRowMessage =
  "the row is only partly cached until its flush; retry, or GET it outside a transaction or script";

/** Each read of a range applies all edits again, so beyond this many the value is written whole. */
const editsMax = 1024;

export class Draft implements StepItem {
  readonly key: Uint8Array;
  /** The item before the step. */
  readonly target: Target;
  exists: boolean;
  change: Exclude<GroupChange["kind"], "patch"> | undefined = undefined;
  /** Whether the step has deleted the stored item, even if it has set another value since. */
  hasDeleted = false;
  /** Whether the step has deleted the key, stored or not. */
  wasDeleted = false;
  /** Whether all those deletes were the results of writes. */
  wasEmptied = false;
  /** The pages of the current value, once they were requested. */
  pages: DraftPages | undefined = undefined;
  /** The expiry by the shard's clock; 0 means never. */
  expiry: ShardTime;
  /** The last command whose lookup of the key was counted. */
  countedIn = 0;
  /** Whether a lookup has counted as a use for eviction. */
  isUsed = false;
  /** The bytes that the current value takes in the record. */
  writtenBytes = 0;
  readonly #context: WriteContext;
  /** How far the step's clock is behind the shard's. */
  readonly #behindMs: number;
  readonly #isRead: boolean;
  #value: Uint8Array | undefined = undefined;
  /** Set while the value is the stored one with these edits. */
  #patch: { readonly edits: ValueEdit[]; length: number } | undefined = undefined;
  #extras: Extras | undefined = undefined;
  /**
   * The tags of a new item; undefined means the stored item keeps its tags, stamp and other fields.
   */
  #newTags: readonly string[] | undefined = undefined;

  constructor(context: WriteContext, key: Uint8Array, behindMs: number, isRead: boolean) {
    this.key = key;
    this.target = context.target(key);
    const { live } = this.target;
    this.exists = live !== none;
    this.expiry = live === none ? (0 as ShardTime) : context.state.items.expiresAt(live);
    this.#context = context;
    this.#behindMs = behindMs;
    this.#isRead = isRead;
  }

  /** Writes get a copy, since the value may become part of a record and eviction moves items. */
  get value(): Uint8Array {
    if (this.#value !== undefined) return this.#value;
    const { state, namespace } = this.#context;
    if (this.isPartialRow) throw new CacheError("ORIGIN_BUSY", partialRowMessage);
    if (!state.dirty.isEmpty) this.#value = unflushedRow(state, namespace, this.target.live)?.value;
    if (this.#value !== undefined) return this.#value;
    const { items } = state;
    items.locate(this.target.live);
    const { source, start, length } = items;
    // A large value has just been assembled from its pieces.
    if (length === source.length)
      this.#value = this.#patch ? editedValue(source, this.#patch.edits) : source;
    else if (this.#isRead) this.#value = source.subarray(start, start + length);
    else this.#value = pooledCopy(source, start, start + length);
    return this.#value;
  }

  get length(): number {
    if (this.#readsWhole()) return this.value.length;
    return this.#patch?.length ?? valueLengthOf(this.#context.state.items, this.target.live);
  }

  range(start: number, end: number): Uint8Array {
    if (this.#readsWhole()) return this.value.subarray(start, end);
    const stored = valueRangeOf(this.#context.state.items, this.target.live, start, end);
    if (this.#patch === undefined) return stored;
    const length = Math.max(0, Math.min(end, this.#patch.length) - start);
    const part = length > stored.length ? padded(stored, length) : stored;
    applyEditsTo(part, start, this.#patch.edits);
    return part;
  }

  /** Whether the value is at hand, or is a write-behind row that may differ from the stored one. */
  #readsWhole(): boolean {
    if (this.#value !== undefined) return true;
    const { state, namespace } = this.#context;
    return !state.dirty.isEmpty && state.dirty.get(namespace.id, this.key)?.pending !== undefined;
  }

  /** A step cannot wait for the origin's other columns. */
  get isPartialRow(): boolean {
    const { state, namespace } = this.#context;
    const pending = state.dirty.isEmpty
      ? undefined
      : state.dirty.get(namespace.id, this.key)?.pending;
    if (pending === undefined) return false;
    if (columnStateOf(pending) === "set-aside") return true;
    return unflushedRow(state, namespace, this.target.live)?.partialId !== undefined;
  }

  get version(): Sequence {
    if (this.change === "set") return 0 as Sequence;
    return this.#context.state.items.version(this.target.live);
  }

  get expiresAt(): ShardTime {
    return (this.expiry === 0 ? 0 : this.expiry - this.#behindMs) as ShardTime;
  }

  get tags(): readonly string[] {
    return this.#newTags ?? this.#storedExtras().tags;
  }

  get bytes(): number {
    return this.change === "set" ? 0 : this.#context.state.items.bytes(this.target.live);
  }

  get frequency(): number {
    const { live } = this.target;
    return live === none || this.hasDeleted ? 0 : this.#context.namespace.order.frequency(live);
  }

  get isReplaced(): boolean {
    return this.change === "set" || this.change === "delete";
  }

  /** The pages of the stored value, unless the step has replaced it. */
  get storedPages(): PageRef | undefined {
    return this.exists && this.change !== "set"
      ? this.#storedExtras().optionalFields.pages
      : undefined;
  }

  /** @param newTags undefined means that the current item is modified, not replaced */
  set(value: Uint8Array, newTags: readonly string[] | undefined): void {
    this.#value = value;
    this.#patch = undefined;
    this.writtenBytes = value.length;
    this.#newTags = newTags ?? this.#newTags;
    this.exists = true;
    this.change = "set";
  }

  /** Whether the value is still that of a large stored item, and may get this many more edits. */
  mayPatch(count: number): boolean {
    if (!this.exists || (this.change === "set" && this.#patch === undefined)) return false;
    const isLarge = this.#context.state.items.isLarge(this.target.live);
    const earlier = this.#patch?.edits.length ?? 0;
    return isLarge && earlier + count <= editsMax && this.storedPages === undefined;
  }

  /** Like {@link set} for a modified item. Call this only if {@link mayPatch}. */
  patch(edits: readonly ValueEdit[]): void {
    this.#patch ??= { edits: [], length: this.length };
    this.#patch.edits.push(...edits);
    this.#patch.length = lengthAfter(this.#patch.length, edits);
    this.#value = undefined;
    this.change = "set";
  }

  delete(isWrite: boolean): void {
    this.writtenBytes = 0;
    this.wasEmptied = isWrite && (this.wasEmptied || !this.wasDeleted);
    this.exists = false;
    this.pages = undefined;
    this.change = "delete";
    this.hasDeleted = this.target.live !== none;
    this.wasDeleted = true;
  }

  /** The item's entry in the step's record; undefined if it was only read. */
  toChange(insync: boolean): GroupChange | undefined {
    const { key, change: kind, expiry: expiresAt } = this;
    if (kind === undefined) return undefined;
    if (kind === "delete") return { kind, key };
    if (kind === "touch") return { kind, key, expiresAt };
    const { namespace, last } = this.#context;
    const isNew = this.#newTags !== undefined;
    const { tags, optionalFields } = isNew ? noExtras : this.#storedExtras();
    const set = {
      kind,
      key,
      value: this.#patch === undefined ? this.value : emptyBytes,
      stamp: isNew ? last : renewedStamp(this.#context, this.target.live),
      expiresAt,
      tags: this.#newTags ?? tags,
      graceMs: isNew ? namespace.config.ttlGraceMs : optionalFields.graceMs,
      sourceVersion: optionalFields.sourceVersion,
      insync,
      pages: this.pages?.state(),
      // The changed value may exist nowhere else, even if the earlier one was loaded.
      isLoaded: undefined,
      // A new rare field fails to compile until it is named here.
    } satisfies Record<keyof typeof rareFields.usual | "kind" | "key" | "value" | "stamp", unknown>;
    if (this.#patch === undefined) return set;
    const base = this.#context.state.items.version(this.target.live);
    return { base, edits: this.#patch.edits, ...set, kind: "patch" };
  }

  #storedExtras(): Extras {
    this.#extras ??= this.#context.state.items.extras(this.target.live);
    return this.#extras;
  }
}
