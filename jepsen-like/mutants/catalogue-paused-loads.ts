// Mutation tests for loads that wait for other loads, under limits and in outages (PROTOCOL §C5).

import { alwaysFalse, dropped, valued, without } from "./change.js";
import type { Mutant } from "./mutant.js";

export const pausedLoadMutants: readonly Mutant[] = [
  {
    name: "waiting-loader-keeps-its-permit",
    rule: "§C5 a loader gives up its permit while it waits for nested loads",
    at: "waiting-loader-pauses",
    change: dropped,
    test: "test/sdk/load/permits.test.ts",
  },
  {
    name: "paused-loader-queries",
    rule: "§C5 a loader needs its permit back before it continues",
    at: "paused-loader-resumes",
    change: dropped,
    test: "test/sdk/load/permits.test.ts",
  },
  {
    name: "nested-fallback-queues",
    rule: "§C5 a nested load without the cache may use a paused permit",
    at: "nested-fallback-takes-a-paused-permit",
    change: valued("this.#paused.reservedFrom(0)"),
    test: "test/sdk/load/permits.test.ts",
  },
  {
    name: "nested-load-joins-a-queued-flight",
    rule: "§C5 a nested load does not wait behind a caller that is not nested",
    at: "nested-load-overtakes-a-queued-flight",
    change: valued("flight !== undefined"),
    test: "test/sdk/load/permits.test.ts",
  },
  {
    name: "nested-loads-are-not-admitted",
    rule: "§C5 nested loads are admitted first",
    at: "nested-loads-go-first",
    change: valued("[...this.#levels, added]"),
    test: "test/core/control/origin/origin.test.ts",
  },
  {
    name: "load-resumes-without-a-permit",
    rule: "§C5 a paused load needs a permit to resume",
    at: "resuming-load-needs-permit",
    change: without(2, { of: 2 }),
    test: "test/core/control/origin/origin.test.ts",
  },
  {
    name: "paused-permit-starts-any-load",
    rule: "§C5 only nested loads use a paused permit",
    at: "paused-permit-is-reserved",
    change: valued("0"),
    test: "test/core/control/origin/origin.test.ts",
  },
  {
    name: "paused-permit-starts-a-sibling",
    rule: "§C5 only deeper loads use a paused permit",
    at: "paused-permit-serves-deeper-loads",
    change: dropped,
    test: "test/sdk/load/permits.test.ts",
  },
  {
    name: "paused-loads-deadlock",
    rule: "§C5 a stall frees one paused permit for nested loads",
    at: "stall-releases-a-paused-permit",
    change: alwaysFalse,
    test: "test/core/control/origin/origin.test.ts",
  },
  {
    name: "replay-ends-on-the-last-shard",
    rule: "§14 a partial tag invalidation is repeated on all shards",
    at: "replay-is-repeated-on-all-shards",
    change: alwaysFalse,
    test: "test/sdk/outage/unavailable-shards.test.ts",
  },
  {
    name: "replay-ends-in-the-last-namespace",
    rule: "§14 tags of several namespaces are repeated in one round",
    at: "replay-is-repeated-in-all-namespaces",
    change: alwaysFalse,
    test: "test/sdk/outage/replays.test.ts",
  },
];
