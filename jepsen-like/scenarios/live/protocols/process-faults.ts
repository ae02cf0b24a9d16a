// Process faults of the protocol scenario: stalls, slow nodes, crashes and planned changes.

import { setTimeout as delay } from "node:timers/promises";
import type { LiveNode } from "../../../world/live/live-node.js";
import { handOver } from "../control-nemeses.js";
import { shuffled } from "../nemesis.js";
import { kill, pause, processNemeses, terminate } from "../process-nemeses.js";
import {
  type Fault,
  failover,
  harmlessDelays,
  installed,
  noErrors,
  outage,
  someReplica,
} from "./fault.js";

export const processFaults = {
  none: async () => ({ ...noErrors, outcome: installed("only the workloads", [], 3000) }),
  "short-stalls": async (context) => {
    const node = someReplica(context);
    const delays = harmlessDelays(context);
    for (const ms of delays) {
      await stall(node, ms);
      await delay(900);
    }
    return { ...noErrors, outcome: installed(`${node.id} for ${delays.join(", ")} ms`, [node]) };
  },
  "long-stall": async (context) => {
    const outcome = await pause(context, context.random.pick([1.25, 3, 4]), someReplica(context));
    return { ...failover(context), outcome };
  },
  "two-stalls": async ({ random, leaseMs, primary, backup }) => {
    const [first = backup, second = primary] = shuffled(random, [primary, backup]);
    const firstMs = random.pick([0.8, 0.9, 1.25]) * leaseMs;
    const secondMs = random.pick([0.8 * leaseMs, 2 * leaseMs + 8000, 2 * leaseMs + 10_000]);
    await stall(first, firstMs);
    second.pause();
    const whom = `${first.id} for ${firstMs} ms, then ${second.id} for ${secondMs} ms`;
    return { ...outage, outcome: installed(whom, [first, second], secondMs) };
  },
  "slow-node": async (context) => {
    const node = someReplica(context);
    // Simulates a CPU quota of 10%.
    for (let period = 0; period < 50; period++) {
      await stall(node, 90);
      await delay(10);
    }
    return { ...outage, outcome: installed(`${node.id} at a tenth of its speed`, [node]) };
  },
  kill: async (context) => {
    const outcome = await kill(context, [someReplica(context)]);
    return { ...failover(context), outcome };
  },
  "lag-and-kill": async (context) => {
    const { cluster, random, leaseMs, primary, backup, spare } = context;
    const lagMs = random.between(600, 1500);
    // Towards both peers, or the primary would have its backup removed from the in-sync set.
    for (const { id } of [backup, spare])
      cluster.network.cutOneWay(primary.id, id, { kind: "half-open" });
    await delay(lagMs);
    await primary.kill();
    for (const { id } of [backup, spare]) cluster.network.setPair(primary.id, id, { kind: "cut" });
    const outcome = installed(
      `${primary.id}, ${lagMs} ms ahead of its backups`,
      [primary],
      leaseMs,
    );
    return { ...outage, outcome };
  },
  "kill-all": async (context) => {
    const outcome = await processNemeses["power-loss"](context);
    return { ...outage, losesMemory: true, outcome };
  },
  restart: async (context) => {
    const outcome = await terminate(context, someReplica(context));
    return { ...failover(context), outcome };
  },
  "hand-over": async (context) => {
    return { ...noErrors, outcome: await handOver(context, context.primary) };
  },
} as const satisfies Record<string, Fault>;

async function stall(node: LiveNode, ms: number): Promise<void> {
  node.pause();
  await delay(ms);
  node.resume();
}
