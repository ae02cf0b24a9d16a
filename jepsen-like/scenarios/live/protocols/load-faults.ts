// Load faults of the protocol scenario. A throttled link is the bottleneck, since its capacity is
// the same on every machine, and exceeding it costs little CPU.

import { type DemandOptions, prepareDemand } from "../../../protocols/workloads/demand.js";
import type { LiveNode } from "../../../world/live/live-node.js";
import { type Fault, type FaultContext, installed, noErrors, outage } from "./fault.js";

const bytesPerSecond = 200_000;
const cause = /overload|slow|lag|queue/;

export const loadFaults = {
  burst: async (context) => {
    const { random, spare } = context;
    const burstSeconds = random.pick([2, 3, 4]);
    const demand = { command: "GET", load: 0.5, burstSeconds, seconds: 16 } as const;
    const applied = await apply(context, spare, { ...demand, protocol: "proxy", node: spare.id });
    return { ...outage, ...applied };
  },
  "read-overload": async (context) => {
    const { random, primary } = context;
    const demand = { command: "GET", load: random.pick([2, 3, 4]), burstSeconds: 0 } as const;
    const client = { protocol: "session", node: primary.id, seconds: 14 } as const;
    return { ...outage, ...(await apply(context, "clients", { ...demand, ...client })) };
  },
  "write-overload": async (context) => {
    const { random, primary, backup } = context;
    const demand = { command: "SET", load: random.pick([2, 3, 4]), burstSeconds: 0 } as const;
    const client = { protocol: "proxy", node: primary.id, seconds: 12 } as const;
    // The writer may be slowed down or the backup dropped, but other clients must not fail.
    return { ...noErrors, ...(await apply(context, backup, { ...demand, ...client })) };
  },
} as const satisfies Record<string, Fault>;

/** Throttles the primary's link to `peer`, and starts the demand. */
async function apply(
  { cluster, round, primary, markStart }: FaultContext,
  peer: LiveNode | "clients",
  options: Omit<DemandOptions, "bytesPerSecond">,
): Promise<Omit<Awaited<ReturnType<Fault>>, "errorsForMs">> {
  const start = await prepareDemand(round, { ...options, bytesPerSecond });
  const narrow = { kind: "throttle", bytesPerSecond } as const;
  if (peer === "clients") cluster.network.setClientLink(primary.id, narrow);
  else cluster.network.setPair(primary.id, peer.id, narrow);
  markStart();
  const { load, burstSeconds, seconds } = options;
  const link = `the link between ${primary.id} and ${peer === "clients" ? peer : peer.id}`;
  const burst = burstSeconds > 0 ? `, after a burst of ${burstSeconds} s` : "";
  const outcome = installed(`${load * 100}% of ${link}${burst}`, [], seconds * 1000);
  return { cause, outcome, demand: start() };
}
