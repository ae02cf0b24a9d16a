// A few seeds of the catch-up fuzzers, and tests that their checkers can fail.
import { expect, it } from "vitest";
import { Totals } from "../../jepsen-like/command/totals.js";
import {
  contentsOf,
  danglingIn,
  differenceOf,
} from "../../jepsen-like/invariants/store-contents.js";
import { runCatchUp } from "../../jepsen-like/scenarios/catch-up/run.js";
import { possibleOverlaps } from "../../jepsen-like/world/sim/overlaps.js";
import { removePages } from "../../jepsen-like/world/sim/page-damage.js";
import { redisRequest } from "../../jepsen-like/world/sim/redis-requests.js";
import { utf8 } from "../../src/base/bytes.js";
import { namespaceId, shardTime } from "../../src/model/ids.js";
import { createStepProgram } from "../../src/redis/executor.js";
import { SingleShard } from "../core/cache/single-shard.js";
import { frozenEnv } from "../redis/step-world.js";

it("keeps replicas equal through interrupted scans and rewinds", () => {
  const reports = [1, 2, 3, 4, 5, 6, 7, 8].map((seed) => runCatchUp("catch-up-core", seed));
  expect(reports.filter(({ failure }) => failure !== undefined)).toEqual([]);
  expect(reports.some(({ coverage }) => coverage.rewind > 0)).toBe(true);
  expect(runCatchUp("catch-up-core", 1).traceHash).toBe(reports[0]?.traceHash);
});

it("provokes an overlap in a whole cluster, and reports those that a long run lacks", () => {
  const name = "split during comparing-scan";
  const report = runCatchUp(
    "catch-up",
    possibleOverlaps.findIndex((one) => one.name === name),
  );
  expect(report.failure).toBeUndefined();
  const totals = new Totals("catch-up", String);
  for (let seed = 0; seed < 400; seed++) totals.add({ ...report, checks: {}, milliseconds: 0 });
  expect(totals.missing()).not.toContain(name);
  expect(totals.missing()).toContain("merge during rewind");
});

it("awaits the acknowledgements of a primary that is restored from its journal meanwhile", () => {
  expect(runCatchUp("catch-up", 222216).failure).toBeUndefined();
});

it("detects a collection without its pages", () => {
  const shard = new SingleShard({ steps: createStepProgram(frozenEnv()) });
  shard.send(redisRequest("n", [`RPUSH list${` ${"x".repeat(900)}`.repeat(20)}`]));
  const before = contentsOf(shard.store);
  expect(danglingIn(shard.store)).toBe("");
  removePages(shard.store, "list");
  expect(danglingIn(shard.store)).toContain("collection n/list has");
  expect(differenceOf(before, contentsOf(shard.store))).toContain("lacks n/page-");
});

it("detects an unflushed write without its item", () => {
  const shard = new SingleShard();
  const name = { namespace: namespaceId(7), key: utf8("row") };
  const fields = { value: utf8("v"), isGone: false, expiresAt: shardTime(0), dedupe: undefined };
  shard.log({ kind: "dirty", ...name, ...fields });
  expect(danglingIn(shard.store)).toBe("");
  shard.store.remove(name);
  expect(danglingIn(shard.store)).toBe("the unflushed write of row has no item");
});
