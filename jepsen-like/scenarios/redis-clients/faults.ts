// The faults that Redis clients encounter in the simulator, and what each may cost them. The runner
// heals links and starts missing nodes afterwards.

import type { Random } from "../../../src/base/random.js";
import type { Tolerance } from "../../protocols/checkers/finding.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import type { Stage } from "../directed/fixture/stage.js";
import {
  criticalDelays,
  failover,
  harmlessDelays,
  harmlessMs,
  noErrors,
  outage,
} from "../live/protocols/fault.js";

/** The nodes are named by their role for the queue's shard. */
type SimFaultContext = Readonly<Record<"primary" | "backup" | "spare", SimNode>> & {
  readonly stage: Stage;
  readonly shard: number;
  readonly random: Random;
  readonly leaseMs: number;
  readonly wait: (ms: number) => Promise<void>;
};

export type SimFault = (
  context: SimFaultContext,
) => Promise<Tolerance & { readonly victim?: SimNode }>;

const calmMs = 900;

export const simFaults = {
  none: async ({ wait }) => {
    await wait(3000);
    return noErrors;
  },
  "delay-spikes": async (context) => {
    const { stage, wait } = context;
    const links = linksOf(context, someNode(context));
    for (const ms of harmlessDelays(context)) {
      for (const [from, to] of links) stage.cluster.network.cut(from.id, to.id, "hold");
      await wait(ms);
      stage.cluster.network.heal();
      await wait(calmMs);
    }
    return noErrors;
  },
  latency: async (context) => {
    const delayMs = context.random.pick(criticalDelays(context));
    for (const [from, to] of linksOf(context, someNode(context))) {
      context.stage.cluster.network.degrade(from.id, to.id, { delayMs, dropChance: 0 });
    }
    await context.wait(4000 + delayMs);
    return 8 * delayMs <= harmlessMs(context) ? noErrors : outage;
  },
  "lost-replies": async ({ stage, primary, random, wait }) => {
    for (let times = 0; times < 8; times++) {
      const rule = stage.hold({ from: primary, kind: "answer" });
      await wait(random.between(250, 500));
      rule.discard();
      await wait(calmMs / 2);
    }
    return noErrors;
  },
  partition: async (context) => {
    const victim = someNode(context);
    const mode = context.random.pick(["drop", "hold", "refuse"] as const);
    for (const [from, to] of linksOf(context, victim)) {
      context.stage.cluster.network.cut(from.id, to.id, mode);
    }
    await context.wait(failover(context).errorsForMs + 1000);
    return { ...failover(context), victim };
  },
  // Its writes reach the next primary, but the acknowledgements do not return.
  "deaf-primary": async ({ stage, primary, backup, spare, leaseMs, wait }) => {
    stage.cluster.network.cut(backup.id, primary.id, "hold");
    stage.cut([primary], [spare], "hold");
    await wait(leaseMs + 800);
    return outage;
  },
  "short-stalls": async (context) => {
    const victim = someNode(context);
    for (const ms of harmlessDelays(context)) {
      await stall(context, victim, ms);
      await context.wait(calmMs);
    }
    return noErrors;
  },
  "long-stall": async (context) => {
    const victim = someNode(context);
    await stall(context, victim, context.random.pick([1.25, 4]) * context.leaseMs);
    return { ...failover(context), victim };
  },
  "lag-and-kill": async ({ stage, primary, random, leaseMs, wait }) => {
    // It may still respond to other nodes' clients.
    const kinds = random.chance(0.5) ? (["replication", "call"] as const) : [];
    const rules = kinds.map((kind) => stage.hold({ from: primary, kind }));
    if (kinds.length === 0) rules.push(stage.hold({ from: primary }));
    // With more time, a primary that reaches the leader would drop its backup, and be the last
    // replica.
    await wait(random.between(300, kinds.length === 0 ? 1500 : 450));
    stage.kill(primary);
    for (const rule of rules) rule.discard();
    await wait(leaseMs);
    return outage;
  },
  restart: async (context) => {
    const victim = someNode(context);
    victim.terminate();
    while (victim.running !== undefined) await context.wait(500);
    return { ...failover(context), victim };
  },
  reshard: async ({ stage, shard, backup, spare, wait }) => {
    const changes = [
      () => stage.handOver(shard, backup),
      () => stage.move(shard, spare),
      () => stage.split(shard),
    ];
    for (const change of changes) {
      change();
      await wait(1500);
    }
    return noErrors;
  },
} as const satisfies Record<string, SimFault>;

export type SimFaultName = keyof typeof simFaults;

export const faultNames = Object.keys(simFaults) as SimFaultName[];

const families = {
  "redis-clients": "the protocol workloads on both Redis ports, under each fault in turn",
  "redis-transactions": "racing transactions across slots, which each fault in turn interrupts",
};

export const redisClientScenarios: readonly { name: string; summary: string }[] = Object.entries(
  families,
).flatMap(([family, summary]) => [
  { name: family, summary },
  ...faultNames.map((name) => ({
    name: `${family}:${name}`,
    summary: "the same, with this fault",
  })),
]);

function someNode({ random, primary, backup }: SimFaultContext): SimNode {
  return random.pick([primary, primary, primary, backup]);
}

/** The node's outbound links, inbound links, or both. */
function linksOf(
  { stage, random }: SimFaultContext,
  node: SimNode,
): (readonly [SimNode, SimNode])[] {
  const from = stage.others(node).map((other) => [node, other] as const);
  const to = stage.others(node).map((other) => [other, node] as const);
  return random.pick([from, to, [...from, ...to]]);
}

async function stall({ stage, wait }: SimFaultContext, node: SimNode, ms: number): Promise<void> {
  stage.pause(node);
  await wait(ms);
  stage.resume(node);
}
