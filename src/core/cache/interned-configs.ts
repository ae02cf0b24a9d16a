// Interns namespace configurations. Each shard decodes its own from its records, but nearly all are
// equal, so a node stores them once.

import type { NamespaceId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { ResolvedNamespace } from "../../model/shard-store.js";

/**
 * The number of configs interned per namespace. They differ with a shard's slot count, and during
 * changes.
 */
const configsMax = 4;

export class InternedConfigs {
  /** For each namespace, the latest first. */
  readonly #configs = new Map<NamespaceId, ResolvedNamespace[]>();

  /** Returns the interned object for this config. */
  intern(view: ResolvedNamespace): ResolvedNamespace {
    const existing = this.#configs.get(view.id);
    const equal = existing?.find((one) => one === view || isEqual(one, view));
    if (equal !== undefined) return equal;
    if (existing === undefined) this.#add(view);
    else if (existing.unshift(view) > configsMax) existing.pop();
    return view;
  }

  remove(namespace: NamespaceId): void {
    this.#configs.delete(namespace);
  }

  #add(view: ResolvedNamespace): void {
    this.#configs.set(view.id, [view]);
    if (this.#configs.size <= limits.namespacesMax) return;
    for (const oldest of this.#configs.keys()) {
      this.#configs.delete(oldest);
      return;
    }
  }
}

function isEqual(a: ResolvedNamespace, b: ResolvedNamespace): boolean {
  const { config, ...rest } = a;
  return haveEqualFields(rest, b) && (config === b.config || haveEqualFields(config, b.config));
}

/** Whether `b` has every field of `a` with the same value. */
function haveEqualFields<T extends object>(a: T, b: T): boolean {
  return (Object.keys(a) as (keyof T)[]).every((name) => a[name] === b[name]);
}
