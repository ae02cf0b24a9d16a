// Builds the commands that recreate a stream. XCLAIM only accepts entries that exist, so a pending
// entry that was trimmed or deleted is added as a placeholder, claimed, and removed again.

import { type Arg, batchCommands, type KeyCommand } from "./key-content.js";

/** An entry that was delivered to a consumer and is not acknowledged. */
export type PendingEntry = {
  readonly id: string;
  readonly consumer: Arg;
  readonly idleMs: number;
  readonly deliveries: number;
};

export type ConsumerGroup = {
  readonly name: Arg;
  readonly deliveredId: Arg;
  /** How many entries the group has read; undefined means unknown. */
  readonly read: number | undefined;
  readonly consumers: readonly Arg[];
  readonly pending: readonly PendingEntry[];
};

/** A stream's metadata. Servers before Redis 7 store only the last ID. */
export type StreamState = {
  readonly lastId: Arg;
  readonly counts: { readonly added: number; readonly deletedId: Arg } | undefined;
};

const placeholder = ["none", ""];

/** Whether a command adds a placeholder. The fields of real entries are bytes, not strings. */
export function isPlaceholder(part: KeyCommand): boolean {
  return part[0] === "XADD" && part.at(-2) === placeholder[0];
}

/** Call `entry` for each entry in ID order, then `end`. */
export class StreamContent {
  readonly #groups: readonly ConsumerGroup[];
  /** The pending IDs not yet reached, highest first. */
  readonly #pendingIds: { readonly id: string; readonly rank: bigint }[];
  /** Placeholders before the first entry are trimmed, since XDEL would change the groups' lag. */
  #trimmed = 0;
  readonly #deleted: [id: string][] = [];
  #length = 0;

  constructor(groups: readonly ConsumerGroup[]) {
    this.#groups = groups;
    const ids = new Set(groups.flatMap(({ pending }) => pending.map(({ id }) => id)));
    this.#pendingIds = Array.from(ids, (id) => ({ id, rank: rankOf(id) }));
    this.#pendingIds.sort((one, other) => (one.rank < other.rank ? 1 : -1));
  }

  *entry(id: string, fields: readonly Arg[]): Iterable<KeyCommand> {
    if (this.#pendingIds.length > 0) yield* this.#placeholdersBefore(rankOf(id));
    this.#length++;
    yield ["XADD", id, ...fields];
  }

  *end({ lastId, counts }: StreamState): Iterable<KeyCommand> {
    yield* this.#placeholdersBefore(1n << 128n);
    const placeholders = this.#trimmed + this.#deleted.length;
    const setId = (length: number): KeyCommand => {
      if (counts === undefined) return ["XSETID", lastId];
      const added = Math.max(counts.added, length);
      return ["XSETID", lastId, "ENTRIESADDED", added, "MAXDELETEDID", counts.deletedId];
    };
    if (this.#length + placeholders === 0) yield ["XADD", "MAXLEN", 0, "0-1", ...placeholder];
    // Newer servers limit a group's read count to the stream's count, so that is set first.
    yield setId(this.#length + placeholders);
    for (const group of this.#groups) yield* groupCommands(group);
    yield* batchCommands("XDEL", this.#deleted);
    if (this.#trimmed > 0) yield ["XTRIM", "MAXLEN", this.#length];
    if (placeholders > 0) yield setId(this.#length);
  }

  *#placeholdersBefore(rank: bigint): Iterable<KeyCommand> {
    for (
      let next = this.#pendingIds.at(-1);
      next && next.rank <= rank;
      next = this.#pendingIds.at(-1)
    ) {
      this.#pendingIds.pop();
      if (next.rank === rank) return;
      if (this.#length === 0) this.#trimmed++;
      else this.#deleted.push([next.id]);
      yield ["XADD", next.id, ...placeholder];
    }
  }
}

function* groupCommands({
  name,
  deliveredId,
  read,
  consumers,
  pending,
}: ConsumerGroup): Iterable<KeyCommand> {
  yield ["XGROUP CREATE", name, deliveredId, ...(read === undefined ? [] : ["ENTRIESREAD", read])];
  for (const consumer of consumers) yield ["XGROUP CREATECONSUMER", name, consumer];
  for (const { id, consumer, idleMs, deliveries } of pending) {
    // XNACK FATAL sets the count to 2^63 - 1, which a double rounds up to an invalid number.
    const count = Math.min(deliveries, Number.MAX_SAFE_INTEGER);
    const state = ["IDLE", Math.max(0, idleMs), "RETRYCOUNT", count];
    yield ["XCLAIM", name, consumer, 0, id, ...state, "JUSTID", "FORCE"];
  }
}

function rankOf(id: string): bigint {
  const [time = 0n, sequence = 0n] = id.split("-").map(BigInt);
  return (time << 64n) | sequence;
}
