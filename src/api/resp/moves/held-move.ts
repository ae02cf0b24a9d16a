// One attempt of RENAME or COPY between hash slots, which locks (holds) both keys while it moves
// the value (PROTOCOL §16).
//
//   hold both keys → read the source → write the destination → delete the source → release
//   └─────── a lost hold: no effect, start again ────────────┘ └ a lost hold: the version decides

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../../model/cache-error.js";
import { hasReason } from "../../../model/error-reason.js";
import { type KeyHold, renewalMs } from "../../../model/key-hold.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { CommandError } from "../../../redis/types/args.js";
import type { Move, MovedValue } from "./move.js";

const deleteRetry = { intervalMs: 100, totalMs: 2000 };

/** Returns undefined if a hold was lost before anything was written. */
export async function attemptWithHolds(move: Move, owner: string): Promise<Reply | undefined> {
  const holds = new Holds(move, owner);
  try {
    // ⚑ holds-follow-key-order
    const keys = [move.from, move.to].sort(Buffer.compare);
    let isOccupied = false;
    for (const key of keys) {
      const exists = await holds.acquire(key);
      if (key === move.to) isOccupied = exists;
    }
    const value = await move.readSource({
      owner,
      action: move.isCopy ? "require" : "prepare-delete",
    });
    if (value === undefined || (isOccupied && !move.replaces)) return 0;
    await move.writeDestination(value, holds.required);
    if (move.isCopy || (await removeSource(move, value, holds))) return move.successReply;
    throw new CommandError("the hold on the source was lost, and the source has changed");
  } catch (error) {
    if (isHoldLost(error)) return undefined;
    throw error;
  } finally {
    holds.release();
  }
}

/** Returns false if another client may have written the source. */
async function removeSource(move: Move, value: MovedValue, holds: Holds): Promise<boolean> {
  try {
    if (await withRetries(() => move.deleteSource(value, holds.required))) return true;
    // A held key can still expire, or be invalidated or evicted. That counts as after the rename.
    return (await move.markOf(move.from, holds.required)) === "";
  } catch (error) {
    if (!isHoldLost(error)) throw error;
    // The delete may wait for the source's next owner, which may be waiting for the destination.
    holds.release();
    return withRetries(() => move.deleteSource(value));
  }
}

/** Giving up leaves both keys, so a shard that refuses the delete gets some time to recover. */
async function withRetries(remove: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + deleteRetry.totalMs;
  for (;;) {
    try {
      return await remove();
    } catch (error) {
      const isRefused = error instanceof CacheError && error.outcome === "refused";
      if (!isRefused || isHoldLost(error) || performance.now() >= deadline) throw error;
    }
    await delay(deleteRetry.intervalMs);
  }
}

/** The holds of one attempt. They are renewed until it ends, since a large value takes long. */
class Holds {
  readonly required: KeyHold;
  readonly #move: Move;
  readonly #renewal: NodeJS.Timeout;
  readonly #keys: Uint8Array[] = [];
  #acquired = 0;

  constructor(move: Move, owner: string) {
    this.#move = move;
    this.required = { owner, action: "require" };
    this.#renewal = setInterval(() => this.#renew(), renewalMs).unref();
  }

  /** Resolves with whether the key exists. */
  async acquire(key: Uint8Array): Promise<boolean> {
    // A request that fails may still have taken the hold.
    this.#keys.push(key);
    const mark = await this.#move.markOf(key, { ...this.required, action: "acquire" });
    this.#acquired++;
    return mark !== "";
  }

  release(): void {
    clearInterval(this.#renewal);
    const hold = { ...this.required, action: "release" } as const;
    // If a request fails, the hold expires.
    for (const key of this.#keys.splice(0)) this.#move.markOf(key, hold).catch(() => undefined);
  }

  #renew(): void {
    const hasBoth = this.#acquired === 2;
    for (const key of this.#keys) {
      this.#move.markOf(key, this.required).catch((error: unknown) => {
        // The source may change now, so a pending write of the destination must not commit.
        if (hasBoth && key === this.#move.from && isHoldLost(error)) this.release();
      });
    }
  }
}

function isHoldLost(error: unknown): boolean {
  return error instanceof CacheError && hasReason(error, "hold-lost");
}
