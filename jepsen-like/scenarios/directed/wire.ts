// Controls the messages between nodes for a scripted scenario: rules pass, drop or hold them by
// their content.

import type { LeaseMessage } from "../../../src/core/control/lease/message.js";
import { decodeLeaseMessage } from "../../../src/core/control/lease/message.js";
import { decodeMessage } from "../../../src/core/raft/codec.js";
import type { RaftMessage } from "../../../src/core/raft/message.js";
import { decodeFrame, type ReplicationFrame } from "../../../src/core/replication/codec.js";
import {
  type Append,
  lastSequenceOf,
  type ReplicationMessage,
} from "../../../src/core/replication/message.js";
import { scanEnd } from "../../../src/model/shard-store.js";
import type { PeerMessageKind } from "../../../src/ports/peer-transport.js";
import { encodeFrame } from "../../world/encode-frame.js";
import type { SentMessage, SimNetwork } from "../../world/sim/sim-network.js";
import type { SimNode } from "../../world/sim/sim-node.js";

/** The messages that a rule concerns: those that match all given conditions. */
export type Match = {
  readonly from?: SimNode;
  readonly to?: SimNode;
  readonly kind?: PeerMessageKind;
  /** Matches Raft messages. */
  readonly raft?: (message: RaftMessage) => boolean;
  /** Matches lease messages. */
  readonly lease?: (message: LeaseMessage) => boolean;
  /** Matches frames that contain such a replication message, or a frame ack that implies one. */
  readonly replication?: (message: ReplicationMessage) => boolean;
};

/** A rule in force. Messages that a `hold` keeps are late, not lost, and others overtake them. */
export type Rule = {
  /** Messages that matched so far. */
  readonly seen: number;
  /** The held messages, oldest first. */
  readonly held: readonly SentMessage[];
  /** Releases the oldest `count` messages, or all held ones; later ones are still held. */
  flush(count?: number): void;
  /** Ends the rule for later messages; held ones stay held. */
  stop(): void;
  /** Ends the rule and releases its messages. */
  release(): void;
  /** Ends the rule and drops its messages. */
  discard(): void;
};

type Action = "drop" | "strip" | "hold" | "watch";

/** All rules of one run; the first that matches a message decides. */
export class Wire {
  readonly #network: SimNetwork;
  readonly #rules: { match: Match; action: Action; seen: number; held: SentMessage[] }[] = [];

  /** The appends of numbered frames, keyed by sender, receiver and frame number. */
  readonly #appends = new Map<string, readonly Append[]>();

  constructor(network: SimNetwork) {
    this.#network = network;
    network.intercept = (sent) => this.#take(sent);
  }

  /** Adds a rule before all others. */
  add(action: Action, match: Match): Rule {
    const rule = { match, action, seen: 0, held: [] as SentMessage[] };
    this.#rules.unshift(rule);
    const flush = (count = rule.held.length): void => {
      for (const sent of rule.held.splice(0, count)) this.#network.deliver(sent);
    };
    const end = (): void => {
      const at = this.#rules.indexOf(rule);
      if (at >= 0) this.#rules.splice(at, 1);
    };
    return {
      get seen() {
        return rule.seen;
      },
      get held() {
        return rule.held;
      },
      flush,
      stop: end,
      release: () => {
        end();
        flush();
      },
      discard: () => {
        end();
        for (const sent of rule.held.splice(0)) this.#network.discard(sent);
      },
    };
  }

  /** Whether the rule that was added with this match is still in force. */
  has(match: Match): boolean {
    return this.#rules.some((rule) => rule.match === match);
  }

  /** Ends all rules and releases their messages. */
  clear(): void {
    for (const { held } of this.#rules.splice(0)) {
      for (const sent of held) this.#network.deliver(sent);
    }
  }

  #take(sent: SentMessage): boolean {
    const { kind, payload } = sent.message;
    const messages = kind === "replication" ? this.#messagesIn(decodeFrame(payload)) : [];
    for (const rule of this.#rules) {
      if (!fits(rule.match, sent, messages)) continue;
      rule.seen++;
      if (rule.action === "watch") continue;
      if (rule.action === "hold") rule.held.push(sent);
      if (rule.action === "drop") this.#network.discard(sent);
      if (rule.action === "strip") {
        for (const rest of restOf(sent, rule.match, messages)) this.#network.deliver(rest);
      }
      return true;
    }
    return false;
  }

  /** The frame's messages, preceded by the per-shard acks that its frame ack implies. */
  #messagesIn({ from, to, number, answer, messages }: ReplicationFrame): ReplicationMessage[] {
    const appends = messages.filter((message) => message.kind === "append");
    if (number) this.#appends.set(`${from} ${to} ${number}`, appends);
    if (answer === undefined) return [...messages];
    const acks: ReplicationMessage[] = [];
    for (let frame = answer.first; frame <= answer.last; frame++) {
      for (const [place, append] of (this.#appends.get(`${to} ${from} ${frame}`) ?? []).entries()) {
        if (frame === answer.last && answer.exceptions.includes(place)) continue;
        const { shard, epoch, round } = append;
        const sequence = lastSequenceOf(append);
        const ack = { shard, epoch, round, sequence, staged: sequence, cursor: scanEnd };
        acks.push({ kind: "ack", ...ack });
      }
    }
    return [...acks, ...messages];
  }
}

/** The frame without the messages that match. It loses its number, since its contents changed. */
function restOf(
  sent: SentMessage,
  { replication: fitting }: Match,
  all: readonly ReplicationMessage[],
): readonly SentMessage[] {
  const { from, to, allowance } = decodeFrame(sent.message.payload);
  const messages = all.filter((message) => fitting?.(message) !== true);
  if (messages.length === 0) return [];
  const payload = encodeFrame({ from, to, allowance, messages });
  return [{ ...sent, message: { ...sent.message, payload } }];
}

function fits(
  match: Match,
  { from, to, message }: SentMessage,
  replication: readonly ReplicationMessage[],
): boolean {
  const { kind, payload } = message;
  if (match.from !== undefined && match.from.id !== from) return false;
  if (match.to !== undefined && match.to.id !== to) return false;
  if (match.kind !== undefined && match.kind !== kind) return false;
  if (match.raft !== undefined && !(kind === "raft" && match.raft(decodeMessage(payload)))) {
    return false;
  }
  if (match.lease !== undefined) {
    if (kind !== "lease" || !match.lease(decodeLeaseMessage(payload))) return false;
  }
  return match.replication === undefined || replication.some(match.replication);
}
