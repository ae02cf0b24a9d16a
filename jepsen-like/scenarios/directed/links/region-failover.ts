// Scenarios for a client that fails over between linked clusters and returns (PROTOCOL §20).

import { settingsForLease } from "../../../../src/model/settings.js";
import {
  type ChangeKind,
  type ReadResult,
  SimFailoverClient,
} from "../../../world/sim/link/sim-failover-client.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { LinkStage, pair } from "./link-stage.js";

const knobs = { shards: 2, settings: { ...settingsForLease(1000), copies: 2 }, isWatched: false };
const keys = ["a", "b", "c", "d", "e", "f"];
/** Room for two keys. */
const tinyRecord = 140;

type Plan = { readonly regions?: number; readonly link?: string; readonly bytesMax?: number };

/** Linked regions that have cached all keys, and a client in the first. */
function setUp(stage: Stage, { regions = 2, link = "deletes", bytesMax }: Plan = {}) {
  const links = new LinkStage(stage, new Array(regions).fill({}), { link });
  const onStale = (text: string) => stage.demand(false, "I54", text);
  const client = new SimFailoverClient(links.world, { link, bytesMax, onStale });
  const awaited = <Result>(begin: (done: (result: Result) => void) => void): Result => {
    const results: Result[] = [];
    begin((result) => results.push(result));
    stage.eventually("the end of a call", () => results.length > 0);
    return results[0] as Result;
  };
  for (const at of links.regions)
    for (const key of keys) awaited((done) => client.load(at, key, done));
  const movesTo = (cluster: number, withinMs: number): void => {
    for (const end = stage.now + withinMs; client.active !== cluster; stage.runFor(10)) {
      stage.demand(stage.now < end, "I55", `the client is not in r${cluster} after ${withinMs} ms`);
    }
  };
  return {
    links,
    client,
    movesTo,
    read: (key: string) => awaited<ReadResult>((done) => client.read(key, done)),
    change(key: string, by: ChangeKind): void {
      stage.assume(
        awaited<boolean>((done) => client.change(key, by, done)),
        "the change succeeds",
      );
    },
    failOver(): void {
      client.unreachable.add(0);
      movesTo(1, 5000);
    },
    staysFor(ms: number, why: string): void {
      const before = client.switches.length;
      stage.runFor(ms);
      stage.demand(client.switches.length === before, "I55", `the client has switched ${why}`);
    },
    finish(): void {
      client.isStopped = true;
      links.finish({ allowsGaps: true });
    },
  };
}

/** Injects a fault in a region, and returns a function that ends it. */
function injectFault({ links, client }: ReturnType<typeof setUp>, number: number): () => void {
  const region = links.region(number);
  const fault = links.world.random.pick(["cut", "cut", "kill", "worker"]);
  links.region(0).stage.note(`fault ${fault} in ${region.name}`);
  if (fault === "cut") {
    client.unreachable.add(number);
    return () => void client.unreachable.delete(number);
  }
  links.worker(region).stop("killed");
  for (const node of fault === "kill" ? region.stage.others() : []) region.stage.kill(node);
  return () => {
    region.cluster.bootAll();
    links.worker(region).start();
  };
}

function underRandomFaults(stage: Stage): void {
  const { random, scheduler } = stage.cluster;
  const link = random.pick(["deletes", "writes"]);
  const fixture = setUp(stage, { regions: 3, link, bytesMax: random.pick([400, 100_000]) });
  const { links, client } = fixture;
  const use = (key: string): void => {
    if (client.isStopped) return;
    const next = () => void scheduler.after(random.float() * 500, () => use(key));
    const by = random.chance(0.03) ? "whole" : random.pick(["set", "keys", "tags"] as const);
    if (random.chance(0.2)) client.change(key, by, next);
    else if (random.chance(0.5)) client.read(key, next);
    else client.load(random.pick(links.regions), key, next);
  };
  for (const key of keys) use(key);
  const ends = new Map<number, () => void>();
  for (let round = 0; round < 6; round++) {
    stage.runFor(random.pick([500, 2000, 4500]));
    const number = random.chance(0.6) ? client.active : random.between(0, 2);
    ends.get(number)?.();
    if (!ends.delete(number)) ends.set(number, injectFault(fixture, number));
  }
  for (const end of ends.values()) end();
  fixture.movesTo(0, 40_000);
  stage.runFor(1000);
  fixture.finish();
}

const scripts: readonly Directed[] = [
  {
    name: "client-failover",
    rule: "§20 a client of three linked clusters under a random workload and random faults",
    script: underRandomFaults,
  },
  {
    name: "client-replays-reach-third-region",
    rule: "§20 replayed invalidations are forwarded once, and replayed sets never",
    script(stage) {
      const { links, client, change, failOver, movesTo } = setUp(stage, { regions: 3 });
      const requireStatus = (region: number, key: string, expected: string): void => {
        const status = links.statusOf(links.region(region), key);
        stage.demand(status === expected, "I50", `${key} is a ${status} in r${region}`);
      };
      links.worker(links.region(0)).stop("killed");
      change("a", "keys");
      change("b", "tags");
      change("c", "set");
      failOver();
      stage.runFor(1000);
      for (const key of ["a", "b"]) requireStatus(2, key, "MISS");
      requireStatus(2, "c", "HIT");
      links.cache(links.region(1), "a");
      client.unreachable.add(1);
      movesTo(2, 8000);
      stage.runFor(1000);
      requireStatus(1, "a", "HIT");
      client.isStopped = true;
    },
  },
  {
    name: "client-repeats-changes",
    rule: "§20 after a failover, a client replays exactly the changes that no link has delivered",
    script(stage) {
      const { links, client, change, read, movesTo, finish } = setUp(stage);
      change("a", "set");
      change("b", "keys");
      stage.runFor(3000);
      client.load(links.region(1), "b", () => undefined);
      links.worker(links.region(0)).stop("killed");
      change("c", "keys");
      change("d", "tags");
      client.losesReplays = true;
      for (const node of stage.others()) stage.kill(node);
      movesTo(1, 5000);
      client.losesReplays = false;
      const hits = keys.filter((key) => typeof read(key) === "number").join("");
      stage.demand(hits === "bef", "I55", `the fallback has kept the keys "${hits}"`);
      finish();
    },
  },
  {
    name: "client-record-overflows",
    rule: "§20 a client whose record overflows reloads each key once, and flushes nothing",
    script(stage) {
      const fixture = setUp(stage, { bytesMax: tinyRecord });
      for (const key of keys) fixture.change(key, "set");
      const requireHit = (key: string): void =>
        stage.demand(typeof fixture.read(key) === "number", "I55", `${key} is not cached`);
      const reloadAll = (): void => {
        for (const key of keys) {
          fixture.read(key);
          requireHit(key);
        }
      };
      fixture.failOver();
      reloadAll();
      for (const key of keys) {
        fixture.change(key, "set");
        requireHit(key);
      }
      const home = fixture.links.region(0);
      fixture.links.setOther(home, "warm");
      fixture.client.unreachable.clear();
      fixture.movesTo(0, 15_000);
      reloadAll();
      stage.demand(fixture.links.statusOf(home, "warm") === "HIT", "I55", "the client has flushed");
      fixture.finish();
    },
  },
  {
    name: "client-fails-back",
    rule: "§20 a client returns once its cluster is stable and has the fallback's invalidations",
    script(stage) {
      const { links, client, read, failOver, staysFor, movesTo, finish } = setUp(stage);
      const fallback = links.region(1);
      failOver();
      client.unreachable.clear();
      staysFor(4800, "to a cluster that has only just returned");
      links.worker(fallback).stop("killed");
      links.changed(fallback, "a", { by: "delete" });
      staysFor(5000, "while the reverse link is down");
      links.worker(fallback).start();
      movesTo(0, 10_000);
      stage.demand(read("a") === "miss", "I55", "the client has returned to an old value");
      finish();
    },
  },
  {
    name: "client-trusts-lag",
    rule: "§20 a link's lag covers an acknowledged write that is not yet replicated",
    knobs: { ...knobs, settings: { ...settingsForLease(8000), copies: 2 } },
    script(stage) {
      const plan = { link: "writes", more: { write_concern: "async" } };
      const { links, source, target, key } = pair(stage, {}, plan);
      const primary = stage.primary(0);
      const { services } = target.stage.running(target.stage.leader());
      stage.cut([primary], stage.others(primary));
      let writtenAt = Number.POSITIVE_INFINITY;
      // Only attempts that happen to go to the primary succeed.
      for (let tries = 0; tries < 12; tries++) {
        links.change(source, key, { by: "set" }, (isOk) => {
          if (isOk) writtenAt = Math.min(writtenAt, stage.now);
        });
      }
      stage.runFor(2500);
      const lagMs = services.incomingLinks.list()[0]?.caughtUpMs["linked"] ?? stage.now;
      // The margin allows for the drift of the target's clock.
      const isWrong = stage.now - lagMs > writtenAt + 100 && links.statusOf(target, key) === "HIT";
      stage.demand(!isWrong, "I54", "the link has confirmed a write that it has not delivered");
      stage.reconnect([primary], stage.others(primary));
      links.finish({ allowsGaps: true });
    },
  },
  {
    name: "client-stays",
    rule: "§20 a stalled leader or a short outage causes no failover, but a lost quorum does",
    script(stage) {
      const { client, staysFor, movesTo, finish } = setUp(stage);
      client.unreachable.add(0);
      client.isRefused = true;
      staysFor(1800, "in a short outage");
      client.unreachable.clear();
      staysFor(2000, "after a short outage");
      const leader = stage.leader();
      const { process } = stage.running(leader);
      process.pause();
      staysFor(10_000, "because of one node");
      process.resume();
      for (const node of stage.others(leader)) stage.kill(node);
      movesTo(1, 5000);
      finish();
    },
  },
];

export const regionFailoverScenarios: readonly Directed[] = scripts.map((one) => ({
  knobs,
  ...one,
}));
