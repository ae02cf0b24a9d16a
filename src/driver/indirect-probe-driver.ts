// Tests, at the Raft leader's request, whether this node can reach peers that the leader cannot
// (PROTOCOL §13). It pings each peer, because an unsolicited message would prove only one direction
// of the link.

import { counter, message, struct } from "../base/schema.js";
import { after, type Instant } from "../base/time.js";
import type { IndirectProbeQuery, LeaseMessage } from "../core/control/lease/message.js";
import type { Incarnation, NodeId } from "../model/ids.js";
import type { Member } from "../model/shard-map.js";
import type { PeerCalls } from "./peer-calls.js";

export type IndirectProbeDriverOptions = {
  readonly self: Member;
  readonly calls: PeerCalls;
  readonly send: (to: NodeId, message: LeaseMessage) => void;
};

/** Identifies the responding process. */
const presence = message(struct({ incarnation: counter<Incarnation>() }));
const emptyPayload = new Uint8Array();

export class IndirectProbeDriver {
  readonly #options: IndirectProbeDriverOptions;

  constructor(options: IndirectProbeDriverOptions) {
    this.#options = options;
  }

  /** Identifies this process. */
  identify(reply: (payload: Uint8Array) => void): void {
    reply(presence.encode({ incarnation: this.#options.self.incarnation }));
  }

  /** Reports to the leader which peers responded, once all have or the timeout passes. */
  respond(leader: NodeId, query: IndirectProbeQuery, now: Instant): void {
    const { self, calls, send } = this.#options;
    const { term, round, withinMs, nodes } = query;
    const reached: Member[] = [self];
    const others = nodes.filter((node) => node !== self.node);
    let pending = others.length;
    const notify = (): void => {
      const { incarnation } = self;
      send(leader, { kind: "hearing-answer", term, round, incarnation, heard: reached });
    };
    if (pending === 0) notify();
    const deadline = after(now, withinMs);
    for (const to of others) {
      const { decode } = presence;
      calls.call({ to, method: "present", payload: emptyPayload, deadline, decode }, (outcome) => {
        if (outcome.kind === "answered") reached.push({ node: to, ...outcome.answer });
        if (--pending === 0) notify();
      });
    }
  }
}
