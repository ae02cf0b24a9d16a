// Mutation tests for locks and rate limits (PROTOCOL §17).

import { dropped, replaced } from "./change.js";
import type { Mutant } from "./mutant.js";

const test = "test/model/coordination/coordination.test.ts";

export const coordinationMutants: readonly Mutant[] = [
  {
    name: "fence-counts-by-itself",
    rule: "§17 a fencing token exceeds all earlier ones, including those of lost records",
    at: "fence-above-all-records",
    change: replaced("items.last + 1", "(before.holder?.fence ?? 0) + 1"),
    scenarios: ["locks-fences-grow"],
    seedsMax: 3,
  },
  {
    name: "lost-lock-granted-again",
    rule: "§17 a shard that lost its locks grants none for a while",
    at: "lost-locks-are-awaited",
    change: dropped,
    scenarios: ["locks-after-cold-starts"],
    seedsMax: 1,
  },
  {
    name: "lock-ttl-unrecorded",
    rule: "§17 a lock's TTL is in the control state before the lock is granted",
    at: "lock-ttl-is-recorded",
    change: replaced("lock.ttlMs", "0"),
    scenarios: ["locks-after-cold-starts"],
    seedsMax: 1,
  },
  {
    name: "lock-wait-too-short",
    rule: "§17 the wait after a cold start outlasts the longest lock",
    at: "lock-wait-outlasts-ttl",
    change: replaced("withClockDrift(ttlMs, settings)", "ttlMs / 2"),
    scenarios: ["locks-after-cold-starts"],
    seedsMax: 1,
  },
  {
    name: "recovery-repeats-sequences",
    rule: "§11 a recovered cluster reuses no sequence of epochs unknown to the surviving voter",
    at: "recovery-above-old-ordinals",
    change: replaced("laterOrdinal(shard.ordinal)", "shard.ordinal"),
    test: "test/core/control/state/recovery.test.ts",
  },
  {
    name: "lost-lock-renewed",
    rule: "§17 renewing a lost lock fails",
    at: "a-lost-lock-is-not-renewed",
    change: dropped,
    test,
  },
  {
    name: "lock-taken-by-nobody",
    rule: "§17 a delayed request from a cancelled caller acquires no lock",
    at: "cancelled-waiter-stays-cancelled",
    change: dropped,
    test,
  },
  {
    name: "lock-out-of-order",
    rule: "§17 locks are granted in arrival order",
    at: "locks-wait-in-order",
    change: replaced("ahead === 0", "holder === undefined"),
    test,
  },
  {
    name: "lock-granted-to-blocked-request",
    rule: "§17 a request that was blocked acquires nothing",
    at: "woken-waiter-takes-nothing",
    change: replaced("isIdle || items.hasWaited", "isIdle"),
    test: "test/core/cache/locks.test.ts",
  },
  {
    name: "lock-flushed",
    rule: "§17 a lock in use survives the invalidation of its namespace",
    at: "locks-survive-flushes",
    change: replaced("isLockInUse(items.value(item))", "false"),
    test: "test/core/cache/locks.test.ts",
  },
  {
    name: "lock-evicted",
    rule: "§17 locks are rejected in a namespace that evicts",
    at: "locks-are-never-evicted",
    change: replaced('eviction !== "none"', "false"),
    test,
  },
  {
    name: "lock-without-copies",
    rule: "§17 locks are rejected in an asynchronously replicated namespace",
    at: "locks-have-replicas",
    change: replaced('writeConcern !== "insync" || minInSync < 2', "false"),
    test,
  },
  {
    name: "lock-expires-early",
    rule: "§17 locks and rate limits are rejected where items may expire early",
    at: "no-early-expiry",
    change: replaced("share === 0 || (config.ttlMaxMs > 0 && ttl > config.ttlMaxMs + 1)", "false"),
    test,
  },
  {
    name: "purge-counts-as-done",
    rule: "§9 an invalidation with wait=all waits for proxy and CDN purges",
    at: "pages-never-expire",
    change: replaced("neverLapses ?", "false ?"),
    test: "test/workers/purge/purge.test.ts",
  },
  {
    name: "joined-marks-end-early",
    rule: "§17 at most `max` events are allowed per period",
    at: "joined-marks-count-longer",
    change: replaced("last.at = at", "last.at = last.at"),
    test,
  },
];
