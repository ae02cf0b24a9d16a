// Faults (nemeses) for real clusters in which an operator stops and starts all nodes, gracefully
// but in a careless order. None of them may lose data.

import { setTimeout as delay } from "node:timers/promises";
import type { LiveNode } from "../../world/live/live-node.js";
import { HarnessFailure } from "./live-report.js";
import {
  type Nemesis,
  type NemesisContext,
  type Outcome,
  restartable,
  shuffled,
} from "./nemesis.js";

/** More than the stop timeout. */
const exitMsMax = 40_000;
/** Later than a shard waits for a crashed node. */
const lateMs = 9000;
const registrationMsMax = 10_000;

export const maintenanceNemeses = {
  "stop-all-in-turn": stopInTurn,
  "stop-all-twice": stopTwice,
} as const satisfies Record<string, Nemesis>;

/** The last node to stop has the newest data, and returns late. */
async function stopInTurn({ cluster, random, markStart }: NemesisContext): Promise<Outcome> {
  const nodes = shuffled(random, restartable(cluster.nodes.values()));
  markStart();
  for (const node of nodes) await stop(node);
  for (const node of nodes.slice(0, -1)) node.start();
  return stopped(nodes, lateMs);
}

/** The second stop reaches each node as it loads or activates its checkpoint. */
async function stopTwice({ cluster, markStart }: NemesisContext): Promise<Outcome> {
  const nodes = restartable(cluster.nodes.values());
  markStart();
  await Promise.all(nodes.map(stop));
  await Promise.all(
    nodes.map(async (node) => {
      const before = lastRegistration(node);
      const deadline = performance.now() + registrationMsMax;
      node.start();
      while (lastRegistration(node) === before && performance.now() < deadline) await delay(5);
      await stop(node);
    }),
  );
  return stopped(nodes, 0);
}

function lastRegistration(node: LiveNode): string | undefined {
  const lines = node.lastOutput(Number.POSITIVE_INFINITY);
  return lines.findLast((line) => line.includes("registered with the cluster"));
}

async function stop(node: LiveNode): Promise<void> {
  node.terminate();
  if (await node.ended(exitMsMax)) return;
  throw new HarnessFailure(`${node.id} did not exit within ${exitMsMax} ms`);
}

function stopped(nodes: readonly LiveNode[], lastsMs: number): Outcome {
  const victims = nodes.map(({ id }) => id);
  const undo = async (): Promise<void> => {
    for (const node of nodes) node.revive();
  };
  return { kind: "installed", whom: victims.join(" "), victims, lastsMs, undo };
}
