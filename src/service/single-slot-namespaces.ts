// Looks up single-slot namespaces (model/one-slot.ts) for code that translates between client keys
// and stored keys.

import type { NamespaceId, Slot } from "../model/ids.js";
import type { NamespaceConfig } from "../model/namespace-config.js";
import {
  aliasEmptyKey,
  namespaceTagOf,
  unaliasEmptyKey,
  withNamespaceTag,
} from "../model/one-slot.js";
import { slotOf } from "../model/slot.js";

type Namespaces = ReadonlyMap<
  string,
  { readonly id: NamespaceId; readonly config: Pick<NamespaceConfig, "oneSlot"> }
>;

/** The location of a single-slot namespace's keys. */
type Home = { readonly tag: Uint8Array; readonly slot: Slot; readonly slotOf: () => Slot };

export class SingleSlotNamespaces {
  readonly #namespaces: () => Namespaces;
  /** The namespace state for which the home slots were computed. */
  #snapshot: Namespaces | undefined;
  #homes: ReadonlyMap<string, Home> = new Map();

  /** @param namespaces returns the current namespaces, as the same object until they change */
  constructor(namespaces: () => Namespaces) {
    this.#namespaces = namespaces;
  }

  /** Returns undefined unless the namespace is single-slot. */
  homeOf(namespace: string): Home | undefined {
    const namespaces = this.#namespaces();
    if (this.#snapshot !== namespaces) this.#rebuild(namespaces);
    return this.#homes.size === 0 ? undefined : this.#homes.get(namespace);
  }

  /** Returns the namespace's key-to-slot function. */
  slotsOf(namespace: string): (key: Uint8Array) => Slot {
    return this.homeOf(namespace)?.slotOf ?? slotOf;
  }

  /** The key under which an item is stored. */
  storedKey(namespace: string, key: Uint8Array): Uint8Array {
    const home = this.homeOf(namespace);
    return home === undefined ? aliasEmptyKey(key) : withNamespaceTag(home.tag, key);
  }

  /** Returns the key as clients see it. */
  clientKey(namespace: string, stored: Uint8Array): Uint8Array {
    const home = this.homeOf(namespace);
    return home === undefined ? unaliasEmptyKey(stored) : stored.subarray(home.tag.length);
  }

  #rebuild(namespaces: Namespaces): void {
    const homes = new Map<string, Home>();
    for (const [name, { id, config }] of namespaces) {
      if (!config.oneSlot) continue;
      const tag = namespaceTagOf(id);
      const slot = slotOf(tag);
      homes.set(name, { tag, slot, slotOf: () => slot });
    }
    this.#snapshot = namespaces;
    this.#homes = homes;
  }
}
