// Determines the initial voters of a member whose Raft log was never compacted (PROTOCOL R13).
// Releases up to 0.6.0 let flags overwrite the stored list, so it is checked against the log.

import { type GroupMember, isValidVoter } from "../../core/raft/membership.js";
import type { StoredState } from "../../core/raft/ready.js";
import { CacheError } from "../../model/cache-error.js";
import type { NodeId, StoreId } from "../../model/ids.js";
import { type LogIdentity, matchesAny } from "./log-identity.js";

export type InitialVotersInput = {
  readonly storeId: StoreId;
  readonly stored: StoredState;
  readonly log: LogIdentity;
  /** The list of `--voters`, if it has store IDs. */
  readonly explicit: readonly GroupMember[];
  /** The voters that the flags would give a new directory; empty if only names are known. */
  readonly configured: readonly GroupMember[];
  /** The list of `--voters`, if it has no store IDs. */
  readonly names: readonly NodeId[];
};

export type InitialVoters = {
  /**
   * Empty if unknown. The node then follows a leader, but neither campaigns nor compacts its log.
   */
  readonly voters: readonly GroupMember[];
  readonly mustStore?: boolean;
  readonly warning?: string;
};

const forkRemedy =
  "if the other voters have a leader, move this directory aside and start the node with a new " +
  "one and --join; if no intact majority remains, use `cachectl raft recover`";

/**
 * @throws {CacheError} CORRUPT when the log has forked; INVALID_ARGUMENT when neither the directory
 * nor the flags have the voters
 */
export function initialVotersOf(input: InitialVotersInput): InitialVoters {
  const { stored, log, explicit, configured, storeId } = input;
  const [change] = log.changes;
  if (change !== undefined) return votersBeforeChange(input, change);
  const fitsLog = (list: readonly GroupMember[]): boolean =>
    list.length > 0 && log.initialVoters.every((one) => matchesAny(list, one));
  const voters = stored.snapshot?.meta.membership.voters;
  if (voters === undefined) {
    if (fitsLog(configured)) return { voters: configured, mustStore: true };
    const problem = "the data directory has a Raft log but no initial membership";
    throw new CacheError("INVALID_ARGUMENT", `${problem}; ${repairAdvice(input)}`);
  }
  // A joining node stores the voters of that time, and may not have received their entry yet.
  const isJoining = ![...voters, ...log.initialVoters].some((one) => one.storeId === storeId);
  // ⚑ overwritten-voters-are-not-used
  if (!fitsLog(voters) && !isJoining) {
    if (fitsLog(explicit)) return { voters: explicit, mustStore: true };
    return { voters: [], warning: overwrittenWarning(input, voters) };
  }
  if (correctsStoreIds(explicit, voters, log)) return { voters: explicit, mustStore: true };
  // ⚑ member-keeps-its-voters
  return { voters };
}

/** The first membership entry shows which voters its leader started from. */
function votersBeforeChange(
  { log, storeId }: InitialVotersInput,
  change: LogIdentity["changes"][number],
): InitialVoters {
  const voters = change.votersOutgoing ?? change.voters;
  // Overwriting the list took a restart, and so a new term.
  const expected = log.initialVoters.filter(({ term }) => term < change.term);
  const hasMajority = (list: readonly GroupMember[]): boolean =>
    2 * expected.filter((one) => matchesAny(list, one)).length > expected.length;
  // Only a node that has this log is promoted. If most initial voters were, no other log lives on.
  const isShared = hasMajority(voters) || log.changes.some((one) => hasMajority(one.voters));
  if (expected.length === 0 || isShared) return { voters };
  const cause = `${namesOf(voters)} led the cluster without a majority of ${namesOf(expected)}`;
  // ⚑ forked-log-is-refused
  if (voters.some((one) => one.storeId === storeId)) {
    throw new CacheError("CORRUPT", `the Raft log has forked: ${cause}; ${forkRemedy}`);
  }
  const check = "compare the nodes with `cachectl raft status`";
  return { voters, warning: `the Raft log may have forked: ${cause}; ${check}` };
}

/**
 * Whether the list only replaces mistyped store IDs by registered ones. A store that has registered
 * may have voted, so another one never takes its place (R9).
 */
function correctsStoreIds(
  list: readonly GroupMember[],
  stored: readonly GroupMember[],
  { registered }: LogIdentity,
): boolean {
  const isRegistered = (one: GroupMember): boolean =>
    registered.some(({ id, storeId }) => id === one.id && storeId === one.storeId);
  const changed = list.filter((one) => !isValidVoter({ voters: stored, learners: [] }, one));
  const isCorrection = (one: GroupMember): boolean =>
    isRegistered(one) && stored.some((old) => old.id === one.id && !isRegistered(old));
  return list.length === stored.length && changed.length > 0 && changed.every(isCorrection);
}

function overwrittenWarning(input: InitialVotersInput, voters: readonly GroupMember[]): string {
  const { hardState, entries } = input.stored;
  const problem =
    `an earlier start overwrote the Raft voters in the data directory with ${namesOf(voters)}, ` +
    "so this node cannot become the leader";
  const mayHaveLed =
    entries.at(-1)?.term === hardState.term &&
    voters.some(({ id, storeId }) => storeId === input.storeId && id === hardState.votedFor);
  const repair = repairAdvice(input);
  return mayHaveLed
    ? `${problem}. Its log may have forked: ${forkRemedy}. If it never led alone, ${repair}`
    : `${problem}; ${repair}`;
}

/** Only the operator knows of a voter that never registered, so the repair is not automatic. */
function repairAdvice({ log, names }: InitialVotersInput): string {
  const known = log.initialVoters.map(({ id, storeId }) => {
    return `${id}=${storeId}@${log.registered.findLast((one) => one.id === id)?.address}`;
  });
  const unknown = names
    .filter((name) => !log.registered.some(({ id }) => id === name))
    .map((name) => `${name}=STOREID@HOST:PORT`);
  const list = [...known, ...unknown].join(",") || "ID=STOREID@HOST:PORT,…";
  return `start it once with the original --voters, adding any missing here: --voters ${list}`;
}

function namesOf(members: readonly GroupMember[]): string {
  return members.map(({ id }) => id).join(", ");
}
