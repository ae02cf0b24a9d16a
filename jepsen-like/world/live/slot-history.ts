// Which slots a shard ID stood for at each Raft index. The cluster's history and loss records name
// shards by ID, and splits and merges reassign those.

import type { Slot } from "../../../src/model/ids.js";
import type { SlotRange } from "../../../src/model/shard-map.js";
import type { ClusterOperation } from "./operator.js";

type Layout = { readonly since: number; readonly slots: readonly SlotRange[] };

export class SlotHistory {
  readonly #layouts: Layout[];

  /** @param slots by shard ID, as of the Raft index `since` */
  constructor(slots: readonly SlotRange[], since: number) {
    this.#layouts = [{ since, slots }];
  }

  get current(): Layout {
    return this.#layouts.at(-1) as Layout;
  }

  /** Replays the completed splits and merges that are new. */
  apply(operations: readonly ClusterOperation[]): void {
    const done = operations.filter(({ phase }) => phase === "done");
    for (const operation of done.sort((a, b) => (a.endedAt ?? 0) - (b.endedAt ?? 0))) {
      const { kind } = operation;
      const since = operation.endedAt ?? 0;
      if (since <= this.current.since) continue;
      const { slots } = this.current;
      if (kind === "split") this.#layouts.push({ since, slots: afterSplit(slots, operation) });
      if (kind === "merge") this.#layouts.push({ since, slots: afterMerge(slots, operation) });
    }
  }

  slotsAt(shard: number, index: number): SlotRange {
    const layout = this.#layouts.findLast(({ since }) => since <= index);
    return rangeOf(layout?.slots ?? [], shard);
  }
}

function rangeOf(slots: readonly SlotRange[], shard: number | null | undefined): SlotRange {
  const range = slots[shard ?? 0];
  if (range === undefined) throw new Error(`shard ${shard} is not among ${slots.length} shards`);
  return range;
}

function afterSplit(slots: readonly SlotRange[], { shard, at }: ClusterOperation): SlotRange[] {
  const { lo, hi } = rangeOf(slots, shard);
  return [...slots.with(shard ?? 0, { lo, hi: (Number(at) - 1) as Slot }), { lo: at as Slot, hi }];
}

/** The last shard takes the freed ID. */
function afterMerge(slots: readonly SlotRange[], { shard, other }: ClusterOperation): SlotRange[] {
  const [a, b] = [rangeOf(slots, shard), rangeOf(slots, other)];
  const merged = a.lo < b.lo ? { lo: a.lo, hi: b.hi } : { lo: b.lo, hi: a.hi };
  const last = rangeOf(slots, slots.length - 1);
  return slots
    .with(shard ?? 0, merged)
    .with(other ?? 0, last)
    .slice(0, -1);
}
