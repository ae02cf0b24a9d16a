// Gray failures: a shard's backup stalls or loses its link, and then its primary fails.

import type { SimNode } from "../../world/sim/sim-node.js";
import type { FaultContext, Injected } from "./fault.js";
import { cutOneWay, cutPair, degradeLinks, isolate, linksBetween } from "./network-faults.js";
import { kill, pause } from "./process-faults.js";

type Stall = (context: FaultContext, primary: SimNode, backup: SimNode) => Injected;

export const stalls = {
  pause: (context, _primary, backup) => pause(context, backup),
  cut: (context, primary, backup) =>
    context.random.chance(0.5) ? cutPair(context, primary, backup) : isolate(context, backup),
  oneWayCut: (context, primary, backup) =>
    context.random.chance(0.5)
      ? cutOneWay(context, primary, backup)
      : cutOneWay(context, backup, primary),
  packetLoss: (context, primary, backup) => {
    const dropChance = 0.5 + 0.45 * context.random.float();
    const links = linksBetween([primary], [backup]);
    return degradeLinks(context, links, `${primary.id} ${backup.id}`, { delayMs: 5, dropChance });
  },
  rackPause: (context, primary, backup) => {
    const paused = backupsBeside(context, primary, backup).flatMap(
      (one) => pause(context, one) ?? [],
    );
    if (paused.length === 0) return undefined;
    const undo = (): void => {
      for (const fault of paused) fault.undo();
    };
    return { whom: paused.map(({ whom }) => whom).join(), undo };
  },
} as const satisfies Record<string, Stall>;

/** All backups of a shard that has this primary and this backup. */
function backupsBeside({ cluster }: FaultContext, primary: SimNode, backup: SimNode): SimNode[] {
  const shard = cluster.control.newest.shards.find(
    (one) => one.primary?.node === primary.id && one.inSync.some(({ node }) => node === backup.id),
  );
  return (shard?.backups ?? []).flatMap(({ node }) => cluster.nodes.get(node) ?? []);
}

/** The stall lasts for the fault's duration, and ends at about the time of the crash. */
export function crashAfter(context: FaultContext, stall: Stall): Injected {
  const { cluster, random, duration } = context;
  const { shards, settings } = cluster.control.newest;
  const pairs = shards.flatMap(({ primary, inSync }) => {
    const backup = inSync.find(({ node }) => node !== primary?.node);
    const [one, other] = [primary, backup].map(
      (member) => member && cluster.nodes.get(member.node),
    );
    return one && other ? [[one, other] as const] : [];
  });
  if (pairs.length === 0) return undefined;
  const [primary, backup] = random.pick(pairs);
  const stalled = stall(context, primary, backup);
  if (stalled === undefined) return undefined;
  const active = new Set([stalled]);
  let isOver = false;
  const crash = random.pick([
    () => kill(context, [primary]),
    () => kill(context, [primary]),
    () => pause(context, primary),
    () => isolate(context, primary),
  ]);
  cluster.scheduler.after(duration, () => {
    const crashed = isOver ? undefined : crash();
    if (crashed !== undefined) active.add(crashed);
  });
  cluster.scheduler.after(duration + random.pick([-20, 1, 1, 300]), () => {
    if (active.delete(stalled)) stalled.undo();
  });
  // Mostly long enough for an election and for the wait before a cold start.
  const { leaseMs, coldAfterMs } = settings;
  const downMs = random.chance(0.7) ? 2.5 * leaseMs + coldAfterMs : random.float() * 2.5 * leaseMs;
  return {
    // Either fault may hold messages back.
    whom: `${stalled.whom}, then ${primary.id} (hold)`,
    lastsMs: duration + downMs,
    undo: () => {
      isOver = true;
      for (const fault of active) fault.undo();
      active.clear();
    },
  };
}
