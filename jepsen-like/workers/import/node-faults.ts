// Faults of the nodes that lose no data, so that the importer must continue through them.

import { heal } from "../../scenarios/live/healing.js";
import { HarnessFailure } from "../../scenarios/live/live-report.js";
import type { LiveNode } from "../../world/live/live-node.js";
import type { WorkerFault } from "../model.js";

const stopMsMax = 60_000;

async function stop(node: LiveNode): Promise<void> {
  node.terminate();
  if (!(await node.ended(stopMsMax))) throw new HarnessFailure(`${node.id} did not stop`);
}

export const nodeFaults: Readonly<Record<string, WorkerFault>> = {
  "restart-nodes": async ({ cluster, log }) => {
    for (const node of cluster.nodes.values()) {
      await stop(node);
      await heal(cluster, `the restart of ${node.id}`, log);
    }
    return { lastsMs: 0, isTolerated: false };
  },
  "stop-cluster": async ({ cluster }) => {
    await Promise.all([...cluster.nodes.values()].map(stop));
    return { lastsMs: 0, isTolerated: false };
  },
  "kill-node": async ({ cluster, random }) => {
    await random.pick([...cluster.nodes.values()]).kill();
    return { lastsMs: random.between(3000, 5000), isTolerated: true };
  },
};
