// Mutation tests for reads from replicas (PROTOCOL §9).

import { alwaysFalse, replaced, valued, whenTrueOnly, without } from "./change.js";
import type { Mutant } from "./mutant.js";

export const replicaReadMutants: readonly Mutant[] = [
  {
    name: "bounded-read-of-any-age",
    rule: "§9 the age of the freshness proof is checked after the read",
    at: "age-is-bounded",
    change: without(2, { of: 2 }),
    scenarios: ["bounded-read-age"],
    seedsMax: 3,
  },
  {
    name: "bounded-age-from-the-answer",
    rule: "§9 staleness is measured from before the replica's request",
    at: "age-from-request",
    change: replaced("requestedAt", "this.#readClocks()"),
    scenarios: ["bounded-read-asked-before"],
    seedsMax: 3,
  },
  {
    name: "proof-of-what-is-not-there",
    rule: "§13 a freshness proof applies only once the replica reaches the primary's position",
    at: "proof-is-reached",
    change: without(2, { of: 2 }),
    scenarios: ["bounded-read-behind"],
    seedsMax: 3,
  },
  {
    name: "position-read-before-the-question",
    rule: "§13 positions are read after the request arrives",
    at: "age-response-in-one-turn",
    change: valued(
      `shardIds.map((shard) => {
        const position = ((this.before ??= {})[shard] ??= shards.get(shard)?.position(now));
        return position === undefined ? unservedPosition(shard) : { shard, ...position };
      })`,
    ),
    scenarios: ["bounded-read-behind"],
    seedsMax: 3,
  },
  {
    name: "age-by-one-clock",
    rule: "§13 staleness is measured on both the monotonic and the wall clock",
    at: "age-by-both-clocks",
    change: valued("current.now - requestedAt.now"),
    scenarios: ["bounded-read-asleep"],
    seedsMax: 3,
  },
  {
    name: "end-of-service-in-silence",
    rule: "§13 a former primary reports that it no longer serves the shard",
    at: "end-of-service-is-announced",
    change: alwaysFalse,
    scenarios: ["bounded-read-left-behind"],
    seedsMax: 3,
  },
  {
    name: "own-past-from-a-copy",
    rule: "§13 replica reads preserve read-your-writes consistency",
    at: "own-writes-are-read",
    change: valued("true"),
    scenarios: ["copy-read-own-write"],
    seedsMax: 3,
  },
  {
    name: "position-without-lease",
    rule: "§9 a primary reads its position, then checks its lease",
    at: "position-needs-lease",
    change: whenTrueOnly,
    scenarios: ["bounded-read-deposed"],
    seedsMax: 3,
  },
  {
    name: "session-read-behind",
    rule: "§9 a replica behind a session's token does not serve the read",
    at: "session-reads-own-writes",
    change: whenTrueOnly,
    scenarios: ["session-read-own-write"],
    seedsMax: 3,
  },
  {
    name: "lost-write-in-silence",
    rule: "§9 a session whose write was lost gets an error instead of older data",
    at: "lost-needs-lease",
    change: alwaysFalse,
    scenarios: ["session-write-lost"],
    seedsMax: 3,
  },
  {
    name: "later-write-hides-a-lost-one",
    rule: "§9 a lost write is reported even if the session has written since",
    at: "each-loss-is-known",
    change: valued("[]"),
    scenarios: ["session-write-after-lost"],
    seedsMax: 3,
  },
  {
    name: "deposed-calls-a-write-lost",
    rule: "§9 only a primary with a lease may report that a write is lost",
    at: "lost-needs-lease",
    change: without(2, { of: 2 }),
    scenarios: ["session-lost-by-deposed"],
    seedsMax: 3,
  },
];
