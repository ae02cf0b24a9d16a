// Gathers the messages of all shards for each other process, so that a turn's records leave as one
// frame a pair of nodes, and their acknowledgements return as one. Hot path: bench:sdk.

import { type Member, sameMember } from "../model/shard-map.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import { encodeFrames } from "../replication/codec.js";
import type { ReplicationMessage } from "../replication/message.js";

export class PairFrames {
  readonly #self: Member;
  readonly #transport: PeerTransport;
  /** An array: a Map that is filled and emptied every turn leaves much garbage. */
  readonly #pairs: { readonly to: Member; readonly messages: ReplicationMessage[] }[] = [];

  constructor(self: Member, transport: PeerTransport) {
    this.#self = self;
    this.#transport = transport;
  }

  add(to: Member, message: ReplicationMessage): void {
    for (const pair of this.#pairs) {
      if (!sameMember(pair.to, to)) continue;
      pair.messages.push(message);
      return;
    }
    this.#pairs.push({ to, messages: [message] });
  }

  /** @param allowance the part of their shares that shards may fill, by this node's memory */
  send(allowance: number): void {
    if (this.#pairs.length === 0) return;
    const from = this.#self.incarnation;
    for (const { to, messages } of this.#pairs) {
      for (const payload of encodeFrames({ from, to: to.incarnation, allowance, messages })) {
        this.#transport.send(to.node, "bulk", { kind: "replication", payload });
      }
    }
    this.#pairs.length = 0;
  }
}
