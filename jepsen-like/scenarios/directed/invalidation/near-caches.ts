// Scenarios for client-side (near) caches (ADR 14). Each tests one way in which a stale value might
// stay cached. Every read is checked at once, and again at the end of the run.

import { ReplicationLog } from "../../../../src/core/replication/replication-log.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { SimNear, type SimNearOptions } from "../../../world/sim/sim-near.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  awaitSuccessor,
  call,
  pickRoles,
  setRequest,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { merge } from "../resharding/merges.js";
import { keyOf } from "../resharding/splits.js";
import { beginInvalidation } from "./fan-outs.js";

/** The maximum staleness of a near cache hit. */
const stalenessMs = 1000;
/** A client receives a new map within this time. */
const mapMs = 300;

/** A client with a near cache that reads only what the script requests. */
export function nearClient(
  stage: Stage,
  asked: readonly SimNode[] = stage.others(),
  more: Pick<SimNearOptions, "readMode"> = {},
): SimNear {
  const { scheduler, random, listener, nodes, facts, nearHits: hits } = stage.cluster;
  const near = new SimNear({
    id: 1,
    scheduler,
    random: random.fork(),
    listener,
    nodes,
    facts,
    hits,
    clockRate: 1,
    asked: asked.map(({ id }) => id),
    next: () => ({ namespace: "strict", key: "" }),
    ...more,
  });
  near.follow();
  return near;
}

/** Reads a key until this value of it is in the near cache. */
export function warm(stage: Stage, near: SimNear, item: readonly [string, string, string]): void {
  const [namespace, key, value] = item;
  for (let tries = 0; tries < 100; tries++) {
    if (near.near(namespace, key) === value) return;
    near.read(namespace, key);
    stage.runFor(20);
  }
  stage.assume(false, `${value} of ${key} is near-cached`);
}

/** Checks repeatedly for a while that the value is never in the near cache. */
export function neverCached(
  stage: Stage,
  near: SimNear,
  item: readonly [string, string, string],
): void {
  const [namespace, key, old] = item;
  for (let checks = 0; checks < 200; checks++) {
    const value = near.near(namespace, key);
    stage.demand(value !== old, "I23", `${old} of ${key} is stale but still near-cached`);
    stage.runFor(0.1);
  }
}

const deposed: Directed = {
  name: "near-deposed-primary",
  rule: "ADR 14 only a primary with a lease proves that nothing was missed",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const old = stage.set(key, { at: [primary] });
    awaitOldLeases(stage);
    // The client knows only the map of the deposed primary.
    const near = nearClient(stage, [primary]);
    warm(stage, near, ["strict", key, old]);
    stage.cut([primary], stage.others(primary));
    awaitSuccessor(stage, shard, primary);
    stage.set(key, { at: stage.others(primary) });
    stage.runFor(stalenessMs);
    neverCached(stage, near, ["strict", key, old]);
    near.stop();
  },
};

const late: Directed = {
  name: "near-late-proof",
  rule: "ADR 14 a freshness proof is dated from its request",
  script(stage) {
    const { shard } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const old = stage.set(key);
    const near = nearClient(stage);
    warm(stage, near, ["strict", key, old]);
    // The proof is in flight when the client is paused, and the change follows it.
    near.probe("strict", key);
    near.setPaused(true);
    stage.runFor(5);
    stage.set(key);
    stage.runFor(stalenessMs);
    near.setPaused(false);
    neverCached(stage, near, ["strict", key, old]);
    near.stop();
  },
};

const overtaken: Directed = {
  name: "near-overtaken-reply",
  rule: "ADR 14 a change that overtakes a reply wins",
  script(stage) {
    const { shard } = pickRoles(stage);
    const [key, other] = [stage.keyIn(shard), stage.keyIn(shard, "other")];
    const old = stage.set(key);
    const near = nearClient(stage);
    warm(stage, near, ["strict", other, stage.set(other)]);
    near.read("strict", key, undefined, 300);
    stage.runFor(5);
    stage.set(key);
    stage.runFor(400);
    neverCached(stage, near, ["strict", key, old]);
    near.stop();
  },
};

const fromReplica: Directed = {
  name: "near-from-a-copy-behind",
  rule: "§13 a replica's value is near-cached only if the replica is not behind the cache",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard);
    const old = stage.set(key);
    const near = nearClient(stage, [replica], { readMode: "any" });
    warm(stage, near, ["strict", key, old]);
    stage.drop({ from: primary, to: replica, replication: aboutShard(shard) });
    stage.set(key, { at: [primary] });
    stage.until("the invalidation", () => near.near("strict", key) === undefined);
    near.read("strict", key);
    neverCached(stage, near, ["strict", key, old]);
    near.stop();
  },
};

const tagged: Directed = {
  name: "near-overtaken-by-tag",
  rule: "ADR 14 an invalidation that overtakes a reply wins, also by tag",
  script(stage) {
    const { shard } = pickRoles(stage);
    const [key, other] = [stage.keyIn(shard), stage.keyIn(shard, "other")];
    const item = { namespace: "tagged", tags: ["red"] };
    const old = stage.set(key, item);
    const current = stage.set(other, item);
    const near = nearClient(stage);
    warm(stage, near, ["tagged", other, current]);
    near.read("tagged", key, undefined, 300);
    stage.runFor(5);
    stage.perform({ ...item, key: "", action: { f: "invalidate", tag: "red" } });
    stage.runFor(400);
    neverCached(stage, near, ["tagged", key, old]);
    neverCached(stage, near, ["tagged", other, current]);
    near.stop();
  },
};

/** Invalidates by tag and waits for all near caches; the response has arrived when this returns. */
function invalidateEverywhere(stage: Stage, at: readonly SimNode[] = stage.others()): void {
  const action = { f: "invalidate", tag: "red", everywhere: true } as const;
  const { ending, error } = stage.perform({ namespace: "tagged", key: "", action, at });
  stage.demand(ending === "ok", "I22", `the invalidation ended ${ending} ${error}`);
}

const silent: Directed = {
  name: "near-wait-for-silent",
  rule: "I23 an invalidation with wait=all also waits for unresponsive near caches",
  script(stage) {
    const { shard } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const old = stage.set(key, { namespace: "tagged", tags: ["red"] });
    const near = nearClient(stage);
    warm(stage, near, ["tagged", key, old]);
    near.setPaused(true);
    invalidateEverywhere(stage);
    near.setPaused(false);
    neverCached(stage, near, ["tagged", key, old]);
    near.stop();
  },
};

const updateBeforeRequest: Directed = {
  name: "near-told-before-asked",
  rule: "I23 a near cache is asked to confirm an invalidation only after it was sent",
  // With one replica, a change is acknowledged in the same event loop turn that logs it.
  knobs: { shards: 1, settings: { ...settingsForLease(1000), copies: 1 } },
  script(stage) {
    const key = stage.keyIn(0);
    const near = nearClient(stage);
    // Two messages are rarely so far apart that another client can read in between.
    for (let round = 0; round < 12; round++) {
      const old = stage.set(key, { namespace: "tagged", tags: ["red"] });
      warm(stage, near, ["tagged", key, old]);
      near.setPaused(true);
      const action = { f: "invalidate", tag: "red", everywhere: true } as const;
      const asked = stage.begin({ namespace: "tagged", key: "", action });
      stage.runFor(10);
      near.setPaused(false);
      stage.eventually("the invalidation has ended", () => asked.done);
      neverCached(stage, near, ["tagged", key, old]);
    }
    near.stop();
  },
};

const handedOver: Directed = {
  name: "near-wait-after-hand-over",
  rule: "I23 a new primary waits for the near caches of its predecessor",
  knobs: { shards: 1 },
  script(stage) {
    // The client has a stream to the shard's primary, and none to its successor.
    const { id: shard } = stage.shard(0);
    const primary = stage.primary(shard);
    const [next = primary] = stage.others(primary);
    const key = stage.keyIn(shard);
    const old = stage.set(key, { namespace: "tagged", tags: ["red"] });
    const near = nearClient(stage);
    warm(stage, near, ["tagged", key, old]);
    near.setPaused(true);
    stage.handOver(shard, next);
    awaitSuccessor(stage, shard, primary);
    invalidateEverywhere(stage);
    near.setPaused(false);
    neverCached(stage, near, ["tagged", key, old]);
    near.stop();
  },
};

const confirmsSkipped: Directed = {
  name: "near-confirms-after-leaving",
  rule: "I23 after confirming, a near cache serves no shard whose events it skipped",
  knobs: { shards: 1 },
  script(stage) {
    const primary = stage.primary(0);
    const [next = primary] = stage.others(primary);
    const key = stage.keyIn(0);
    const old = stage.set(key, { namespace: "tagged", tags: ["red"] });
    const near = nearClient(stage);
    warm(stage, near, ["tagged", key, old]);
    near.blocked.add(primary.id).add(next.id);
    const action = { f: "invalidate", tag: "red", everywhere: true } as const;
    const asked = stage.begin({ namespace: "tagged", key: "", action });
    stage.runFor(20);
    // The map comes before the updates, so the client no longer expects any from the first primary.
    stage.handOver(0, next);
    awaitSuccessor(stage, 0, primary);
    stage.runFor(mapMs);
    near.receivesMaps = false;
    stage.handOver(0, primary);
    awaitSuccessor(stage, 0, next);
    near.blocked.delete(primary.id);
    stage.eventually("the invalidation has ended", () => asked.done);
    neverCached(stage, near, ["tagged", key, old]);
    near.stop();
  },
};

const lost: Directed = {
  name: "near-lost-write",
  rule: "ADR 14 near caches drop writes that a failover lost",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "bare");
    const namespace = "loose";
    const write = (value: string): unknown =>
      call(stage, primary, setRequest(key, value, { namespace }));
    write("first");
    awaitOldLeases(stage);
    const near = nearClient(stage);
    warm(stage, near, [namespace, key, "first"]);
    stage.drop({ from: primary, replication: aboutShard(shard) });
    write("second");
    warm(stage, near, [namespace, key, "second"]);
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    stage.runFor(stalenessMs);
    neverCached(stage, near, [namespace, key, "second"]);
    near.stop();
  },
};

const gap: Directed = {
  name: "near-gap",
  rule: "ADR 14 a gap in the events invalidates all values of the shard",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const old = stage.set(key);
    const near = nearClient(stage);
    warm(stage, near, ["strict", key, old]);
    near.setPaused(true);
    // Fill the connection first, so that the key's own event is not sent.
    for (let i = 0; i < 12; i++) stage.set(stage.keyIn(shard, `more${i}`));
    stage.set(key);
    for (let i = 0; i < 12; i++) stage.set(stage.keyIn(shard, `more${i}`));
    // All replicas have it, so the log may drop it.
    const { records } = stage.running(primary).driver.shard(shard as never)?.replica ?? {};
    if (records instanceof ReplicationLog) records.reset(records.last);
    stage.runFor(stalenessMs);
    near.setPaused(false);
    stage.runFor(500);
    neverCached(stage, near, ["strict", key, old]);
    stage.assume(stage.cluster.facts.nearGaps > 0, "the stream has a gap");
    near.stop();
  },
};

const split: Directed = {
  name: "near-split",
  rule: "ADR 14 after a split, near-cached values are tracked by their new shard",
  knobs: { nodes: 4, voters: 3, shards: 4 },
  script(stage) {
    const { shard } = pickRoles(stage);
    const [upper, lower] = [keyOf(stage.shard(shard), "upper"), keyOf(stage.shard(shard), "lower")];
    const values = [stage.set(upper), stage.set(lower)] as const;
    const near = nearClient(stage);
    warm(stage, near, ["strict", upper, values[0]]);
    warm(stage, near, ["strict", lower, values[1]]);
    stage.split(shard);
    stage.eventually("two shards", () => stage.cluster.shardCount > 4);
    // Both streams continue where the old one was: nothing is read again.
    stage.until("both are near-cached", () => {
      return [upper, lower].every((key) => near.near("strict", key) !== undefined);
    });
    stage.set(upper);
    stage.set(lower);
    stage.runFor(stalenessMs);
    neverCached(stage, near, ["strict", upper, values[0]]);
    neverCached(stage, near, ["strict", lower, values[1]]);
    near.stop();
  },
};

const missedSplit: Directed = {
  name: "near-split-unheard",
  rule: "ADR 14 a shard's freshness proof excludes slots that it no longer owns",
  knobs: { nodes: 4, voters: 3, shards: 4 },
  script(stage) {
    const { shard } = pickRoles(stage);
    const upper = keyOf(stage.shard(shard), "upper");
    const old = stage.set(upper);
    const near = nearClient(stage);
    warm(stage, near, ["strict", upper, old]);
    near.receivesMaps = false;
    stage.split(shard);
    stage.eventually("two shards", () => stage.cluster.shardCount > 4);
    stage.set(upper);
    stage.runFor(stalenessMs);
    neverCached(stage, near, ["strict", upper, old]);
    near.stop();
  },
};

function handOver(stage: Stage, shard: number, to: SimNode): void {
  stage.handOver(shard, to);
  stage.eventually("it is handed over", () => stage.serves(to, shard));
}

const resubscribed: Directed = {
  name: "near-followed-again",
  rule: "ADR 14 events of an earlier subscription prove nothing about the current one",
  knobs: { shards: 1 },
  script(stage) {
    const { id: shard } = stage.shard(0);
    const primary = stage.primary(shard);
    const [next = primary] = stage.others(primary);
    const { listener } = stage.cluster;
    const near = nearClient(stage, [next]);
    const key = stage.keyIn(shard);
    const old = stage.set(key, { namespace: "tagged", tags: ["red"] });
    warm(stage, near, ["tagged", key, old]);
    // Messages fill the connection and wait, while the shard leaves, comes back, and leaves again.
    listener.setCut(primary.id, true);
    for (let update = 0; update < 6; update++)
      stage.set(stage.keyIn(shard, "other"), { namespace: "tagged", at: [next] });
    for (const to of [next, primary]) {
      handOver(stage, shard, to);
      stage.runFor(mapMs);
    }
    near.receivesMaps = false;
    handOver(stage, shard, next);
    invalidateEverywhere(stage, [next]);
    listener.setCut(primary.id, false);
    for (let checks = 0; checks < 5; checks++) neverCached(stage, near, ["tagged", key, old]);
    near.stop();
  },
};

const stricterBound: Directed = {
  name: "near-read-own-bound",
  rule: "ADR 14 a read's staleness bound applies if it is stricter than the near cache's",
  script(stage) {
    const key = stage.keyIn(pickRoles(stage).shard);
    const old = stage.set(key);
    const near = nearClient(stage);
    warm(stage, near, ["strict", key, old]);
    near.setPaused(true);
    stage.runFor(50);
    stage.set(key);
    const [strict, changedAt] = [{ maxStalenessMs: 300 }, stage.now];
    while (stage.now < changedAt + stalenessMs) {
      stage.runFor(10);
      const isTooOld = stage.now > changedAt + strict.maxStalenessMs;
      const value = isTooOld ? near.near("strict", key, strict) : undefined;
      const age = Math.round(stage.now - changedAt);
      stage.demand(value !== old, "I19", `${old} was read ${age} ms after it was replaced`);
    }
    near.setPaused(false);
    near.stop();
  },
};

const merged: Directed = {
  name: "near-merge",
  rule: "§7 a near cache that has missed changes before a merge keeps no value of its shards",
  script(stage) {
    const items = [0, 1, 2]
      .map((id) => stage.keyIn(id))
      .map((key) => [key, stage.set(key)] as const);
    const near = nearClient(stage);
    for (const [key, old] of items) warm(stage, near, ["strict", key, old]);
    near.setPaused(true);
    const values = items.map(([key]) => stage.set(key));
    merge(stage);
    stage.runFor(stalenessMs);
    near.setPaused(false);
    stage.runFor(mapMs);
    items.forEach(([key, old], at) => {
      neverCached(stage, near, ["strict", key, old]);
      warm(stage, near, ["strict", key, values[at] ?? ""]);
    });
    near.stop();
  },
};

const mergedWhileAwaited: Directed = {
  name: "near-merge-while-awaited",
  rule: "§9 an invalidation that waits for a near cache is completed by its shard's new id",
  script(stage) {
    const key = stage.keyIn(2);
    const near = nearClient(stage);
    warm(stage, near, ["strict", key, stage.set(key)]);
    near.setPaused(true);
    const results = beginInvalidation(stage, stage.leader(), 5000, { wait: "ALL" });
    stage.runFor(50);
    merge(stage);
    stage.assume(results.length === 0, "it waits for the near cache");
    stage.eventually("a response", () => results.length > 0);
    const [result] = results;
    const isComplete = result?.ok === true && result.receipt.complete;
    stage.demand(isComplete, "I22", "an invalidation has waited for a removed shard");
    near.stop();
  },
};

export const nearScenarios: readonly Directed[] = [
  deposed,
  late,
  overtaken,
  fromReplica,
  tagged,
  silent,
  updateBeforeRequest,
  handedOver,
  confirmsSkipped,
  lost,
  gap,
  resubscribed,
  split,
  merged,
  mergedWhileAwaited,
  missedSplit,
  stricterBound,
];
