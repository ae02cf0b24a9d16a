// Faults of whole regions: one-way and two-way partitions, high latency, and permanent loss with
// all data.

import { instant } from "../../../src/base/time.js";
import type { CutMode } from "../../world/sim/sim-network.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import {
  type FaultContext,
  type Injected,
  namesOf,
  nothingToUndo,
  others,
  shuffled,
} from "./fault.js";
import { cutGroups, cutLinks, linksBetween } from "./network-faults.js";
import { kill } from "./process-faults.js";

/** The nodes of the home region or of a random one; undefined if there are no regions. */
function someRegion({ cluster, random }: FaultContext): readonly SimNode[] | undefined {
  const { regions } = cluster.knobs;
  if (regions === undefined) return undefined;
  const { home } = cluster.control.newest.settings;
  return cluster.nodesIn(random.chance(0.5) && home !== "" ? home : random.pick(regions.of));
}

/** Cuts a region off from all others, not from its clients. */
export function cutRegion(context: FaultContext): Injected {
  const nodes = someRegion(context);
  return nodes && cutGroups(context, nodes, others(context, ...nodes));
}

/** The region can send but not receive, or the reverse. */
export function cutRegionOneWay(context: FaultContext): Injected {
  const nodes = someRegion(context);
  if (nodes === undefined) return undefined;
  const rest = others(context, ...nodes);
  const isInbound = context.random.chance(0.5);
  const [from, to] = isInbound ? [rest, nodes] : [nodes, rest];
  const links = from.flatMap((a) => to.map((b) => [a.id, b.id] as const));
  const mode = context.random.pick<CutMode>(["drop", "hold"]);
  const whom = `${nodes.map(({ id }) => id).join(" ")} ${isInbound ? "deaf" : "mute"} (${mode})`;
  return cutLinks(context, links, whom, mode);
}

/** Every message to and from the region takes 300 ms more. */
export function slowRegion(context: FaultContext): Injected {
  const nodes = someRegion(context);
  if (nodes === undefined) return undefined;
  const { network } = context.cluster;
  const links = linksBetween(nodes, others(context, ...nodes));
  const degrade = (delayMs: number): void => {
    for (const [from, to] of links) network.degrade(from, to, { delayMs, dropChance: 0 });
  };
  degrade(300);
  return { whom: nodes.map(({ id }) => id).join(" "), undo: () => degrade(0) };
}

/** All processes of the region die at once, and their memory is gone. */
export function killRegion(context: FaultContext): Injected {
  const nodes = someRegion(context);
  return nodes && kill(context, nodes);
}

/** Partitions a region until the others continue without its data. */
export function loseRegion(context: FaultContext): Injected {
  const fault = cutRegion(context);
  const { regionPatienceMs, leaseWaitMs } = context.cluster.control.newest.settings;
  const lastsMs = regionPatienceMs + 3 * leaseWaitMs + context.duration;
  return fault && { ...fault, lastsMs: Math.min(lastsMs, 20_000) };
}

/**
 * Two regions are partitioned from each other for a while, in one or both directions; others reach
 * both.
 */
export function cutBetweenRegions(context: FaultContext): Injected {
  const { cluster, random } = context;
  const names = [...new Set(cluster.knobs.regions?.of)];
  if (names.length < 2) return undefined;
  const [a = "", b = ""] = shuffled(random, names);
  const [some, rest] = [cluster.nodesIn(a), cluster.nodesIn(b)];
  const fault = random.chance(0.3)
    ? cutLinks(context, linksFrom(some, rest), `${a} → ${b} (drop)`, "drop")
    : cutGroups(context, some, rest);
  return fault && { ...fault, lastsMs: random.pick([3000, 8000, 20_000, 40_000, 90_000]) };
}

/** The region is cut off, and its nodes come back half a second apart. */
export function returnApart(context: FaultContext): Injected {
  const nodes = someRegion(context);
  if (nodes === undefined) return undefined;
  const { network, scheduler } = context.cluster;
  const links = linksBetween(nodes, others(context, ...nodes));
  const fault = cutLinks(context, links, `${namesOf(nodes)} (drop)`, "drop");
  const undo = (): void => {
    for (const [turn, node] of shuffled(context.random, nodes).entries()) {
      scheduler.after(500 * turn, () => {
        for (const [from, to] of links) {
          if (from === node.id || to === node.id) network.reconnect(from, to);
        }
      });
    }
  };
  return fault && { ...fault, undo, lastsMs: context.random.pick([4000, 9000, 15_000]) };
}

/** Transfers Raft leadership to another region, as can also happen after restarts. */
export function leadFromRegion(context: FaultContext): Injected {
  const { cluster, random } = context;
  const leader = cluster.leader()?.running;
  if (leader === undefined) return undefined;
  const { voters } = leader.driver.raftStatus().membership;
  const lead = random.pick(voters).id;
  leader.process.run("client", () => {
    const deadline = instant(leader.clock.now() + 2000);
    const options = { add: [], remove: [], force: false, lead };
    leader.admin.changeVoters(options, deadline, () => undefined);
  });
  return { whom: lead, undo: nothingToUndo };
}

function linksFrom(some: readonly SimNode[], rest: readonly SimNode[]) {
  return some.flatMap((a) => rest.map((b) => [a.id, b.id] as const));
}
