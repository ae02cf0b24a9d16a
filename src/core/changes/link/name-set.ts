// A bounded, deduplicated set of invalidations that have yet to be delivered to another region's
// cluster.

import type { Instant } from "../../../base/time.js";

/** The invalidations of one request. Without names, it covers the whole namespace. */
export type Names = {
  readonly namespace: string;
  /** A `gap` replaces unknown names. Unlike `whole`, it exempts unevictable items. */
  readonly kind: "keys" | "tags" | "whole" | "gap";
  readonly soft: boolean;
  /** Keys are encoded as one character per byte. */
  readonly names: readonly string[];
  /** Set for written keys. Unlike the `first` delivery, a `repeat` spares written values. */
  readonly write?: "first" | "repeat" | undefined;
};

/** The batch as it is sent a second time. */
export function asRepeat(batch: Batch): Batch {
  return batch.write === "first" ? { ...batch, write: "repeat" } : batch;
}

/** The oldest invalidation in a set: its number in the lane, and when it arrived. */
export type Arrival = { readonly ticket: number; readonly at: Instant };

/** Invalidations that are sent, retried and confirmed together. */
export type Batch = Names & { readonly oldest: Arrival };

type Group = Omit<Names, "names"> & { readonly names: Set<string>; oldest: Arrival; bytes: number };

/** The heap overhead per name. */
const nameOverheadBytes = 64;

export function earlierArrival(
  a: Arrival | undefined,
  b: Arrival | undefined,
): Arrival | undefined {
  return a === undefined || (b !== undefined && b.ticket < a.ticket) ? b : a;
}

export class NameSet {
  readonly #bytesMax: number;
  readonly #groups = new Map<string, Group>();
  #bytes = 0;

  /** @param bytesMax beyond it, the largest group of names is replaced by a gap */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  /** The number of keys, tags and whole namespaces. */
  get size(): number {
    let size = 0;
    for (const { names } of this.#groups.values()) size += Math.max(1, names.size);
    return size;
  }

  get namespaces(): string[] {
    return Array.from(this.#groups.values(), ({ namespace }) => namespace);
  }

  get oldest(): Arrival | undefined {
    let oldest: Arrival | undefined;
    for (const group of this.#groups.values()) oldest = earlierArrival(oldest, group.oldest);
    return oldest;
  }

  /** Like {@link add}, but omits the repeats of writes whose first delivery is still to come. */
  addRepeat(batch: Batch): void {
    const first = batch.write && this.#groups.get(idOf({ ...batch, write: "first" }));
    if (first) first.oldest = earlierArrival(first.oldest, batch.oldest) ?? batch.oldest;
    const names = first ? batch.names.filter((name) => !first.names.has(name)) : batch.names;
    if (!first || names.length > 0) this.add({ ...batch, names });
  }

  add(batch: Batch): void {
    // A pending flush does not cover later names: a target that is importing ignores flushes.
    const group = this.#groupOf(batch);
    group.oldest = earlierArrival(group.oldest, batch.oldest) ?? batch.oldest;
    for (const name of batch.names) {
      if (group.names.has(name)) continue;
      group.names.add(name);
      group.bytes += bytesOf(name);
      this.#bytes += bytesOf(name);
    }
    while (this.#bytes > this.#bytesMax) this.#widenLargest();
  }

  /** Returns all contents without removing them. */
  batches(): Batch[] {
    return [...this.#groups.values()].map(({ namespace, kind, soft, write, names, oldest }) => {
      return { namespace, kind, soft, write, oldest, names: [...names] };
    });
  }

  /** Removes one request's worth. Round-robin, so that a failing namespace cannot starve others. */
  take(max: { readonly names: number; readonly bytes: number }): Batch | undefined {
    const [group] = this.#groups.values();
    if (group === undefined) return undefined;
    const names: string[] = [];
    let bytes = 0;
    for (const name of group.names) {
      if (names.length >= max.names || bytes >= max.bytes) break;
      group.names.delete(name);
      names.push(name);
      bytes += bytesOf(name);
    }
    group.bytes -= bytes;
    this.#bytes -= bytes;
    this.#groups.delete(idOf(group));
    if (group.names.size > 0) this.#groups.set(idOf(group), group);
    const { namespace, kind, soft, write, oldest } = group;
    return { namespace, kind, soft, write, oldest, names };
  }

  #groupOf({ namespace, kind, soft, write, oldest }: Batch): Group {
    const id = idOf({ namespace, kind, soft, write });
    const group = this.#groups.get(id) ?? {
      namespace,
      kind,
      soft,
      write,
      oldest,
      names: new Set(),
      bytes: 0,
    };
    this.#groups.set(id, group);
    return group;
  }

  #widenLargest(): void {
    const largest = [...this.#groups.values()].reduce((a, b) => (b.bytes > a.bytes ? b : a));
    this.#groups.delete(idOf(largest));
    this.#bytes -= largest.bytes;
    // ⚑ link-overflow-is-whole
    this.add({ ...largest, kind: "gap", write: undefined, names: [] });
  }
}

function idOf({ namespace, kind, soft, write }: Omit<Names, "names">): string {
  return `${kind} ${soft} ${write} ${namespace}`;
}

export function bytesIn({ names }: Names): number {
  return names.reduce((sum, name) => sum + bytesOf(name), 0);
}

function bytesOf(name: string): number {
  return name.length + nameOverheadBytes;
}
