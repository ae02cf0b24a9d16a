// Mutation tests for the replication stream between two nodes (PROTOCOL §5): which records a
// cumulative acknowledgement covers.

import { alwaysFalse, alwaysTrue, dropped, valued, without } from "./change.js";
import type { Mutant } from "./mutant.js";

const test = "test/driver/shard/pair-frames.test.ts";

export const streamMutants: readonly Mutant[] = [
  {
    name: "stream-answer-spans-a-gap",
    rule: "§5 stream: a cumulative ack covers only consecutive frames",
    at: "ack-spans-no-gap",
    change: without(1, { of: 2 }),
    scenarios: ["stream-lost-frame"],
    seedsMax: 5,
  },
  {
    name: "stream-answer-forgets-exceptions",
    rule: "§5 stream: a frame with exceptions is the last that an ack covers",
    at: "ack-spans-no-gap",
    change: without(2, { of: 2 }),
    test,
  },
  {
    name: "stream-unanswered-frames-count",
    rule: "§5 stream: an ack does not cover frames before its range",
    at: "unacked-frames-are-discarded",
    change: dropped,
    scenarios: ["stream-lost-frame"],
    seedsMax: 5,
  },
  {
    name: "stream-answer-counts-later-frames",
    rule: "§5 stream: an ack covers the records in its frames, not those sent since",
    at: "ack-ends-at-its-frame",
    change: without(2, { of: 2 }),
    scenarios: ["stream-late-answer"],
    seedsMax: 5,
  },
  {
    name: "stream-exceptions-count",
    rule: "§5 stream: appends listed as exceptions are not acknowledged",
    at: "exceptions-are-not-acked",
    change: alwaysFalse,
    scenarios: ["stream-exception"],
    seedsMax: 5,
  },
  {
    name: "stream-answer-names-nothing",
    rule: "§5 stream: an ack lists every append that was not applied",
    at: "response-names-what-was-not-applied",
    change: alwaysTrue,
    scenarios: ["stream-exception"],
    seedsMax: 5,
  },
  {
    name: "stream-answer-takes-any-ack",
    rule: "§5 stream: a cumulative ack replaces only acks for the same primary and epoch",
    at: "response-stands-for-an-ack",
    change: without(1, { of: 2 }),
    test: "test/core/replication/acks.test.ts",
  },
  {
    name: "stream-ledger-of-any-process",
    rule: "§5 stream: the acks of one process count only for the frames to that process",
    at: "ledger-is-of-one-process",
    change: valued("latest !== undefined"),
    test,
  },
];
