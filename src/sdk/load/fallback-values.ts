// Values that were loaded while the cache was unavailable. Reusing them protects the origin, for as
// long as `outageTtl` or the namespace's read mode allows.

import type { Codec } from "../codec.js";
import { byteName, type Key } from "../item-fields.js";
import type { StoredForm } from "../stored-form.js";

/** The maximum number of keys per namespace; the oldest are evicted first. */
const keysMax = 1000;

type LoadedValue = {
  /** Undefined if the origin has none. */
  readonly value: Pick<StoredForm<unknown>, "copyWith"> | undefined;
  readonly tags: readonly string[];
  /** The value's own TTL, if positive. */
  readonly ttlMs: number;
};

/** A change of the key removes its entry, so that loads which began earlier store nothing. */
type Entry = { loads: number; loaded?: LoadedValue & { readonly startedAt: number } };

/** Ends a load and keeps its result, if given. Returns false if the key changed meanwhile. */
export type EndLoad = (loaded?: LoadedValue) => boolean;

export class FallbackValues {
  readonly #namespaces = new Map<string, Map<string, Entry>>();

  get isEmpty(): boolean {
    return this.#namespaces.size === 0;
  }

  /** Returns a copy of a value whose load began less than `ageMsMax` ago. */
  find<Value>(
    { name, codec }: { readonly name: string; readonly codec: Codec<Value> },
    key: Key,
    { now, ageMsMax }: { readonly now: number; readonly ageMsMax: number },
  ): { readonly value: Value | undefined } | undefined {
    const loaded = this.#namespaces.get(name)?.get(byteName(key))?.loaded;
    if (loaded === undefined) return undefined;
    const ageMs = now - loaded.startedAt;
    if (ageMs >= ageMsMax || (loaded.ttlMs > 0 && ageMs >= loaded.ttlMs)) return undefined;
    return loaded.value === undefined ? { value: undefined } : loaded.value.copyWith(codec);
  }

  beginLoad(namespace: string, key: Key, startedAt: number): EndLoad {
    const name = byteName(key);
    const entries = this.#namespaces.get(namespace) ?? new Map<string, Entry>();
    const entry = entries.get(name) ?? { loads: 0 };
    entry.loads++;
    entries.delete(name);
    this.#namespaces.set(namespace, entries.set(name, entry));
    if (entries.size > keysMax) entries.delete(entries.keys().next().value as string);
    return (loaded) => {
      entry.loads--;
      if (this.#namespaces.get(namespace)?.get(name) !== entry) return false;
      const isNewest = startedAt >= (entry.loaded?.startedAt ?? startedAt);
      if (loaded !== undefined && isNewest) entry.loaded = { startedAt, ...loaded };
      if (entry.loads === 0 && !entry.loaded) this.remove(namespace, { keys: [key], tags: [] });
      return true;
    };
  }

  /** Removes the values with these keys or tags; if there are neither, all of the namespace. */
  remove(
    namespace: string,
    { keys, tags }: { readonly keys: readonly Key[]; readonly tags: readonly string[] },
  ): void {
    const entries = this.#namespaces.get(namespace);
    if (entries === undefined) return;
    for (const key of keys) entries.delete(byteName(key));
    for (const [name, { loads, loaded }] of keys.length === 0 ? entries : []) {
      // The tags of a running load are not known yet.
      const mayMatch = loads > 0 || loaded?.tags.some((tag) => tags.includes(tag));
      if (tags.length === 0 || mayMatch) entries.delete(name);
    }
    if (entries.size === 0) this.#namespaces.delete(namespace);
  }

  clear(): void {
    this.#namespaces.clear();
  }
}
