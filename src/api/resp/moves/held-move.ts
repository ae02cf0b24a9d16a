// One attempt to move a value between slots while holding both keys (PROTOCOL §16).
//
//   hold both keys → read the source → write the destination → delete the source → release
//   └─────── a lost hold: no effect, start again ────────────┘ └ a lost hold: the version decides

import { holdMs, isHoldLost, type KeyHold } from "../../../model/key-hold.js";
import { CommandError } from "../../../redis/types/args.js";
import type { Reply } from "../../../resp/reply.js";
import type { Move, MovedValue } from "./move.js";

const renewalMs = holdMs / 6;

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
    const value = await move.readSource(holds.required);
    if (value === undefined || (isOccupied && !move.replaces)) return 0;
    await move.writeDestination(value, { hold: holds.required });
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
    if (await move.deleteSource(value, holds.required)) return true;
    // A held key can still expire, or be invalidated or evicted. That counts as after the rename.
    return (await move.markOf(move.from, holds.required)) === "";
  } catch (error) {
    if (!isHoldLost(error)) throw error;
    // The delete may wait for the source's next owner, which may be waiting for the destination.
    holds.release();
    return move.deleteSource(value);
  }
}

/** The holds of one attempt. They are renewed until it ends, since a large value takes long. */
class Holds {
  readonly required: KeyHold;
  readonly #move: Move;
  readonly #renewal: NodeJS.Timeout;
  #keys: Uint8Array[] = [];

  constructor(move: Move, owner: string) {
    this.#move = move;
    this.required = { owner, action: "require" };
    this.#renewal = setInterval(() => this.#sendAll(this.required), renewalMs).unref();
  }

  /** Resolves with whether the key exists. */
  async acquire(key: Uint8Array): Promise<boolean> {
    // A request that fails may still have taken the hold.
    this.#keys.push(key);
    return (await this.#move.markOf(key, { ...this.required, action: "acquire" })) !== "";
  }

  release(): void {
    clearInterval(this.#renewal);
    this.#sendAll({ ...this.required, action: "release" });
    this.#keys = [];
  }

  /** If a request fails, the hold expires, and the next operation that needs it notices. */
  #sendAll(hold: KeyHold): void {
    for (const key of this.#keys) this.#move.markOf(key, hold).catch(() => undefined);
  }
}
