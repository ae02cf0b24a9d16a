// The clients of `npm run bench -- scale --full`. Reads and writes grow with the cluster, so their
// cost per node should stay constant. Tag invalidations reach every primary, so their rate is
// fixed.

import { type Intent, SimClient } from "../../../jepsen-like/world/sim/sim-client.js";
import type { SimCluster } from "../../../jepsen-like/world/sim/sim-cluster.js";
import type { Random } from "../../../src/base/random.js";
import type { Action } from "../../../src/drill/history/history.js";

export const trafficNamespaces: readonly string[] = ["strict", "tagged"];

const requestsPerNodeSecond = 5;
const invalidationsPerSecond = 1;
const keysPerNode = 20;
const tags = ["red", "green", "blue"];

export function startTraffic(cluster: SimCluster): void {
  const { scheduler, listener, history, facts } = cluster;
  const nodes = [...cluster.nodes.keys()];
  let [clients, values] = [0, 0];
  const start = (perSecond: number, routes: boolean, next: (random: Random) => Intent): void => {
    const workload = { next, ended: () => undefined };
    const own = { id: ++clients, random: cluster.random.fork(), thinkMsMax: 2000 / perSecond };
    const shared = { scheduler, listener, network: cluster.network, history, facts, nodes };
    new SimClient({ ...shared, workload, routes, ...own }).start();
  };
  const readOrWrite = (random: Random): Intent => {
    const number = random.between(1, keysPerNode * nodes.length);
    const tag = tags[number % keysPerNode];
    // The checker takes an item's tag from its value.
    const value = `${tag ?? "v"}:${++values}`;
    const action: Action = random.chance(0.5) ? { f: "get" } : { f: "set", value };
    if (tag === undefined) return intentOf("strict", `key-${number}`, action);
    return { ...intentOf("tagged", `${tag}-${number}`, action), tags: [tag] };
  };
  // Half of the clients route by the map, and the others send to any node of any region.
  for (const at of nodes.keys()) start(requestsPerNodeSecond, at % 2 === 0, readOrWrite);
  start(invalidationsPerSecond, false, (random) => {
    return intentOf("tagged", "", { f: "invalidate", tag: random.pick(tags) });
  });
}

function intentOf(namespace: string, key: string, action: Action): Intent {
  const guarantees = { insync: true, linearizable: true, identified: true };
  return { namespace, key, action, tags: [], fromVersion: 0, concern: undefined, ...guarantees };
}
