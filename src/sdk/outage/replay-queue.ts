// The invalidations that failed during an outage and are yet to be delivered, bounded in size and
// age. No I/O; `Replayer` sends them.

import { limits } from "../../model/limits.js";
import { includes, type Range } from "../../model/slot-ranges.js";

/** What the entries of one request have in common. */
export type Terms = {
  readonly namespace: string;
  /** `sets` are the keys of failed Keyv sets. Most follow a miss, so they are dropped first. */
  readonly kind: "sets" | "keys" | "tags";
  readonly soft: boolean;
  readonly local: boolean;
  /** For keys, their shard. For tags, the shards that have not acknowledged them. */
  readonly slots: readonly Range[];
  /** For tags: all namespaces of the call, if it had several. */
  readonly namespaces?: readonly string[] | undefined;
  /** Whether every shard has applied the tags once, so that reads need not wait for them. */
  readonly isRepeat?: boolean | undefined;
};

/**
 * A tag, or a key as a latin1 string. Each failure creates a new object, so that a request in
 * flight does not acknowledge a later change.
 */
export type Entry = { readonly name: string; readonly queuedAt: number };

export type Group = {
  readonly id: string;
  readonly terms: Terms;
  /** By name, oldest first. */
  readonly entries: Map<string, Entry>;
  /** The earliest time for its next request; infinite while one is in flight. */
  notBefore: number;
};

type OnDropped = (terms: Terms, entries: readonly Entry[], reason: "overflow" | "expired") => void;

/** The heap memory of an entry besides its name. */
const entryBytes = 100;
/** An overflow frees this share of the queue, so that it is not reported for every call. */
const overflowShare = 0.1;
const dropOrder: Readonly<Record<Terms["kind"], number>> = { sets: 0, keys: 1, tags: 2 };

export class ReplayQueue {
  readonly #onDropped: OnDropped;
  readonly #bytesMax: number;
  /** By namespace and id. Invariant: no map and no group is empty. */
  readonly #groups = new Map<string, Map<string, Group>>();
  #bytes = 0;

  constructor(onDropped: OnDropped, bytesMax: number = limits.replayBytesMax) {
    this.#onDropped = onDropped;
    this.#bytesMax = bytesMax;
  }

  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  get groups(): Group[] {
    return [...this.#groups.values()].flatMap((groups) => [...groups.values()]);
  }

  add(terms: Terms, entries: readonly Entry[]): void {
    if (entries.length === 0 || terms.slots.length === 0) return;
    const group = this.#groupOf(terms);
    for (const entry of entries) {
      if (!group.entries.delete(entry.name)) this.#bytes += entry.name.length + entryBytes;
      group.entries.set(entry.name, entry);
    }
    if (this.#bytes > this.#bytesMax) this.#shrink();
  }

  /** Removes those entries that have not been replaced since, and returns them. */
  remove(group: Group, entries: readonly Entry[]): Entry[] {
    // ⚑ replay-spares-later-entry
    const current = entries.filter((entry) => group.entries.get(entry.name) === entry);
    for (const { name } of current) {
      group.entries.delete(name);
      this.#bytes -= name.length + entryBytes;
    }
    if (current.length > 0 && group.entries.size === 0) {
      const groups = this.#groups.get(group.terms.namespace);
      groups?.delete(group.id);
      if (groups?.size === 0) this.#groups.delete(group.terms.namespace);
    }
    return current;
  }

  groupsWithKey(namespace: string, name: string): Group[] {
    return this.#groupsIn(namespace).filter(
      ({ terms, entries }) => terms.kind !== "tags" && entries.has(name),
    );
  }

  /** The groups of tags, optionally only those that the shard of a slot still lacks. */
  tagGroups(namespace: string, slot?: number): Group[] {
    return this.#groupsIn(namespace).filter(
      ({ terms }) =>
        terms.kind === "tags" &&
        !terms.isRepeat &&
        (slot === undefined || includes(terms.slots, slot)),
    );
  }

  /** Drops the entries that are too old. */
  expire(now: number): void {
    for (const group of this.groups) {
      const expired: Entry[] = [];
      for (const entry of group.entries.values()) {
        if (now - entry.queuedAt < limits.replayAgeMsMax) break;
        expired.push(entry);
      }
      if (expired.length > 0) this.#onDropped(group.terms, this.remove(group, expired), "expired");
    }
  }

  #groupsIn(namespace: string): Group[] {
    return [...(this.#groups.get(namespace)?.values() ?? [])];
  }

  #groupOf(terms: Terms): Group {
    const { namespace, kind, soft, local, slots, namespaces, isRepeat } = terms;
    const ranges = slots.map(({ lo, hi }) => `${lo}-${hi}`);
    const id = JSON.stringify([kind, soft, local, ranges, namespaces, isRepeat === true]);
    const groups = this.#groups.get(namespace) ?? new Map<string, Group>();
    const group = groups.get(id) ?? { id, terms, entries: new Map(), notBefore: 0 };
    this.#groups.set(namespace, groups.set(id, group));
    return group;
  }

  #shrink(): void {
    const all = this.groups.flatMap((group) => {
      const order = dropOrder[group.terms.kind];
      return [...group.entries.values()].map((entry) => ({ group, entry, order }));
    });
    all.sort((a, b) => a.order - b.order || a.entry.queuedAt - b.entry.queuedAt);
    const dropped = new Map<Group, Entry[]>();
    for (const { group, entry } of all) {
      if (this.#bytes <= this.#bytesMax * (1 - overflowShare)) break;
      this.remove(group, [entry]);
      if (dropped.get(group)?.push(entry) === undefined) dropped.set(group, [entry]);
    }
    for (const [{ terms }, entries] of dropped) this.#onDropped(terms, entries, "overflow");
  }
}
