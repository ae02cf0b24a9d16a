// A short-lived local cache of values loaded while the cluster was unavailable. It protects the
// origin in namespaces whose read mode tolerates values of that age.

import type { StoredForm } from "../stored-form.js";

/** The maximum number of values; the oldest are evicted first. */
const entriesMax = 1000;

type Entry<Value> = {
  readonly value: StoredForm<Value> | undefined;
  readonly until: number;
  /** The count of successful cache operations when the load began. */
  readonly successes: number;
};

/** A value that may still be used; undefined means that the origin has none. */
type UsableValue<Value> = { readonly value: Value | undefined };

export class FallbackValues<Value> {
  readonly #values = new Map<string, Entry<Value>>();

  /**
   * Returns a value if it is still usable.
   * @param successes the count of successful cache operations, any of which may have changed the
   * value
   */
  find(name: string, now: number, successes: number): UsableValue<Value> | undefined {
    const entry = this.#values.get(name);
    if (entry === undefined) return undefined;
    if (now < entry.until && entry.successes === successes) return { value: entry.value?.copy() };
    this.#values.delete(name);
    return undefined;
  }

  store(name: string, entry: Entry<Value>): void {
    this.#values.delete(name);
    this.#values.set(name, entry);
    if (this.#values.size <= entriesMax) return;
    const [oldest] = this.#values.keys();
    if (oldest !== undefined) this.#values.delete(oldest);
  }
}
