// Bootstraps a Raft group whose initial voters know each other only by name (PROTOCOL R10). They
// exchange store ids, and start once all have agreed on one membership. Pure: it takes the peers'
// responses and returns the next action.

import { list, struct, text, union, type ValueOf } from "../../base/schema.js";
import { type NodeId, nodeName } from "../../model/ids.js";
import { type GroupMember, groupMember } from "./membership.js";

/** The bootstrap request of an initial voter. */
export const bootstrapRequest = struct({
  self: groupMember,
  /** The other initial voters that have responded to the sender, with their stores. */
  met: list(groupMember),
});
export type BootstrapRequest = ValueOf<typeof bootstrapRequest>;

/** A node's response to a bootstrap request. */
export const bootstrapStatus = union({
  /** The node has no group yet, and is configured to bootstrap one with these names. */
  new: struct({ self: groupMember, names: list(nodeName) }),
  /** The node has agreed to bootstrap with these voters. The agreement is durable and final. */
  agreed: struct({ voters: list(groupMember) }),
  /** Never sent. It keeps the numbers of the following kinds. */
  unused: struct({}),
  /** The node belongs to this cluster, which lists the requester at the given address, if any. */
  cluster: struct({ id: text(), voters: list(groupMember), address: text() }),
  /** Like `new`, with a promise never to bootstrap with these members, whose disks are lost. */
  anew: struct({ self: groupMember, names: list(nodeName), gone: list(groupMember) }),
  /** The node has irrevocably started with these voters. */
  begun: struct({ self: groupMember, voters: list(groupMember) }),
});
export type BootstrapStatus = ValueOf<typeof bootstrapStatus>;

/** The next bootstrap action. */
export type BootstrapStep =
  /** Persist the agreement to bootstrap with these voters, then call `agreed`. */
  | { readonly kind: "agree"; readonly voters: readonly GroupMember[] }
  /**
   * Disks were lost before the group started. Persist the promise never to bootstrap with them, and
   * the remaining agreement, then call `onPromised`.
   */
  | ({ readonly kind: "give-up" } & BootstrapPromises)
  /** Start the group: all voters have agreed, or one has irrevocably started. */
  | { readonly kind: "begin"; readonly voters: readonly GroupMember[] }
  /** The group exists without this store: remember its voters, and follow. */
  | { readonly kind: "follow"; readonly voters: readonly GroupMember[] }
  /** This node must not take part with its current data. */
  | { readonly kind: "refuse"; readonly reason: string };

/** The other node may have the last copy of the cluster's data. */
const joinOrRecover =
  "use --join if that cluster has a leader; otherwise run `cachectl raft status` there, " +
  "which shows whether it needs `cachectl raft recover`";

/** The number of most recently lost disks to remember. */
const lostDisksMax = 32;

/** The state that an initial voter persists across restarts. */
export type BootstrapPromises = {
  /** The voters that it agreed to. */
  readonly agreed: readonly GroupMember[] | undefined;
  /** Initial voters whose disks are lost. This node never bootstraps with them. */
  readonly gone: readonly GroupMember[];
};

/** One node's view of cluster bootstrap. */
export class ClusterBootstrap {
  readonly #self: GroupMember;
  /** All initial voters, this node included, sorted by name. */
  readonly #names: readonly NodeId[];
  /** The last response of each other initial voter. */
  readonly #statuses = new Map<NodeId, BootstrapStatus>();
  /** The value of `members` when each request was sent. */
  readonly #knownAtRequest = new Map<NodeId, readonly GroupMember[]>();
  /** The peers that each other initial voter has reached. */
  readonly #reachedPeers = new Map<NodeId, readonly GroupMember[]>();
  /** The addresses by which this node is known. */
  readonly #addresses: readonly string[];
  #agreed: readonly GroupMember[] | undefined;
  #lostMembers: readonly GroupMember[];

  constructor(
    self: GroupMember,
    names: readonly NodeId[],
    {
      agreed,
      gone = [],
      addresses = [],
    }: Partial<BootstrapPromises> & { readonly addresses?: readonly string[] } = {},
  ) {
    this.#self = self;
    this.#names = names.toSorted();
    this.#agreed = agreed;
    this.#lostMembers = gone;
    this.#addresses = addresses;
  }

  /** The initial voters to poll. */
  get others(): readonly NodeId[] {
    return this.#names.filter((name) => name !== this.#self.id);
  }

  /** This node's response to others. */
  get status(): BootstrapStatus {
    if (this.#agreed !== undefined) return { kind: "agreed", voters: this.#agreed };
    const status = { self: this.#self, names: this.#names };
    return this.#lostMembers.length === 0
      ? { kind: "new", ...status }
      : { kind: "anew", ...status, gone: this.#lostMembers };
  }

  /** Initial voters whose disks are lost. */
  get gone(): readonly GroupMember[] {
    return this.#lostMembers;
  }

  /** The request that this node sends to the others. */
  get request(): BootstrapRequest {
    const met = this.others.flatMap((name) => {
      const status = undecidedOf(this.#statuses.get(name));
      return status === undefined ? [] : [status.self];
    });
    return { self: this.#self, met };
  }

  /** The members of all lists that any node agreed to, as far as this node knows. */
  get members(): readonly GroupMember[] {
    const lists = [...this.#statuses.values()].map((status) =>
      status.kind === "agreed" ? status.voters : [],
    );
    return [this.#agreed ?? [], ...lists].flat();
  }

  /** Records another initial voter's request. */
  onRequest(from: NodeId, request: BootstrapRequest): void {
    this.#reachedPeers.set(from, request.met);
  }

  /**
   * Records another node's response, replacing its earlier one.
   * @param knownMembers the value of `members` when the request was sent, since a response may be
   * late
   */
  receive(from: NodeId, status: BootstrapStatus, knownMembers: readonly GroupMember[] = []): void {
    this.#statuses.set(from, status);
    this.#knownAtRequest.set(from, knownMembers);
  }

  /**
   * Records that a node did not respond. Its store may have changed since, but an agreement stays
   * valid.
   */
  onTimeout(from: NodeId): void {
    if (undecidedOf(this.#statuses.get(from)) !== undefined) this.#statuses.delete(from);
  }

  /** Call this once the agreed voters are durable. */
  onAgreed(voters: readonly GroupMember[]): void {
    this.#agreed = voters;
  }

  /** Call this once the promise never to bootstrap with these members is durable. */
  onPromised({ agreed, gone }: BootstrapPromises): void {
    this.#agreed = agreed;
    this.#lostMembers = gone;
  }

  /** Whether this node has agreed to bootstrap with `other`. */
  hasAgreedWith(other: GroupMember): boolean {
    return this.#agreed !== undefined && includesMember(this.#agreed, other);
  }

  /** The next step, or undefined to wait. */
  next(): BootstrapStep | undefined {
    const statuses = this.others.map((name) => this.#statuses.get(name));
    const existing = this.#joinExistingGroup(statuses);
    if (existing !== undefined) return existing;
    const started = this.#startedVoters(statuses);
    if (started !== undefined) {
      return {
        kind: sameMembers(started, this.#agreed ?? []) ? "begin" : "agree",
        voters: started,
      };
    }
    const lost = this.#newlyLost(statuses);
    if (lost.length > 0) {
      const gone = [...this.#lostMembers, ...lost].slice(-lostDisksMax);
      // ⚑ lost-initial-voter-is-abandoned
      const hasLostVoter = this.#agreed?.some((one) => includesMember(gone, one)) === true;
      return { kind: "give-up", agreed: hasLostVoter ? undefined : this.#agreed, gone };
    }
    if (this.#agreed === undefined) {
      const voters = this.#proposal(statuses);
      return voters && { kind: "agree", voters };
    }
    const voters = this.#agreed;
    // ⚑ begins-when-all-agreed
    const haveAgreed = statuses.every(
      (status) => status?.kind === "agreed" && sameMembers(status.voters, voters),
    );
    return haveAgreed ? { kind: "begin", voters } : undefined;
  }

  /** Describes what bootstrap is waiting for, for operators. */
  describeWait(): string {
    const missing = this.others.flatMap((name) => this.#waitReason(name) ?? []);
    return missing.length === 0 ? "the others to agree" : missing.join("; ");
  }

  /** The voter list with which another node has started, and which should include this node. */
  #startedVoters(
    statuses: readonly (BootstrapStatus | undefined)[],
  ): readonly GroupMember[] | undefined {
    for (const status of statuses) {
      if (status?.kind !== "begun" || !includesMember(status.voters, this.#self)) continue;
      // A bootstrap started by a node that has since lost its disk may already have been abandoned.
      // ⚑ lost-bootstrap-is-not-counted
      if (!includesMember(this.#lostMembers, status.self)) return status.voters;
    }
    return undefined;
  }

  /**
   * Disks that were lost before their group started, detected because their nodes report other
   * store ids. A node that learns of them promises never to bootstrap with them; all must have done
   * so before another list is chosen.
   */
  #newlyLost(statuses: readonly (BootstrapStatus | undefined)[]): readonly GroupMember[] {
    const isLost = (member: GroupMember): boolean => {
      const status = undecidedOf(this.#statuses.get(member.id));
      if (status === undefined || status.self.storeId === member.storeId) return false;
      // ⚑ late-response-shows-no-loss
      return includesMember(this.#knownAtRequest.get(member.id) ?? [], member);
    };
    const lost = this.members.filter(isLost);
    const reportedGone = statuses.flatMap((status) => undecidedOf(status)?.gone ?? []);
    const newlyLost: GroupMember[] = [];
    for (const one of [...lost, ...reportedGone]) {
      if (
        !includesMember(this.#lostMembers, one) &&
        !includesMember(newlyLost, one) &&
        !includesMember([this.#self], one)
      )
        newlyLost.push(one);
    }
    return newlyLost;
  }

  /** Handles an existing group, which this node either agreed to or is not a member of. */
  #joinExistingGroup(
    statuses: readonly (BootstrapStatus | undefined)[],
  ): BootstrapStep | undefined {
    const members = statuses.filter((status) => status?.kind === "cluster");
    const own = members.find(({ voters }) => includesMember(voters, this.#self));
    if (own !== undefined) return this.#rejoin(own.voters);
    for (const { voters, id } of members) {
      const isMember = (status: (typeof members)[number]): boolean =>
        status.id === id && this.#isExpectedAt(status.address);
      const count = members.filter(isMember).length;
      // One machine with an old data directory must not draw the others into its cluster.
      // ⚑ follows-a-majority
      if (2 * count > this.#names.length || count === this.others.length) {
        return { kind: "follow", voters };
      }
    }
    return undefined;
  }

  /** Whether a cluster's registered address refers to this node, not to another with its id. */
  #isExpectedAt(address: string): boolean {
    // ⚑ follows-where-it-is-expected
    return this.#addresses.includes(address);
  }

  #rejoin(current: readonly GroupMember[]): BootstrapStep {
    // This node abandoned a list that others had started with, and has not joined them yet.
    const voters = this.#agreed ?? (this.#lostMembers.length > 0 ? current : undefined);
    // ⚑ forgotten-agreement
    if (voters !== undefined) return { kind: "begin", voters };
    const reason = "its data directory lacks acknowledged entries and may be an older copy";
    return { kind: "refuse", reason: `${reason}; keep it, and start with a new one` };
  }

  /**
   * The voters that another node agreed to, if this one is among them. The first by name proposes.
   */
  #proposal(
    statuses: readonly (BootstrapStatus | undefined)[],
  ): readonly GroupMember[] | undefined {
    const agreed = statuses.find((status) => status?.kind === "agreed");
    if (agreed !== undefined) {
      const hasLostVoter = agreed.voters.some((one) => includesMember(this.#lostMembers, one));
      // ⚑ agrees-for-its-own-store
      return includesMember(agreed.voters, this.#self) && !hasLostVoter ? agreed.voters : undefined;
    }
    if (this.#names[0] !== this.#self.id) return undefined;
    const voters = [this.#self];
    for (const status of statuses.map(undecidedOf)) {
      // ⚑ bootstrap-needs-all-voters
      if (status === undefined || !this.#isConfiguredWith(status.names)) return undefined;
      // ⚑ given-up-by-all
      if (!this.#lostMembers.every((one) => includesMember(status.gone, one))) return undefined;
      if (includesMember(status.gone, this.#self)) return undefined;
      voters.push(status.self);
    }
    // ⚑ initial-voters-have-connected
    return this.others.every((name) => this.#hasReached(name, voters)) ? voters : undefined;
  }

  /**
   * Whether another initial voter has reached all voters itself: it may have been given other
   * addresses.
   */
  #hasReached(name: NodeId, voters: readonly GroupMember[]): boolean {
    const met = this.#reachedPeers.get(name);
    return met !== undefined && voters.every((one) => one.id === name || includesMember(met, one));
  }

  #isConfiguredWith(names: readonly NodeId[]): boolean {
    return names.join() === this.#names.join();
  }

  #waitReason(name: NodeId): string | undefined {
    const status = this.#statuses.get(name);
    if (status === undefined) return name;
    if (status.kind === "cluster" && !includesMember(status.voters, this.#self)) {
      const { id } = this.#self;
      const elsewhere =
        status.address === "" ? "" : `, where ${id} is the node at ${status.address}`;
      const isHere = this.#isExpectedAt(status.address);
      return isHere
        ? `${name}, which belongs to a cluster: ${joinOrRecover}`
        : `${name}, which belongs to a cluster${elsewhere}: to add this node there, use --join`;
    }
    const undecided = undecidedOf(status);
    if (undecided !== undefined && !this.#isConfiguredWith(undecided.names)) {
      return `${name}, which is configured with other voters (${undecided.names.join(", ")})`;
    }
    if (undecided !== undefined && includesMember(undecided.gone, this.#self)) {
      return `${name}, which considers this node's data directory lost: start with a new one`;
    }
    if (status.kind === "begun" && !includesMember(status.voters, this.#self)) {
      const remedy = `if no leader is elected, move that of ${name} aside and restart it`;
      return `${name}, which bootstrapped without this data directory: ${remedy}`;
    }
    const undecidedMembers = this.others.flatMap(
      (other) => undecidedOf(this.#statuses.get(other))?.self ?? [],
    );
    const isIsolated = undecided !== undefined && !this.#hasReached(name, undecidedMembers);
    return isIsolated ? `${name}, which cannot reach all other voters yet` : undefined;
  }
}

/** Returns the status only if the voter has not agreed to a membership yet. */
function undecidedOf(status: BootstrapStatus | undefined) {
  if (status?.kind === "anew") return status;
  return status?.kind === "new" ? { ...status, gone: [] as readonly GroupMember[] } : undefined;
}

function includesMember(voters: readonly GroupMember[], member: GroupMember): boolean {
  return voters.some(({ id, storeId }) => id === member.id && storeId === member.storeId);
}

function sameMembers(a: readonly GroupMember[], b: readonly GroupMember[]): boolean {
  return a.length === b.length && a.every((one) => includesMember(b, one));
}
