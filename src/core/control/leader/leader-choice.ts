// Chooses the preferred Raft leader (PROTOCOL §13). A node that cannot reach the leader gets no
// lease, so the leader should be in the home region and connected to as many shards as possible.

import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import type { NodeId } from "../../../model/ids.js";
import { type Member, memberText, type Shard } from "../../../model/shard-map.js";
import type { IndirectProbe } from "./indirect-probe.js";
import type { LeaderView, RosterEntry } from "./roster.js";

/** The voters and their leader. */
export type Voters = {
  readonly self: NodeId;
  readonly ids: readonly NodeId[];
  /** Those that have registered with another store, and so can neither vote nor lead. */
  readonly lost?: readonly NodeId[];
};

/** How long the home region must have had a better leader before that one takes over. */
const cooldownMs: Duration = 3000;
/** The retry delay after a failed transfer. */
const retryDelayMs: Duration = 5000;
/**
 * The number of rounds in which another voter must have better connectivity, since a single
 * response may be lost.
 */
const roundsMin = 2;

/** A voter's connectivity, compared lexicographically. */
type Connectivity = readonly [shards: number, homeNodes: number, isHome: number];

type Candidate = { readonly node: NodeId; readonly since: Instant; rounds: number };

/** Chooses the preferred leader during one leader term. */
export class LeaderChoice {
  #candidate: Candidate | undefined;
  #triedAt: Instant = distantPast;

  /** Whether another voter may be a better leader although every shard is served. */
  isRemote({ state, roster }: LeaderView, { self, ids }: Voters): boolean {
    const { home } = state.settings;
    if (home === "" || ids.length < 2 || state.nodes.get(self)?.region === home) return false;
    return roster.all.some(({ record, live }) => {
      const isHome = record.region === home && record.state !== "GONE";
      return isHome && (!live || ids.includes(record.id));
    });
  }

  /**
   * The voter that should take over as leader; undefined means none, or not yet. Call this once
   * after each round of `probe`.
   */
  chooseSuccessor(
    cluster: LeaderView,
    probe: IndirectProbe,
    { self, ids, lost = [] }: Voters,
  ): NodeId | undefined {
    const { roster, time } = cluster;
    const voters = roster.all.filter(({ record }) => ids.includes(record.id));
    const scoreOf = (entry: RosterEntry) => reach(entry, voters, cluster, probe);
    const leader = voters.find(({ record }) => record.id === self);
    const own = leader && scoreOf(leader);
    const [best] = voters
      .filter(({ record }) => !lost.includes(record.id))
      .filter(({ live, record, heartbeat }) => {
        return live && record.state === "ACTIVE" && heartbeat?.leaving === false;
      })
      .flatMap((entry) => {
        const reach = scoreOf(entry);
        return reach === undefined ? [] : [{ node: entry.record.id, reach }];
      })
      .sort((a, b) => compare(b.reach, a.reach));
    if (own === undefined || best === undefined || compare(best.reach, own) <= 0) {
      this.#candidate = undefined;
      return undefined;
    }
    const { node } = best;
    if (this.#candidate?.node !== node) this.#candidate = { node, since: time.now, rounds: 0 };
    this.#candidate.rounds++;
    const { rounds, since } = this.#candidate;
    // The leader cannot reach part of the cluster, so the transfer must not wait.
    const isUrgent = best.reach[0] > own[0] || best.reach[1] > own[1];
    const isStable = isUrgent ? rounds >= roundsMin : time.hasPassed(after(since, cooldownMs));
    // ⚑ lead-where-replicas-are
    if (!isStable || !time.hasPassed(after(this.#triedAt, retryDelayMs))) return undefined;
    this.#triedAt = time.now;
    return node;
  }
}

/** Returns undefined if the voter has not reported, or cannot reach a majority. */
function reach(
  { member, record }: RosterEntry,
  voters: readonly RosterEntry[],
  { state, roster }: LeaderView,
  probe: IndirectProbe,
): Connectivity | undefined {
  const reachable = probe.reachableFrom(member);
  if (reachable === undefined) return undefined;
  const reaches = (one: Member): boolean => reachable.has(memberText(one));
  const majority = Math.floor(voters.length / 2) + 1;
  if (voters.filter((one) => reaches(one.member)).length < majority) return undefined;
  const { home } = state.settings;
  const isServable = ({ inSync }: Shard): boolean => inSync.some(reaches);
  const homeNodes = roster.all.filter((one) => home !== "" && one.record.region === home);
  return [
    state.shards.filter(isServable).length,
    homeNodes.filter((one) => reaches(one.member)).length,
    Number(home !== "" && record.region === home),
  ];
}

function compare(a: Connectivity, b: Connectivity): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}
