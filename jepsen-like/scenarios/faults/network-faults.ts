// Faults of the network: links cut one way or both, in all shapes of partitions, slow and lossy
// links, and clients that cannot reach a node.

import type { NodeId } from "../../../src/model/ids.js";
import type { CutMode } from "../../world/sim/sim-network.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import {
  anyNode,
  type FaultContext,
  type Injected,
  namesOf,
  nothingToUndo,
  others,
  shuffled,
  somePrimary,
} from "./fault.js";

type Link = readonly [from: NodeId, to: NodeId];

/** Cuts a node off from all others, not from clients. */
export function isolate(context: FaultContext, node: SimNode | undefined): Injected {
  return node === undefined ? undefined : cutGroups(context, [node], others(context, node));
}

/** Splits the nodes into two groups of any size. */
export function split(context: FaultContext): Injected {
  const nodes = [...context.cluster.nodes.values()];
  const one = nodes.filter(() => context.random.chance(0.5));
  const rest = nodes.filter((node) => !one.includes(node));
  return one.length === 0 || rest.length === 0 ? undefined : cutGroups(context, one, rest);
}

/** Splits off a minority; the parameter says which group has the leader. */
export function partition(context: FaultContext, leaderIn: "majority" | "minority"): Injected {
  const { cluster, random } = context;
  const leader = cluster.leader();
  if (leader === undefined) return undefined;
  const rest = shuffled(random, others(context, leader));
  const minority = Math.floor((cluster.nodes.size - 1) / 2);
  const besideLeader = leaderIn === "minority" ? minority - 1 : cluster.nodes.size - minority - 1;
  return cutGroups(context, [leader, ...rest.slice(0, besideLeader)], rest.slice(besideLeader));
}

/** Two groups that are connected only through one node that reaches both. */
export function bridge(context: FaultContext): Injected {
  const nodes = shuffled(context.random, [...context.cluster.nodes.values()]);
  const [middle, ...rest] = nodes;
  const half = Math.ceil(rest.length / 2);
  if (middle === undefined || rest.length < 2) return undefined;
  const begun = cutGroups(context, rest.slice(0, half), rest.slice(half));
  return begun && { ...begun, whom: `${begun.whom} over ${middle.id}` };
}

export function cutPair(
  context: FaultContext,
  a: SimNode | undefined,
  b: SimNode | undefined,
): Injected {
  if (a === undefined || b === undefined || a === b) return undefined;
  return cutGroups(context, [a], [b]);
}

/** The interval between probes, in true milliseconds. */
const probeEveryMs = 15;

/** Partitions a primary from the leader while clients keep sending it requests. */
export function splitBrainProbe(context: FaultContext): Injected {
  const { cluster, load, duration } = context;
  const primary = somePrimary(context);
  const begun = cutPair(context, primary, cluster.leader());
  if (begun === undefined || primary === undefined) return undefined;
  for (let at = 0; at < duration; at += probeEveryMs) {
    cluster.scheduler.after(at, () => load.call(primary.id, "probe"));
  }
  return begun;
}

/** Cuts a primary off only from the backups of one of its shards. */
export function cutFromBackups(context: FaultContext): Injected {
  const { cluster, random } = context;
  const shard = random.between(0, cluster.knobs.shards - 1);
  const primary = cluster.primaryOf(shard);
  const backups = (cluster.control.newest.shards[shard]?.backups ?? []).flatMap(({ node }) => {
    const simNode = cluster.nodes.get(node);
    return simNode === undefined ? [] : [simNode];
  });
  if (primary === undefined || backups.length === 0) return undefined;
  return cutGroups(context, [primary], backups);
}

/** Cuts one direction only. */
export function cutOneWay(context: FaultContext, from: SimNode, to: SimNode): Injected {
  if (from === to) return undefined;
  const mode = context.random.pick<CutMode>(["drop", "hold"]);
  return cutLinks(context, [[from.id, to.id]], `${from.id} → ${to.id} (${mode})`, mode);
}

/** Links get stuck one after the other and are freed in another order, as TCP under congestion. */
export function swizzleClog(context: FaultContext): Injected {
  const { cluster, random, duration } = context;
  const pairs = [...cluster.nodes.values()].flatMap((from) =>
    others(context, from).map((to): Link => [from.id, to.id]),
  );
  const chosen = shuffled(random, pairs).slice(0, random.between(2, pairs.length));
  let over = false;
  const inTurn = (from: number, links: readonly Link[], work: (link: Link) => void): void => {
    links.forEach((link, index) => {
      const at = (from + (0.5 * index) / links.length) * duration;
      cluster.scheduler.after(at, () => {
        if (!over) work(link);
      });
    });
  };
  inTurn(0, chosen, ([from, to]) => cluster.network.cut(from, to, "hold"));
  inTurn(0.5, shuffled(random, chosen), ([from, to]) => cluster.network.reconnect(from, to));
  return {
    whom: chosen.map(([from, to]) => `${from}→${to}`).join(" "),
    undo: () => {
      over = true;
      for (const [from, to] of chosen) cluster.network.reconnect(from, to);
    },
  };
}

/** Makes all links of a node slow or lossy. */
export function degrade(
  context: FaultContext,
  extra: { delayMs: number; dropChance: number },
): Injected {
  const node = anyNode(context);
  return degradeLinks(context, linksBetween([node], others(context, node)), node.id, extra);
}

export function degradeLinks(
  { cluster: { network } }: FaultContext,
  links: readonly Link[],
  whom: string,
  extra: { delayMs: number; dropChance: number },
): Injected {
  for (const [from, to] of links) network.degrade(from, to, extra);
  return {
    whom,
    undo: () => {
      for (const [from, to] of links) network.degrade(from, to, { delayMs: 0, dropChance: 0 });
    },
  };
}

/** Disconnects all clients from a random node. */
export function cutClients(context: FaultContext): Injected {
  const node = anyNode(context);
  context.cluster.listener.setCut(node.id, true);
  return { whom: node.id, undo: () => context.cluster.listener.setCut(node.id, false) };
}

/** Every client of the workload continues with the oldest map that it ever had. */
export function oldMaps(context: FaultContext): Injected {
  const count = context.load.regressMaps();
  return count === 0 ? undefined : { whom: `${count} clients`, undo: nothingToUndo };
}

export function cutGroups(
  context: FaultContext,
  left: readonly SimNode[],
  right: readonly SimNode[],
): Injected {
  const mode = context.random.pick<CutMode>(["drop", "hold", "refuse"]);
  const whom = `${namesOf(left)} | ${namesOf(right)} (${mode})`;
  return cutLinks(context, linksBetween(left, right), whom, mode);
}

export function linksBetween(left: readonly SimNode[], right: readonly SimNode[]): Link[] {
  return left.flatMap((a) =>
    right.flatMap((b): Link[] => [
      [a.id, b.id],
      [b.id, a.id],
    ]),
  );
}

export function cutLinks(
  { cluster }: FaultContext,
  links: readonly Link[],
  whom: string,
  mode: CutMode,
): Injected {
  for (const [from, to] of links) cluster.network.cut(from, to, mode);
  return {
    whom,
    undo: () => {
      for (const [from, to] of links) cluster.network.reconnect(from, to);
    },
  };
}
