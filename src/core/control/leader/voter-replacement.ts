// Replaces voters that are permanently gone, or shrinks the voter set (PROTOCOL R11), so that the
// next failure does not cost the quorum while enough nodes are alive. Pure.

import type { NodeId } from "../../../model/ids.js";
import type { ControlState } from "../state/control-state.js";
import { sortBySpread } from "./voters.js";

/** The minimum size of a shrunken group. Two voters would tolerate no failure. */
const votersMin = 3;

export type VoterInput = {
  readonly voters: readonly NodeId[];
  /** Voters that appear to be permanently gone. */
  readonly gone: readonly NodeId[];
  /** Voters that are running with a different store than the membership lists. */
  readonly wiped: readonly NodeId[];
  /** Voters that are stopping, if the remaining voters would not form a majority. */
  readonly leaving: readonly NodeId[];
  /** Responsive non-voters that are caught up. */
  readonly eligible: readonly NodeId[];
};

/** A change of voters. */
export type VoterStep = { readonly add: readonly NodeId[]; readonly remove: readonly NodeId[] };

/** Returns the next voter change, or undefined if none would help. */
export function nextVoterStep(
  state: Pick<ControlState, "nodes">,
  { voters, gone, wiped, leaving, eligible }: VoterInput,
): VoterStep | undefined {
  const lost = [...wiped, ...gone, ...leaving];
  const [first] = lost;
  if (first === undefined) return undefined;
  const staying = voters.filter((id) => !lost.includes(id));
  const [successor] = sortBySpread(state, staying, eligible);
  // ⚑ gone-vote-passes-on
  if (successor !== undefined) return { add: [successor], remove: [first] };
  // A wiped voter does not count. It regains its vote once it has the log.
  if (wiped.length > 0) return { add: [], remove: [first] };
  // With an even number of voters, removing a lost one shrinks the quorum.
  const isEven = voters.length % 2 === 0 && voters.length > votersMin;
  if (isEven && gone.length > 0) return { add: [], remove: gone.slice(0, 1) };
  // Removing one voter from an odd-sized group would not improve fault tolerance.
  // ⚑ group-shrinks-by-two
  const shrinks = gone.length > 1 && voters.length - 2 >= votersMin;
  return shrinks ? { add: [], remove: gone.slice(0, 2) } : undefined;
}
