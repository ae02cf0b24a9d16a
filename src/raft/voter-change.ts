// Validates a voter change against the followers' progress, and rejects one that would leave the
// group without a quorum (PROTOCOL §3).

import { flag, list, struct, type ValueOf } from "../base/shape.js";
import type { Instant } from "../base/time.js";
import { type NodeId, nodeName } from "../model/ids.js";
import { majority } from "./quorum.js";
import type { RaftStatus } from "./status.js";

/** The requested voters to add and to remove. */
export const voterWish = struct({
  add: list(nodeName),
  remove: list(nodeName),
  /** Change the voters even if those that answer would not be a quorum. */
  force: flag,
});
export type VoterWish = ValueOf<typeof voterWish>;

/** The new voters, or the reason for a refusal. */
export type VoterPlan =
  | { readonly ok: true; readonly voters: readonly NodeId[] }
  | { readonly ok: false; readonly reason: string };

/** A member that lacks more entries than this has not caught up. */
const lagMax = 1000;

/**
 * Plans a change of voters at the leader.
 * @param heardSince members that were not heard since then count as silent
 */
export function planVoters(
  status: RaftStatus,
  self: NodeId,
  wish: VoterWish,
  heardSince: Instant,
): VoterPlan {
  const { membership, peers, lastIndex } = status;
  const present = membership.voters.map(({ id }) => id);
  const stranger = wish.remove.find((id) => !present.includes(id));
  if (stranger !== undefined)
    return no(`${stranger} is not a voter; voters are ${present.join(", ")}`);
  const answers = (id: NodeId): boolean => {
    const peer = peers.find((one) => one.id === id);
    return id === self || (peer?.storeMatches === true && peer.heardAt >= heardSince);
  };
  for (const id of wish.add) {
    if (present.includes(id)) return no(`${id} is already a voter`);
    const peer = peers.find((one) => one.id === id);
    if (peer === undefined) return no(`${id} is not a learner; start it and let it register`);
    if (!answers(id)) return no(`${id} is not responding`);
    const lag = lastIndex - peer.matchIndex;
    if (lag > lagMax) return no(`${id} is ${lag} entries behind; wait until it catches up`);
  }
  const voters = [...present.filter((id) => !wish.remove.includes(id)), ...wish.add];
  if (voters.length === 0) return no("cannot remove the last voter");
  const alive = voters.filter(answers);
  if (alive.length < majority(voters.length) && !wish.force) {
    const who = alive.join(", ") || "nobody";
    return no(
      "the change would lose the quorum: " +
        `a quorum needs ${majority(voters.length)} of ${voters.join(", ")}; responding: ${who}`,
    );
  }
  return { ok: true, voters };
}

function no(reason: string): VoterPlan {
  return { ok: false, reason };
}
