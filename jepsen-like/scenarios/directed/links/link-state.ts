// Scenarios for the state that clusters keep about their links: positions, gaps and heartbeats
// (PROTOCOL §20).

import { linkProblems } from "../../../../src/model/links.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { SimLinkWorker } from "../../../world/sim/link/sim-link-worker.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { stopAll } from "../persistence/restarts.js";
import { LinkStage, pair, type Region } from "./link-stage.js";

const smallLogs = {
  shards: 32,
  settings: { ...settingsForLease(1000), copies: 2 },
  isWatched: false,
};
const everywhere = { by: "key", wait: "ALL" } as const;
const ttlMaxMs = 4000;

function requireKept(links: LinkStage, at: Region, key: string): void {
  links.region(0).stage.demand(links.statusOf(at, key) === "HIT", "I51", `${at.name} lost ${key}`);
}

function loseAllData(stage: Stage): void {
  for (const node of stage.others()) stage.kill(node);
  stage.cluster.bootAll();
  stage.eventually("a healthy cluster", () => stage.isHealthy());
}

/** Renews an item's TTL repeatedly. Returns whether it still exists afterwards. */
function survives(links: LinkStage, at: Region, key: string, forMs: number): boolean {
  const { stage } = links.region(0);
  for (const end = stage.now + forMs; stage.now < end; stage.runFor(250)) {
    links.renew(at, key, ttlMaxMs);
  }
  return links.statusOf(at, key) === "HIT";
}

export const linkStateScenarios: readonly Directed[] = [
  {
    name: "link-new-region",
    rule: "§20 a new link delivers the log without a gap, despite a loss before it was linked",
    script(stage) {
      stage.cluster.bootAll();
      stage.eventually("a healthy cluster", () => stage.isHealthy());
      loseAllData(stage);
      const prepare = (links: LinkStage): void => {
        for (const key of ["warm", "changed"]) links.cache(links.region(1), key);
        links.changed(links.region(0), "changed", { by: "delete" });
      };
      const { links, target } = pair(stage, {}, { prepare });
      requireKept(links, target, "warm");
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-replaced-worker",
    rule: "§20 a new worker resumes at the stored position, also after a failover and a split",
    script(stage) {
      const { links, source, target, key, worker } = pair(stage);
      links.changed(source, key, { by: "namespace", wait: "ALL" });
      links.settle();
      for (const one of [key, "warm"]) links.cache(target, one);
      target.isPartitioned = true;
      links.changed(source, key, { by: "delete" });
      stage.runFor(500);
      worker.destroy();
      target.isPartitioned = false;
      stage.kill(stage.primary(0));
      stage.cluster.bootAll();
      stage.eventually("a healthy cluster", () => stage.isHealthy());
      stage.split(0);
      stage.eventually("a split", () => stage.cluster.shardCount > 2 && stage.isHealthy());
      worker.start();
      links.settle();
      requireKept(links, target, "warm");
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-replaced-while-rejected",
    rule: "§20 a stored position never passes a rejected entry",
    script(stage) {
      const { links, source, key, worker } = pair(stage);
      worker.isRejected = true;
      links.changed(source, key, { by: "delete" });
      stage.runFor(1000);
      worker.destroy();
      // Its last retry may still be in flight.
      stage.runFor(300);
      worker.isRejected = false;
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-two-workers",
    rule: "§20 either of two workers completes a receipt",
    script(stage) {
      const { links, source, target, key, worker } = pair(stage);
      const second = new SimLinkWorker(links.world, source, undefined);
      const demandDelivery = (): void => {
        stage.demand(links.changed(source, key, everywhere), "I52", "one worker is not enough");
        links.cache(target, key);
      };
      second.isRejected = true;
      second.start();
      stage.runFor(600);
      demandDelivery();
      second.isRejected = false;
      worker.destroy();
      demandDelivery();
      second.destroy();
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-gap-of-one-namespace",
    rule: "§20 a gap concerns only the namespaces whose undelivered entries were dropped",
    knobs: smallLogs,
    script(stage) {
      const { links, source, target, key, worker } = pair(stage);
      links.configure(source, { link: "deletes", ttl_max: "1h", max_bytes: "1mb" }, "busy");
      links.configure(target, { max_bytes: "1mb" }, "busy");
      links.changed(source, key, everywhere);
      links.settle();
      links.cache(target, key);
      worker.destroy();
      links.overflowLog(key, "busy");
      worker.start();
      links.settle();
      stage.demand(worker.gaps > 0, "I50", "dropped entries were no gap");
      requireKept(links, target, key);
      links.finish({ allowsGaps: true });
    },
  },
  {
    name: "link-gap-spares",
    rule: "§20 a gap removes no item that the target's policy cannot evict",
    script(stage) {
      const more = { trusted_outage: "3s", eviction: "volatile-lru" };
      const { links, source, target, key, worker } = pair(stage, { nodes: 3 }, { more });
      links.configure(target, { link: "none", ttl_max: "0" });
      links.setOther(target, "cart");
      links.configure(target, { link: "deletes", ttl_max: "1h" });
      stopAll(stage);
      stage.runFor(4000);
      stage.cluster.bootAll();
      stage.eventually("a healthy cluster", () => stage.isHealthy());
      links.settle();
      requireKept(links, target, "cart");
      links.cache(target, key);
      worker.destroy();
      links.changed(source, key, { by: "delete" });
      loseAllData(stage);
      worker.start();
      links.settle();
      links.renew(target, "cart", 60_000);
      requireKept(links, target, "cart");
      links.finish({ allowsGaps: true });
    },
  },
  {
    name: "link-gap-during-wait",
    rule: "§20 a gap that may have spared an item completes no receipt for it",
    script(stage) {
      const plan = { bytesMax: 200, more: { eviction: "volatile-lru" } };
      const { links, source, target, key } = pair(stage, {}, plan);
      // This key alone overflows the worker's backlog.
      const cart = `{${key}}`.padEnd(200, "x");
      links.configure(target, { link: "none", ttl_max: "0" });
      links.setOther(target, cart);
      const isComplete = links.changed(source, cart, everywhere);
      requireKept(links, target, cart);
      stage.demand(!isComplete, "I49", "a receipt covers an item that a gap has spared");
      links.settle();
      stage.demand(links.changed(source, key, everywhere), "I52", "a later wait fails too");
      links.finish({ allowsGaps: true });
    },
  },
  {
    name: "link-flush-during-import",
    rule: "§20 a flush that the target skips fails its own wait, and no other",
    script(stage) {
      const { links, source, target } = pair(stage);
      links.configure(target, { import: "following" });
      const outcomes = new Map<boolean, boolean>();
      for (const wholeNamespace of [false, true]) {
        const targets = { keys: [], tags: wholeNamespace ? [] : ["tag"], wholeNamespace };
        const request = { namespace: "linked", soft: false, wait: "ALL", ...targets } as const;
        links.world.invalidate(source, request, (isOk) => outcomes.set(wholeNamespace, isOk));
      }
      stage.eventually("both results", () => outcomes.size === 2);
      stage.demand(!outcomes.get(true), "I49", "a receipt covers a flush that was skipped");
      stage.demand(outcomes.get(false) === true, "I52", "a concurrent wait fails too");
    },
  },
  {
    name: "link-rebuilt-source",
    rule: "§20 a new cluster that may replace a lost one is a gap",
    script(stage) {
      const links = new LinkStage(stage, [{}, {}, {}]);
      const [lost, target, rebuilt] = [links.region(0), links.region(1), links.region(2)];
      const worker = links.worker(rebuilt);
      for (const region of [lost, rebuilt]) links.worker(region).destroy();
      links.cache(target, "a");
      links.changed(lost, "a", { by: "delete" });
      stage.runFor(5500);
      target.stage.admin(target.stage.leader(), "a removal", (admin, ...rest) => {
        admin.change({ kind: "remove-link", name: rebuilt.name }, ...rest);
      });
      worker.name = lost.name;
      worker.start();
      const incoming = () => target.cluster.control.newest.settings.incomingLinks;
      stage.eventually("a replacement", () => incoming()[0]?.address === rebuilt.name);
      const isCurrent = links.cache(target, "a") === `${links.world.database.read("a")}`;
      stage.demand(isCurrent, "I50", "the lost region's invalidation is still missing");
      links.finish({ allowsGaps: true });
    },
  },
  {
    name: "link-health",
    rule: "§20 both ends report a link without a worker or a network, and only such a link",
    script(stage) {
      const { links, source, target, worker } = pair(stage);
      const demandProblems = (forMs: number, expected: string): void => {
        stage.runFor(forMs);
        const found = [source, target]
          .flatMap(({ stage: its }) => {
            return linkProblems(
              its.others().flatMap((node) => its.running(node).admin.localReport().links ?? []),
            );
          })
          .map((text) => /link (\w+ \w+)/.exec(text)?.[1])
          .join();
        stage.demand(found === expected, "I52", `the late links are "${found}", not "${expected}"`);
      };
      worker.destroy();
      demandProblems(25_000, "");
      demandProblems(6000, "to r1,from r0");
      worker.start();
      demandProblems(3000, "");
      target.isPartitioned = true;
      demandProblems(31_000, "from r1,to r1,from r0,to r0");
      links.finish({ allowsGaps: false });
    },
  },
  {
    name: "link-renewals",
    rule: "§20 renewals keep an item alive only while its incoming links catch up",
    script(stage) {
      const more = { ttl_max: `${ttlMaxMs}` };
      const { links, source, target, key, worker } = pair(stage, { nodes: 3 }, { more });
      stage.demand(survives(links, target, key, 1.5 * ttlMaxMs), "I52", "a renewed item expired");
      const demandExpiry = (fault: string): void => {
        links.cache(target, key);
        links.changed(source, key, { by: "delete" });
        const isStale = survives(links, target, key, 1.05 * ttlMaxMs);
        stage.demand(!isStale, "I50", `an old value outlives ttl_max (${fault})`);
      };
      for (const fault of ["isRejected", "isStalled"] as const) {
        worker[fault] = true;
        demandExpiry(fault);
        worker[fault] = false;
        links.settle();
      }
      worker.destroy();
      loseAllData(target.stage);
      demandExpiry("no heartbeat since the restart");
      links.finish({ allowsGaps: true });
    },
  },
];
