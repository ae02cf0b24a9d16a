// A process of an older release that still runs below the oldest supported cluster version. It only
// dials its peers, since no node of this release gets past the handshake with it.

import { emptyBytes } from "../../../src/base/bytes.js";
import { olderClusterId } from "./older-log.js";
import type { SimCluster } from "./sim-cluster.js";
import type { SimNode } from "./sim-node.js";
import { SimProcess } from "./sim-process.js";

const redialMs = 1000;

/** Starts it on a node that runs no process. Its first call comes after a full redial interval. */
export function startOlderPeer(cluster: SimCluster, node: SimNode, version: number): SimProcess {
  const { scheduler, network, nodes } = cluster;
  const observer = { began: () => undefined, ended: () => undefined };
  const process = new SimProcess({ scheduler, random: cluster.random.fork(), observer });
  const facts = { versions: { oldest: 1, newest: version }, holdsVersion: false };
  const transport = network.connect(node.id, process, { address: node.address, facts });
  transport.setCluster(olderClusterId);
  transport.setVersion(version);
  for (const { id, address } of nodes.values()) transport.setAddress(id, address);
  const dial = (): void => {
    if (!process.alive) return;
    for (const id of nodes.keys())
      transport.send(id, "control", { kind: "raft", payload: emptyBytes });
    scheduler.after(redialMs, dial);
  };
  scheduler.after(redialMs, dial);
  return process;
}
