// Decides how a node starts, from its data directory and its flags (PROTOCOL R13). A directory with
// a Raft entry or snapshot belongs to a member, whose ID and voters no flag changes. The decision
// is pure, so a refused start writes nothing, and the simulator makes it too.

import type { BootstrapPromises } from "../../core/raft/bootstrap.js";
import { allMembers, type GroupMember, isValidVoter } from "../../core/raft/membership.js";
import { initialHardState, type StoredState } from "../../core/raft/ready.js";
import { encodeHardState } from "../../core/raft/record-codec.js";
import { recover } from "../../core/raft/recovery.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { type ClusterId, isRecovered, type NodeId, type StoreId } from "../../model/ids.js";
import type { StoreBatch, StoredLog } from "../../ports/log-store.js";
import { initialBatch } from "./initial-batches.js";
import { initialVotersOf } from "./initial-voters.js";
import { type LogIdentity, logIdentityOf } from "./log-identity.js";

export type DataDirectory = { readonly storeId: StoreId; readonly stored: StoredLog };

export type StartFlags = {
  readonly id: NodeId;
  /** `--voters` with store IDs. */
  readonly voters: readonly GroupMember[];
  /** `--voters` without store IDs. */
  readonly founders: readonly NodeId[];
  /** Present if the node is to join a cluster: its voters, or none while they are unknown. */
  readonly join?: readonly GroupMember[] | undefined;
};

export type NodeStart = {
  /** A `recovered` directory comes from `raft recover`, and is still its cluster's only member. */
  readonly kind: "new" | "member" | "recovered";
  readonly self: GroupMember;
  readonly clusterId?: ClusterId | undefined;
  readonly stored: StoredState;
  /** Present while the node has yet to agree on a group with the other initial voters. */
  readonly bootstrap?: BootstrapPromises | undefined;
  /** The names of the initial voters. Once the log is compacted, only the flags have them. */
  readonly initialVoters: readonly NodeId[];
  /** Whether neither `--voters` nor `--join` was given. */
  readonly isStandalone: boolean;
  /** To be written before anything else. */
  readonly writes: readonly StoreBatch[];
  readonly warnings: readonly string[];
};

type Decision = Omit<NodeStart, "isStandalone">;

/**
 * @throws {CacheError} CORRUPT when the stored log must not be used; INVALID_ARGUMENT when the
 * flags contradict the directory
 */
export function decideStart(directory: DataDirectory, flags: StartFlags): NodeStart {
  const recovery = recover(directory.stored, { voters: [], learners: [] });
  if (!recovery.ok) {
    const at = recovery.index === 0 ? "" : ` at index ${recovery.index}`;
    const message = `the Raft log of ${flags.id} is damaged${at}: ${recovery.detail}`;
    throw new CacheError("CORRUPT", message);
  }
  const { stored, droppedFrom } = recovery;
  const isMember = stored.entries.length > 0 || isCompacted(stored);
  const decision = isMember
    ? resumeMember(directory, stored, flags)
    : startNew({ id: flags.id, storeId: directory.storeId }, stored, flags);
  const tornWrite = droppedFrom === undefined ? [] : [{ entries: [], truncateFrom: droppedFrom }];
  const writes = [...tornWrite, ...decision.writes];
  return { ...decision, writes, isStandalone: isStandalone(flags) };
}

function resumeMember(directory: DataDirectory, stored: StoredState, flags: StartFlags): Decision {
  const { storeId } = directory;
  const log = logIdentityOf(stored);
  const { clusterId, membership } = log;
  const members = [...(membership ? allMembers(membership) : log.registered)];
  // An overwritten list of voters can make any node look like the only one.
  if (log.changes.length === 0) members.push(...log.initialVoters);
  const isOnlyNode = members.every((one) => one.storeId === storeId);
  const self = { id: memberIdOf(directory, log, { given: flags.id, isOnlyNode }), storeId };
  const kind = isOnlyNode && isRecovered(clusterId ?? "") ? "recovered" : "member";
  const warnings = isOnlyNode ? singleNodeWarnings(self.id, flags) : [];
  const common = { kind, self, clusterId } as const;
  const configured = configuredVoters(self, flags);
  if (isCompacted(stored)) {
    const initialVoters = [...flags.founders, ...idsOf(configured)];
    return { ...common, stored, initialVoters, writes: [], warnings };
  }
  const given = { explicit: flags.voters, names: flags.founders, configured };
  const { voters, mustStore, warning } = initialVotersOf({ storeId, stored, log, ...given });
  return {
    ...common,
    stored: withVoters(stored, voters),
    initialVoters: idsOf(voters),
    writes: mustStore ? [initialBatch(voters, directory.stored.hardState)] : [],
    warnings: warning === undefined ? warnings : [...warnings, warning],
  };
}

/** The ID under which a member runs. @throws {CacheError} when the given one is another node's */
function memberIdOf(
  { storeId, stored: { nodeId } }: DataDirectory,
  { registered, membership }: LogIdentity,
  { given, isOnlyNode }: { readonly given: NodeId; readonly isOnlyNode: boolean },
): NodeId {
  const ownIds = (members: readonly GroupMember[] = []): NodeId[] =>
    idsOf(members.filter((one) => one.storeId === storeId));
  const asVoter = ownIds(membership?.voters);
  const asRegistered = ownIds(registered);
  // Under any other name, nobody could be elected.
  if (isOnlyNode) return asVoter[0] ?? nodeId ?? asRegistered.at(-1) ?? given;
  // Earlier releases let a store register under several IDs. The one with a vote stays valid.
  const withVote = asVoter.filter((id) => asRegistered.includes(id));
  const known = nodeId === undefined ? [...withVote, ...asRegistered] : [nodeId, ...withVote];
  const accepted = known.length > 0 ? known : asVoter;
  // ⚑ member-keeps-its-id
  if (accepted.length === 0 || accepted.includes(given)) return given;
  throw invalid(
    `the data directory belongs to node ${accepted[0]}, not to ${given}; ` +
      `start it with --id ${accepted[0]}, or give ${given} its own --data`,
  );
}

function singleNodeWarnings(id: NodeId, flags: StartFlags): string[] {
  const warnings: string[] = [];
  if (id !== flags.id) {
    warnings.push(
      `--id ${flags.id} is ignored: the data directory belongs to node ${id}; ` +
        "to rename a cluster's only node, use `cachectl raft recover`",
    );
  }
  const listed = [...flags.founders, ...idsOf(flags.voters)];
  const others = listed.filter((one) => one !== id && one !== flags.id);
  if (others.length > 0) {
    warnings.push(
      `--voters is ignored: ${id} already has a cluster; ` +
        `to add ${others.join(", ")} to it, use --join there`,
    );
  }
  return warnings;
}

/** A directory without entries follows the flags, so that a first mistake can be corrected. */
function startNew(self: GroupMember, stored: StoredState, flags: StartFlags): Decision {
  const common = { kind: "new", self, writes: [], warnings: [] } as const;
  const membership = stored.snapshot?.meta.membership ?? { voters: [], learners: [] };
  const { voters: agreed, learners: gone } = membership;
  const hasAgreement = agreed.some(({ id, storeId }) => id !== self.id && storeId !== self.storeId);
  // ⚑ agreement-outlasts-flags
  const keepsAgreement = hasAgreement && isStandalone(flags);
  const voters = keepsAgreement ? [] : configuredVoters(self, flags);
  if (voters.length > 0) {
    const isStored =
      agreed.length === voters.length && voters.every((one) => isValidVoter(membership, one));
    const writes = isStored ? [] : [initialBatch(voters, encodeHardState(stored.hardState))];
    return { ...common, stored: withVoters(stored, voters), initialVoters: idsOf(voters), writes };
  }
  const initialVoters = keepsAgreement ? idsOf(agreed) : flags.founders;
  if (agreed.length > 0 && !hasAgreement) {
    // The node was about to found a cluster alone, which no other node relies on.
    const empty = withVoters({ ...stored, hardState: initialHardState }, []);
    const bootstrap = { agreed: undefined, gone };
    return { ...common, stored: empty, initialVoters, bootstrap, writes: [initialBatch([])] };
  }
  const warning =
    `the data directory was set up for a cluster of ${initialVoters.join(", ")}; ` +
    "give its --voters or --join again, or use another --data for a single node";
  const decision = { ...common, initialVoters, warnings: keepsAgreement ? [warning] : [] };
  // A node that has voted was part of a group, so the group exists.
  if (stored.hardState.term > 0 || (hasAgreement && !isValidVoter(membership, self))) {
    return { ...decision, stored: withVoters(stored, agreed) };
  }
  // The Raft core gets no members until the group starts, or it would campaign.
  const bootstrap = { agreed: hasAgreement ? agreed : undefined, gone };
  return { ...decision, stored: withVoters(stored, []), bootstrap };
}

/** The voters according to the flags; empty if they give only names or addresses. */
function configuredVoters(self: GroupMember, flags: StartFlags): readonly GroupMember[] {
  return isStandalone(flags) ? [self] : (flags.join ?? flags.voters);
}

function isStandalone({ voters, founders, join }: StartFlags): boolean {
  return join === undefined && voters.length + founders.length === 0;
}

function isCompacted({ snapshot }: StoredState): boolean {
  return snapshot !== undefined && snapshot.meta.lastIndex > 0;
}

function withVoters(stored: StoredState, voters: readonly GroupMember[]): StoredState {
  return { ...stored, snapshot: undefined, bootstrap: { voters, learners: [] } };
}

function idsOf(members: readonly GroupMember[]): NodeId[] {
  return members.map(({ id }) => id);
}
