// Counts the frames and bytes that simulated nodes and their clients send.

import type { SentMessage } from "../../jepsen-like/world/sim/sim-network.js";
import { Reader } from "../../src/base/binary.js";
import { methods } from "../../src/driver/peer-calls.js";

export type Count = { frames: number; bytes: number };

export class FrameCounts {
  readonly total: Count = { frames: 0, bytes: 0 };
  /** By the kind of message, or by the method of a call and its responses. */
  readonly byKind = new Map<string, Count>();
  readonly bySender = new Map<string, Count>();
  /** By call id. Processes start their ids at random numbers, so these do not collide. */
  readonly #methods = new Map<number, string>();

  add(sender: string, kind: string, bytes: number): void {
    for (const count of [this.total, countOf(this.byKind, kind), countOf(this.bySender, sender)]) {
      count.frames++;
      count.bytes += bytes;
    }
  }

  addPeerMessage({ from, message }: SentMessage): void {
    this.add(from, this.#kindOf(message), message.payload.length);
  }

  #kindOf({ kind, payload }: SentMessage["message"]): string {
    if (kind !== "call" && kind !== "answer") return kind;
    const reader = new Reader(payload);
    const id = reader.varint();
    if (kind === "call") this.#methods.set(id, methods[reader.u8()] ?? kind);
    return this.#methods.get(id) ?? kind;
  }
}

function countOf(counts: Map<string, Count>, name: string): Count {
  const count = counts.get(name) ?? { frames: 0, bytes: 0 };
  counts.set(name, count);
  return count;
}
