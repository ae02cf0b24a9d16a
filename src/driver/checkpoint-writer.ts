// Writes the shutdown checkpoint (PROTOCOL §12). The most valuable data comes first, so that the
// file is usable wherever the deadline or a full disk cuts it off.

import type { Instant } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { recordBytesMax } from "../core/replication/sealed-replica.js";
import type { ClusterId } from "../model/ids.js";
import { hasMember } from "../model/shard-map.js";
import type { CheckpointContents } from "../ports/checkpoints.js";
import type { Clock } from "../ports/clock.js";
import { encodeSummary } from "./checkpoint-summary.js";
import type { SealedShard, ShardTable } from "./shard/shard-table.js";

type CheckpointWriterOptions = {
  readonly shards: ShardTable;
  readonly sealed: readonly SealedShard[];
  readonly state: ControlState;
  readonly clusterId: ClusterId;
  readonly clock: Clock;
  /** The time from which the next process measures its downtime. */
  readonly wall: number;
  /** When the writing must begin, and when it must end. */
  readonly startBy: Instant;
  readonly deadline: Instant;
};

export class CheckpointWriter implements CheckpointContents {
  /** The replicas that the summary lists. They have at least their unevictable items. */
  saved: readonly SealedShard[] = [];
  /** How many of them have their evictable items too. */
  completeCount = 0;
  /** Why some parts were omitted. */
  shortage: string | undefined;
  readonly #options: CheckpointWriterOptions;
  readonly #sealed: readonly SealedShard[];
  /** For each replica, the number of parts after which it is usable, and complete. */
  readonly #usableAfter: number[] = [];
  readonly #completeAfter: number[] = [];
  #partCount = 0;
  #bytes = 0;

  constructor(options: CheckpointWriterOptions) {
    const { sealed, state, shards } = options;
    this.#options = options;
    // A shard's last replica comes first, and replicas that are not in sync come last.
    const rankOf = ({ summary }: SealedShard): number => {
      const inSync = state.shards[summary.shard]?.inSync ?? [];
      return hasMember(inSync, shards.self) ? inSync.length : Number.MAX_SAFE_INTEGER;
    };
    this.#sealed = sealed.toSorted((a, b) => rankOf(a) - rankOf(b));
  }

  get essentialBytes(): number {
    return this.#sealed.reduce((sum, one) => sum + one.unevictableBytes, 0);
  }

  readonly canWait = (): boolean => this.#options.clock.now() < this.#options.startBy;

  *parts(roomBytes: number): Generator<Uint8Array> {
    const sealed = this.#sealed;
    const neededBytes = sealed.reduce((sum, one) => sum + one.unevictableBytes + recordBytesMax, 0);
    const essential = neededBytes <= roomBytes ? "essential" : "essentialWithoutLog";
    for (const { parts } of sealed) {
      if (!(yield* this.#whileFitting(parts[essential], roomBytes))) return;
      this.#usableAfter.push(this.#partCount);
    }
    const limitBytes = roomBytes - this.#options.shards.journals.reservedBytes;
    for (const { parts } of sealed) {
      if (!(yield* this.#whileFitting(parts.evictable, limitBytes))) return;
      this.#completeAfter.push(this.#partCount);
    }
  }

  summary(partCount: number): Uint8Array {
    const { clusterId, shards } = this.#options;
    const countWritten = (ends: readonly number[]) => ends.filter((end) => end <= partCount).length;
    // ⚑ node-saves-what-fits
    const savedCount = countWritten(this.#usableAfter);
    this.saved = this.#sealed.slice(0, savedCount);
    this.completeCount = countWritten(this.#completeAfter);
    if (partCount < this.#partCount) this.shortage = "the disk accepted no more data";
    return encodeSummary({
      clusterId,
      wall: this.#options.wall,
      copies: {
        incarnation: shards.self.incarnation,
        copies: this.saved.map(({ summary }) => summary),
      },
    });
  }

  /** Returns whether there was time and room for all parts. */
  *#whileFitting(source: Generator<Uint8Array>, limit: number): Generator<Uint8Array, boolean> {
    const { clock, deadline, shards } = this.#options;
    // Stopping empties the stores. A replica written after that must not be recorded as complete ⚑.
    // ⚑ emptied-replica-is-not-kept
    const isAborted = (): boolean => clock.now() >= deadline || shards.isStopped;
    while (!isAborted()) {
      const next = source.next();
      if (next.done === true) return true;
      this.#bytes += next.value.length;
      if (this.#bytes > limit) {
        this.shortage = "the disk is full";
        return false;
      }
      this.#partCount++;
      yield next.value;
    }
    this.shortage = "the shutdown deadline passed";
    return false;
  }
}
