// Scenarios for CLIENT TRACKING (ADR 14). The tracker checks that writes invalidate its keys.

import type { SimNode } from "../../../world/sim/sim-node.js";
import { SimTracker } from "../../../world/sim/sim-tracker.js";
import type { Directed } from "../directed.js";
import { awaitSuccessor, handTo, pickRoles } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { merge } from "../resharding/merges.js";
import { keyOf } from "../resharding/splits.js";

/** Longer than a tracked key may stay stale. */
const verdictMs = 1500;

function track(stage: Stage, node: SimNode, key: string): SimTracker {
  stage.set(key);
  const tracker = new SimTracker(stage.cluster, node);
  stage.eventually("a tracked key", () => tracker.has(key));
  return tracker;
}

const latency: Directed = {
  name: "tracking-latency",
  rule: "ADR 14 a long poll returns at the first change",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const key = stage.keyIn(shard);
    for (const node of [primary, backups[0]]) {
      const tracker = track(stage, node, key);
      const { flushes } = tracker;
      for (let round = 0; round < 5; round++) {
        stage.runFor(230);
        stage.demand(tracker.has(key), "I22", "an unchanged key is not tracked");
        stage.begin({ key, action: { f: "set", value: stage.value() }, at: [primary] });
        stage.eventually("an invalidation", () => !tracker.has(key), 50);
      }
      stage.demand(tracker.flushes === flushes, "I22", "a healthy cluster flushed tracked keys");
      tracker.stop();
    }
  },
};

const deposed: Directed = {
  name: "tracking-deposed-primary",
  rule: "ADR 14 tracked keys are invalidated when their primary proves nothing",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const tracker = track(stage, primary, key);
    stage.cut([primary], stage.others(primary));
    awaitSuccessor(stage, shard, primary);
    stage.set(key, { at: stage.others(primary) });
    stage.runFor(verdictMs);
    const { flushes } = tracker;
    tracker.catchUp();
    stage.runFor(verdictMs);
    stage.demand(tracker.flushes > flushes, "I19", "a wait for changes timed out silently");
    tracker.stop();
  },
};

const resharding: Directed = {
  name: "tracking-resharding",
  rule: "ADR 14 a write right after a split or a merge invalidates its tracked key",
  knobs: { shards: 1 },
  script(stage) {
    const primary = stage.leader();
    if (stage.primary(0) !== primary) handTo(stage, 0, primary);
    const [node = primary] = stage.others(primary);
    const key = keyOf(stage.shard(0), "upper");
    const tracker = track(stage, node, key);
    const split = (): void => {
      stage.split(0);
      stage.eventually("two shards", () => stage.cluster.shardCount === 2);
    };
    // The second split reuses a shard ID.
    for (const reshard of [split, () => merge(stage), split]) {
      const polls = stage.hold({ from: node, kind: "call" });
      reshard();
      stage.set(key, { at: [primary] });
      polls.release();
      stage.runFor(verdictMs);
      stage.eventually("a healthy cluster", () => stage.isHealthy() && tracker.has(key));
    }
    tracker.stop();
  },
};

/** Longer than a shard is followed without tracked keys. */
const lingerMs = 6000;

const onDemand: Directed = {
  name: "tracking-on-demand",
  rule: "ADR 14 a node polls exactly the primaries of its tracked keys",
  script(stage) {
    // The leader first balances the primaries.
    stage.runFor(20_000);
    const shard = 0;
    const primary = stage.primary(shard);
    const [node = primary] = stage.others(primary);
    const key = stage.keyIn(shard);
    const { polls } = stage.running(node).invalidation;
    const polled = new Set<string>();
    const send = polls.send.bind(polls);
    polls.send = (to, poll, done) => {
      if (to !== node.id) polled.add(to);
      send(to, poll, done);
    };
    const polledLater = (): string => {
      stage.runFor(lingerMs);
      polled.clear();
      stage.runFor(verdictMs);
      stage.assume(stage.primary(shard) === primary, "the primary stays");
      return [...polled].join();
    };
    const tracker = track(stage, node, key);
    stage.demand(polledLater() === primary.id, "I19", "the wrong primaries are polled");
    tracker.isReading = false;
    stage.set(key);
    stage.demand(polledLater() === "", "I22", "a primary without tracked keys is polled");
    tracker.isReading = true;
    stage.eventually("a tracked key", () => tracker.has(key));
    stage.set(key);
    stage.runFor(verdictMs);
    tracker.stop();
  },
};

export const trackingScenarios: readonly Directed[] = [latency, deposed, resharding, onDemand];
