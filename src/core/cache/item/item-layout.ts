// The memory layout of an item in its allocation (slot). Only large items have more words
// (large-items.ts). Hot path: `npm run bench -- engine`. A slot begins with six words in the
// machine's byte order (little-endian). Then follow key, value and, for the few items that have
// them, the extras (item-extras.ts), such as tags.
//
//   0 colder   1 hotter                        the policy's neighbours
//   2 version, low half                        3 expires, low half
//   4 owner 18 | key length 7 | expires high 7
//   5 value length 9 | epoch 6 | stamp delta 5 | shared 1 | read 1 | policy's mark 8 | two flags
//
// "epoch" is a code for the version's high half (epoch-codes.ts), and "stamp delta" the difference
// from the stamp to the version. If one of them does not fit, the extras hold both. A key length of
// 0 means that the lengths are in a head before the key (item-head.ts). The value length is then 1
// for a large item, whose contents are elsewhere. The write time is derived from the version
// (write-times.ts).

import {
  copyInto,
  copyRange,
  rangeEquals,
  rangesEqual,
  viewOf,
} from "../../../base/byte-ranges.js";
import { hashRange } from "../../../base/hash.js";
import type { FastPathItem } from "../../../model/fast-path-item.js";
import type { Sequence, ShardTime } from "../../../model/ids.js";
import type { ReadResult } from "../../../model/read-result.js";
import { type Handle, none } from "../eviction/item-access.js";
import type { SharedItems } from "../eviction/shard-order.js";
import { plainFootprint } from "../footprint.js";
import type { Arena } from "../memory/arena.js";
import { EpochCodes, noEpochCode } from "./epoch-codes.js";
import { ItemAllocator } from "./item-allocator.js";
import {
  decodeExtras,
  deltaMax,
  type Extras,
  encodeExtras,
  firstTagOffset,
  type ItemContent,
  noExtras,
  type OptionalFields,
  readCheckedAt,
  readFootprint,
  readOptionalFields,
  readStampDelta,
  readTagCount,
  writeCheckedAt,
} from "./item-extras.js";
import {
  encodeHead,
  headBytes,
  readKeyHash,
  readKeyLength,
  readValueLength,
  setValueLength,
  shortKeyMax,
  shortValueMax,
} from "./item-head.js";
import { LargeItems } from "./large-items.js";
import { headerBytes, Pieces } from "./pieces.js";

/** A handle consists of a region and an offset in units of 8 bytes; see {@link Arena}. */
const regionShift = 22;
const slotMask = 2 ** regionShift - 1;
const two32 = 0x1_0000_0000;

// Word 4.
const ownerShift = 14;
const keyShift = 7;
const keyMask = shortKeyMax;
const expiresMask = 2 ** 7 - 1;
/** The highest owner id. Ids start at 1. */
export const ownersMax = 2 ** (32 - ownerShift) - 1;

// Word 5.
const valueShift = 23;
const epochShift = 17;
const epochMask = 2 ** 6 - 1;
const deltaShift = 12;
const sharedBit = 1 << 11;
const readBit = 1 << 10;
const markShift = 2;
const markMask = 0xff << markShift;
const insyncBit = 2;
const extrasBit = 1;

/** Stored in place of the value length. */
const large = 1;

/** Times have 39 bits: 17 years of shard time. */
const timeMax = 2 ** 39 - 1;

const noBytes = new Uint8Array(0);

export class ItemLayout implements SharedItems {
  readonly #arena: Arena;
  readonly #words: readonly Uint32Array[];
  readonly #bytes: readonly Uint8Array[];
  readonly #views: readonly DataView[];
  readonly allocator: ItemAllocator;
  readonly #epochs = new EpochCodes();
  readonly #pieces: Pieces;
  readonly large: LargeItems;
  /** The key hash seed of each owner. */
  #seeds = new Uint32Array(64);
  /** Caches the last looked-up item and its key hash, as a signed integer. */
  #lastItem: Handle = none;
  #lastHash = 0;
  /** The location of the last value; see {@link locate}. */
  source: Uint8Array = noBytes;
  start = 0;
  length = 0;
  /** Keeps the compiler from removing the reads of {@link prefetch}. */
  fetched = 0;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#words = arena.words;
    this.#bytes = arena.bytes;
    this.#views = arena.views;
    this.#pieces = new Pieces(arena);
    this.large = new LargeItems(this.#pieces);
    this.allocator = new ItemAllocator(arena, this.#pieces);
  }

  /** Sets the hash seed for an owner's keys. */
  seedOwner(owner: number, seed: number): void {
    if (owner >= this.#seeds.length) {
      const seeds = new Uint32Array(Math.max(owner + 1, this.#seeds.length * 2));
      seeds.set(this.#seeds);
      this.#seeds = seeds;
    }
    this.#seeds[owner] = seed;
  }

  /** The size of an item's contents, for {@link ItemLayout.allocator}. */
  contentBytes(keyLength: number, fields: ItemContent, version: Sequence): number {
    const extras = encodeExtras(keyLength, fields, version, this.hasEpochCode(version));
    return this.allocator.contentBytes(keyLength, fields.value.length, extras.length);
  }

  /** Writes a new item, which is in no list yet. Returns {@link none} if out of memory. */
  create(owner: number, key: Uint8Array, fields: ItemContent, version: Sequence): Handle {
    const { value } = fields;
    const epoch = this.#codeOf(version);
    const extras = encodeExtras(key.length, fields, version, epoch !== noEpochCode);
    const content = this.allocator.contentBytes(key.length, value.length, extras.length);
    const isShort = content === key.length + value.length + extras.length;
    const isInline = content <= this.allocator.inlineMax;
    const item = this.allocator.takeSlot(content);
    if (item === none) return none;
    const head = isShort
      ? noBytes
      : encodeHead(key.length, value.length, hashRange(key, 0, key.length, this.#seeds[owner]!));
    if (!isInline) {
      const first = this.allocator.takePieces(content);
      if (first === none) {
        this.#arena.free(item);
        return none;
      }
      this.large.write(item, first, { head, key, extras, value });
    }
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    words[at] = none;
    words[at + 1] = none;
    words[at + 4] = (owner << ownerShift) | (isShort ? key.length << keyShift : 0);
    words[at + 5] = isShort ? value.length << valueShift : isInline ? 0 : large << valueShift;
    if (isInline) {
      const bytes = this.#bytes[item >>> regionShift]!;
      const start = (at << 2) + headerBytes + head.length;
      copyInto(bytes, start - head.length, head);
      copyInto(bytes, start, key);
      copyInto(bytes, start + key.length, value);
      copyInto(bytes, start + key.length + value.length, extras);
    }
    this.#epochs.add(epoch);
    this.#writeFields(words, at, fields, version, epoch, extras.length > 0);
    return item;
  }

  /**
   * Like {@link create}, for an item that was looked up and whose extras are already encoded.
   * Also returns {@link none} if the item needs a head.
   */
  createPlain(owner: number, plain: FastPathItem, extras: DataView, extrasLength: number): Handle {
    const { view, keyAt, valueAt, sequence } = plain;
    const keyLength = plain.keyEnd - keyAt;
    const valueLength = plain.valueEnd - valueAt;
    const content = keyLength + valueLength + extrasLength;
    if (this.allocator.contentBytes(keyLength, valueLength, extrasLength) > content) return none;
    const item = this.allocator.takeSlot(content);
    if (item === none) return none;
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    words[at] = none;
    words[at + 1] = none;
    words[at + 4] = (owner << ownerShift) | (keyLength << keyShift);
    words[at + 5] = valueLength << valueShift;
    const slot = this.#views[item >>> regionShift]!;
    const start = (at << 2) + headerBytes;
    copyRange(slot, start, view, keyAt, keyLength);
    copyRange(slot, start + keyLength, view, valueAt, valueLength);
    copyRange(slot, start + keyLength + valueLength, extras, 0, extrasLength);
    const epoch = this.#codeOf(sequence);
    this.#epochs.add(epoch);
    this.#writeFields(words, at, plain, sequence, epoch, extrasLength > 0);
    this.#lastItem = item;
    this.#lastHash = plain.hash;
    return item;
  }

  /**
   * Loads the beginning of each item into the CPU cache. Items in hash order are scattered over
   * memory, and only in a loop this short do the cache misses overlap.
   */
  prefetch(items: readonly Handle[]): void {
    let fetched = 0;
    for (let i = 0; i < items.length; i++) {
      const words = this.#words[items[i]! >>> regionShift]!;
      const at = (items[i]! & slotMask) << 1;
      if (at + 34 < words.length) fetched ^= words[at + 2]! ^ words[at + 18]! ^ words[at + 34]!;
    }
    this.fetched = fetched & 1;
  }

  /**
   * Overwrites an item's contents, but not its links and mark. Returns false if it needs another
   * slot.
   */
  overwrite(item: Handle, fields: ItemContent, version: Sequence): boolean {
    if (this.isLarge(item)) return this.#patch(item, fields, version);
    this.locateKey(item);
    const { source: bytes, start: key, length: keyLength } = this;
    const { value } = fields;
    const extras = encodeExtras(keyLength, fields, version, this.hasEpochCode(version));
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    const word = words[at + 5]!;
    const hasHead = key > (at << 2) + headerBytes;
    const oldLength = hasHead ? readValueLength(bytes, key - headBytes) : word >>> valueShift;
    if (value.length !== oldLength || extras.length > 0 || (word & extrasBit) !== 0) {
      const plain = keyLength + value.length + extras.length;
      const content = this.allocator.contentBytes(keyLength, value.length, extras.length);
      if (hasHead !== content > plain || !this.allocator.fits(item, content)) return false;
      if (hasHead) setValueLength(bytes, key - headBytes, value.length);
      else words[at + 5] = (word & ~(shortValueMax << valueShift)) | (value.length << valueShift);
    }
    copyInto(bytes, key + keyLength, value);
    copyInto(bytes, key + keyLength + value.length, extras);
    this.#renew(item, fields, version, extras.length > 0);
    return true;
  }

  #patch(item: Handle, fields: ItemContent, version: Sequence): boolean {
    const { patch } = fields;
    if (patch === undefined) return false;
    const tail = patch.tailBytes === 0 ? none : this.allocator.takePieces(patch.tailBytes);
    this.large.patch(item, patch, tail);
    this.locateKey(item);
    const extras = encodeExtras(this.length, fields, version, this.hasEpochCode(version));
    this.large.setExtras(item, extras);
    this.#renew(item, fields, version, extras.length > 0);
    return true;
  }

  /** Whether a value can be edited in its slot, growing to `peak` bytes and ending at `length`. */
  isEditable(item: Handle, length: number, peak: number): boolean {
    if (this.hasExtras(item) || this.isLarge(item)) return false;
    this.locateKey(item);
    const keyLength = this.length;
    const head = ((this.#word(item, 4) >>> keyShift) & keyMask) === 0 ? headBytes : 0;
    const content = this.allocator.contentBytes(keyLength, length, 0);
    if (content !== head + keyLength + length || !this.allocator.fits(item, content)) return false;
    return headerBytes + head + keyLength + peak <= this.#arena.slotBytes(item);
  }

  /** Completes an edit that {@link isEditable} allowed. Fields and version must need no extras. */
  finishEdit(item: Handle, length: number, fields: ItemContent, version: Sequence): void {
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    const word = words[at + 5]!;
    if (((words[at + 4]! >>> keyShift) & keyMask) === 0) {
      setValueLength(this.#bytes[item >>> regionShift]!, (at << 2) + headerBytes, length);
    } else words[at + 5] = (word & ~(shortValueMax << valueShift)) | (length << valueShift);
    this.#renew(item, fields, version, false);
  }

  /** Replaces the fields in the header of an existing item. */
  #renew(item: Handle, fields: ItemContent, version: Sequence, hasExtras: boolean): void {
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    const epoch = this.#codeOf(version);
    this.#epochs.remove((words[at + 5]! >>> epochShift) & epochMask);
    this.#epochs.add(epoch);
    this.#writeFields(words, at, fields, version, epoch, hasExtras);
  }

  /** Frees the memory of an item that is no longer in any list or index. */
  free(item: Handle): void {
    if (item === this.#lastItem) this.#lastItem = none;
    this.#epochs.remove((this.#word(item, 5) >>> epochShift) & epochMask);
    if (this.isLarge(item)) this.large.free(item);
    this.#arena.free(item);
  }

  /** Copies the neighbours and the mark of an item that `to` replaces. */
  inherit(from: Handle, to: Handle): void {
    this.setColder(to, this.colder(from));
    this.setHotter(to, this.hotter(from));
    this.setMark(to, this.mark(from));
    this.setShared(to, this.isShared(from));
  }

  /** Handles a relocated slot. Returns whether it holds an item, whose owner must be notified. */
  onMoved(from: Handle, to: Handle): boolean {
    if (this.allocator.onMoved(from, to)) return false;
    if (this.#pieces.isPiece(to)) {
      this.#pieces.onMoved(to);
      return false;
    }
    this.#lastItem = none;
    if (this.isLarge(to)) this.large.onMoved(to);
    return true;
  }

  /** Whether the item has this owner and key. If so, caches the key's hash. */
  matches(item: Handle, owner: number, key: Uint8Array, hash: number): boolean {
    const at = (item & slotMask) << 1;
    const word = this.#words[item >>> regionShift]![at + 4]!;
    if (word >>> ownerShift !== owner) return false;
    const length = (word >>> keyShift) & keyMask;
    if (length > 0) {
      const bytes = this.#bytes[item >>> regionShift]!;
      if (!rangeEquals(bytes, (at << 2) + headerBytes, length, key)) return false;
    } else {
      this.locateKey(item);
      if (!rangeEquals(this.source, this.start, this.length, key)) return false;
    }
    this.#lastItem = item;
    this.#lastHash = hash | 0;
    return true;
  }

  /** Like {@link matches}, for a key in a frame. */
  matchesPlain(item: Handle, owner: number, plain: FastPathItem): boolean {
    const at = (item & slotMask) << 1;
    const word = this.#words[item >>> regionShift]![at + 4]!;
    if (word >>> ownerShift !== owner) return false;
    const length = (word >>> keyShift) & keyMask;
    if (length === 0) return this.matches(item, owner, plain.key, plain.hash);
    const { view, keyAt, keyEnd } = plain;
    if (length !== keyEnd - keyAt) return false;
    const stored = this.#views[item >>> regionShift]!;
    if (!rangesEqual(stored, (at << 2) + headerBytes, view, keyAt, length)) return false;
    this.#lastItem = item;
    this.#lastHash = plain.hash;
    return true;
  }

  /** Whether a set without tags or optional fields changes none of the item's lengths. */
  isSameSize(item: Handle, valueLength: number, stamp: Sequence, sequence: Sequence): boolean {
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    const word = words[at + 5]!;
    if (((words[at + 4]! >>> keyShift) & keyMask) === 0 || (word & extrasBit) !== 0) return false;
    if (word >>> valueShift !== valueLength) return false;
    return sequence - stamp < deltaMax && this.#codeOf(sequence) !== noEpochCode;
  }

  /** Like {@link overwrite}, for a record that satisfies {@link isSameSize}. */
  overwriteSame(item: Handle, plain: FastPathItem): void {
    const { view, valueAt, sequence } = plain;
    const start = ((item & slotMask) << 3) + headerBytes + plain.keyEnd - plain.keyAt;
    copyRange(this.#views[item >>> regionShift]!, start, view, valueAt, plain.valueEnd - valueAt);
    this.#renew(item, plain, sequence, false);
  }

  /** Fills in a read result for an item, except for its write time. */
  readInto(item: Handle, out: ReadResult): void {
    if (this.isLarge(item)) out.setLarge(this.large, item, this.large.valueLength(item));
    else {
      this.locate(item);
      out.setValue(this.source, this.#views[item >>> regionShift]!, this.start, this.length);
    }
    out.version = this.version(item);
    out.expiresAt = this.expiresAt(item);
    out.dependsOn = this.insync(item) ? out.version : (0 as Sequence);
  }

  /** The item that {@link matches} found last, if it has this hash; otherwise {@link none}. */
  lastMatch(hash: number): Handle {
    return (hash | 0) === this.#lastHash ? this.#lastItem : none;
  }

  owner(item: Handle): number {
    return this.#word(item, 4) >>> ownerShift;
  }

  /** Transfers an item to another owner, which must use the same hash seed. */
  setOwner(item: Handle, owner: number): void {
    const words = this.#words[item >>> regionShift]!;
    const at = ((item & slotMask) << 1) + 4;
    words[at] = (owner << ownerShift) | (words[at]! & ((1 << ownerShift) - 1));
  }

  colder(item: Handle): Handle {
    return this.#words[item >>> regionShift]![(item & slotMask) << 1]!;
  }

  setColder(item: Handle, to: Handle): void {
    this.#words[item >>> regionShift]![(item & slotMask) << 1] = to;
  }

  hotter(item: Handle): Handle {
    return this.#words[item >>> regionShift]![((item & slotMask) << 1) + 1]!;
  }

  setHotter(item: Handle, to: Handle): void {
    this.#words[item >>> regionShift]![((item & slotMask) << 1) + 1] = to;
  }

  mark(item: Handle): number {
    return (this.#word(item, 5) & markMask) >>> markShift;
  }

  setMark(item: Handle, mark: number): void {
    const words = this.#words[item >>> regionShift]!;
    const at = ((item & slotMask) << 1) + 5;
    words[at] = (words[at]! & ~markMask) | (mark << markShift);
  }

  isShared(item: Handle): boolean {
    return (this.#word(item, 5) & sharedBit) !== 0;
  }

  setShared(item: Handle, isShared: boolean): void {
    const words = this.#words[item >>> regionShift]!;
    const at = ((item & slotMask) << 1) + 5;
    words[at] = isShared ? words[at]! | sharedBit : words[at]! & ~sharedBit;
  }

  /** Whether this replica has served a read of the item since it was written. */
  wasRead(item: Handle): boolean {
    return (this.#word(item, 5) & readBit) !== 0;
  }

  recordRead(item: Handle): void {
    this.#words[item >>> regionShift]![((item & slotMask) << 1) + 5]! |= readBit;
  }

  version(item: Handle): Sequence {
    const code = (this.#word(item, 5) >>> epochShift) & epochMask;
    const epoch = code === noEpochCode ? this.extras(item).epoch : this.#epochs.epochOf(code);
    return (epoch * two32 + this.#word(item, 2)) as Sequence;
  }

  insync(item: Handle): boolean {
    return (this.#word(item, 5) & insyncBit) !== 0;
  }

  stamp(item: Handle): Sequence {
    const delta = (this.#word(item, 5) >>> deltaShift) & deltaMax;
    const version = this.version(item);
    if (delta < deltaMax) return (version - delta) as Sequence;
    const at = this.#locateExtras(item);
    return (version - readStampDelta(this.source, at)) as Sequence;
  }

  /** Shard time; 0 means never. */
  expiresAt(item: Handle): ShardTime {
    return ((this.#word(item, 4) & expiresMask) * two32 + this.#word(item, 3)) as ShardTime;
  }

  setExpiresAt(item: Handle, time: ShardTime): void {
    const words = this.#words[item >>> regionShift]!;
    const at = (item & slotMask) << 1;
    const clamped = Math.min(time, timeMax);
    words[at + 3] = clamped;
    words[at + 4] = (words[at + 4]! & ~expiresMask) | Math.floor(clamped / two32);
  }

  /** The end of the item's grace period, after which it may be removed; 0 means never. */
  endsAt(item: Handle): ShardTime {
    const expiresAt = this.expiresAt(item);
    if (expiresAt === 0 || !this.hasExtras(item)) return expiresAt;
    return (expiresAt + this.optionalFields(item).graceMs) as ShardTime;
  }

  tags(item: Handle): readonly string[] {
    return this.extras(item).tags;
  }

  /** Whether the item has extras, such as tags. */
  hasExtras(item: Handle): boolean {
    return (this.#word(item, 5) & extrasBit) !== 0;
  }

  /** The rare fields that have no fixed place in a slot. */
  optionalFields(item: Handle): OptionalFields {
    const at = this.#locateExtras(item);
    return at < 0 ? noExtras.optionalFields : readOptionalFields(this.source, at);
  }

  isTagged(item: Handle): boolean {
    const at = this.#locateExtras(item);
    return at >= 0 && readTagCount(this.source, at) > 0;
  }

  /** Locates an item's length-prefixed tags at `start` in `source`, and returns their count. */
  locateTags(item: Handle): number {
    const at = this.#locateExtras(item);
    this.start = firstTagOffset(this.source, at);
    return readTagCount(this.source, at);
  }

  /** The last invalidation that a tagged item was checked against and survived; 0 means none. */
  checkedAt(item: Handle): Sequence {
    const at = this.#locateExtras(item);
    return readCheckedAt(this.source, at);
  }

  setCheckedAt(item: Handle, sequence: Sequence): void {
    const at = this.#locateExtras(item);
    writeCheckedAt(this.source, at, sequence);
    if (this.isLarge(item)) this.large.setExtras(item, this.source.subarray(at, at + this.length));
  }

  bytes(item: Handle): number {
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    const length = (words[at + 4]! >>> keyShift) & keyMask;
    const word = words[at + 5]!;
    if (length > 0 && (word & extrasBit) === 0)
      return plainFootprint(length + (word >>> valueShift));
    const extras = this.#locateExtras(item);
    if (extras >= 0) return readFootprint(this.source, extras);
    this.locateKey(item);
    const value = this.isLarge(item)
      ? this.large.valueLength(item)
      : readValueLength(this.source, this.start - headBytes);
    return plainFootprint(this.length + value);
  }

  /** 32 bits of a hash of owner and key. Cheap for the item that was looked up last. */
  keyHash(item: Handle): number {
    return item === this.#lastItem ? this.#lastHash >>> 0 : this.computeHash(item);
  }

  computeHash(item: Handle): number {
    const at = (item & slotMask) << 1;
    const word = this.#words[item >>> regionShift]![at + 4]!;
    const length = (word >>> keyShift) & keyMask;
    if (length === 0 && this.isLarge(item)) return this.large.keyHash(item);
    const bytes = this.#bytes[item >>> regionShift]!;
    const start = (at << 2) + headerBytes;
    if (length === 0) return readKeyHash(bytes, start);
    return hashRange(bytes, start, start + length, this.#seeds[word >>> ownerShift]!);
  }

  /**
   * Finds the value: `length` bytes of `source` from `start` on. Valid until the next call. This
   * copies a large value; item-parts.ts reads less.
   */
  locate(item: Handle): void {
    const at = (item & slotMask) << 1;
    const words = this.#words[item >>> regionShift]!;
    const length = (words[at + 4]! >>> keyShift) & keyMask;
    if (length > 0) {
      this.source = this.#bytes[item >>> regionShift]!;
      this.start = (at << 2) + headerBytes + length;
      this.length = words[at + 5]! >>> valueShift;
    } else if (this.isLarge(item)) {
      this.#setSource(this.large.value(item));
    } else {
      this.locateKey(item);
      const head = this.start - headBytes;
      this.start += this.length;
      this.length = readValueLength(this.source, head);
    }
  }

  /** Like {@link locate}, but see {@link LargeItems.sample}. */
  locateSample(item: Handle, seed: number): void {
    if (this.isLarge(item)) this.#setSource(this.large.sample(item, seed));
    else this.locate(item);
  }

  key(item: Handle): Uint8Array {
    this.locateKey(item);
    return this.source.slice(this.start, this.start + this.length);
  }

  value(item: Handle): Uint8Array {
    this.locate(item);
    if (this.isLarge(item)) return this.source;
    return this.source.slice(this.start, this.start + this.length);
  }

  /** A view of `source`, after a part of this item was located. */
  sourceView(item: Handle): DataView {
    const region = item >>> regionShift;
    return this.source === this.#bytes[region] ? this.#views[region]! : viewOf(this.source);
  }

  hasEpochCode(version: Sequence): boolean {
    return this.#codeOf(version) !== noEpochCode;
  }

  /** Keeps the code of the version's epoch assigned until the returned function is called. */
  holdEpochCode(version: Sequence): () => void {
    const code = this.#codeOf(version);
    this.#epochs.add(code);
    return () => this.#epochs.remove(code);
  }

  #codeOf(version: Sequence): number {
    return this.#epochs.codeOf(Math.floor(version / two32));
  }

  isLarge(item: Handle): boolean {
    const hasHead = ((this.#word(item, 4) >>> keyShift) & keyMask) === 0;
    return hasHead && this.#word(item, 5) >>> valueShift === large;
  }

  #word(item: Handle, word: number): number {
    return this.#words[item >>> regionShift]![((item & slotMask) << 1) + word]!;
  }

  #writeFields(
    words: Uint32Array,
    at: number,
    fields: ItemContent,
    version: Sequence,
    epoch: number,
    extras: boolean,
  ): void {
    const delta = Math.min(version - fields.stamp, deltaMax);
    const expires = Math.min(fields.expiresAt, timeMax);
    words[at + 2] = version;
    words[at + 3] = expires;
    words[at + 4] = (words[at + 4]! & ~expiresMask) | Math.floor(expires / two32);
    words[at + 5] =
      (words[at + 5]! & ((shortValueMax << valueShift) | sharedBit | markMask)) |
      (epoch << epochShift) |
      (delta << deltaShift) |
      (fields.insync ? insyncBit : 0) |
      (extras ? extrasBit : 0);
  }

  /** Finds the key, like {@link locate} for the value. */
  locateKey(item: Handle): void {
    if (this.isLarge(item)) {
      this.large.locateKey(item, this);
      return;
    }
    const at = (item & slotMask) << 1;
    const length = (this.#word(item, 4) >>> keyShift) & keyMask;
    this.source = this.#bytes[item >>> regionShift]!;
    this.start = (at << 2) + headerBytes;
    this.length = length;
    if (length > 0) return;
    this.length = readKeyLength(this.source, this.start);
    this.start += headBytes;
  }

  /** Points the result of {@link locate} at these bytes. */
  #setSource(bytes: Uint8Array): void {
    this.source = bytes;
    this.start = 0;
    this.length = bytes.length;
  }

  /** The start of the extras in `source`, or −1. */
  #locateExtras(item: Handle): number {
    if (!this.hasExtras(item)) return -1;
    if (this.isLarge(item)) {
      this.large.locateExtras(item, this);
      return this.start;
    }
    this.locate(item);
    return this.start + this.length;
  }

  extras(item: Handle): Extras {
    const at = this.#locateExtras(item);
    if (at < 0) return noExtras;
    return decodeExtras(this.source, at);
  }
}
