// Mutation tests for reads from replicas (PROTOCOL §9).

import { alwaysFalse, replaced, valued, whenTrueOnly, without } from "./change.js";
import type { Mutant } from "./mutant.js";

export const replicaReadMutants: readonly Mutant[] = [
  {
    name: "bounded-read-of-any-age",
    rule: "§9 after the read, the age of the proof is looked at",
    at: "age-is-bounded",
    change: without(2, { of: 2 }),
    scenarios: ["bounded-read-age"],
    seedsMax: 3,
  },
  {
    name: "bounded-age-from-the-answer",
    rule: "§9 the age counts from before the copy asked",
    at: "age-from-question",
    change: replaced("requestedAt", "this.#readClocks()"),
    scenarios: ["bounded-read-asked-before"],
    seedsMax: 3,
  },
  {
    name: "proof-of-what-is-not-there",
    rule: "§13 only a copy that has the primary's position is as new as the answer",
    at: "proof-is-reached",
    change: without(2, { of: 2 }),
    scenarios: ["bounded-read-behind"],
    seedsMax: 3,
  },
  {
    name: "position-read-before-the-question",
    rule: "§13 the positions are read after the question came",
    at: "age-answer-in-one-turn",
    change: valued(
      `led.map((shard) => {
        const position = ((this.before ??= {})[shard] ??= shards.get(shard)?.position(now));
        return position === undefined ? unserved(shard) : { shard, ...position };
      })`,
    ),
    scenarios: ["bounded-read-behind"],
    seedsMax: 3,
  },
  {
    name: "age-by-one-clock",
    rule: "§13 the age counts on both clocks of the copy",
    at: "age-by-both-clocks",
    change: valued("present.now - requestedAt.now"),
    scenarios: ["bounded-read-asleep"],
    seedsMax: 3,
  },
  {
    name: "end-of-service-in-silence",
    rule: "§13 a node that no longer leads a shard says so to whoever still believes it",
    at: "end-of-service-is-told",
    change: alwaysFalse,
    scenarios: ["bounded-read-left-behind"],
    seedsMax: 3,
  },
  {
    name: "own-past-from-a-copy",
    rule: "§13 a client never reads its own past from a copy",
    at: "own-writes-are-read",
    change: valued("true"),
    scenarios: ["copy-read-own-write"],
    seedsMax: 3,
  },
  {
    name: "position-without-lease",
    rule: "§9 a primary says how far it is, then checks its lease",
    at: "position-needs-lease",
    change: whenTrueOnly,
    scenarios: ["bounded-read-deposed"],
    seedsMax: 3,
  },
  {
    name: "session-read-behind",
    rule: "§9 a copy behind a session's token does not answer it",
    at: "session-reads-own-writes",
    change: whenTrueOnly,
    scenarios: ["session-read-own-write"],
    seedsMax: 3,
  },
  {
    name: "lost-write-in-silence",
    rule: "§9 a session whose write was lost is told so, never older data in silence",
    at: "lost-needs-lease",
    change: alwaysFalse,
    scenarios: ["session-write-lost"],
    seedsMax: 3,
  },
  {
    name: "later-write-hides-a-lost-one",
    rule: "§9 a session is told of a lost write also when it has written since",
    at: "each-loss-is-known",
    change: valued("[]"),
    scenarios: ["session-write-after-lost"],
    seedsMax: 3,
  },
  {
    name: "deposed-calls-a-write-lost",
    rule: "§9 only a primary with a lease may say that a write is lost",
    at: "lost-needs-lease",
    change: without(2, { of: 2 }),
    scenarios: ["session-lost-by-deposed"],
    seedsMax: 3,
  },
];
