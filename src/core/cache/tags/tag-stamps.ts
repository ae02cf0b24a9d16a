// The sequence number (stamp) of each tag's last invalidation in one shard (ADR 20).
// Hot path: `npm run bench -- tags`. It determines whether an item is invalidated, by which record,
// and whether a load is too old to store. A stamp can be discarded once this replica has freed the
// items that it invalidated; each namespace retains the highest discarded stamp to reject older
// loads. Replicas may therefore discard stamps at different times and still have the same live
// items.

import { assert } from "../../../base/assert.js";
import { utf8 } from "../../../base/bytes.js";
import { appendTo } from "../../../base/maps.js";
import type { NamespaceId, Sequence, ShardTime } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { TagChanges } from "./tag-changes.js";
import type { TagNames, TagOwner } from "./tag-names.js";

const none = 0 as Sequence;

/** Stamps in a page. Memory is allocated and freed by pages. */
const pageStamps = 1024;
/** Stamps that are sampled to find the oldest ones. */
const samplesMax = 1024;
/**
 * The fraction of stamps discarded at once when over the limit. Finding the oldest is expensive.
 */
const discardedFraction = 1 / 4;
/** The time between two marks. */
const markMs = 60_000;
/** A generation ends when this fraction of the node's tags is new. */
const generationFraction = 1 / 8;

export class TagStamps {
  readonly #names: TagNames;
  /** Stamps by the numbers of their tags. */
  #pages: (Float64Array | undefined)[] = [];
  #size = 0;
  /** The highest acknowledged sequence, below which nothing is rolled back. */
  #acked = none;
  /** Changes above `#acked`, oldest first. Each holds a reference to its tag's number. */
  readonly #changes = new TagChanges();
  /** An earlier stamp of each tag with such changes: the last acknowledged one, if any. */
  #ackedStamps = new Map<number, Sequence>();
  /** The first invalidation of each minute, for as long as loads may take. */
  #marks: { readonly time: number; readonly sequence: Sequence }[] = [];
  /** The newest stamp at the point when the node had interned `added` tags. */
  #generations: { readonly added: number; readonly stamp: Sequence }[] = [];
  #newest = none;
  /** Loads that began at or before this sequence have timed out, or their tags were evicted. */
  #outdated = none;
  /** Stamps up to this sequence are discarded once nothing needs them; 0 if unknown. */
  #discardable = none;

  constructor(names: TagNames) {
    this.#names = names;
  }

  /** The number of tags that have a stamp. */
  get size(): number {
    return this.#size;
  }

  /** The last invalidation of a tag; 0 if none or discarded. */
  of(owner: TagOwner, tag: string): Sequence {
    return this.at(this.#names.find(owner, utf8(tag)));
  }

  /** The stamp of the tag with this number; 0 if none. */
  at(number: number): Sequence {
    const page = this.#pages[Math.floor(number / pageStamps)];
    return (page === undefined ? none : page[number % pageStamps]!) as Sequence;
  }

  /**
   * The earliest known record that invalidated an item with this stamp by one of its tags. The tags
   * begin at `start` in `bytes`. Returns Infinity if there is none.
   */
  invalidatedBy(
    owner: TagOwner,
    stamp: Sequence,
    bytes: Uint8Array,
    start: number,
    count: number,
  ): number {
    let invalidation = Number.POSITIVE_INFINITY;
    let at = start;
    for (let i = 0; i < count; i++) {
      // Lengths are varints, and a tag has at most 256 characters.
      let length = bytes[at++]!;
      if (length >= 0x80) length += (bytes[at++]! - 1) * 0x80;
      const number = this.#names.find(owner, bytes, at, at + length);
      at += length;
      const last = this.at(number);
      if (last > stamp)
        invalidation = Math.min(invalidation, this.#invalidatingStamp(number, last, stamp));
    }
    return invalidation;
  }

  invalidate(owner: TagOwner, tag: string, sequence: Sequence, now: ShardTime): void {
    const number = this.#names.use(owner, utf8(tag));
    this.#change(number, sequence, sequence);
    this.#markTime(sequence, now);
  }

  /** Like {@link invalidate}, for an invalidation without a record. It is never undone. */
  record(owner: TagOwner, text: Uint8Array, stamp: Sequence, now: number): void {
    const number = this.#names.find(owner, text);
    if (number === 0) this.importStamp(owner, text, stamp);
    else this.#set(number, stamp);
    this.#markTime(stamp, now);
  }

  /** Applies a record that discards a tag's stamp. */
  drop(owner: TagOwner, tag: string, sequence: Sequence): void {
    const number = this.#names.find(owner, utf8(tag));
    if (this.at(number) === none) return;
    this.#names.retain(number);
    this.#change(number, sequence, none);
  }

  /**
   * Imports a stamp from another replica at the same sequence. No rewind goes below that from now
   * on.
   */
  importStamp(owner: TagOwner, text: Uint8Array, stamp: Sequence): void {
    const number = this.#names.use(owner, text);
    if (stamp > this.at(number)) this.#set(number, stamp);
    this.#names.release(number);
  }

  /** Records that the log is acknowledged up to this sequence. */
  acknowledge(acked: Sequence): void {
    this.#acked = acked;
    for (;;) {
      const change = this.#changes.at(0);
      if (change === undefined || change.sequence > acked) return;
      this.#changes.shift();
      const { number, after } = change;
      if (this.at(number) !== after) this.#ackedStamps.set(number, after);
      else if (this.#ackedStamps.size > 0) this.#ackedStamps.delete(number);
      this.#names.release(number);
    }
  }

  /** Undoes every change after a sequence, which must not be below the acknowledged one. */
  rollBackAfter(sequence: Sequence): void {
    assert(sequence >= this.#acked, () => `${this.#acked} is acknowledged, not only ${sequence}`);
    for (;;) {
      const change = this.#changes.at(this.#changes.length - 1);
      if (change === undefined || change.sequence <= sequence) return;
      this.#changes.pop();
      const { number, before } = change;
      // ⚑ earlier-stamp-restored
      this.#set(number, before);
      if (this.#ackedStamps.get(number) === before) this.#ackedStamps.delete(number);
      this.#names.release(number);
    }
  }

  /**
   * The sequence up to which stamps may be discarded once all items that they invalidated are
   * freed, because earlier loads have timed out, or because the shard or the node has too many
   * tags. Returns 0 if there are none.
   */
  discardable(max: number, nodeMax = Number.POSITIVE_INFINITY): Sequence {
    this.#ageGenerations(nodeMax);
    if (this.#discardable !== none) return this.#discardable;
    if (this.#size > Math.min(max, nodeMax)) this.#discardable = this.#quantile(discardedFraction);
    else if (this.#outdated !== none) this.#discardable = this.#outdated;
    this.#outdated = none;
    return this.#discardable;
  }

  /**
   * Discards all stamps up to `through`. The items that they invalidated must already be freed.
   * Calls `notify` with the stamps of each namespace.
   */
  discardThrough(
    through: Sequence,
    notify: (namespace: NamespaceId, stamp: Sequence) => void,
  ): void {
    assert(through <= this.#acked, "only acknowledged stamps are forgotten");
    this.#discardable = none;
    this.#forEachStamp((number, stamp) => {
      if (stamp > through) return;
      notify(this.#names.ownerOf(number), stamp);
      this.#set(number, none);
    });
  }

  /** Discards the tags of a deleted namespace. No rewind restores it. */
  dropNamespace(namespace: NamespaceId): void {
    const isInNamespace = (number: number) => this.#names.ownerOf(number) === namespace;
    this.#forEachStamp((number) => {
      if (isInNamespace(number)) this.#set(number, none);
    });
    for (let left = this.#changes.length; left > 0; left--) {
      const change = this.#changes.shift();
      if (change === undefined) return;
      if (!isInNamespace(change.number)) this.#changes.push(change);
      else {
        this.#ackedStamps.delete(change.number);
        this.#names.release(change.number);
      }
    }
  }

  clear(): void {
    this.#forEachStamp((number) => this.#set(number, none));
    for (const { number } of this.#changes) this.#names.release(number);
    this.#changes.clear();
    this.#ackedStamps.clear();
    this.#acked = none;
    this.#marks = [];
    this.#generations = [];
    this.#newest = none;
    this.#outdated = none;
    this.#discardable = none;
  }

  /** Copies the state of another shard on this node. This one must be empty. */
  inherit(from: TagStamps): void {
    from.#forEachStamp((number, stamp) => this.#set(number, stamp));
    for (const change of from.#changes) {
      this.#changes.push(change);
      this.#names.retain(change.number);
    }
    this.#ackedStamps = new Map(from.#ackedStamps);
    this.#acked = from.#acked;
    this.#marks = [...from.#marks];
  }

  /** The numbers of all tags with a stamp, by namespace. */
  byNamespace(): Map<NamespaceId, number[]> {
    const numbers = new Map<NamespaceId, number[]>();
    this.#forEachStamp((number) => {
      const owner = this.#names.ownerOf(number);
      appendTo(numbers, owner, number);
    });
    return numbers;
  }

  /** The sequence below which about this fraction of the stamps lies. */
  #quantile(fraction: number): Sequence {
    const samples: number[] = [];
    const step = Math.max(1, Math.floor((this.#pages.length * pageStamps) / samplesMax));
    for (let number = 0; number < this.#pages.length * pageStamps; number += step) {
      const stamp = this.at(number);
      if (stamp !== none) samples.push(stamp);
    }
    samples.sort((a, b) => a - b);
    return (samples[Math.floor(samples.length * fraction)] ?? none) as Sequence;
  }

  /** @throws {AssertionError} when a count is wrong */
  checkInvariants(): void {
    let size = 0;
    this.#forEachStamp(() => size++);
    assert(size === this.#size, "the stamps of tags are counted");
    const changed = new Set<number>();
    for (const { sequence, number } of this.#changes) {
      assert(sequence > this.#acked, "changes that are acknowledged are not kept");
      changed.add(number);
    }
    for (const number of this.#ackedStamps.keys()) {
      assert(changed.has(number), "only tags with changes have a stamp before them");
    }
  }

  /** The stamp of this tag that invalidated an item, preferring an acknowledged one. */
  #invalidatingStamp(number: number, last: Sequence, stamp: Sequence): Sequence {
    if (last <= this.#acked) return last;
    const acked = this.#ackedStamps.get(number) ?? none;
    return acked > stamp ? acked : last;
  }

  /** Changes a stamp so that it can be undone. The caller has taken a reference to the number. */
  #change(number: number, sequence: Sequence, after: Sequence): void {
    const before = this.at(number);
    if (before !== none && !this.#ackedStamps.has(number)) this.#ackedStamps.set(number, before);
    this.#changes.push({ sequence, number, before, after });
    this.#set(number, after);
  }

  /** Sets a stamp. Every stamp except 0 holds a reference to its number. */
  #set(number: number, stamp: Sequence): void {
    const at = Math.floor(number / pageStamps);
    if (stamp === none && this.#pages[at] === undefined) return;
    const page = this.#pages[at] ?? this.#addPage(at);
    const before = page[number % pageStamps]!;
    page[number % pageStamps] = stamp;
    if (stamp > this.#newest) this.#newest = stamp;
    if (before === none && stamp !== none) {
      this.#names.retain(number);
      this.#size++;
    } else if (before !== none && stamp === none) {
      this.#size--;
      this.#names.release(number);
    }
  }

  #addPage(at: number): Float64Array {
    const page = new Float64Array(pageStamps);
    while (this.#pages.length < at) this.#pages.push(undefined);
    this.#pages[at] = page;
    this.#names.stampBytes += page.byteLength;
    return page;
  }

  /** Visits all stamps, and frees empty pages. `visit` may remove the stamp. */
  #forEachStamp(visit: (number: number, stamp: Sequence) => void): void {
    for (const [at, page] of this.#pages.entries()) {
      if (page === undefined) continue;
      let isEmpty = true;
      for (let i = 0; i < pageStamps; i++) {
        const stamp = page[i]! as Sequence;
        if (stamp === none) continue;
        visit(at * pageStamps + i, stamp);
        if (page[i] !== none) isEmpty = false;
      }
      if (!isEmpty) continue;
      this.#pages[at] = undefined;
      this.#names.stampBytes -= page.byteLength;
    }
  }

  /** Shards have different tags, so their own counts do not bound the node's memory. */
  #ageGenerations(nodeMax: number): void {
    const { added } = this.#names;
    const last = this.#generations.at(-1);
    if (last !== undefined && added - last.added < nodeMax * generationFraction) return;
    this.#generations.push({ added, stamp: this.#newest });
    while (added - (this.#generations[0]?.added ?? added) >= nodeMax) {
      const stamp = this.#generations.shift()?.stamp ?? none;
      if (stamp > this.#outdated) this.#outdated = stamp;
    }
  }

  #markTime(sequence: Sequence, now: number): void {
    const last = this.#marks.at(-1);
    if (last === undefined || now - last.time >= markMs) this.#marks.push({ time: now, sequence });
    while (now - (this.#marks[0]?.time ?? now) >= limits.loadMsMax) {
      this.#outdated = this.#marks.shift()?.sequence ?? none;
    }
  }
}
