// A single node, `n1`. The test acts as its peers, sending their messages and checking the replies.

import { utf8 } from "../../../src/base/bytes.js";
import { after, type Instant, instant } from "../../../src/base/time.js";
import { defaultRaftConfig, type RaftConfig } from "../../../src/core/raft/config.js";
import type { LogEntry } from "../../../src/core/raft/log-entry.js";
import type {
  MessageBody,
  MessageKind,
  MessageOf,
  RaftMessage,
} from "../../../src/core/raft/message.js";
import type { Ready } from "../../../src/core/raft/ready.js";
import { logIndex, type NodeId, nodeId, term } from "../../../src/model/ids.js";
import { member, membershipOf, SimNode } from "./sim-node.js";

export type InitialState = {
  readonly voters?: readonly string[];
  readonly learners?: readonly string[];
  readonly term?: number;
  readonly votedFor?: string;
  /** The terms of the stored entries, from index 1. */
  readonly log?: readonly number[];
  readonly commit?: number;
  readonly config?: Partial<RaftConfig>;
  readonly store?: string;
};

/** Entries from an index on, one for each term; their data encodes both. */
export function entriesOf(from: number, terms: readonly number[]): LogEntry[] {
  return terms.map((t, i) => {
    const data = utf8(`${from + i}/${t}`);
    return { index: logIndex(from + i), term: term(t), kind: "command", data };
  });
}

export class SingleNode {
  readonly node: SimNode;
  now: Instant = instant(0);
  /** The processed batches, oldest first. */
  readonly batches: Ready[] = [];

  constructor(initial: InitialState = {}) {
    const { voters = ["n1", "n2", "n3"], learners = [], log = [], commit = 0 } = initial;
    const config = { ...defaultRaftConfig, ...initial.config };
    const bootstrap = membershipOf(voters, learners);
    this.node = new SimNode({ self: member("n1", initial.store), config, bootstrap, seed: 1 });
    const lastDurableIndex = logIndex(log.length);
    const votedFor = initial.votedFor === undefined ? undefined : nodeId(initial.votedFor);
    this.node.disk.write({
      hardState: {
        term: term(initial.term ?? log[log.length - 1] ?? 0),
        votedFor,
        commitIndex: logIndex(commit),
        lastDurableIndex,
      },
      truncateFrom: undefined,
      snapshot: undefined,
      entries: entriesOf(1, log),
      messages: [],
      messagesAfterPersist: [],
      readStates: [],
      roleChange: undefined,
    });
    this.node.start(this.now);
    this.drain();
  }

  get raft() {
    return this.node.raft;
  }

  get status() {
    return this.raft.status();
  }

  /** The terms of the log, from index 1. */
  get terms(): number[] {
    return this.node.log().map((entry) => entry.term);
  }

  /** Delivers a peer's message and returns the node's responses. */
  receive(from: string, inTerm: number, body: MessageBody, store?: string): RaftMessage[] {
    this.deliver(from, inTerm, body, store);
    return this.drain();
  }

  /** Delivers a peer's message without processing its effects. */
  deliver(from: string, inTerm: number, body: MessageBody, store?: string): void {
    const { id, storeId } = member(from, store);
    const envelope = { from: id, fromStoreId: storeId, to: nodeId("n1"), term: term(inTerm) };
    this.raft.step({ ...envelope, ...body }, this.now);
  }

  /** Processes all pending effects and returns the messages sent. */
  drain(): RaftMessage[] {
    const sent: RaftMessage[] = [];
    for (;;) {
      sent.push(...this.node.begin());
      const { outstanding } = this.node;
      if (outstanding === undefined) return sent;
      this.batches.push(outstanding);
      this.node.persist();
      sent.push(...this.node.finish());
    }
  }

  /** Advances time in ticks and returns the messages sent. */
  advance(ms: number): RaftMessage[] {
    const sent: RaftMessage[] = [];
    const end = after(this.now, ms);
    while (this.now < end) {
      this.now = after(this.now, 25);
      this.raft.tick(this.now);
      sent.push(...this.drain());
    }
    return sent;
  }

  /** Advances time until the node asks for pre-votes, or leads a group of one. */
  timeOut(): RaftMessage[] {
    for (let i = 0; i < 200; i++) {
      const sent = this.advance(25);
      const leads = this.status.role === "leader";
      if (leads || sent.some((message) => message.kind === "vote")) return sent;
    }
    throw new Error("no election");
  }

  /** Makes the node a candidate: its pre-votes are granted. */
  campaign(): RaftMessage[] {
    this.timeOut();
    const next = this.status.term + 1;
    const sent: RaftMessage[] = [];
    for (const { id } of this.#otherVoters()) {
      if (this.status.role !== "preCandidate") break;
      sent.push(...this.receive(id, next, { kind: "voteReply", preVote: true, granted: true }));
    }
    return sent;
  }

  /** Makes the node the leader. */
  becomeLeader(): RaftMessage[] {
    this.campaign();
    const sent: RaftMessage[] = [];
    for (const { id } of this.#otherVoters()) {
      if (this.status.role !== "candidate") break;
      const reply: MessageBody = { kind: "voteReply", preVote: false, granted: true };
      sent.push(...this.receive(id, this.status.term, reply));
    }
    if (this.status.role !== "leader") throw new Error("not elected");
    return sent;
  }

  /** A follower acknowledges everything up to an index. */
  ack(from: string, index: number, store?: string): RaftMessage[] {
    const body: MessageBody = { kind: "appendAccepted", matchIndex: logIndex(index) };
    return this.receive(from, this.status.term, body, store);
  }

  propose(...commands: string[]): RaftMessage[] {
    this.raft.propose(commands.map(utf8), this.now);
    return this.drain();
  }

  #otherVoters() {
    return this.status.membership.voters.filter(({ id }) => id !== "n1");
  }
}

/** The messages of one kind, by default to any recipient. */
export function ofKind<Kind extends MessageKind>(
  messages: readonly RaftMessage[],
  kind: Kind,
  to?: string,
): MessageOf<Kind>[] {
  const matches = (message: RaftMessage): message is MessageOf<Kind> =>
    message.kind === kind && (to === undefined || message.to === to);
  return messages.filter(matches);
}

/** A message body of AppendEntries. */
export function append(
  prev: readonly [index: number, term: number],
  terms: readonly number[],
  commit = 0,
): MessageBody {
  return {
    kind: "append",
    prevIndex: logIndex(prev[0]),
    prevTerm: term(prev[1]),
    entries: entriesOf(prev[0] + 1, terms),
    commitIndex: logIndex(commit),
  };
}

/** A RequestVote body for a log that ends at `end`. */
export function vote(
  end: readonly [index: number, term: number],
  flags: { preVote?: boolean; transfer?: boolean } = {},
): MessageBody {
  const { preVote = false, transfer = false } = flags;
  return { kind: "vote", preVote, transfer, lastIndex: logIndex(end[0]), lastTerm: term(end[1]) };
}

/** The body of an empty heartbeat. */
export const heartbeat: MessageBody = {
  kind: "heartbeat",
  commitIndex: logIndex(0),
  commitTerm: term(0),
  readToken: undefined,
};

/** The receivers of the messages, in order. */
export function receivers(messages: readonly RaftMessage[]): NodeId[] {
  return messages.map(({ to }) => to);
}
