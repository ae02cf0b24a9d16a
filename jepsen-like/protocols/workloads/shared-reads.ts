// A writer replaces a large page and its version at once, while clients of every node read both in
// pipelines. Values of different sizes take different paths through a node.

import { type Call, succeeded } from "../call.js";
import { checkMonotonicReads } from "../checkers/order.js";
import type { Namespace } from "../ports.js";
import type { Round, Workload } from "../round.js";
import { sized } from "../values.js";

/** Writes that race one set of reads. */
const writesMax = 3;
const failoverMsMin = 1000;

export const sharedReads: Workload = async (round) => {
  const [insync, async] = [start(round, "default", 1500), start(round, "pages", 200)];
  return async ({ damaged }) => {
    // A failover in the middle of a pipeline may lose asynchronous writes.
    const stable = async.filter((reads) =>
      reads.every((read) => read.endedAt - read.sentAt < failoverMsMin),
    );
    return [...stable, ...(damaged.has("default") ? [] : insync)].flatMap(checkMonotonicReads);
  };
};

/** Returns the growing list of pipelines. */
function start(round: Round, namespace: Namespace, pauseMs: number): Call[][] {
  const { nodes } = round.network;
  const readers = nodes.map((node) => round.client({ protocol: "proxy", node, namespace }));
  const writers = nodes.map((node) => round.client({ protocol: "proxy", node, namespace }));
  const pipelines: Call[][] = [];
  let key = round.key("shared");
  let version = 0;
  round.repeat(pauseMs, async (random) => {
    const page = `${key}:page`;
    const commands = [key, page, key, key].map((name) => ["GET", name]);
    let isReading = true;
    const reads = Promise.all(readers.map((reader) => reader.pipeline(commands))).finally(() => {
      isReading = false;
    });
    const writer = random.pick(writers);
    for (let writes = 0; isReading && writes < writesMax; writes++) {
      const bytes = Math.min(random.pick([1000, 20_000, 20_000]), round.valueBytesMax);
      const value = sized(String(++version), bytes);
      if (succeeded(await writer.call("MSET", page, value, key, version))) continue;
      // A write with an unknown outcome could still overwrite its successor.
      key = round.key("shared");
      break;
    }
    pipelines.push(...(await reads));
  });
  return pipelines;
}
