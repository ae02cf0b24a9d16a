// Computes when each client-side (near) cache confirmed an invalidation, from the reports of all
// primaries. A node retains a thousand such receipts, so they hold arrays of numbers and share the
// names.

import type { NodeId } from "../../model/ids.js";
import type { DeliveryAck } from "./delivery-message.js";

/** Bounds the table while clients come and go. Receipts keep the names that they refer to. */
const namesMax = 16_384;

/** Deduplicates the names in a node's receipts. */
export class SharedNames {
  readonly #names = new Map<string, string>();
  #lastList: readonly string[] = [];

  name(name: string): string {
    const shared = this.#names.get(name);
    if (shared !== undefined) return shared;
    if (this.#names.size >= namesMax) this.#names.clear();
    this.#names.set(name, name);
    return name;
  }

  /** Consecutive receipts usually list the same near caches. */
  list(names: readonly string[]): readonly string[] {
    const last = this.#lastList;
    const isSame = last.length === names.length && names.every((name, at) => name === last[at]);
    if (!isSame) this.#lastList = names;
    return this.#lastList;
  }
}

/** The confirmation time for each name; negative if a confirmation is missing. */
export type FoldedTimes = { readonly names: readonly string[]; readonly times: Int32Array };

/** What one node has reported about a name; 0 means nothing. */
const [awaited, confirmed] = [1, 2];

/** A near cache must have confirmed to every node that it follows. The latest time counts. */
export class NearTimes {
  readonly #shared: SharedNames;
  #names: readonly string[] = [];
  #latest = new Int32Array(0);
  readonly #states = new Map<NodeId, Uint8Array>();

  constructor(shared: SharedNames) {
    this.#shared = shared;
  }

  /** Adds a node's report. If the node was asked repeatedly, its first confirmation counts. */
  add(from: NodeId, acks: readonly DeliveryAck[], offsetMs: number): void {
    if (acks.length === 0) return;
    const indexes = this.#indexesWith(acks);
    const states = new Uint8Array(indexes.size);
    states.set(this.#states.get(from) ?? []);
    this.#states.set(from, states);
    for (const { name, ms } of acks) {
      const at = indexes.get(name) ?? 0;
      if (states[at] === confirmed) continue;
      states[at] = ms === undefined ? awaited : confirmed;
      if (ms !== undefined) this.#latest[at] = Math.max(this.#latest[at] ?? 0, ms + offsetMs);
    }
  }

  fold(): FoldedTimes {
    const times = this.#latest.slice();
    for (const states of this.#states.values()) {
      for (let at = 0; at < states.length; at++) if (states[at] === awaited) times[at] = -1;
    }
    return { names: this.#names, times };
  }

  /** Appends the names that are new, and returns the index of every name. */
  #indexesWith(acks: readonly DeliveryAck[]): ReadonlyMap<string, number> {
    const indexes = new Map<string, number>();
    for (const name of this.#names) indexes.set(name, indexes.size);
    for (const { name } of acks) {
      if (!indexes.has(name)) indexes.set(this.#shared.name(name), indexes.size);
    }
    if (indexes.size > this.#names.length) {
      this.#names = this.#shared.list([...indexes.keys()]);
      const latest = new Int32Array(indexes.size);
      latest.set(this.#latest);
      this.#latest = latest;
    }
    return indexes;
  }
}

export function acksOf({ names, times }: FoldedTimes): DeliveryAck[] {
  return names.map((name, at) => {
    const ms = times[at] ?? -1;
    return { name, ms: ms < 0 ? undefined : ms };
  });
}
