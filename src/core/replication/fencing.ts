// Epoch fencing between replicas. A message with a lower epoch is rejected; one with a higher epoch
// is held until the local shard map catches up (PROTOCOL §1).

import { assert } from "../../base/assert.js";
import type { Epoch } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";
import type { ReplicationMessage } from "./message.js";

/** How a message's epoch compares with the current one. */
export type EpochOrder = "current" | "lower" | "higher";

/**
 * The limit on buffered messages of a higher epoch. Further ones are dropped and recovered by a
 * resume.
 */
const heldMessagesMax = 16;

type HeldMessage = { readonly from: Member; readonly message: ReplicationMessage };

/** The highest epoch a replica has seen in the shard's records. */
export class Fence {
  #epoch = 0 as Epoch;
  #held: HeldMessage[] = [];

  get epoch(): Epoch {
    return this.#epoch;
  }

  evaluate(epoch: Epoch): EpochOrder {
    if (epoch < this.#epoch) return "lower";
    return epoch > this.#epoch ? "higher" : "current";
  }

  /** Moves to a higher epoch; everything lower is refused from now on. */
  raise(epoch: Epoch): void {
    assert(epoch > this.#epoch, () => `I8: epoch ${epoch} installed after ${this.#epoch}`);
    this.#epoch = epoch;
  }

  /** Holds a message of a higher epoch. Returns false if the buffer is full. */
  hold(from: Member, message: ReplicationMessage): boolean {
    if (this.#held.length >= heldMessagesMax) return false;
    this.#held.push({ from, message });
    return true;
  }

  /** Returns the messages held for the current epoch. Messages of higher epochs remain held. */
  release(): readonly HeldMessage[] {
    const due = this.#held.filter(({ message }) => message.epoch === this.#epoch);
    this.#held = this.#held.filter(({ message }) => message.epoch > this.#epoch);
    return due;
  }
}
