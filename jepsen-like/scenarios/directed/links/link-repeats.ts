// Scenarios for the invalidations that links repeat (PROTOCOL §20), after a backlog and for
// writes, and for the old rows that failed-over clients store instead.

import { utf8 } from "../../../../src/base/bytes.js";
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
    rule: "§20 an old row of a failed-over client expires soon, as do the pages built from it",
    script(stage) {
      const links = new LinkStage(stage, [{}, { replicas: 1 }]);
      const [host, home] = [links.region(0), links.region(1)];
      const application = new LinkApplication(stage, links);
      stall(home, true);
      application.changeProduct(host, "row");
      stage.runFor(pageDelayMs + 200);
      links.read(host, "row", undefined, home);
      stage.runFor(400);
      application.readPage(host, "row");
      stage.runFor(400);
      application.finish(exact);
    },
  },
  {
    name: "link-no-failover",
    rule: "§20 another region's replicas cost a cluster no value",
    script(stage) {
      const { links, source, target } = pair(stage, { replicas: 1 });
      stall(target, true);
      links.changed(source, "cart", { by: "delete" });
      links.changed(source, "cart", { by: "set" });
      links.heal();
      links.settle();
      const isKept = links.cache(source, "cart") === "written";
      stage.demand(isKept, "I61", "a repeat that no client needs has removed a write");
      links.finish(exact);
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
