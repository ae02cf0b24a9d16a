// Scripts of caches that are full: which items stay, and that no node is overfilled (PROTOCOL §C2).

import type { Directed } from "./directed.js";
import { castOf } from "./parts.js";
import type { Stage } from "./stage.js";

function create(stage: Stage, name: string, config: Record<string, string>): void {
  const isDone = stage.admin(stage.leader(), `namespace ${name}`, (admin, options, done) => {
    admin.createNamespace({ name, config }, options, done);
  });
  stage.assume(isDone, `namespace ${name} can be created`);
  // Wait until every primary runs it.
  stage.runFor(stage.settings.leaseMs);
}

const readsSurviveFailover: Directed = {
  name: "hot-items-after-failover",
  rule: "§C2 a backup learns which items its primary's clients read",
  knobs: { shards: 1 },
  script(stage) {
    const namespace = "pages";
    create(stage, namespace, { max_items: "8", eviction: "lru", write_concern: "insync" });
    const { shard, primary } = castOf(stage);
    for (let at = 0; at < 8; at++) stage.set(`old-${at}`, { namespace });
    stage.get("old-0", { namespace });
    stage.runFor(1000);
    stage.kill(primary);
    const others = stage.others(primary);
    stage.eventually("a failover", () => others.some((node) => stage.serves(node, shard)));
    for (let at = 0; at < 4; at++) stage.set(`new-${at}`, { namespace, at: others });
    const isKept = stage.get("old-0", { namespace, at: others }) !== undefined;
    stage.demand(isKept, "I42", "the only item that was read is evicted first");
  },
};

export const fullCacheScenarios: readonly Directed[] = [readsSurviveFailover];
