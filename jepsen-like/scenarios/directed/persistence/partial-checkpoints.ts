// Scenarios for shutdown checkpoints that omit evictable items, and for outages of the whole
// cluster (PROTOCOL §12).

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { call, getRequest, setRequest } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

const knobs = { shards: 1, settings: { ...settingsForLease(1000), copies: 3 } };

function create(stage: Stage, name: string, config: Readonly<Record<string, string>>): void {
  stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
    const settings = { max_bytes: "1mb", write_concern: "insync", ...config };
    admin.createNamespace({ name, config: settings }, options, done);
  });
  stage.runFor(300);
}

function put(stage: Stage, namespace: string, key: string, more: object = {}): void {
  call(stage, stage.primary(0), setRequest(key, key, { namespace, ...more }));
}

function has(stage: Stage, namespace: string, key: string): boolean {
  const answer = call(stage, stage.primary(0), getRequest(key, "linearizable", namespace));
  const reply = answer.kind === "reply" ? answer.reply : undefined;
  return reply?.kind === "get" && reply.status === "HIT" && fromUtf8(reply.value) === key;
}

function stopAll(stage: Stage): void {
  for (const node of stage.others()) node.close();
  stage.until("their exit", () => stage.others().every(({ running }) => running === undefined));
}

function start(stage: Stage, nodes: readonly SimNode[]): void {
  const { epoch } = stage.shard(0);
  for (const node of nodes) node.boot();
  const isServed = (): boolean => stage.shard(0).epoch > epoch && stage.serves(stage.primary(0), 0);
  stage.eventually("a primary", () => stage.shard(0).primary !== undefined && isServed());
}

const partial: Directed = {
  name: "restart-partial-checkpoints",
  rule: "§12 a checkpoint without its evictable items keeps the others, and replicas end up equal",
  knobs,
  script(stage) {
    create(stage, "sessions", { eviction: "none" });
    create(stage, "pages", {});
    put(stage, "sessions", "session");
    for (const cut of [1, 2]) {
      put(stage, "pages", "page");
      stopAll(stage);
      const damaged = stage.others().slice(0, cut);
      for (const { disk } of damaged) disk.damageCheckpoint("last items");
      // With two nodes, one becomes primary before the complete replica is back.
      start(stage, stage.others().slice(0, 2));
      stage.cluster.bootAll();
      stage.eventually("a healthy cluster", () => stage.isHealthy());
      const isPartial = ({ running }: SimNode) =>
        running?.driver.shard(0 as never)?.replica.isPartial;
      stage.demand(!stage.others().some(isPartial), "I21", "an in-sync replica lacks items");
      stage.cluster.checkCluster();
      stage.demand(has(stage, "sessions", "session"), "I10", "an unevictable item is gone");
      const isKept = has(stage, "pages", "page");
      stage.demand(
        isKept === (cut === 1),
        "I10",
        `with ${cut} cut short, the page is kept: ${isKept}`,
      );
    }
  },
};

const outage: Directed = {
  name: "restart-trusted-outage-auto",
  rule: "§12 trusted_outage=auto makes only tagged and loaded unevictable items stale, and says so",
  knobs,
  script(stage) {
    create(stage, "sessions", { eviction: "none" });
    create(stage, "pages", {});
    put(stage, "sessions", "plain");
    put(stage, "sessions", "tagged", { tags: ["row"] });
    put(stage, "sessions", "loaded", { loadStamp: Number.MAX_SAFE_INTEGER });
    put(stage, "pages", "page");
    stopAll(stage);
    stage.runFor(61_000);
    start(stage, stage.others());
    const fresh = ["plain", "tagged", "loaded"].filter((key) => has(stage, "sessions", key));
    if (has(stage, "pages", "page")) fresh.push("page");
    stage.demand(`${fresh}` === "plain", "I23", `after the outage, ${fresh} are fresh`);
    const reported = () => stage.cluster.control.newest.losses.find(({ staleIn }) => staleIn);
    stage.eventually("a loss record", () => reported() !== undefined);
    const recorded = `${reported()?.lostCount} of ${reported()?.staleIn}`;
    stage.demand(recorded === "2 of sessions", "I20", `the loss record has ${recorded}`);
  },
};

const volatileOutage: Directed = {
  name: "outage-under-volatile-policy",
  rule: "§12 an outage treats items without a TTL under a volatile policy as with eviction=none",
  knobs,
  script(stage) {
    const namespace = "carts";
    const ttl = 3_600_000;
    const run = (request: DataRequest) => call(stage, stage.primary(0), request);
    create(stage, namespace, { eviction: "volatile-lru" });
    put(stage, namespace, "plain");
    put(stage, namespace, "renewed");
    put(stage, namespace, "expiring", { ttl });
    put(stage, namespace, "tagged", { tags: ["row"] });
    const counter = "0";
    put(stage, namespace, counter, { loadStamp: Number.MAX_SAFE_INTEGER });
    const write = { namespace, ttl, writeConcern: undefined, identity: undefined };
    const counted = run({ kind: "increment", key: utf8(counter), delta: 0, initial: 0, ...write });
    stage.assume(counted.kind === "reply", "the loaded item is incremented");
    const keys = ["plain", "renewed", "expiring", "tagged", counter];
    const check = (when: string): void => {
      const fresh = keys.filter((key) => has(stage, namespace, key));
      stage.demand(`${fresh}` === "plain,renewed", "I23", `after ${when}, [${fresh}] are fresh`);
    };
    stopAll(stage);
    stage.runFor(61_000);
    start(stage, stage.others());
    check("the outage");
    const reported = () => stage.cluster.control.newest.losses.find(({ staleIn }) => staleIn);
    stage.eventually("a loss record", () => reported() !== undefined);
    const count = reported()?.lostCount;
    stage.demand(count === 2, "I20", `the loss record has ${count} items`);
    run({ kind: "touch", key: utf8("renewed"), ...write });
    check("a touch");
    stopAll(stage);
    start(stage, stage.others());
    check("another restart");
  },
};

export const partialCheckpointScenarios: readonly Directed[] = [partial, outage, volatileOutage];
