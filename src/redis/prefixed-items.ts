// The items of a single-slot namespace under the keys that clients use. Stored keys begin with the
// namespace's hash tag (model/one-slot.ts).

import { copyBytes, pooledBytes } from "../base/byte-pool.js";
import { emptyBytes } from "../base/bytes.js";
import type {
  StepItem,
  StepItems,
  StepKeys,
  StepPages,
  StepWait,
  StepWrite,
} from "../model/atomic-operation.js";
import type { TtlChoice } from "../model/data-request.js";
import type { ValueEdit } from "../model/value-edits.js";

export class PrefixedItems implements StepItems {
  readonly namespace: StepItems["namespace"];
  readonly now: StepItems["now"];
  readonly last: StepItems["last"];
  readonly mayDefer: boolean;
  readonly hasWaited: boolean;
  readonly expect: StepItems["expect"];
  readonly #items: StepItems;
  readonly #tag: Uint8Array;
  /** Caches the last key, since a command uses the same key several times. */
  #lastKey: Uint8Array | undefined;
  #lastStored = emptyBytes;

  constructor(items: StepItems, tag: Uint8Array) {
    this.namespace = items.namespace;
    this.now = items.now;
    this.last = items.last;
    this.mayDefer = items.mayDefer;
    this.hasWaited = items.hasWaited;
    this.expect =
      items.expect && ((keys) => items.expect?.(keys.map((key) => this.#storedKey(key))));
    this.#items = items;
    this.#tag = tag;
  }

  get key(): Uint8Array {
    return this.#items.key.subarray(this.#tag.length);
  }

  get(key: Uint8Array): StepItem | undefined {
    return this.#items.get(this.#storedKey(key));
  }

  set(key: Uint8Array, value: Uint8Array, options: StepWrite): void {
    this.#items.set(this.#storedKey(key), value, options);
  }

  patch(key: Uint8Array, edits: readonly ValueEdit[]): boolean {
    return this.#items.patch?.(this.#storedKey(key), edits) ?? false;
  }

  delete(key: Uint8Array, isWrite?: boolean): boolean {
    return this.#items.delete(this.#storedKey(key), isWrite);
  }

  expire(key: Uint8Array, ttl: TtlChoice): boolean {
    return this.#items.expire(this.#storedKey(key), ttl);
  }

  pages(key: Uint8Array): StepPages | undefined {
    return this.#items.pages(this.#storedKey(key));
  }

  newPages(): StepPages {
    return this.#items.newPages();
  }

  wait(wait: StepWait): void {
    this.#items.wait({ ...wait, keys: wait.keys.map((key) => this.#storedKey(key)) });
  }

  keys(cursor: number, visits: number, pattern: Uint8Array): StepKeys {
    const page = this.#items.keys(cursor, visits, this.#storedKey(pattern));
    return { keys: page.keys.map((key) => key.subarray(this.#tag.length)), cursor: page.cursor };
  }

  discard(): void {
    this.#items.discard();
  }

  allowOverLimit(): void {
    this.#items.allowOverLimit();
  }

  forwardsWrites(): boolean {
    return this.#items.forwardsWrites();
  }

  awaitReplicas(): void {
    this.#items.awaitReplicas();
  }

  countLookups(isOn: boolean, areUses: boolean): void {
    this.#items.countLookups(isOn, areUses);
  }

  uncountCommand(): void {
    this.#items.uncountCommand?.();
  }

  #storedKey(key: Uint8Array): Uint8Array {
    if (key === this.#lastKey) return this.#lastStored;
    const stored = pooledBytes(this.#tag.length + key.length);
    copyBytes(stored, 0, this.#tag);
    copyBytes(stored, this.#tag.length, key);
    this.#lastKey = key;
    this.#lastStored = stored;
    return stored;
  }
}
