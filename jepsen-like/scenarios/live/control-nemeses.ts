// Faults (nemeses) for real clusters that use the admin API: planned changes of primary, with and
// without a node failure midway.

import { setTimeout as delay } from "node:timers/promises";
import type { LiveNode } from "../../world/live/live-node.js";
import {
  type Nemesis,
  type NemesisContext,
  noVictim,
  type Outcome,
  restartable,
  shardsOf,
  shuffled,
  somePrimary,
} from "./nemesis.js";

export const controlNemeses = {
  "hand-over": async (context) => handOver(context, await somePrimary(context)),
  "hand-over-and-kill": async (context) =>
    faultInHandOver(context, restartable([await somePrimary(context)])[0], {
      begin: (node) => node.kill(),
      end: async (node) => node.revive(),
    }),
  "hand-over-and-pause": async (context) =>
    faultInHandOver(context, await somePrimary(context), {
      begin: async (node) => node.pause(),
      end: async (node) => node.resume(),
    }),
} as const satisfies Record<string, Nemesis>;

/** Handovers that are requested at once. */
const shardsAtOnce = 4;

/** Asks a node to hand over some shards; returns how many it did. */
async function handOverSome(context: NemesisContext, node: LiveNode): Promise<number> {
  const shards = shuffled(context.random, await shardsOf(context, node.id)).slice(0, shardsAtOnce);
  const { operator } = context.cluster;
  const done = await Promise.all(
    shards.map((shard) =>
      operator.handOver(shard).then(
        () => true,
        () => false,
      ),
    ),
  );
  return done.filter(Boolean).length;
}

export async function handOver(
  context: NemesisContext,
  node: LiveNode | undefined,
): Promise<Outcome> {
  if (node === undefined) return noVictim;
  context.markStart();
  const moved = await handOverSome(context, node);
  if (moved === 0) return { kind: "indeterminate", why: `${node.id} handed nothing over` };
  return {
    kind: "installed",
    whom: `${moved} shards of ${node.id}`,
    victims: [node.id],
    lastsMs: context.leaseMs,
    undo: async () => undefined,
  };
}

/** Begins handovers, and a few milliseconds later a fault hits the node. */
async function faultInHandOver(
  context: NemesisContext,
  node: LiveNode | undefined,
  fault: {
    readonly begin: (node: LiveNode) => Promise<void>;
    readonly end: (node: LiveNode) => Promise<void>;
  },
): Promise<Outcome> {
  if (node === undefined) return noVictim;
  const handOvers = handOverSome(context, node);
  await delay(context.random.float() * 25);
  context.markStart();
  await fault.begin(node);
  return {
    kind: "installed",
    whom: node.id,
    victims: [node.id],
    lastsMs: 2.5 * context.leaseMs,
    undo: async () => {
      await fault.end(node);
      await handOvers;
    },
  };
}
