// Scenarios for the invalidations that links repeat (PROTOCOL §20): after a backlog, for
// failed-over clients, and for writes.

import { utf8 } from "../../../../src/base/bytes.js";
import type { NodeId } from "../../../../src/model/ids.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { LinkApplication, pageDelayMs } from "./link-application.js";
import { LinkStage, pair, type Region } from "./link-stage.js";

const exact = { allowsGaps: false, mayLose: false };

/** Calls `work` every few milliseconds, until the returned function is called. */
function keepCalling({ world }: LinkStage, work: () => void): () => void {
  let isStopped = false;
  const next = (): void => {
    if (isStopped) return;
    work();
    world.scheduler.after(3, next);
  };
  next();
  return () => {
    isStopped = true;
  };
}

function stall({ replicas }: Region, isStalled: boolean): void {
  for (const replica of replicas) replica.isStalled = isStalled;
}

type Delay = (links: LinkStage, isDelayed: boolean) => void;

/** Products and then their pages are invalidated during a delay, while the target has visitors. */
function reordering(stage: Stage, delay: Delay, replicas = 0): void {
  const { links, source, target } = pair(stage, { replicas });
  const application = new LinkApplication(stage, links);
  const products = [..."abcdef"];
  const stop = keepCalling(links, () => {
    for (const product of products) application.readPage(target, product);
  });
  stage.runFor(100);
  delay(links, true);
  for (const product of products) application.changeProduct(source, product, "delete");
  stage.runFor(pageDelayMs + 100);
  delay(links, false);
  for (let tries = 0; !links.changed(source, "other", { by: "key", wait: "ALL" }); tries++)
    stage.demand(tries < 10, "I22", "the link does not deliver");
  application.checkPages(target);
  stop();
  application.finish(exact);
}

/** A client of the second region fails over to the first, and loads a row that has just changed. */
function failover(stage: Stage, change: (application: LinkApplication, at: Region) => void) {
  const links = new LinkStage(stage, [{}, { replicas: 1 }]);
  const [host, home] = [links.region(0), links.region(1)];
  const application = new LinkApplication(stage, links);
  stage.runFor(5000);
  stall(home, true);
  change(application, host);
  stage.runFor(200);
  links.read(host, "row", undefined, home);
  stage.runFor(50);
  return { links, host, home, application, announce: application.failOver(host) };
}

/** Deletes and writes a key while another region's replica lags, and requires the write to stay. */
function requireNoRepeat(stage: Stage, links: LinkStage): void {
  const source = links.region(0);
  stall(links.region(1), true);
  links.changed(source, "cart", { by: "delete" });
  links.changed(source, "cart", { by: "set" });
  links.heal();
  links.settle();
  const isKept = links.cache(source, "cart") === "written";
  stage.demand(isKept, "I61", "a repeat that no client needs has removed a write");
}

export const linkRepeatScenarios: readonly Directed[] = [
  {
    name: "link-order-partition",
    rule: "§20 no page keeps an old product after a partition's backlog",
    script: (stage) =>
      reordering(stage, (links, isDelayed) => {
        links.region(1).isPartitioned = isDelayed;
      }),
  },
  {
    name: "link-order-replica",
    rule: "§20 no page keeps an old product after a database replica has caught up at once",
    script: (stage) =>
      reordering(
        stage,
        (links, isDelayed) => {
          stall(links.region(1), isDelayed);
          for (const one of links.region(1).replicas) one.replayed = links.world.database.position;
        },
        1,
      ),
  },
  {
    name: "link-order-restart",
    rule: "§20 no page keeps an old product after a worker has read the logs of its downtime",
    script: (stage) =>
      reordering(stage, (links, isDelayed) => {
        const worker = links.worker(links.region(0));
        if (isDelayed) worker.stop("graceful");
        else worker.start();
      }),
  },
  {
    name: "link-order-burst",
    rule: "§20 no page keeps an old product when its tag overtakes a large invalidation of keys",
    script(stage) {
      const { links, source, target } = pair(stage);
      const application = new LinkApplication(stage, links);
      const stop = keepCalling(links, () => application.readPage(target, "a"));
      stage.runFor(100);
      const others = Array.from({ length: 400 }, (_, at) => utf8(`${at}`.padEnd(1000, "x")));
      const scope = { namespace: "linked", tags: [], wholeNamespace: false, soft: false };
      links.world.invalidate(source, { keys: others, wait: "IN_SYNC", ...scope }, () => {
        links.world.database.commit("a");
        links.invalidate(source, "a", { by: "key" }, () => {
          application.invalidatePages(source);
        });
      });
      stage.runFor(2000);
      stop();
      application.finish(exact);
    },
  },
  {
    name: "link-failover-lag",
    rule: "§20 a cluster repeats invalidations for the replicas of a client that failed over to it",
    script(stage) {
      const { links, host, application, announce } = failover(stage, (app, at) => {
        app.changeProduct(at, "row");
      });
      announce();
      const isConfirmed = links.changed(host, "other", { by: "key", wait: "REGION" });
      stage.demand(isConfirmed, "I52", "another region's replica delays a wait for this region");
      application.finish(exact);
      stage.demand(links.worker(host).requests < 50, "I52", "repeats are repeated in turn");
    },
  },
  {
    name: "link-failover-cdc",
    rule: "§20 it repeats local invalidations too, even after a restart of the worker",
    script(stage) {
      const { links, host, application, announce } = failover(stage, (app) => {
        app.changeByCdc("row");
      });
      links.worker(host).stop("graceful");
      links.worker(host).start();
      stage.runFor(600);
      announce();
      application.finish(exact);
    },
  },
  {
    name: "link-failover-late",
    rule: "§20 it repeats them even if the announcement arrives after the replica's change",
    script(stage) {
      const { home, application, announce } = failover(stage, (app, at) => {
        app.changeProduct(at, "row");
      });
      stall(home, false);
      stage.runFor(1500);
      announce();
      application.finish(exact);
    },
  },
  {
    name: "link-no-failover",
    rule: "§20 without a failed-over client, another region's replicas cost a cluster no value",
    script(stage) {
      const { links } = pair(stage, { replicas: 1 });
      requireNoRepeat(stage, links);
      links.finish(exact);
    },
  },
  {
    name: "link-failover-ended",
    rule: "§20 a new worker makes the repeats for a client that has left since its announcement",
    script(stage) {
      const links = new LinkStage(stage, [{}, { replicas: 1 }]);
      const [host, home] = [links.region(0), links.region(1)];
      const application = new LinkApplication(stage, links);
      application.failOver(host)();
      stage.runFor(1000);
      stall(home, true);
      application.changeProduct(host, "row");
      stage.runFor(200);
      links.read(host, "row", undefined, home);
      stage.runFor(1000);
      links.worker(host).destroy();
      application.finish(exact);
    },
  },
  {
    name: "link-failover-unread",
    rule: "§20 it does so even if the client came and left while no worker was running",
    script(stage) {
      const links = new LinkStage(stage, [{}, { replicas: 1 }]);
      const [host, home] = [links.region(0), links.region(1)];
      const application = new LinkApplication(stage, links);
      links.worker(host).stop("killed");
      stage.runFor(6000);
      stall(home, true);
      application.changeProduct(host, "row");
      stage.runFor(200);
      application.failOver(host)();
      links.read(host, "row", undefined, home);
      stage.runFor(200);
      application.finish(exact);
    },
  },
  {
    name: "link-failover-long-ago",
    rule: "§20 neither a new stream nor a new worker resumes the repeats for a client long gone",
    script(stage) {
      const links = new LinkStage(stage, [{}, { replicas: 1 }], { more: { ttl_max: "40s" } });
      const host = links.region(0);
      const { requests } = links.worker(host);
      new LinkApplication(stage, links).failOver(host)();
      stage.runFor(32_000);
      const isQuiet = links.worker(host).requests === requests;
      stage.demand(isQuiet, "I52", "an announcement alone has caused an invalidation");
      for (const { id, backups } of stage.cluster.control.newest.shards) {
        stage.handOver(id, stage.cluster.nodes.get(backups[0]?.node as NodeId) as SimNode);
      }
      stage.runFor(1000);
      requireNoRepeat(stage, links);
      links.worker(host).destroy();
      links.configure(host, { link: "deletes", ttl_max: "1h", max_bytes: "1mb" }, "longer");
      stage.runFor(6000);
      // No worker reads this one while it is recent.
      new LinkApplication(stage, links).failOver(host)();
      stage.runFor(51_000);
      links.worker(host).start();
      requireNoRepeat(stage, links);
    },
  },
  {
    name: "link-own-writes",
    rule: "§20 the repeat of a write spares it, but drops what was loaded since in other regions",
    script(stage) {
      const links = new LinkStage(stage, [{ replicas: 1 }, { replicas: 1 }], { link: "writes" });
      const [source, target] = [links.region(0), links.region(1)];
      const application = new LinkApplication(stage, links);
      stall(target, true);
      application.write(source);
      links.changed(source, "row", { by: "set" });
      stage.runFor(500);
      links.cache(target, "row");
      application.finish(exact);
    },
  },
];
