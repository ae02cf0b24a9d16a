// Operators' mistakes at a restart (PROTOCOL R13). Each start must be refused or harmless, and the
// cluster must recover once the mistake is undone.

import type { StartFlags } from "../../../src/driver/raft/start-decision.js";
import { nodeId, storeId } from "../../../src/model/ids.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { type FaultContext, type Injected, namesOf, others, shuffled } from "./fault.js";
import { isolate } from "./network-faults.js";

const stranger = { id: nodeId("staging"), storeId: storeId("f".repeat(32)) };
const noVoters = { voters: [], founders: [] };

/** `--voters` is missing, shorter, longer or different, with or without store IDs. */
export function startWithOtherVoters(context: FaultContext): Injected {
  const { random } = context;
  return restartWith(context, (node) => {
    const rest = [...others(context, node).map(memberOf), stranger];
    const list = [memberOf(node), ...rest.filter(() => random.chance(0.4))];
    const names = list.map(({ id }) => id);
    return { ...noVoters, ...random.pick([{}, {}, { voters: list }, { founders: names }]) };
  });
}

/** `--join` replaces `--voters`, and reaches nobody or another cluster. */
export function startWithJoin(context: FaultContext): Injected {
  return restartWith(context, () => ({ ...noVoters, join: context.random.pick([[], [stranger]]) }));
}

/** `--id` is mistyped, or another node's. */
export function startWithOtherId(context: FaultContext): Injected {
  return restartWith(context, (node) => {
    return { id: context.random.pick([stranger, ...others(context, node)]).id };
  });
}

/** Two machines get each other's volumes. */
export function swapDirectories(context: FaultContext): Injected {
  const [one, other] = members(context);
  if (one === undefined || other === undefined) return undefined;
  for (const node of [one, other]) node.kill();
  one.boot({ disk: other.disk });
  other.boot({ disk: one.disk });
  return { whom: namesOf([one, other]), undo: () => restart([one, other]) };
}

/** The largest minority of the initial voters starts on empty directories, with its usual flags. */
export function emptyMinority(context: FaultContext): Injected {
  const count = Math.floor((context.cluster.knobs.voters - 1) / 2);
  const emptied = members(context)
    .slice(0, count)
    .filter((node) => node.restartEmpty());
  if (emptied.length === 0) return undefined;
  const undo = (): void => {
    for (const node of emptied) {
      node.restore();
      node.boot();
    }
  };
  return { whom: namesOf(emptied), undo };
}

function restartWith(
  context: FaultContext,
  flagsOf: (node: SimNode) => Partial<StartFlags>,
): Injected {
  const [node] = members(context);
  if (node === undefined) return undefined;
  node.kill();
  // A wrong quorum shows only while the node does not hear from the leader.
  const partition = context.random.chance(0.5) ? isolate(context, node) : undefined;
  node.boot({ flags: flagsOf(node) });
  const undo = (): void => {
    partition?.undo();
    restart([node]);
  };
  return { whom: node.id, undo };
}

/** The nodes that run on their own directory with the cluster's log, in random order. */
function members({ cluster, random }: FaultContext): SimNode[] {
  const all = [...cluster.nodes.values()].filter(({ id, running, isOnSpareDisk }) => {
    const isRemoved = cluster.control.newest.nodes.get(id)?.state === "GONE";
    return running?.driver.member !== undefined && !isOnSpareDisk && !isRemoved;
  });
  return shuffled(random, all);
}

function restart(nodes: readonly SimNode[]): void {
  for (const node of nodes) {
    node.kill();
    node.boot();
  }
}

function memberOf({ id, disk }: SimNode): StartFlags["voters"][number] {
  return { id, storeId: disk.storeId };
}
