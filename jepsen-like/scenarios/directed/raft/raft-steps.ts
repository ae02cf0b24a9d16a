// Helpers for the scenarios that test Raft.

import { instant } from "../../../../src/base/time.js";
import type { RaftMessage } from "../../../../src/core/raft/message.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Stage } from "../fixture/stage.js";

/** Whether a message requests a vote or pre-vote. */
export function isVote({ kind }: RaftMessage): boolean {
  return kind === "vote";
}

export function hasEntries(message: RaftMessage): boolean {
  return message.kind === "append" && message.entries.length > 0;
}

/** Cuts a node off from all others. */
export function cutOff(stage: Stage, node: SimNode): void {
  stage.cut([node], stage.others(node));
}

/** A node's term; 0 if it does not run. */
export function raftTerm(node: SimNode): number {
  return node.running?.driver.raftStatus().term ?? 0;
}

/** The last index of a node's log. */
export function logEnd(stage: Stage, node: SimNode): number {
  return stage.running(node).driver.raftStatus().lastIndex;
}

/** The commit index as the node knows it. */
export function committed(stage: Stage, node: SimNode): number {
  return stage.running(node).driver.raftStatus().commitIndex;
}

let namespaces = 0;

/** Asks the leader to add an entry to its log. */
function proposeSoon(stage: Stage, leader: SimNode): void {
  const { process, clock, admin } = stage.running(leader);
  process.run("client", () => {
    const options = { requestId: "", basisIndex: 0, deadline: instant(clock.now() + 2000) };
    const name = `proposed-${++namespaces}`;
    admin.createNamespace({ name, config: { max_bytes: "1mb" } }, options, () => undefined);
  });
}

/** Adds an entry to the leader's own log and waits only for that; returns its index. */
export function propose(stage: Stage, leader: SimNode): number {
  const before = logEnd(stage, leader);
  proposeSoon(stage, leader);
  stage.until("an entry in the leader's log", () => logEnd(stage, leader) > before);
  return logEnd(stage, leader);
}

/** Requests a change of voters, and asserts that the leader accepts it. */
export function changeVoters(
  stage: Stage,
  { add, remove }: { readonly add: readonly SimNode[]; readonly remove: readonly SimNode[] },
): void {
  const ids = (nodes: readonly SimNode[]) => nodes.map(({ id }) => id);
  const options = { add: ids(add), remove: ids(remove), force: false, lead: undefined };
  const { process, clock, admin } = stage.running(stage.leader());
  let refusal: string | undefined = "no answer";
  process.run("client", () => {
    admin.changeVoters(options, instant(clock.now() + 2000), (error) => {
      refusal = error?.message;
    });
  });
  stage.assume(refusal === undefined, `the leader takes the change: ${refusal}`);
}
