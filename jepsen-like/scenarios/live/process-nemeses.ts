// Process faults (nemeses) for real clusters: kill, graceful shutdown, pause and resume, and
// restart, also with an empty disk.

import type { LiveNode } from "../../world/live/live-node.js";
import {
  anyRestartable,
  type Nemesis,
  type NemesisContext,
  noVictim,
  type Outcome,
  restartable,
  shuffled,
  somePrimary,
} from "./nemesis.js";

/** Milliseconds that a node may take to leave, including its handover on a slow machine. */
const leaveMsMax = 20_000;
/** The time allowed for the cluster to recover fully after a node restarts. */
const backMsMax = 60_000;

export const processNemeses = {
  "kill-primary": async (context) => kill(context, [await somePrimary(context)]),
  "kill-leader": async (context) => kill(context, [await context.cluster.leader()]),
  "kill-leader-and-primary": async (context) =>
    kill(context, [await context.cluster.leader(), await somePrimary(context)]),
  "kill-half-of-primaries": async (context) => kill(context, await halfOfPrimaries(context)),
  "power-loss": (context) => powerLoss(context),
  terminate: async (context) => terminate(context, await somePrimary(context)),
  "rolling-restart": (context) => rollingRestart(context),
  "pause-half-a-lease": async (context) => pause(context, 0.5, await somePrimary(context)),
  "pause-1.5-leases": async (context) => pause(context, 1.5, await somePrimary(context)),
  "pause-5-leases": async (context) => pause(context, 5, await somePrimary(context)),
  "pause-leader": async (context) => pause(context, 1.5, await context.cluster.leader()),
  "restart-empty": async (context) => restartEmpty(context, anyRestartable(context)),
} as const satisfies Record<string, Nemesis>;

export async function kill(
  { random, leaseMs, markStart }: NemesisContext,
  wanted: readonly (LiveNode | undefined)[],
): Promise<Outcome> {
  const nodes = restartable(wanted);
  if (nodes.length === 0) return noVictim;
  markStart();
  await Promise.all(nodes.map((node) => node.kill()));
  const victims = nodes.map(({ id }) => id);
  return {
    kind: "installed",
    whom: victims.join(" "),
    victims,
    lastsMs: leaseMs * (2 + random.float() * 3),
    undo: async () => {
      for (const node of nodes) node.revive();
    },
  };
}

/** Half of the nodes with primaries, but never a majority of all nodes. */
async function halfOfPrimaries({ cluster, random }: NemesisContext): Promise<LiveNode[]> {
  const names = [...(await cluster.primaries()).keys()];
  const most = Math.floor((cluster.nodes.size - 1) / 2);
  const count = Math.min(most, Math.ceil(names.length / 2));
  const chosen = shuffled(random, names).slice(0, count);
  return chosen.map((name) => cluster.node(name));
}

async function powerLoss({
  cluster,
  random,
  leaseMs,
  markStart,
}: NemesisContext): Promise<Outcome> {
  const nodes = restartable(cluster.nodes.values());
  markStart();
  await Promise.all(nodes.map((node) => node.kill()));
  return {
    kind: "installed",
    whom: "all nodes",
    victims: nodes.map(({ id }) => id),
    lastsMs: leaseMs * (0.2 + random.float()),
    undo: async () => {
      for (const node of nodes) node.revive();
    },
  };
}

export async function terminate(
  { markStart }: NemesisContext,
  node: LiveNode | undefined,
): Promise<Outcome> {
  if (node === undefined || node.isNeverRestarted) return noVictim;
  markStart();
  node.terminate();
  if (!(await node.ended(leaveMsMax))) {
    await node.kill();
    node.revive();
    return { kind: "indeterminate", why: `${node.id} did not leave within ${leaveMsMax} ms` };
  }
  return {
    kind: "installed",
    whom: node.id,
    victims: [node.id],
    lastsMs: 500,
    undo: async () => node.revive(),
  };
}

async function rollingRestart({ cluster, markStart }: NemesisContext): Promise<Outcome> {
  markStart();
  for (const node of restartable(cluster.nodes.values())) {
    node.terminate();
    if (!(await node.ended(leaveMsMax))) await node.kill();
    node.revive();
    const missing = await cluster.untilHealthy(backMsMax);
    if (missing === undefined) continue;
    return { kind: "indeterminate", why: `after the restart of ${node.id}: ${missing}` };
  }
  return {
    kind: "installed",
    whom: "all nodes",
    victims: [...cluster.nodes.keys()],
    lastsMs: 0,
    undo: async () => undefined,
  };
}

export async function pause(
  { leaseMs, markStart }: NemesisContext,
  leases: number,
  node: LiveNode | undefined,
): Promise<Outcome> {
  if (node === undefined) return noVictim;
  markStart();
  node.pause();
  return {
    kind: "installed",
    whom: `${node.id} for ${leases} leases`,
    victims: [node.id],
    lastsMs: leases * leaseMs,
    undo: async () => node.resume(),
  };
}

/** The node comes back without its disk, so it cannot vote; later it gets the disk back. */
async function restartEmpty(
  { leaseMs, markStart }: NemesisContext,
  node: LiveNode | undefined,
): Promise<Outcome> {
  if (node === undefined) return noVictim;
  markStart();
  await node.kill();
  node.takeDisk();
  node.start();
  return {
    kind: "installed",
    whom: node.id,
    victims: [node.id],
    lastsMs: 5 * leaseMs,
    undo: async () => {
      await node.kill();
      node.restoreDisk();
      node.start();
    },
  };
}
