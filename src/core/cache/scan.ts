// A resumable scan of a shard's items in hash order. It is correct under concurrent writes because
// a key's hash never changes. Hot path: `npm run bench -- reshard`.

import { Writer } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import { matchesGlob } from "../../model/glob.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { ItemRun, itemWeight } from "../../model/item-run.js";
import type {
  HeldRange,
  KeyPage,
  KeyQuery,
  RetainedItem,
  ScanChunk,
  TransferredItem,
} from "../../model/shard-store.js";
import { scanEnd } from "../../model/shard-store.js";
import type { Handle } from "./eviction/item-access.js";
import { valueRangeOf } from "./item/item-parts.js";
import { writeContents, writeRareFields } from "./item/item-transfer.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/**
 * The maximum number of items in one chunk, except for further ones at the last hash: well below 1
 * ms.
 */
const itemsMax = 512;
/** The number of items read from the index at a time. A chunk of large items needs few. */
const itemsPerCheck = 64;

const fullRange: HeldRange = { to: scanEnd, isHeld: () => false };

/** The maximum number of dead or already held items that one chunk skips, since each takes time. */
const skippedMax = 256;

/** Encodes items into a run directly from their storage. */
class RunWriter {
  readonly #state: ShardState;
  readonly #maxBytes: number;
  readonly #writer: Writer;
  #length = 0;
  isFull = false;

  constructor(state: ShardState, maxBytes: number, buffer: Uint8Array | undefined) {
    this.#state = state;
    this.#maxBytes = maxBytes;
    this.#writer = new Writer(buffer);
  }

  add(namespace: Namespace, item: Handle): void {
    const state = this.#state;
    const writer = this.#writer;
    const { items } = state;
    writeContents(items, item, writer.varint(namespace.id));
    writer.varint(items.version(item)).varint(items.stamp(item)).f64(state.writtenAt(item));
    writer.u8(frequencyOf(state, namespace, item));
    writeRareFields(items, item, writer);
    const length = ++this.#length;
    this.isFull = length >= itemsMax || writer.length + length * itemWeight >= this.#maxBytes;
  }

  finish(): ItemRun {
    return new ItemRun(this.#length, this.#writer.finish());
  }
}

/**
 * The live items from hash `from` on, until about `maxBytes` are reached. Covers at least one hash,
 * unless none is left, and never splits one. Includes expired items until a TIME record removes
 * them. If many items are dead, a chunk may be empty although the scan continues.
 * @param withDead whether to include invalidated and expired items that are not yet freed
 */
export function scanItems(
  state: ShardState,
  from: number,
  maxBytes: number,
  { to: end, isHeld }: HeldRange = fullRange,
  buffer?: Uint8Array,
  withDead = false,
): ScanChunk {
  const run = new RunWriter(state, maxBytes, buffer);
  const skipped: number[] = [];
  const range: Handle[] = [];
  let dead = 0;
  /** The last hash of the chunk, once it is full. */
  let last: number | undefined;
  for (let to = from; to < end && last === undefined; ) {
    to = state.range(to, range, itemsPerCheck);
    for (const item of range) {
      const hash = state.items.computeHash(item);
      if ((last !== undefined && hash !== last) || hash >= end) break;
      const namespace = state.ownerOf(item);
      if (withDead ? namespace.droppedAt !== 0 : state.isDead(namespace, item)) dead++;
      else if (isHeld(hash, state.items.version(item), state.items.expiresAt(item))) {
        skipped.push(hash);
      } else run.add(namespace, item);
      if (run.isFull || dead + skipped.length >= skippedMax) last = hash;
    }
  }
  const to = last === undefined ? end : last + 1;
  return { items: run.finish(), skipped, to, done: to >= scanEnd };
}

/** One chunk of {@link scanMatching} examines an item per 16 bytes of its size, within limits. */
const visitLimits = { perByte: 1 / 16, min: 1024, max: 16_384 };

/** Like {@link scanItems} for the items that match a predicate. Skipping the others is cheap. */
export function scanMatching(
  state: ShardState,
  from: number,
  maxBytes: number,
  buffer: Uint8Array | undefined,
  matches: (namespace: Namespace, item: Handle) => boolean,
): ScanChunk {
  const run = new RunWriter(state, maxBytes, buffer);
  const range: Handle[] = [];
  let last: number | undefined;
  let to = from;
  const { perByte, min, max } = visitLimits;
  const visitsMax = Math.min(max, Math.max(min, maxBytes * perByte));
  for (let visits = 0; to < scanEnd && last === undefined && visits < visitsMax; ) {
    to = state.range(to, range, itemsPerCheck);
    visits += range.length;
    for (const item of range) {
      if (last !== undefined && state.items.computeHash(item) !== last) break;
      const namespace = state.ownerOf(item);
      if (!matches(namespace, item)) continue;
      run.add(namespace, item);
      if (run.isFull) last ??= state.items.computeHash(item);
    }
  }
  if (last !== undefined) to = last + 1;
  return { items: run.finish(), skipped: [], to, done: to >= scanEnd };
}

/** Lists the hash, version and expiry of the items from a hash on, omitting hash collisions. */
export function scanSummaries(
  state: ShardState,
  from: number,
  max: number,
): { readonly items: readonly RetainedItem[]; readonly to: number } {
  const retained: RetainedItem[] = [];
  const range: Handle[] = [];
  let last = -1;
  let to = from;
  while (to < scanEnd && retained.length < max) {
    to = state.range(to, range, max - retained.length);
    for (const item of range) {
      const hash = state.items.computeHash(item);
      if (hash === last) {
        if (retained.at(-1)?.hash === hash) retained.pop();
      } else {
        const [version, expiresAt] = [state.items.version(item), state.items.expiresAt(item)];
        retained.push({ hash, version, expiresAt });
      }
      last = hash;
    }
  }
  return { items: retained, to };
}

/** The items that {@link trimRange} looks up at a time, and its limit on lookups. */
const trimming = { items: 32, steps: 64 };

/** Removes the items in a range of hashes. A long range keeps some, to keep the call short. */
export function trimRange(state: ShardState, from: number, to: number): void {
  const range: Handle[] = [];
  for (let at = from, step = 0; at < to && step < trimming.steps; step++) {
    at = state.range(at, range, trimming.items);
    for (const item of range) if (state.items.computeHash(item) < to) state.remove(item, false);
  }
}

/** The cost of skipping a page or another namespace's item, relative to examining a key. */
const otherItemCost = 1 / 8;

/** The keys of a namespace's live items from a hash on; see {@link KeyQuery}. */
export function scanKeys(
  state: ShardState,
  namespace: Namespace,
  from: number,
  { prefix, pattern, looks, headBytes }: KeyQuery,
  now: ShardTime,
): KeyPage {
  const entries: { key: Uint8Array; head: Uint8Array }[] = [];
  const range: Handle[] = [];
  const { items } = state;
  let dependsOn = 0 as Sequence;
  let to = from;
  for (let scanned = 0; to < scanEnd && scanned < looks; scanned += range.length === 0 ? 1 : 0) {
    to = state.scans.range(namespace, to, range, Math.ceil(looks - scanned));
    for (const item of range) {
      const isOwn = items.owner(item) === namespace.owner;
      scanned += isOwn ? 1 : otherItemCost;
      if (!isOwn || !state.isLive(namespace, item, now)) continue;
      const key = items.key(item);
      if (!startsWith(key, prefix) || (pattern.length > 0 && !matchesGlob(pattern, key))) continue;
      const head = headBytes === 0 ? emptyBytes : valueRangeOf(items, item, 0, headBytes);
      entries.push({ key, head });
      // ⚑ scan-waits-for-replicas
      if (items.insync(item) && items.version(item) > dependsOn) dependsOn = items.version(item);
    }
  }
  return { entries, to, dependsOn };
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return key.length >= prefix.length && prefix.every((byte, at) => key[at] === byte);
}

function frequencyOf(state: ShardState, namespace: Namespace, item: Handle): number {
  return state.isPage(namespace, item) ? 0 : namespace.order.frequency(item);
}

/** Returns an independent copy of an item. */
export function copyItem(state: ShardState, item: Handle): TransferredItem {
  const namespace = state.ownerOf(item);
  const { items } = state;
  const { tags, optionalFields } = items.extras(item);
  return {
    namespace: namespace.id,
    key: items.key(item),
    value: items.value(item),
    version: items.version(item),
    stamp: items.stamp(item),
    writtenAt: state.writtenAt(item),
    frequency: frequencyOf(state, namespace, item),
    expiresAt: items.expiresAt(item),
    tags,
    insync: items.insync(item),
    ...optionalFields,
  };
}
