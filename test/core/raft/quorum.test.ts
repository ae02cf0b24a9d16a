// Quorum arithmetic against brute force over all subsets, for one majority and for joint
// configurations (R3; §6 of the paper).

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { GroupMember, Membership } from "../../../src/core/raft/membership.js";
import { hasQuorum, majority, quorumIndex, voteOutcome } from "../../../src/core/raft/quorum.js";
import type { LogIndex } from "../../../src/model/ids.js";
import { member } from "./sim-node.js";

const names = ["n1", "n2", "n3", "n4", "n5", "n6", "n7"];

const voterIds = fc.uniqueArray(fc.constantFrom(...names), { minLength: 1, maxLength: 7 });
const memberships: fc.Arbitrary<Membership> = fc
  .record({ voters: voterIds, outgoing: fc.option(voterIds), learners: voterIds })
  .map(({ voters, outgoing, learners }) => {
    const membersOf = (ids: string[]): GroupMember[] => ids.map((id) => member(id));
    const single = { voters: membersOf(voters), learners: membersOf(learners) };
    return outgoing === null ? single : { ...single, votersOutgoing: membersOf(outgoing) };
  });

/** Reference implementation: counts a majority in each configuration. */
function bruteForce(membership: Membership, has: (id: string) => boolean): boolean {
  const { voters, votersOutgoing = voters } = membership;
  return [voters, votersOutgoing].every((voters) => {
    let count = 0;
    for (const { id } of voters) if (has(id)) count++;
    return count * 2 > voters.length;
  });
}

const matchIndexes = fc.dictionary(fc.constantFrom(...names), fc.nat(20), {
  noNullPrototype: true,
});

describe("quorums", () => {
  it("a majority is the smallest size at which any two sets intersect", () => {
    expect([1, 2, 3, 4, 5, 6, 7].map(majority)).toEqual([1, 2, 2, 3, 3, 4, 4]);
  });

  it("hasQuorum agrees with counting, joint configurations need both majorities", () => {
    fc.assert(
      fc.property(memberships, fc.subarray(names), (membership, set) => {
        const has = (id: string): boolean => set.includes(id);
        expect(hasQuorum(membership, ({ id }) => has(id))).toBe(bruteForce(membership, has));
      }),
    );
  });

  it("any two quorums of a configuration share a voter", () => {
    fc.assert(
      fc.property(memberships, fc.subarray(names), fc.subarray(names), (membership, a, b) => {
        fc.pre(hasQuorum(membership, ({ id }) => a.includes(id)));
        fc.pre(hasQuorum(membership, ({ id }) => b.includes(id)));
        const ids = membership.voters.map(({ id }) => id);
        expect(ids.some((id) => a.includes(id) && b.includes(id))).toBe(true);
      }),
    );
  });

  it("quorumIndex is the greatest index that a quorum has", () => {
    fc.assert(
      fc.property(memberships, matchIndexes, (membership, indexes) => {
        const indexOf = (id: string): number => indexes[id] ?? 0;
        let greatest = 0;
        for (let index = 0; index <= 20; index++) {
          if (bruteForce(membership, (id) => indexOf(id) >= index)) greatest = index;
        }
        const actual = quorumIndex(membership, ({ id }) => indexOf(id) as LogIndex);
        expect(actual).toBe(greatest);
      }),
    );
  });

  it("voteOutcome is lost exactly when no further votes could win", () => {
    const votes = fc.dictionary(fc.constantFrom(...names), fc.boolean(), { noNullPrototype: true });
    fc.assert(
      fc.property(memberships, votes, (membership, ballots) => {
        const won = bruteForce(membership, (id) => ballots[id] === true);
        const possible = bruteForce(membership, (id) => ballots[id] !== false);
        const expected = won ? "won" : possible ? "pending" : "lost";
        expect(voteOutcome(membership, ({ id }) => ballots[id])).toBe(expected);
      }),
    );
  });

  it("learners change nothing", () => {
    fc.assert(
      fc.property(memberships, fc.subarray(names), (membership, set) => {
        const withoutLearners = { ...membership, learners: [] };
        const has = ({ id }: GroupMember): boolean => set.includes(id);
        expect(hasQuorum(membership, has)).toBe(hasQuorum(withoutLearners, has));
      }),
    );
  });

  it("an empty voter set has no quorum", () => {
    const noVoters: Membership = { voters: [], learners: [member("n1")] };
    expect(hasQuorum(noVoters, () => true)).toBe(false);
    expect(voteOutcome(noVoters, () => true)).toBe("lost");
    expect(quorumIndex(noVoters, () => 9 as LogIndex)).toBe(0);
  });
});
