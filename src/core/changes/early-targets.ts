// Tracks the keys and tags that a database transaction invalidates before it invalidates the cached
// queries that their loaders may read. Such an item can be loaded again from an old query result,
// so it needs a second invalidation.

import { Targets } from "./targets.js";

/** Above this many targets, the second invalidation covers whole namespaces. */
const targetsMax = 100_000;

export class EarlyTargets {
  readonly #early = new Targets();
  #sinceInput = new Targets();

  add(add: (to: Targets) => void): void {
    add(this.#sinceInput);
    this.#sinceInput.limitTo(targetsMax);
  }

  /** Records an input that is in a later batch than the transaction's first targets. */
  onLateInput(): void {
    this.#early.addAll(this.#sinceInput);
    this.#early.limitTo(targetsMax);
    this.#sinceInput = new Targets();
  }

  /** Yields the targets to repeat one at a time, so that batches keep their size. */
  *additions(): Generator<(to: Targets) => void> {
    for (const [namespace, { isWhole, keys, tags }] of this.#early.entries()) {
      if (isWhole) yield (to) => to.addNamespace(namespace);
      for (const key of keys) yield (to) => to.addKey(namespace, key);
      for (const tag of tags) yield (to) => to.addTag(namespace, tag);
    }
  }
}
