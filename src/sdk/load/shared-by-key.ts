// A hash table of in-flight requests, shared by callers with the same key and timeouts. It replaces
// a Map, whose garbage from constantly changing keys made `getOrLoad` 50% slower. Hot path:
// `npm run bench -- sdk`.

import type { Slot } from "../../model/ids.js";
import type { Key } from "../item-fields.js";
import type { LoadSettings } from "./load-options.js";

/** The settings that callers must have in common to share a request. */
export type Timeouts = Pick<LoadSettings<never>, "softMs" | "hardMs" | "freshMs" | "strict"> &
  Partial<Pick<LoadSettings<never>, "cacheMs" | "outageMs">>;

/** A hash table entry: the value that a key's callers share, and the next entry of its bucket. */
type Entry<Shared> = KeyRequest & {
  readonly shared: Shared;
  next: Entry<Shared> | undefined;
};

/** An immutable key and its caller's timeouts. */
export type KeyRequest<Settings extends Timeouts = Timeouts> = {
  readonly key: Key;
  /** Computed by {@link hashOf}. */
  readonly hash: number;
  readonly settings: Settings;
};

/** A power of two. */
const bucketsMin = 16;
/** The number of trailing characters or bytes of a key that are hashed. */
const hashedSuffixLength = 6;

export class SharedByKey<Shared> {
  /** Indexed by the low bits of the key's hash. */
  #buckets: (Entry<Shared> | undefined)[] = new Array(bucketsMin).fill(undefined);
  #count = 0;

  find({ key, hash, settings }: KeyRequest): Shared | undefined {
    let entry = this.#buckets[hash & (this.#buckets.length - 1)];
    for (; entry !== undefined; entry = entry.next) {
      if (
        entry.hash === hash &&
        keysEqual(entry.key, key) &&
        haveSameTimeouts(entry.settings, settings)
      )
        break;
    }
    return entry?.shared;
  }

  add({ key, hash, settings }: KeyRequest, shared: Shared): void {
    if (++this.#count > this.#buckets.length) this.#grow();
    this.#put({ key, hash, settings, shared, next: undefined });
  }

  /** Has no effect if the entry was already removed. */
  delete({ hash }: KeyRequest, shared: Shared): void {
    const bucket = hash & (this.#buckets.length - 1);
    let before: Entry<Shared> | undefined;
    let entry = this.#buckets[bucket];
    while (entry !== undefined && entry.shared !== shared) {
      before = entry;
      entry = entry.next;
    }
    if (entry === undefined) return;
    if (before === undefined) this.#buckets[bucket] = entry.next;
    else before.next = entry.next;
    this.#count--;
  }

  #put(entry: Entry<Shared>): void {
    const bucket = entry.hash & (this.#buckets.length - 1);
    entry.next = this.#buckets[bucket];
    this.#buckets[bucket] = entry;
  }

  #grow(): void {
    const old = this.#buckets;
    this.#buckets = new Array(2 * old.length).fill(undefined);
    for (const first of old) {
      for (let entry = first; entry !== undefined; ) {
        const { next } = entry;
        this.#put(entry);
        entry = next;
      }
    }
  }
}

/** Keys with the same hash tag share their slot, and mostly differ at the end. */
export function hashOf(key: Key, slot: Slot): number {
  let hash: number = slot;
  for (let at = Math.max(0, key.length - hashedSuffixLength); at < key.length; at++) {
    const unit = typeof key === "string" ? key.charCodeAt(at) : (key[at] ?? 0);
    hash = (Math.imul(hash, 31) + unit) | 0;
  }
  return hash;
}

/** A string and its UTF-8 bytes count as different keys. */
function keysEqual(one: Key, other: Key): boolean {
  if (typeof one === "string" || typeof other === "string") return one === other;
  return Buffer.compare(one, other) === 0;
}

function haveSameTimeouts(one: Timeouts, other: Timeouts): boolean {
  if (one === other) return true;
  return (
    one.freshMs === other.freshMs &&
    one.softMs === other.softMs &&
    one.hardMs === other.hardMs &&
    one.cacheMs === other.cacheMs &&
    one.outageMs === other.outageMs &&
    one.strict === other.strict
  );
}

/** A map key that never collides between string keys and binary keys. */
export function mapKeyOf(key: Key): string {
  if (typeof key === "string") return `t${key}`;
  return `b${Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1")}`;
}
