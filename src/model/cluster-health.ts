// Evaluates cluster health and lists its problems. `health`, `status`, the console,
// `/readyz/copies` and the alerts all use this function.

import {
  type DiskStatus,
  diskProblems,
  type JournalProblems,
  journalProblem,
  setAsideRemarks,
} from "./disk-health.js";
import { decisiveDomain, type Location } from "./failure-domains.js";
import { rangesText } from "./id-ranges.js";
import { type NodeDelays, slowNodeProblems } from "./slow-nodes.js";

/** What can be seen of a cluster at one moment. */
export type HealthFacts = {
  readonly shards: {
    readonly total: number;
    readonly serving: number;
    /** Shards with fewer copies than are wanted and the nodes could hold. */
    readonly underReplicated: number;
    /** The ids of those that do not serve, and of those that lack a copy; empty = not known. */
    readonly unserved: readonly number[];
    readonly shortOfCopies: readonly number[];
    /** Shards that refuse in-sync writes, since only one region has their copies. */
    readonly refusing?: number;
  };
  /** The regions that in-sync writes do without until they have caught up. */
  readonly leftOut?: readonly string[];
  readonly recovering?: readonly Recovering[];
  readonly disks?: readonly DiskStatus[];
  readonly linkProblems?: readonly string[];
  /** The nodes that belong to the cluster, and those of them that do not answer. */
  readonly members: readonly string[];
  readonly silent: readonly string[];
  readonly locations?: readonly (Location & { readonly id: string })[];
  readonly delays?: readonly NodeDelays[];
  readonly hasLeader: boolean;
  /** Who votes in the control plane; empty = not known. */
  readonly voters: readonly string[];
  /** Voters that do not answer, and those that answer with another data directory. */
  readonly silentVoters: readonly string[];
  readonly lostVotes: readonly string[];
  /** The copies that the cluster is told to keep; undefined = not known. */
  readonly copies: number | undefined;
};

/** A namespace that some shards do not fully serve, because they lost all in-sync replicas. */
type Recovering = JournalProblems & {
  readonly name: string;
  readonly awaited: readonly string[];
  readonly locksOnly: boolean;
};

export type ClusterHealth = {
  /** Whether all shards serve with their copies, and the next loss of a node is no outage. */
  readonly isHealthy: boolean;
  /** Whether there is nothing that an operator should look at. */
  readonly isFlawless: boolean;
  /** How many shards serve, and all problems. Without a full stop. */
  readonly summary: string;
  /** The problems alone, each without a full stop. */
  readonly problems: readonly string[];
};

/** A grave problem makes the cluster unhealthy. */
type Problem = { readonly text: string; readonly isGrave: boolean };

const grave = (text: string): Problem => ({ text, isGrave: true });
const remark = (text: string): Problem => ({ text, isGrave: false });

export function healthOf(facts: HealthFacts): ClusterHealth {
  const { total, serving, unserved } = facts.shards;
  const idle = serving === 0 ? [] : unserved;
  const serve = `${serving} of ${total} shards serve${named(", not ", idle)}`;
  const problems = [
    ...(total === 0 ? [grave("the cluster is not set up yet")] : []),
    ...(facts.recovering ?? []).map(recoveryProblem),
    ...diskProblems(facts.disks ?? []).map(grave),
    ...setAsideRemarks(facts.disks ?? []).map(remark),
    ...copyProblems(facts),
    ...regionProblems(facts),
    ...(facts.hasLeader ? [] : [grave("no Raft leader, so changes and failovers are blocked")]),
    ...silence(facts),
    ...slowNodeProblems(facts.delays ?? []),
    ...voteProblems(facts),
    // Another region's failure must not block a rollout in this one.
    ...(facts.linkProblems ?? []).map(remark),
  ];
  const texts = problems.map(({ text }) => text);
  const isServing = serving === total;
  return {
    isHealthy: isServing && !problems.some(({ isGrave }) => isGrave),
    isFlawless: isServing && problems.length === 0,
    summary: [serve, ...texts].join("; "),
    problems: isServing ? texts : [serve, ...texts],
  };
}

function recoveryProblem({ name, awaited, locksOnly, ...journals }: Recovering): Problem {
  const command = `cachectl namespace recover ${name}`;
  if (locksOnly) {
    const wait = "grants no locks until those lost in a failure have expired";
    return remark(`namespace ${name} ${wait}: \`${command} --locks\` ends the wait`);
  }
  if (awaited.length === 0) return grave(`namespace ${name} is being restored from a journal`);
  const problem = journalProblem(name, journals);
  if (problem !== undefined) return grave(problem);
  const cure = `\`${command}\` ends the wait, and may lose writes`;
  return grave(
    `namespace ${name} is unavailable until it recovers its data from ${awaited.join(", ")}: ` +
      [cure, ...(journals.failures ?? []).slice(0, 1)].join("; "),
  );
}

function regionProblems({ shards, leftOut = [] }: HealthFacts): Problem[] {
  if (leftOut.length > 0) {
    const lost = leftOut.join(", ");
    return [
      grave(`writes survive a node failure but not a region failure until ${lost} has caught up`),
    ];
  }
  const { refusing = 0, total } = shards;
  if (refusing === 0) return [];
  const why = "their in-sync replicas are all in one region";
  return [grave(`${refusing} of ${total} shards reject deletes and in-sync writes: ${why}`)];
}

function copyProblems({ shards, members, copies }: HealthFacts): Problem[] {
  const { total, underReplicated: lacking, shortOfCopies } = shards;
  // One node can hold no second copy. More is no fault of the cluster.
  if (members.length === 1) {
    return lacking === 0 ? [] : [remark("single node, so shards are not replicated")];
  }
  const problems: Problem[] = [];
  if (lacking > 0) {
    const which = lacking === total ? [] : shortOfCopies;
    const verb = lacking === 1 ? "lacks" : "lack";
    problems.push(grave(`${lacking} of ${total} ${verb} a copy${named(": ", which)}`));
  }
  if (copies !== undefined && copies > members.length && members.length > 0) {
    const wish = `copies=${copies} needs ${copies} nodes`;
    problems.push(
      remark(`${wish}; the cluster has ${members.length}, so shards have fewer replicas`),
    );
  }
  return problems;
}

const namedMax = 5;

function silence({ silent }: HealthFacts): Problem[] {
  if (silent.length === 0) return [];
  const more = silent.length > namedMax ? ` and ${silent.length - namedMax} more` : "";
  const verb = silent.length === 1 ? "does" : "do";
  return [grave(`${silent.slice(0, namedMax).join(", ")}${more} ${verb} not answer`)];
}

function voteProblems(facts: HealthFacts): Problem[] {
  const { voters, silentVoters, lostVotes, members } = facts;
  const problems: Problem[] = [];
  const majority = Math.floor(voters.length / 2) + 1;
  const missing = new Set([...silentVoters, ...lostVotes]);
  const left = voters.length - missing.size;
  if (missing.size > 0 && voters.length > 0 && left <= majority) {
    const state = `${left} of ${voters.length} voters are available, and the quorum is ${majority}`;
    const next = left < majority ? "the quorum is lost" : "one more failure loses it";
    problems.push(grave(`${state}: ${next} (\`cachectl raft status\`)`));
  } else if (voters.length > 0 && voters.length < 3 && members.length >= 3) {
    const cure = "add voters with `cachectl raft promote`";
    const who = voters.length === 1 ? "is a voter, and losing it" : "are voters, and losing either";
    problems.push(grave(`only ${voters.join(" and ")} ${who} stops the cluster: ${cure}`));
  } else if (voters.length === 2) {
    problems.push(remark("losing either of the two voters stops the cluster: add a third node"));
  }
  const domain = decisiveDomain(facts.locations ?? [], voters);
  if (domain !== undefined) {
    const share = `${domain.name} has ${domain.votes} of ${voters.length} voters`;
    problems.push(remark(`${share}, so losing it stops the cluster: spread them over three`));
  }
  for (const id of lostVotes) {
    const cure = `\`cachectl raft remove ${id}\`, then \`raft promote ${id}\``;
    const why = "since its data directory was replaced";
    problems.push(remark(`${id} has no vote, ${why}: ${cure}`));
  }
  return problems;
}

function named(before: string, shards: readonly number[]): string {
  return shards.length === 0 ? "" : `${before}${rangesText(shards)}`;
}
