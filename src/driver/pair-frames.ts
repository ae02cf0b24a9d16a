// Gathers the messages of all shards for each other process, so that a turn's records leave as one
// frame a pair of nodes, and their acknowledgements return as one. Hot path: bench:sdk.

import { type Member, sameMember } from "../model/shard-map.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import { FrameEncoder } from "../replication/codec.js";
import type { ReplicationMessage } from "../replication/message.js";
import type { Allowances } from "./allowances.js";

/** A frame leaves before the end of its turn once it has so many bytes. */
const frameBytes = 96 * 1024;
/** Frames that keep their memory between turns. */
const framesKeptMax = 8;

export class PairFrames {
  readonly #self: Member;
  readonly #transport: PeerTransport;
  readonly #allowances: Pick<Allowances, "own">;
  /** An array: a Map that is filled and emptied every turn leaves much garbage. */
  readonly #pairs: { readonly to: Member; readonly frame: FrameEncoder }[] = [];
  readonly #spare: FrameEncoder[] = [];

  constructor(self: Member, transport: PeerTransport, allowances: Pick<Allowances, "own">) {
    this.#self = self;
    this.#transport = transport;
    this.#allowances = allowances;
  }

  /** Encodes the message at once, while its records and items still lie where they do. */
  add(to: Member, message: ReplicationMessage): void {
    const frame = this.#frameFor(to);
    frame.add(message);
    if (frame.length >= frameBytes) this.#send(to, frame);
  }

  send(): void {
    if (this.#pairs.length === 0) return;
    for (const { to, frame } of this.#pairs) {
      if (frame.length > 0) this.#send(to, frame);
      if (this.#spare.length < framesKeptMax) this.#spare.push(frame);
    }
    this.#pairs.length = 0;
  }

  #frameFor(to: Member): FrameEncoder {
    for (const pair of this.#pairs) if (sameMember(pair.to, to)) return pair.frame;
    const frame = this.#spare.pop() ?? new FrameEncoder();
    this.#pairs.push({ to, frame });
    return frame;
  }

  #send(to: Member, frame: FrameEncoder): void {
    const allowance = this.#allowances.own;
    const payload = frame.finish({ from: this.#self.incarnation, to: to.incarnation, allowance });
    this.#transport.send(to.node, "bulk", { kind: "replication", payload });
  }
}
