// Scenarios for forwarding invalidations between clusters (PROTOCOL §20).

import { settingsForLease } from "../../../../src/model/settings.js";
import { hasMember } from "../../../../src/model/shard-map.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { stopAll } from "../persistence/restarts.js";
import { linkCdcScenarios } from "./link-cdc.js";
import { linkRepeatScenarios } from "./link-repeats.js";
import { LinkStage, pair } from "./link-stage.js";
import { linkStateScenarios } from "./link-state.js";
import { linkedClusters } from "./linked-clusters.js";

const knobs = { shards: 2, settings: { ...settingsForLease(1000), copies: 2 }, isWatched: false };
const everywhere = { by: "key", wait: "ALL" } as const;

function stall(replica: { isStalled: boolean } | undefined, isStalled: boolean): void {
  if (replica !== undefined) replica.isStalled = isStalled;
}

/** The source loses an invalidation that its link has not read. */
function lostHistory(stage: Stage, keepsState: boolean): void {
  const { links, source, key, worker } = pair(stage);
  worker.stop("graceful");
  if (!keepsState) worker.saved.clear();
  links.changed(source, key, { by: "delete" });
  for (const node of stage.others()) stage.kill(node);
  stage.cluster.bootAll();
  links.finish({ allowsGaps: true });
}

const scripts: readonly Directed[] = [
  {
    name: "link-delivers",
    rule: "§20 deletes and writes reach the target, also of absent keys; fills and echoes do not",
    script(stage) {
      const { links, source, target, key } = pair(stage, {}, { link: "writes" });
      links.cache(target, "other");
      links.changed(source, "other", { by: "set" });
      stage.demand(links.changed(source, key, everywhere), "I22", "the receipt is incomplete");
      links.cache(target, key);
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-in-flight",
    rule: "§20 a name that arrives during its own delivery is sent again",
    script(stage) {
      const { links, source, target, key } = pair(stage);
      const { scheduler, database } = links.world;
      links.changed(source, key, { by: "delete" });
      // The response needs at least 40 ms, so the request is still in flight after the reload.
      while (links.cache(target, key) !== `${database.read(key)}`) stage.runFor(2);
      links.change(source, key, { by: "delete" });
      scheduler.runUntil(scheduler.now + 1);
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-rejected",
    rule: "§20 a rejected invalidation is not confirmed, and is retried even after a restart",
    script(stage) {
      const { links, source, key, worker } = pair(stage);
      worker.isRejected = true;
      stage.demand(!links.changed(source, key, everywhere), "I22", "a rejection was confirmed");
      worker.stop("graceful");
      worker.start();
      stage.runFor(1000);
      worker.isRejected = false;
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-partition",
    rule: "§20 a partition delays only its own link, and survives worker restarts and a full set",
    script(stage) {
      const links = new LinkStage(stage, [{}, {}, {}], { bytesMax: 200 });
      const [source, far, near] = [links.region(0), links.region(1), links.region(2)];
      const worker = links.worker(source);
      for (const [keys, how] of [
        ["a", "killed"],
        ["b", "graceful"],
        ["cdefgh", undefined],
      ] as const) {
        far.isPartitioned = true;
        for (const key of keys) for (const region of [far, near]) links.cache(region, key);
        for (const key of keys.slice(1)) links.changed(source, key, { by: "delete" });
        const [key = ""] = keys;
        stage.demand(
          !links.changed(source, key, everywhere),
          "I49",
          "a partitioned region confirmed",
        );
        const isCurrent = links.cache(near, key) === `${links.world.database.read(key)}`;
        stage.demand(isCurrent, "I52", "a partitioned region delays another");
        if (how !== undefined) worker.stop(how);
        far.isPartitioned = false;
        worker.start();
        stage.runFor(600);
        stage.eventually("an idle link", () => worker.isIdle);
        const hasArrived = links.cache(far, key) === `${links.world.database.read(key)}`;
        stage.demand(hasArrived, "I50", "an invalidation was lost in the partition");
      }
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-lagging-replica",
    rule: "§20 a link confirms only after every database replica has the change",
    script(stage) {
      const { links, source, target, key } = pair(stage, { replicas: 2 });
      for (const [at, by, wait] of [
        [source, "key", "ALL"],
        [source, "namespace", "ALL"],
        [target, "key", "REGION"],
      ] as const) {
        stall(target.replicas[1], true);
        const isComplete = links.changed(at, key, { by, wait });
        stage.demand(!isComplete, "I49", `${by} was confirmed before a replica had the change`);
        links.cache(target, key);
        stall(target.replicas[1], false);
        stage.eventually("an idle link", () => links.worker(at).isIdle);
      }
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-position",
    rule: "§20 a change that arrives while the database's position is read needs a later position",
    script(stage) {
      const { links, target, key } = pair(stage, { replicas: 1 });
      const [replica] = target.replicas;
      stall(replica, true);
      let isComplete = false;
      // The position travels for 40 to 100 ms each way. One of these commits follows its read.
      for (let commit = 0; commit < 10; commit++) {
        const { position } = links.world.database;
        const how = { by: "key", wait: "REGION" } as const;
        if (replica !== undefined) replica.replayed = position;
        links.change(target, key, how, (isConfirmed) => {
          isComplete ||= isConfirmed && (replica?.replayed ?? 0) <= position;
        });
        stage.runFor(commit === 0 ? 0 : 14);
      }
      stage.runFor(1600);
      stage.demand(!isComplete, "I49", "a change was confirmed before the replica had it");
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-resharding",
    rule: "§20 invalidations wait for an absent worker through a split and a move, without a gap",
    script(stage) {
      const { links, source, target, key, worker } = pair(stage);
      const keys = ["a", "b", "c", "d", "e", "f", key];
      for (const one of keys) links.cache(target, one);
      worker.stop("killed");
      for (const one of keys) links.changed(source, one, { by: "delete" });
      stage.merge(0, 1);
      stage.runFor(1500);
      stage.eventually("a healthy cluster", () => stage.isHealthy());
      const shards = stage.cluster.shardCount;
      stage.split(0);
      stage.eventually("a split", () => stage.cluster.shardCount > shards && stage.isHealthy());
      for (const { id, inSync } of stage.cluster.control.newest.shards) {
        const to = stage.others().find((node) => !inSync.some((one) => one.node === node.id));
        if (to !== undefined) stage.move(id, to);
        stage.eventually("a move", () => stage.cluster.primaryOf(id) === to && stage.isHealthy());
      }
      links.cache(target, "absent");
      const isComplete = links.changed(source, "absent", everywhere);
      stage.demand(!isComplete, "I49", "a link without a worker confirmed");
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-split-after-merge",
    rule: "§20 a split causes no gap in a cluster that merged shards before it was linked",
    knobs: { ...knobs, shards: 3 },
    script(stage) {
      const hasShards = (count: number) => stage.cluster.shardCount === count && stage.isHealthy();
      stage.cluster.bootAll();
      stage.eventually("a healthy cluster", () => hasShards(3));
      stage.merge(1, 2);
      stage.eventually("a merge", () => hasShards(2));
      const { links, source, target, worker } = pair(stage);
      const keys = ["a", "b", "c", "d", "e", "f"];
      for (const shard of [0, 1]) {
        for (const key of keys) links.cache(target, key);
        if (shard === 1) worker.stop("killed");
        for (const key of keys) links.changed(source, key, { by: "delete" });
        stage.split(shard);
        stage.eventually("a split", () => hasShards(3 + shard));
        worker.start();
        stage.eventually("an idle link", () => worker.isIdle);
        stage.runFor(600);
      }
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-long-key",
    rule: "§20 a receipt completes although a read of the link log ends before the delete",
    script(stage) {
      const { links, source } = pair(stage);
      // The worker's probes also fetch the position, every 200 ms. WAN delay would hide that wait.
      links.world.hasWanDelay = false;
      for (const letter of "abcdef") {
        const began = stage.now;
        const isComplete = links.changed(source, letter.repeat(65_520), everywhere);
        stage.demand(isComplete && stage.now - began < 150, "I52", "a healthy link is late");
      }
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-killed-in-partition",
    rule: "§20 a killed worker resumes its backlog, although the link log has dropped it",
    knobs: { ...knobs, shards: 32 },
    script(stage) {
      const { links, source, target, key, worker } = pair(stage);
      target.isPartitioned = true;
      links.changed(source, key, { by: "delete" });
      links.overflowLog(key);
      stage.runFor(1200);
      worker.stop("killed");
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-long-outage",
    rule: "§20 an outage beyond trusted_outage makes the target's items stale, and keeps them",
    script(stage) {
      const more = { trusted_outage: "20s", ttl_grace: "10m" };
      const { links, target, key, worker } = pair(stage, {}, { more });
      for (const [outageMs, expected] of [
        [1000, "HIT"],
        [21_000, "STALE"],
      ] as const) {
        stopAll(stage);
        stage.runFor(outageMs);
        stage.cluster.bootAll();
        stage.eventually("a healthy cluster", () => stage.isHealthy());
        stage.runFor(1500);
        stage.eventually("an idle link", () => worker.isIdle);
        const status = links.statusOf(target, key);
        stage.demand(status === expected, "I51", `${status} after an outage of ${outageMs} ms`);
      }
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-failover",
    rule: "§20 a failover that loses unacknowledged records causes no gap",
    script(stage) {
      const { links, source, key } = pair(stage);
      const primary = stage.primary(0);
      const { backups } = stage.shard(0);
      const backup = stage.others().filter(({ running }) => {
        return running?.driver.member !== undefined && hasMember(backups, running.driver.member);
      });
      stage.cut([primary], backup);
      for (let tries = 0; tries < 6; tries++) links.change(source, key, { by: "delete" });
      stage.runFor(150);
      stage.kill(primary);
      stage.reconnect([primary], backup);
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-cold-start",
    rule: "§20 a source that lost its data invalidates the whole namespace",
    script: (stage) => lostHistory(stage, true),
  },
  {
    name: "link-no-state",
    rule: "§20 a source that lost its data is a gap for a worker without a state file, too",
    script: (stage) => lostHistory(stage, false),
  },
  {
    name: "link-log-overflow",
    rule: "§20 invalidations that left the link log are a gap",
    knobs: { ...knobs, shards: 32 },
    script(stage) {
      const { links, source, key, worker } = pair(stage);
      worker.stop("graceful");
      links.changed(source, key, { by: "delete" });
      links.overflowLog(key);
      links.finish({ allowsGaps: true });
    },
  },
];

export const linkScenarios: readonly Directed[] = [
  linkedClusters,
  ...[...scripts, ...linkStateScenarios, ...linkRepeatScenarios, ...linkCdcScenarios].map(
    (one) => ({ knobs, ...one }),
  ),
];
