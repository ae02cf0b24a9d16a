// Evaluates cluster health and lists its problems. `health`, `status`, the console,
// `/readyz/copies` and the alerts all use this function.

import {
  type DiskStatus,
  diskProblems,
  type JournalProblems,
  journalProblem,
  setAsideNotices,
} from "./disk-health.js";
import { criticalDomain, type Location } from "./failure-domains.js";
import { rangesText } from "./id-ranges.js";
import { type NodeDelays, slowNodeProblems } from "./slow-nodes.js";

/** A snapshot of a cluster's observable state. */
export type HealthInput = {
  /** Why this cluster may not be the intended one. */
  readonly identityProblem?: string | undefined;
  readonly shards: {
    readonly total: number;
    readonly serving: number;
    /** Shards below the replication factor, as capped by the number of nodes. */
    readonly underReplicated: number;
    /** The ids of unavailable and of under-replicated shards; empty if unknown. */
    readonly unserved: readonly number[];
    readonly shortOfCopies: readonly number[];
    /** The ids of the shards whose only other replica is a standby. */
    readonly standbyOnly?: readonly number[];
    /** Shards that refuse in-sync writes, since only one region has their replicas. */
    readonly refusing?: number;
  };
  /** The regions that in-sync writes do not wait for until they have caught up. */
  readonly leftOut?: readonly string[];
  readonly recovering?: readonly RecoveringNamespace[];
  /** Why lost shards have not started empty yet. */
  readonly shardWaits?: readonly string[];
  readonly disks?: readonly DiskStatus[];
  readonly linkProblems?: readonly string[];
  /** Conditions that need attention, but leave the cluster healthy. */
  readonly warnings?: readonly string[];
  /** The cluster's members, and the subset that is unresponsive. */
  readonly members: readonly string[];
  readonly silent: readonly string[];
  readonly locations?: readonly (Location & { readonly id: string })[];
  readonly delays?: readonly NodeDelays[];
  readonly hasLeader: boolean;
  /** The control plane's voters; empty means unknown. */
  readonly voters: readonly string[];
  /** Unresponsive voters, and voters that respond with a different data directory. */
  readonly silentVoters: readonly string[];
  readonly lostVotes: readonly string[];
  /** The configured replication factor; undefined means unknown. */
  readonly copies: number | undefined;
};

/** A namespace that some shards do not fully serve, because they lost all in-sync replicas. */
type RecoveringNamespace = JournalProblems & {
  readonly name: string;
  readonly awaited: readonly string[];
  readonly locksOnly: boolean;
};

export type ClusterHealth = {
  /** Whether all shards are serving and fully replicated, and can tolerate another node failure. */
  readonly isHealthy: boolean;
  /** Whether nothing needs an operator's attention. */
  readonly isFlawless: boolean;
  /** The number of serving shards and all problems, without a trailing period. */
  readonly summary: string;
  /** The individual problems, each without a trailing period. */
  readonly problems: readonly string[];
};

/** A severe problem makes the cluster unhealthy. */
type Problem = { readonly text: string; readonly isSevere: boolean };

const severe = (text: string): Problem => ({ text, isSevere: true });
const notice = (text: string): Problem => ({ text, isSevere: false });

export function healthOf(input: HealthInput): ClusterHealth {
  const { total, serving, unserved } = input.shards;
  const unavailable = serving === 0 ? [] : unserved;
  const servingText = `${serving} of ${total} shards serve${shardList(", not ", unavailable)}`;
  const problems = [
    ...(input.identityProblem ? [severe(input.identityProblem)] : []),
    ...(total === 0 ? [severe("the cluster is not set up yet")] : []),
    ...(input.shardWaits ?? []).map(severe),
    ...(input.recovering ?? []).map(recoveryProblem),
    ...diskProblems(input.disks ?? []).map(severe),
    ...setAsideNotices(input.disks ?? []).map(notice),
    ...replicaProblems(input),
    ...regionProblems(input),
    ...(input.hasLeader ? [] : [severe("no Raft leader, so changes and failovers are blocked")]),
    ...unresponsiveProblems(input),
    ...slowNodeProblems(input.delays ?? []),
    ...voteProblems(input),
    // Another region's failure must not block a rollout in this one.
    ...(input.linkProblems ?? []).map(notice),
    ...warningNotices(input),
  ];
  const texts = problems.map(({ text }) => text);
  const isServing = serving === total;
  return {
    isHealthy: isServing && !problems.some(({ isSevere }) => isSevere),
    isFlawless: isServing && problems.length === 0,
    summary: [servingText, ...texts].join("; "),
    problems: isServing ? texts : [servingText, ...texts],
  };
}

function recoveryProblem({ name, awaited, locksOnly, ...journals }: RecoveringNamespace): Problem {
  const command = `cachectl namespace recover ${name}`;
  if (locksOnly) {
    const wait = "grants no locks until those lost in a failure have expired";
    return notice(`namespace ${name} ${wait}: \`${command} --locks\` ends the wait`);
  }
  if (awaited.length === 0) return severe(`namespace ${name} is being restored from a journal`);
  const problem = journalProblem(name, journals);
  if (problem !== undefined) return severe(problem);
  const fix = `\`${command}\` ends the wait, and may lose writes or all items of those shards`;
  return severe(
    `namespace ${name} is unavailable until it recovers its data from ${awaited.join(", ")}: ` +
      [fix, ...(journals.failures ?? []).slice(0, 1)].join("; "),
  );
}

function regionProblems({ shards, leftOut = [] }: HealthInput): Problem[] {
  if (leftOut.length > 0) {
    const lost = leftOut.join(", ");
    return [
      severe(`writes survive a node failure but not a region failure until ${lost} has caught up`),
    ];
  }
  const { refusing = 0, total } = shards;
  if (refusing === 0) return [];
  const why = "their in-sync replicas are all in one region";
  return [severe(`${refusing} of ${total} shards reject in-sync writes: ${why}`)];
}

function replicaProblems({ shards, members, copies }: HealthInput): Problem[] {
  const { total, underReplicated: lacking, shortOfCopies, standbyOnly = [] } = shards;
  // A single node cannot hold a second replica, which is not a fault of the cluster.
  if (members.length === 1) {
    return lacking === 0 ? [] : [notice("single node, so shards are not replicated")];
  }
  const problems: Problem[] = [];
  if (lacking > 0) {
    const which = lacking === total ? [] : shortOfCopies;
    const verb = lacking === 1 ? "lacks" : "lack";
    problems.push(severe(`${lacking} of ${total} ${verb} a copy${shardList(": ", which)}`));
  }
  if (standbyOnly.length > 0) {
    const [noun, verb] = standbyOnly.length === 1 ? ["shard", "has"] : ["shards", "have"];
    const risk = "a failover there loses the items that change until a backup has caught up";
    problems.push(notice(`${noun} ${rangesText(standbyOnly)} ${verb} only a standby: ${risk}`));
  }
  if (copies !== undefined && copies > members.length && members.length > 0) {
    const requirement = `copies=${copies} needs ${copies} nodes`;
    problems.push(
      notice(`${requirement}; the cluster has ${members.length}, so shards have fewer replicas`),
    );
  }
  return problems;
}

const listedMax = 5;
/** One outage of a database can raise several warnings, which must not hide another. */
const warningsMax = 20;

function warningNotices({ warnings = [] }: HealthInput): Problem[] {
  const omitted = warnings.length - warningsMax;
  const rest = omitted > 0 ? [`${omitted} more in \`cachectl status --output json\``] : [];
  return [...warnings.slice(0, warningsMax), ...rest].map(notice);
}

function unresponsiveProblems({ silent }: HealthInput): Problem[] {
  if (silent.length === 0) return [];
  const more = silent.length > listedMax ? ` and ${silent.length - listedMax} more` : "";
  const verb = silent.length === 1 ? "does" : "do";
  return [severe(`${silent.slice(0, listedMax).join(", ")}${more} ${verb} not answer`)];
}

/**
 * The advice for a cluster whose replaced data directories rule out any election. Voters that only
 * do not respond may return, so they are no reason for a recovery.
 */
export function recoveryAdvice(
  input: Pick<HealthInput, "voters" | "lostVotes" | "hasLeader">,
): string | undefined {
  const { voters, lostVotes, hasLeader } = input;
  if (hasLeader || lostVotes.length === 0 || 2 * lostVotes.length < voters.length) return undefined;
  const intact = voters.filter((id) => !lostVotes.includes(id));
  const source = intact.length === 0 ? "a backup" : `the data directory of ${intact.join(" or ")}`;
  return (
    `no quorum is possible with the new data directories of ${lostVotes.join(", ")}: ` +
    `put the original ones back, or run \`cachectl raft recover\` on ${source}, ` +
    "and keep all old directories, since most items need an export and an import"
  );
}

function voteProblems(input: HealthInput): Problem[] {
  const advice = recoveryAdvice(input);
  if (advice !== undefined) return [severe(advice)];
  const { voters, silentVoters, lostVotes, members } = input;
  const problems: Problem[] = [];
  const majority = Math.floor(voters.length / 2) + 1;
  const missing = new Set([...silentVoters, ...lostVotes]);
  const left = voters.length - missing.size;
  if (missing.size > 0 && voters.length > 0 && left <= majority) {
    const state = `${left} of ${voters.length} voters are available, and the quorum is ${majority}`;
    const next = left < majority ? "the quorum is lost" : "one more failure loses it";
    problems.push(severe(`${state}: ${next} (\`cachectl raft status\`)`));
  } else if (voters.length > 0 && voters.length < 3 && members.length >= 3) {
    const fix = "add voters with `cachectl raft promote`";
    const who = voters.length === 1 ? "is a voter, and losing it" : "are voters, and losing either";
    problems.push(severe(`only ${voters.join(" and ")} ${who} stops the cluster: ${fix}`));
  } else if (voters.length === 2) {
    problems.push(notice("losing either of the two voters stops the cluster: add a third node"));
  }
  const domain = criticalDomain(input.locations ?? [], voters);
  if (domain !== undefined) {
    const share = `${domain.name} has ${domain.votes} of ${voters.length} voters`;
    problems.push(notice(`${share}, so losing it stops the cluster: spread them over three`));
  }
  for (const id of lostVotes) {
    const why = "since its data directory was replaced";
    problems.push(notice(`${id} has no vote, ${why}: ${lostVoteAdvice(id)}`));
  }
  return problems;
}

/** A manual change turns `auto_voters` off, and cannot promote a node that has not joined. */
export function lostVoteAdvice(id: string): string {
  const commands = `\`cachectl raft remove ${id}\`, then \`raft promote ${id}\``;
  return `if it still has none after it has joined, run ${commands}`;
}

function shardList(before: string, shards: readonly number[]): string {
  return shards.length === 0 ? "" : `${before}${rangesText(shards)}`;
}
