// The scenario `linked`: three clusters that forward invalidations to each other, under a random
// workload and random faults (PROTOCOL §20). In some seeds no fault loses data, and then no link
// may report missed invalidations.

import { settingsForLease } from "../../../../src/model/settings.js";
import { SimLinkWorker } from "../../../world/sim/link/sim-link-worker.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { LinkApplication } from "./link-application.js";
import { type Announcement, LinkStage, type Region } from "./link-stage.js";

/** Injects a fault, and returns a function that ends it. */
type Fault = (links: LinkStage, region: Region) => (() => void) | undefined;

const faultsMs = 6000;
const keys = ["a", "b", "c", "d", "e", "f"];
const products = ["product 1", "product 2"];
const cdcKey = "row of CDC";

/** Runs work in random regions, at this mean interval, until the faults end. */
type Repeat = (meanMs: number, work: (region: Region) => void) => void;

const anyNode = ({ world }: LinkStage, { stage }: Region) => world.random.pick(stage.others());
const anyShard = ({ world }: LinkStage, { cluster }: Region) =>
  world.random.between(0, cluster.shardCount - 1);

/** Each begins in a healthy cluster of three nodes, so that it loses nothing. */
const clusterFaults: Readonly<Record<string, Fault>> = {
  kill(links, region) {
    const node = anyNode(links, region);
    region.stage.kill(node);
    return () => node.boot();
  },
  restart(links, region) {
    const node = anyNode(links, region);
    node.terminate();
    return () => node.boot();
  },
  pause(links, region) {
    const node = anyNode(links, region);
    const { process } = region.stage.running(node);
    process.pause();
    return () => process.resume();
  },
  "hand-over": (links, region) =>
    void region.stage.handOver(anyShard(links, region), anyNode(links, region)),
  move: (links, region) => void region.stage.move(anyShard(links, region), anyNode(links, region)),
  split: (links, region) => void region.stage.split(anyShard(links, region)),
  merge: (_links, region) => void region.stage.merge(0, 1),
};

const linkFaults: Readonly<Record<string, Fault>> = {
  partition(_links, region) {
    region.isPartitioned = true;
    return () => {
      region.isPartitioned = false;
    };
  },
  "stall-replica"({ world }, { replicas }) {
    if (replicas.length === 0) return undefined;
    const replica = world.random.pick(replicas);
    replica.isStalled = true;
    return () => {
      replica.isStalled = false;
    };
  },
  "kill-worker"(links, region) {
    links.worker(region).stop("killed");
    return () => links.worker(region).start();
  },
  "replace-worker"(links, region) {
    links.worker(region).destroy();
    return () => links.worker(region).start();
  },
  "second-worker"(links, region) {
    const second = new SimLinkWorker(links.world, region, undefined);
    second.isRejected = links.world.random.chance(0.3);
    second.start();
    return () => {
      second.destroy();
      links.worker(region).gaps += second.gaps;
    };
  },
  "restart-worker"(links, region) {
    links.worker(region).stop("graceful");
    return () => links.worker(region).start();
  },
};

const lossyFaults: Readonly<Record<string, Fault>> = {
  "kill-all"(_links, { stage, cluster }) {
    for (const node of stage.others()) stage.kill(node);
    return () => cluster.bootAll();
  },
};

function run(stage: Stage): void {
  const { random, scheduler } = stage.cluster;
  const isLossy = random.chance(0.35);
  const link = random.pick(["deletes", "writes"]);
  const plans = [
    {},
    { nodes: random.pick([1, 3]), replicas: 2 },
    { replicas: random.pick([0, 1]) },
  ];
  const bytesMax = random.chance(0.4) ? 200 : undefined;
  const flushes = random.chance(0.5);
  const links = new LinkStage(stage, plans, { link, bytesMax });
  const application = new LinkApplication(stage, links);
  const followers = links.regions.filter((_, at) => at === 0 || random.chance(0.5));
  for (const region of followers) application.startCdc(region);
  const end = stage.now + faultsMs;
  const repeat: Repeat = (meanMs, work) => {
    scheduler.after(random.float() * 2 * meanMs, () => {
      if (stage.now >= end) return;
      work(random.pick(links.regions));
      repeat(meanMs, work);
    });
  };
  repeat(12, (region) => links.read(region, random.pick(keys)));
  repeat(random.pick([60, 250]), (region) => {
    if (!links.world.canReach(region, links.world.home)) return;
    links.change(region, random.pick(keys), announcement(stage, link, flushes));
  });
  startApplication(stage, links, application, repeat);
  const busy = new Set<Region>();
  let open = 0;
  repeat(random.pick([250, 600]), (region) => {
    const isFit = !busy.has(region) && region.stage.isHealthy() && region.cluster.nodes.size > 1;
    const faults = { ...linkFaults, ...(isFit && clusterFaults), ...(isLossy && lossyFaults) };
    const [name, fault] = random.pick(Object.entries(faults));
    if (name === "kill-all" && busy.has(region)) return;
    stage.note(`fault ${name} in ${region.name}`);
    const undo = fault(links, region);
    const isExclusive = name in clusterFaults || name === "kill-all";
    if (isExclusive) busy.add(region);
    open++;
    scheduler.after(random.pick([100, 600, 1800]) * (0.5 + random.float()), () => {
      stage.note(`end of ${name} in ${region.name}`);
      undo?.();
      if (isExclusive) busy.delete(region);
      open--;
    });
  });
  stage.runFor(faultsMs);
  stage.until("the end of all faults", () => open === 0);
  const mayLose = isLossy || flushes || bytesMax !== undefined;
  application.finish({ allowsGaps: isLossy, mayLose });
}

/** Adds pages, CDC and writes, and in half of the seeds a client that fails over. */
function startApplication(
  stage: Stage,
  links: LinkStage,
  application: LinkApplication,
  repeat: Repeat,
): void {
  const { random, home } = links.world;
  const [host, lagging] = [links.region(0), links.region(1)];
  const failoverAt = stage.now + random.float() * 2 * faultsMs;
  repeat(15, (region) => {
    const hasFailedOver = region === lagging && stage.now >= failoverAt;
    const at = hasFailedOver ? host : region;
    if (random.chance(0.6)) application.readPage(at, random.pick(products), region);
    else links.read(at, random.pick([...keys, cdcKey]), undefined, region);
  });
  repeat(600, (region) => {
    if (links.world.canReach(region, home))
      application.changeProduct(region, random.pick(products));
  });
  repeat(800, () => application.changeByCdc(cdcKey, random.pick(["key", "tag"] as const)));
  repeat(500, (region) => application.write(region));
}

function announcement(
  { cluster: { random } }: Stage,
  link: string,
  flushes: boolean,
): Announcement {
  if (random.chance(0.25))
    return { by: link === "writes" && random.chance(0.6) ? "set" : "delete" };
  const by =
    flushes && random.chance(0.08) ? "namespace" : random.pick(["key", "key", "tag"] as const);
  const wait = random.pick(["ALL", "ALL", "ALL", "REGION", "IN_SYNC"] as const);
  return { by, wait, soft: random.chance(0.2) };
}

export const linkedClusters: Directed = {
  name: "linked",
  rule: "§20 three linked clusters under a random workload and random faults",
  knobs: { shards: 2, settings: { ...settingsForLease(1000), copies: 2 }, isWatched: false },
  script: run,
};
