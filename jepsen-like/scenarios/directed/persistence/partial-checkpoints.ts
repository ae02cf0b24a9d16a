// Scenarios for shutdown checkpoints that omit evictable items (PROTOCOL §12).

import { fromUtf8 } from "../../../../src/base/bytes.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { call, getRequest, setRequest } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

export const knobs = { shards: 1, settings: { ...settingsForLease(1000), copies: 3 } };

export function create(stage: Stage, name: string, config: Readonly<Record<string, string>>): void {
  stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
    const settings = { max_bytes: "1mb", write_concern: "insync", ...config };
    admin.createNamespace({ name, config: settings }, options, done);
  });
  stage.runFor(300);
}

export function put(stage: Stage, namespace: string, key: string, more: object = {}): void {
  call(stage, stage.primary(0), setRequest(key, key, { namespace, ...more }));
}

export function has(stage: Stage, namespace: string, key: string): boolean {
  const answer = call(stage, stage.primary(0), getRequest(key, "linearizable", namespace));
  const reply = answer.kind === "reply" ? answer.reply : undefined;
  return reply?.kind === "get" && reply.status === "HIT" && fromUtf8(reply.value) === key;
}

export function stopAll(stage: Stage): void {
  for (const node of stage.others()) node.close();
  stage.until("their exit", () => stage.others().every(({ running }) => running === undefined));
}

export function start(stage: Stage, nodes: readonly SimNode[]): void {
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

export const partialCheckpointScenarios: readonly Directed[] = [partial];
