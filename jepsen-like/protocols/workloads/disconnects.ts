// Short-lived clients send a few writes, and close without waiting for the replies.

import { type Call, succeeded } from "../call.js";
import type { Finding } from "../checkers/finding.js";
import { checkDisconnect } from "../checkers/order.js";
import type { Command } from "../ports.js";
import { transaction, type Workload } from "../round.js";

const namespace = "default";

export const disconnects: Workload = async (round) => {
  const sent = new Map<string, Call[]>();
  round.repeat(500, async (random) => {
    const node = random.pick(round.network.nodes);
    const client = round.client({ protocol: "proxy", node, namespace });
    if (!succeeded(await client.call("PING"))) return;
    const key = round.key("closing", random.pick(round.tags));
    const increment: Command = ["INCR", key];
    const writes = [0, 1, 2, 3, 4].flatMap(() =>
      random.pick([[increment], transaction(increment)]),
    );
    const calls = client.send(writes);
    client.close();
    sent.set(key, await calls);
  });
  return async ({ errorsForMs, damaged }) => {
    const findings: Finding[] = [];
    for (const [key, calls] of damaged.has(namespace) ? [] : sent) {
      const read = await round.reliably(namespace, "GET", key);
      findings.push(...checkDisconnect(calls, read, errorsForMs === 0));
    }
    return findings;
  };
};
