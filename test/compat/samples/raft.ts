// Samples of what the Raft group writes: its messages, and the records of its log.
import { utf8 } from "../../../src/base/bytes.js";
import { makeSnapshot } from "../../../src/core/raft/snapshot.js";

const store = (digit: string): string => digit.repeat(32);
const member = (number: number) => ({ id: `n${number}`, storeId: store(String(number)) });

const single = { voters: [member(1), member(2), member(3)], learners: [member(4)] };
const joint = { ...single, votersOutgoing: [member(1), member(5)] };

const entries = {
  noop: { index: 2 ** 32 + 1, term: 7, kind: "noop", data: utf8("") },
  command: { index: 300, term: 7, kind: "command", data: utf8("command") },
  membership: { index: 301, term: 200, kind: "membership", data: utf8("membership") },
};

const snapshots = {
  plain: makeSnapshot({
    lastIndex: 2 ** 32,
    lastTerm: 7,
    membership: single,
    state: utf8("state"),
  } as never),
  joint: makeSnapshot({
    lastIndex: 300,
    lastTerm: 7,
    membership: joint,
    state: utf8(""),
  } as never),
};

const readToken = { term: 7, counter: 900 };
const bodies = {
  vote: { kind: "vote", preVote: true, transfer: false, lastIndex: 300, lastTerm: 7 },
  "vote at a transfer": { kind: "vote", preVote: false, transfer: true, lastIndex: 1, lastTerm: 1 },
  voteReply: { kind: "voteReply", preVote: false, granted: true },
  append: {
    kind: "append",
    prevIndex: 299,
    prevTerm: 6,
    entries: Object.values(entries),
    commitIndex: 298,
  },
  appendAccepted: { kind: "appendAccepted", matchIndex: 301 },
  appendRejected: { kind: "appendRejected", prevIndex: 299, hintIndex: 200, hintTerm: 5 },
  heartbeat: { kind: "heartbeat", commitIndex: 298, commitTerm: 7, readToken },
  "heartbeat without a read": {
    kind: "heartbeat",
    commitIndex: 298,
    commitTerm: 7,
    readToken: undefined,
  },
  heartbeatReply: { kind: "heartbeatReply", readToken },
  commit: { kind: "commit", commitIndex: 298, commitTerm: 7 },
  snapshotChunk: {
    kind: "snapshotChunk",
    meta: snapshots.joint.meta,
    offset: 65_536,
    data: utf8("a part"),
  },
  snapshotReply: {
    kind: "snapshotReply",
    lastIndex: 300,
    checksum: 0xfedc_ba98,
    nextOffset: 131_072,
  },
  timeoutNow: { kind: "timeoutNow" },
};

const envelope = { from: "n1", fromStoreId: store("1"), to: "n2", term: 7 };

/** By format and name; see formats.ts. */
export const raftSamples = {
  raft: Object.fromEntries(
    Object.entries(bodies).map(([name, body]) => [name, { ...envelope, ...body }]),
  ),
  "raft-entry": entries,
  "raft-hard-state": {
    "after a vote": { term: 7, votedFor: "n2", commitIndex: 298, lastDurableIndex: 301 },
    "without a vote": { term: 8, votedFor: undefined, commitIndex: 0, lastDurableIndex: 0 },
  },
  "raft-snapshot": snapshots,
  "raft-membership": { single, joint },
};
