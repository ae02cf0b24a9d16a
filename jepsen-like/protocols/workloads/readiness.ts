// A client that waits for `loading:0` before it sends a command, as ioredis does.

import type { Finding } from "../checkers/finding.js";
import { checkReadiness } from "../checkers/health.js";
import { nth, type Workload } from "../round.js";

export const readiness: Workload = async (round) => {
  const { nodes } = round.network;
  const findings: Finding[] = [];
  // In a cluster, a node that has loaded its data may still have to wait for others.
  if (nodes.length === 1) {
    const client = round.client({ protocol: "proxy", node: nth(nodes, 0), namespace: "jobs" });
    round.repeat(100, async () => {
      const info = await client.call("INFO", "persistence");
      const reads = await client.send([["EXISTS", round.key("absent")]]);
      findings.push(...checkReadiness(info, nth(reads, 0)));
    });
  }
  return async ({ losesMemory }) => (losesMemory ? findings : []);
};
