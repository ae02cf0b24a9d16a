// The messages between the nodes of a Raft group. Each carries the ID of its sender's data
// directory (PROTOCOL R9). Messages may be lost, repeated, delayed or reordered without harm.

import {
  bits32,
  bytes,
  counter,
  flag,
  list,
  optional,
  struct,
  text,
  union,
  type ValueOf,
} from "../../base/schema.js";
import { nodeName, type StoreId } from "../../model/ids.js";
import { index, storedEntry, term } from "./log-entry.js";
import { snapshotMeta } from "./snapshot.js";

/** The fields of all messages. `term` is the sender's, except in a pre-vote and its grant. */
const envelope = { from: nodeName, fromStoreId: text<StoreId>(), to: nodeName, term };

/** Identifies one ReadIndex round. Never reused (R4). */
const readToken = struct({ term, counter: counter() });
export type ReadToken = ValueOf<typeof readToken>;

/** Append new kinds: each is encoded as its index. */
export const raftMessage = union({
  /** RequestVote. A pre-vote names the term in which the sender would campaign. */
  vote: struct({
    ...envelope,
    preVote: flag,
    /** The election is part of a leadership transfer, so R5 does not apply. */
    transfer: flag,
    lastIndex: index,
    lastTerm: term,
  }),
  /** A granted pre-vote repeats the requested term. A refusal has the voter's own term. */
  voteReply: struct({ ...envelope, preVote: flag, granted: flag }),
  /** AppendEntries. `entries` follow `prevIndex` without a gap. */
  append: struct({
    ...envelope,
    prevIndex: index,
    prevTerm: term,
    commitIndex: index,
    entries: list(storedEntry),
  }),
  /** The sender has durably stored the leader's log up to `matchIndex`. */
  appendAccepted: struct({ ...envelope, matchIndex: index }),
  /** The entry (prevIndex, prevTerm) is missing. The hint is the last that may be common (§5.3). */
  appendRejected: struct({ ...envelope, prevIndex: index, hintIndex: index, hintTerm: term }),
  /** Commits up to `commitIndex` if the receiver has that entry with `commitTerm`. */
  heartbeat: struct({
    ...envelope,
    commitIndex: index,
    commitTerm: term,
    readToken: optional(readToken),
  }),
  /** Its `term` also lets a deposed leader learn that it was deposed. */
  heartbeatReply: struct({ ...envelope, readToken: optional(readToken) }),
  /** A piece of the state. `data` begins at byte `offset`. */
  snapshotChunk: struct({ ...envelope, meta: snapshotMeta, offset: counter(), data: bytes }),
  /** The receiver has all bytes below `nextOffset`. `appendAccepted` confirms the installation. */
  snapshotReply: struct({ ...envelope, lastIndex: index, checksum: bits32, nextOffset: counter() }),
  /** Transfers leadership: the receiver campaigns at once. */
  timeoutNow: struct(envelope),
  /** Like a heartbeat, but sent at once and without a response. A heartbeat repeats it. */
  commit: struct({ ...envelope, commitIndex: index, commitTerm: term }),
});

export type RaftMessage = ValueOf<typeof raftMessage>;
export type MessageKind = RaftMessage["kind"];
export type MessageOf<Kind extends MessageKind> = Extract<RaftMessage, { kind: Kind }>;

type WithoutEnvelope<T> = T extends RaftMessage ? Omit<T, keyof typeof envelope> : never;
export type MessageBody = WithoutEnvelope<RaftMessage>;

/** Messages that only the leader of their term sends. */
export type LeaderMessage = MessageOf<
  "append" | "heartbeat" | "commit" | "snapshotChunk" | "timeoutNow"
>;

export function isFromLeader(message: RaftMessage): message is LeaderMessage {
  switch (message.kind) {
    case "append":
    case "heartbeat":
    case "commit":
    case "snapshotChunk":
    case "timeoutNow":
      return true;
    default:
      return false;
  }
}
