// Scenarios for the invalidations of origin workers (CDC), which links forward only to the regions
// that have no such worker (PROTOCOL §20).

import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { LinkApplication } from "./link-application.js";
import { LinkStage, pair, type Region } from "./link-stage.js";

const exact = { allowsGaps: false, mayLose: false };
/** Long enough for a heartbeat and the report that follows it. */
const reportedMs = 2000;

function withCdc(stage: Stage, links: LinkStage, regions: readonly Region[]): LinkApplication {
  const application = new LinkApplication(stage, links);
  for (const region of regions) application.startCdc(region);
  stage.runFor(reportedMs);
  return application;
}

/** The newest entries of the link logs of a region's replicas. */
function loggedIn({ stage, cluster }: Region): string {
  const drivers = stage.others().flatMap((node) => [...stage.running(node).driver.shardDrivers()]);
  stage.assume(drivers.length >= cluster.shardCount, "every shard has a replica");
  return drivers.map(({ store }) => store.links.newest).join();
}

export const linkCdcScenarios: readonly Directed[] = [
  {
    name: "link-cdc-forwarded",
    rule: "§20 only a region without an origin worker gets CDC, again once its replica has it",
    script(stage) {
      const links = new LinkStage(stage, [{}, { replicas: 1 }, {}]);
      const [source, without, own] = [links.region(0), links.region(1), links.region(2)];
      const application = withCdc(stage, links, [source, own]);
      links.cache(without, "row");
      for (const replica of without.replicas) replica.isStalled = true;
      links.worker(source).stop("killed");
      application.changeByCdc("row");
      stage.runFor(500);
      links.changed(own, "row", { by: "set" });
      links.worker(source).start();
      stage.runFor(1000);
      links.cache(without, "row");
      const isKept = links.cache(own, "row") === "written";
      stage.demand(isKept, "I61", "a region with an origin worker got another one's invalidation");
      application.finish(exact);
    },
  },
  {
    name: "link-cdc-everywhere",
    rule: "§20 if every region has an origin worker, CDC takes no space in the link logs",
    script(stage) {
      const { links, source, key, worker } = pair(stage, { replicas: 1 });
      const application = withCdc(stage, links, links.regions);
      const before = loggedIn(source);
      worker.stop("killed");
      stage.runFor(6000);
      application.changeByCdc(key);
      stage.runFor(500);
      stage.demand(loggedIn(source) === before, "I52", "an invalidation was logged for nobody");
      application.finish(exact);
    },
  },
  {
    name: "link-cdc-retired",
    rule: "§20 a region whose origin worker was retired loses the rows that changed meanwhile",
    script(stage) {
      const { links, target, key } = pair(stage);
      const application = withCdc(stage, links, links.regions);
      application.stopCdc(target);
      application.changeByCdc(key);
      stage.runFor(500);
      application.forgetCdc(target);
      stage.runFor(reportedMs);
      application.finish(exact);
    },
  },
  {
    name: "link-cdc-flush",
    rule: "§20 the flush of an origin worker spares the unevictable items of other regions",
    script(stage) {
      const { links, source, target, key } = pair(
        stage,
        {},
        { more: { eviction: "volatile-lru" } },
      );
      const application = withCdc(stage, links, [source]);
      links.configure(target, { link: "none", ttl_max: "0" });
      links.setOther(target, "cart");
      application.changeByCdc(key, "namespace");
      stage.runFor(1000);
      stage.demand(links.statusOf(target, "cart") === "HIT", "I61", "the only copy was flushed");
      application.finish(exact);
    },
  },
];
