// Network faults (nemeses) for real clusters: partitions of every shape, and links that hang, are
// slow, or can be opened in only one direction.

import type { LinkShape } from "../../world/live/link-proxy.js";
import type { LiveNode } from "../../world/live/live-node.js";
import {
  anyNode,
  type Nemesis,
  type NemesisContext,
  noVictim,
  type Outcome,
  othersThan,
  type RegisterContext,
  shardsOf,
  shuffled,
  somePrimary,
} from "./nemesis.js";

export const linkNemeses = {
  "isolate-primary": async (context) => isolate(context, await somePrimary(context)),
  "isolate-leader": async (context) => isolate(context, await context.cluster.leader()),
  "partition-minority": (context) => partition(context, false),
  "partition-majority": (context) => partition(context, true),
  bridge: (context) => bridge(context),
  "one-way-out": async (context) => oneWay(context, await somePrimary(context), "out"),
  "one-way-in": async (context) => oneWay(context, await somePrimary(context), "in"),
  "cut-from-leader": async (context) => cutFromLeader(context, await somePrimary(context)),
  "cut-from-backups": async (context) => cutFromBackups(context, await somePrimary(context)),
  "split-brain": async (context) => splitBrain(context, await somePrimary(context)),
  "half-open": async (context) => shape(context, anyNode(context), { kind: "half-open" }),
  delay: async (context) =>
    shape(context, anyNode(context), { kind: "delay", delayMs: 20 + context.random.float() * 200 }),
  throttle: async (context) =>
    shape(context, anyNode(context), { kind: "throttle", bytesPerSecond: 20_000 }),
  "cut-clients": async (context) => cutClients(context, anyNode(context)),
} as const satisfies Record<string, Nemesis<RegisterContext>>;

/** A link that refuses at once, or one that holds everything and delivers it later. */
export function someCut({ random }: NemesisContext): LinkShape {
  return random.chance(0.5) ? { kind: "cut" } : { kind: "blackhole" };
}

type Links = {
  readonly whom: string;
  readonly victims: readonly string[];
  readonly cutOff?: { readonly node: string; readonly fromLeaderOnly: boolean };
  readonly leases: number;
};

function installed({ cluster, leaseMs }: NemesisContext, links: Links): Outcome {
  const { leases, ...rest } = links;
  return {
    kind: "installed",
    ...rest,
    lastsMs: leases * leaseMs,
    undo: async () => cluster.network.heal(),
  };
}

export async function isolate(
  context: NemesisContext,
  node: LiveNode | undefined,
): Promise<Outcome> {
  if (node === undefined) return noVictim;
  const { network } = context.cluster;
  const cut = someCut(context);
  for (const other of othersThan(context, [node.id])) network.setPair(node.id, other, cut);
  return installed(context, {
    whom: `${node.id} by ${cut.kind}`,
    victims: [node.id],
    cutOff: { node: node.id, fromLeaderOnly: false },
    leases: 3 + context.random.float() * 2,
  });
}

/** Two sides, one with the majority of nodes; the leader is on the small or large one. */
async function partition(context: NemesisContext, leaderInMinority: boolean): Promise<Outcome> {
  const { cluster, random } = context;
  const leader = await cluster.leader();
  if (leader === undefined) return noVictim;
  const small = Math.floor((cluster.nodes.size - 1) / 2);
  const followers = shuffled(random, othersThan(context, [leader.id]));
  const minority = leaderInMinority
    ? [leader.id, ...followers.slice(0, small - 1)]
    : followers.slice(0, small);
  const cut = someCut(context);
  for (const one of minority) {
    for (const other of othersThan(context, minority)) cluster.network.setPair(one, other, cut);
  }
  return installed(context, {
    whom: `${minority.join(" ")} from the others by ${cut.kind}`,
    victims: minority,
    leases: 3 + random.float() * 2,
  });
}

/** Two sides without a connection, and one node connected to both. */
async function bridge(context: NemesisContext): Promise<Outcome> {
  const { cluster, random } = context;
  const nodes = shuffled(random, [...cluster.nodes.keys()]);
  const [middle = "", ...rest] = nodes;
  const left = rest.slice(0, Math.floor(rest.length / 2));
  const right = rest.slice(left.length);
  const cut = someCut(context);
  for (const one of left) for (const other of right) cluster.network.setPair(one, other, cut);
  return installed(context, {
    whom: `${left.join(" ")} | ${middle} | ${right.join(" ")} by ${cut.kind}`,
    victims: [],
    leases: 3 + random.float() * 2,
  });
}

export async function oneWay(
  context: NemesisContext,
  node: LiveNode | undefined,
  direction: "in" | "out",
): Promise<Outcome> {
  if (node === undefined) return noVictim;
  const { network } = context.cluster;
  const cut = someCut(context);
  for (const other of othersThan(context, [node.id])) {
    if (direction === "out") network.cutOneWay(node.id, other, cut);
    else network.cutOneWay(other, node.id, cut);
  }
  return installed(context, {
    whom: `${direction} of ${node.id} by ${cut.kind}`,
    victims: [node.id],
    leases: 3 + context.random.float() * 2,
  });
}

async function cutFromLeader(
  context: NemesisContext,
  node: LiveNode | undefined,
): Promise<Outcome> {
  const leader = await context.cluster.leader();
  if (node === undefined || leader === undefined || node === leader) return noVictim;
  const cut = someCut(context);
  context.cluster.network.setPair(node.id, leader.id, cut);
  return installed(context, {
    whom: `${node.id} from ${leader.id} by ${cut.kind}`,
    victims: [node.id],
    cutOff: { node: node.id, fromLeaderOnly: true },
    leases: 3 + context.random.float() * 2,
  });
}

/** A primary loses the nodes with replicas of its shards, but not the leader. */
async function cutFromBackups(
  context: NemesisContext,
  node: LiveNode | undefined,
): Promise<Outcome> {
  const { cluster } = context;
  const leader = await cluster.leader();
  if (node === undefined || leader === undefined) return noVictim;
  const led = (await cluster.primaries()).get(node.id) ?? [];
  const holders = new Set(led.flatMap(({ backups }) => backups.map((backup) => `${backup.node}`)));
  holders.delete(leader.id);
  if (holders.size === 0) return noVictim;
  const cut = someCut(context);
  for (const holder of holders) cluster.network.setPair(node.id, holder, cut);
  return installed(context, {
    whom: `${node.id} from ${[...holders].join(" ")} by ${cut.kind}`,
    victims: [],
    leases: 2 + context.random.float() * 2,
  });
}

/** A primary is cut off from the leader, or from all nodes, but not from its clients. */
async function splitBrain(context: RegisterContext, node: LiveNode | undefined): Promise<Outcome> {
  const { cluster, random, leaseMs } = context;
  const leader = await cluster.leader();
  if (node === undefined || leader === undefined) return noVictim;
  const shards = await shardsOf(context, node.id);
  if (shards.length === 0) return noVictim;
  const fromLeaderOnly = node !== leader && random.chance(0.5);
  const cut = someCut(context);
  const from = fromLeaderOnly ? [leader.id] : othersThan(context, [node.id]);
  const probes = context.probe(node.id, shards);
  for (const other of from) cluster.network.setPair(node.id, other, cut);
  return {
    kind: "installed",
    whom: `${node.id} (${shards.length} shards) from ${from.join(" ")} by ${cut.kind}`,
    victims: [node.id],
    cutOff: { node: node.id, fromLeaderOnly, probes: probes.ids },
    lastsMs: 4 * leaseMs,
    undo: async () => {
      cluster.network.heal();
      await probes.stop();
    },
  };
}

/** Applies a shape to all links of a node, in both directions. */
export function shape(context: NemesisContext, node: LiveNode | undefined, to: LinkShape): Outcome {
  if (node === undefined) return noVictim;
  for (const other of othersThan(context, [node.id])) {
    context.cluster.network.setPair(node.id, other, to);
  }
  const details = Object.entries(to).map(([name, value]) => `${name} ${value}`);
  return installed(context, {
    whom: `${node.id}: ${details.join(", ")}`,
    victims: to.kind === "half-open" ? [node.id] : [],
    leases: 3 + context.random.float() * 2,
  });
}

function cutClients(context: NemesisContext, node: LiveNode | undefined): Outcome {
  if (node === undefined) return noVictim;
  const cut = someCut(context);
  context.cluster.network.setClientLink(node.id, cut);
  return installed(context, { whom: `${node.id} by ${cut.kind}`, victims: [], leases: 2 });
}
