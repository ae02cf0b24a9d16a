// Changes of the control plane's voters during all other faults.

import { instant } from "../../../src/base/time.js";
import type { NodeId } from "../../../src/model/ids.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { type FaultContext, type Injected, nothingToUndo } from "./fault.js";

/** How long an operator waits for a response, in milliseconds. */
const timeoutMs = 2000;

/** Adds a voter, removes one, or both. */
export function changeVoters(context: FaultContext): Injected {
  const { cluster, random } = context;
  const leader = cluster.leader()?.running;
  if (leader === undefined) return undefined;
  const { membership } = leader.driver.raftStatus();
  const voters = membership.voters.map(({ id }) => id);
  // A voter must not use a disk that is or will be gone: a spare, or one whose replacement the
  // leader has not seen yet.
  const isKnown = ({ id, storeId }: SimNode): boolean =>
    membership.learners.every((one) => one.id !== id || one.storeId === storeId);
  const others = [...cluster.nodes.values()].filter(
    (node) => !voters.includes(node.id) && !node.isOnSpareDisk && isKnown(node),
  );
  const add: NodeId[] = others.length > 0 && random.chance(0.7) ? [random.pick(others).id] : [];
  const isOneLess = voters.length + add.length > 2 && random.chance(0.6);
  const remove = isOneLess ? [random.pick(voters)] : [];
  if (add.length + remove.length === 0) return undefined;
  const options = { add, remove, force: false, lead: undefined };
  leader.process.run("client", () => {
    const deadline = instant(leader.clock.now() + timeoutMs);
    leader.admin.changeVoters(options, deadline, (error) => {
      if (error === undefined) cluster.facts.voterChanges++;
    });
  });
  const whom = [...add.map((id) => `+${id}`), ...remove.map((id) => `-${id}`)].join(" ");
  return { whom, undo: nothingToUndo };
}
