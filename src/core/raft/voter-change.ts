// Validates a voter change against the followers' progress, and rejects one that would leave the
// group without a quorum (PROTOCOL §3).

import { flag, list, struct, type ValueOf } from "../../base/schema.js";
import type { Instant } from "../../base/time.js";
import { type NodeId, nodeName } from "../../model/ids.js";
import { majority } from "./quorum.js";
import type { RaftStatus } from "./status.js";

/** The requested voters to add and to remove. */
export const voterRequest = struct({
  add: list(nodeName),
  remove: list(nodeName),
  /** Change the voters even if the responsive ones would not form a quorum. */
  force: flag,
});
export type VoterRequest = ValueOf<typeof voterRequest>;

/** The new voters, or the reason for a refusal. */
export type VoterPlan =
  | { readonly ok: true; readonly voters: readonly NodeId[] }
  | { readonly ok: false; readonly reason: string };

/** A member that lacks more entries than this has not caught up. */
const lagMax = 1000;

/**
 * Plans a change of voters at the leader.
 * @param activeSince members without contact since then count as unresponsive
 */
export function planVoters(
  status: RaftStatus,
  self: NodeId,
  request: VoterRequest,
  activeSince: Instant,
): VoterPlan {
  const { membership, peers, lastIndex } = status;
  const current = membership.voters.map(({ id }) => id);
  const unknownMember = request.remove.find((id) => !current.includes(id));
  if (unknownMember !== undefined)
    return rejection(`${unknownMember} is not a voter; voters are ${current.join(", ")}`);
  const isResponsive = (id: NodeId): boolean => {
    const peer = peers.find((one) => one.id === id);
    return id === self || (peer?.storeMatches === true && peer.lastContactAt >= activeSince);
  };
  for (const id of request.add) {
    if (current.includes(id)) return rejection(`${id} is already a voter`);
    const peer = peers.find((one) => one.id === id);
    if (peer === undefined)
      return rejection(`${id} is not a learner; start it and let it register`);
    if (!isResponsive(id)) return rejection(`${id} is not responding`);
    const lag = lastIndex - peer.matchIndex;
    if (lag > lagMax) return rejection(`${id} is ${lag} entries behind; wait until it catches up`);
  }
  const voters = [...current.filter((id) => !request.remove.includes(id)), ...request.add];
  if (voters.length === 0) return rejection("cannot remove the last voter");
  const alive = voters.filter(isResponsive);
  if (alive.length < majority(voters.length) && !request.force) {
    const who = alive.join(", ") || "nobody";
    return rejection(
      "the change would lose the quorum: " +
        `a quorum needs ${majority(voters.length)} of ${voters.join(", ")}; responding: ${who}`,
    );
  }
  return { ok: true, voters };
}

function rejection(reason: string): VoterPlan {
  return { ok: false, reason };
}
