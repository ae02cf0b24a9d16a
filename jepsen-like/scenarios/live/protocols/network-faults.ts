// Network faults of the protocol scenario: delays around timeouts, throttled links, reset
// connections and partitions.

import { setTimeout as delay } from "node:timers/promises";
import { isolate, oneWay, shape } from "../link-nemeses.js";
import { othersThan } from "../nemesis.js";
import {
  criticalDelays,
  type Fault,
  type FaultContext,
  failover,
  harmlessDelays,
  harmlessMs,
  installed,
  noErrors,
  outage,
  someReplica,
} from "./fault.js";

const directions = ["from", "to", "from and to"] as const;
const calmMs = 900;

export const networkFaults = {
  "delay-spikes": async (context) => {
    const node = someReplica(context);
    const direction = context.random.pick(directions);
    const delays = harmlessDelays(context);
    for (const ms of delays) {
      hold(context, node.id, direction);
      await delay(ms);
      context.cluster.network.heal();
      await delay(calmMs);
    }
    const outcome = installed(`${delays.join(", ")} ms ${direction} ${node.id}`, [node]);
    return { ...noErrors, outcome };
  },
  latency: async (context) => {
    const { cluster, random } = context;
    const node = someReplica(context);
    const [ms, direction] = [random.pick(criticalDelays(context)), random.pick(directions)];
    for (const other of othersThan(context, [node.id])) {
      if (direction === "from") cluster.network.delayOneWay(node.id, other, ms);
      else if (direction === "to") cluster.network.delayOneWay(other, node.id, ms);
      else cluster.network.setPair(node.id, other, { kind: "delay", delayMs: ms / 2 });
    }
    const outcome = installed(`${ms} ms ${direction} ${node.id}`, [node], 4000 + ms);
    // A write is forwarded and replicated, and may wait behind another one.
    return { ...(4 * ms <= harmlessMs(context) ? noErrors : outage), outcome };
  },
  "narrow-link": async (context) => {
    const bytesPerSecond = context.random.pick([100_000, 400_000]);
    const outcome = shape(context, someReplica(context), { kind: "throttle", bytesPerSecond });
    return { ...outage, outcome };
  },
  "reset-connections": async (context) => {
    const { cluster, primary, backup, spare } = context;
    for (const peers of [[spare], [backup], [spare], [spare, backup], [spare]]) {
      // Without bytes in flight, a reset would lose nothing.
      for (const { id } of peers) cluster.network.cutOneWay(primary.id, id, { kind: "half-open" });
      await delay(context.random.between(400, 900));
      for (const { id } of peers) cluster.network.setPair(primary.id, id, { kind: "cut" });
      cluster.network.heal();
      await delay(calmMs);
    }
    return { ...outage, outcome: installed(`of ${primary.id}, five times`, [primary]) };
  },
  isolate: async (context) => {
    return { ...failover(context), outcome: await isolate(context, someReplica(context)) };
  },
  "one-way-in": async (context) => {
    return { ...failover(context), outcome: await oneWay(context, context.primary, "in") };
  },
  "one-way-out": async (context) => {
    return { ...failover(context), outcome: await oneWay(context, context.primary, "out") };
  },
} as const satisfies Record<string, Fault>;

/** Holds back a node's traffic until the network is healed. */
function hold(context: FaultContext, node: string, direction: (typeof directions)[number]): void {
  const { network } = context.cluster;
  for (const other of othersThan(context, [node])) {
    if (direction === "from") network.cutOneWay(node, other, { kind: "half-open" });
    else if (direction === "to") network.cutOneWay(other, node, { kind: "half-open" });
    else network.setPair(node, other, { kind: "blackhole" });
  }
}
