// Faults for the write-ahead log: power loss, full, failing, slow and corrupt disks, and changes of
// its sync mode.

import { instant } from "../../../src/base/time.js";
import { recoveringNamespaces } from "../../../src/core/control/state/recovery-source.js";
import { journalModes } from "../../../src/model/settings.js";
import type { SimCluster } from "../../world/sim/sim-cluster.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { type FaultContext, type Injected, namesOf, nothingToUndo } from "./fault.js";

/** The machines lose what they have not synced, and start again one after the other. */
export function cutPower({ cluster, random }: FaultContext, nodes: readonly SimNode[]): Injected {
  for (const node of nodes) node.cutPower(random.pick(["lost", "random", "random"]));
  const undo = (): void => {
    const apartMs = random.pick([0, 500, 2500]);
    for (const node of nodes) cluster.scheduler.after(random.float() * apartMs, () => node.boot());
  };
  return { whom: namesOf(nodes), undo };
}

/** Only the journal is affected, since the Raft log has a reserve. */
export function breakJournal(node: SimNode | undefined, fault: "full" | "failing"): Injected {
  if (node === undefined) return undefined;
  const { journal } = node.disk;
  journal.fault = fault;
  const undo = (): void => {
    journal.fault = undefined;
  };
  return { whom: node.id, undo };
}

export function hangJournal({ cluster, duration }: FaultContext, node: SimNode): Injected {
  node.disk.journal.hangsUntil = cluster.now + Math.min(duration, 3000);
  return { whom: node.id, undo: nothingToUndo };
}

/** A bit of the journal flips, and all processes die before a new base replaces it. */
export function rotJournal({ cluster }: FaultContext, node: SimNode): Injected {
  if (!node.disk.journal.flipBit()) return undefined;
  for (const one of cluster.nodes.values()) one.kill();
  acceptDamage(cluster);
  return { whom: node.id, undo: () => cluster.bootAll() };
}

/** From now on, an operator reopens the namespaces that report a damaged journal. */
export function acceptDamage(cluster: SimCluster): void {
  cluster.scheduler.after(2000, () => acceptDamage(cluster));
  const running = cluster.leader()?.running;
  for (const { name, damage } of recoveringNamespaces(cluster.control.newest)) {
    if (damage.length === 0) continue;
    running?.process.run("client", () => {
      const options = {
        requestId: "",
        basisIndex: 0,
        deadline: instant(running.clock.now() + 2000),
      };
      const command = { kind: "recover-namespace", name, locks: false } as const;
      running.admin.change(command, options, () => undefined);
    });
  }
}

export function changeJournalMode({ cluster, random }: FaultContext): Injected {
  const running = cluster.leader()?.running;
  if (running === undefined) return undefined;
  const journal = random.pick([...journalModes]);
  running.process.run("client", () => {
    const options = { requestId: "", basisIndex: 0, deadline: instant(running.clock.now() + 5000) };
    running.cluster.set({ journal }, options, () => undefined);
  });
  return { whom: journal, undo: nothingToUndo };
}
