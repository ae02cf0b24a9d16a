// The primary's view of the in-sync set (PROTOCOL §5, the maximal-set rule). A write needs acks
// from every member of both the committed set and any proposed set, and from a joining replica
// before it is proposed.

import { after, type Duration, type Instant } from "../../base/time.js";
import type { Sequence } from "../../model/ids.js";
import {
  departedMembersOf,
  expectationOf,
  hasMember,
  type Member,
  replicasOf,
  type Shard,
  type ShardExpectation,
  sameMember,
  withoutMember,
} from "../../model/shard-map.js";
import type { InSyncProposal } from "./ready.js";

/** A replica whose acks are needed although it has not been proposed yet. */
type Candidate = {
  readonly member: Member;
  /**
   * The last sequence when it became a candidate. Invariant: it is not proposed before it has acked
   * this, because writes up to here may have been acknowledged without it.
   */
  readonly requiredSequence: Sequence;
};

/** A proposal with an unknown outcome: only a newer configVersion resolves it, never a timeout. */
type PendingProposal = {
  readonly expect: ShardExpectation;
  /**
   * The union of all sets proposed at this configVersion. Invariant: it only grows, because any of
   * those proposals may be the one that commits.
   */
  readonly members: Member[];
  readonly sets: (readonly Member[])[];
  repeatAt: Instant;
};

/** A replica that the leader asked to drop. It is not re-added before `until`. */
type Excluded = { readonly member: Member; readonly until: Instant };

export type InSyncView = {
  /** The sequence a replica has acked; `noSequence` means not at this epoch, or not complete. */
  readonly ackedBy: (member: Member) => Sequence;
  /**
   * Whether a replica was unresponsive or stalled for too long, or must be removed to be rebuilt.
   */
  readonly isLagging: (member: Member) => boolean;
  /** False while the shard is being handed over. */
  readonly mayAdd: boolean;
};

/** The in-sync set of one epoch. */
export class InSyncSet {
  readonly #self: Member;
  readonly #repeatMs: Duration;
  /** The newest record applied here. The leader may already have committed a newer one. */
  #shard: Shard;
  /**
   * Invariant: a replica's acks are required before it is proposed. Otherwise it could miss a write
   * that is acknowledged between its catching up and its joining the set.
   */
  #candidates: Candidate[] = [];
  /** Invariant: none of these is a candidate, or it would rejoin as soon as it was removed. */
  #excluded: readonly Excluded[] = [];
  /**
   * Invariant: only a newer configVersion clears it. A proposal that timed out may still commit,
   * until the version that it expects has passed.
   */
  #unresolved: PendingProposal | undefined;
  /**
   * The members whose acks a write needs. Invariant: they include every backup that a failover
   * could promote, so the successor has each acknowledged in-sync write (I10). This is a cache:
   * every change to `#shard`, `#candidates` or `#unresolved` must reset it to undefined.
   */
  #required: readonly Member[] | undefined;

  constructor(self: Member, shard: Shard, repeatMs: Duration) {
    this.#self = self;
    this.#shard = shard;
    this.#repeatMs = repeatMs;
  }

  get committed(): readonly Member[] {
    return this.#shard.inSync;
  }

  /** The committed members that the leader has not asked to remove. */
  get staying(): readonly Member[] {
    return this.committed.filter((member) => !this.#isExcluded(member));
  }

  /** Every in-sync set that may currently be committed. */
  get possibleSets(): readonly (readonly Member[])[] {
    return this.#unresolved === undefined
      ? [this.committed]
      : [this.committed, ...this.#unresolved.sets];
  }

  /** The size of the smallest possible in-sync set. */
  get minCount(): number {
    let min = this.committed.length;
    if (this.#unresolved === undefined) return min;
    for (const { length } of this.#unresolved.sets) min = Math.min(min, length);
    return min;
  }

  /** Whether a proposal's outcome is unknown. */
  get hasProposal(): boolean {
    return this.#unresolved !== undefined;
  }

  /** Whether no change to the set is pending. */
  get isSettled(): boolean {
    return (
      !this.hasProposal && this.#candidates.length + departedMembersOf(this.#shard).length === 0
    );
  }

  /** Applies the shard's newer record, which resolves proposals under older ones. */
  configure(shard: Shard): void {
    this.#shard = shard;
    this.#required = undefined;
    const { configVersion } = shard;
    if (this.#unresolved && configVersion > this.#unresolved.expect.configVersion) {
      this.#unresolved = undefined;
    }
    this.#candidates = this.#candidates.filter(({ member }) => !hasMember(shard.inSync, member));
    // A replica that has since been dropped may rejoin, and must not be excluded then.
    const replicas = replicasOf(shard);
    this.#excluded = this.#excluded.filter(({ member }) => hasMember(replicas, member));
  }

  /** Whether no backup's ack is required. */
  get hasNoBackups(): boolean {
    return (this.#required ?? this.#computeRequired()).length === 0;
  }

  /** Whether this member's ack is required. */
  requiresAck(member: Member): boolean {
    return this.mayBePromoted(member) || this.isCandidate(member);
  }

  /**
   * Whether the member is in a set that is or may yet be committed, so that it must keep its data.
   */
  mayBePromoted(member: Member): boolean {
    return hasMember(this.committed, member) || hasMember(this.#proposed(), member);
  }

  /** Whether the replica's acks are required although it has not been proposed yet. */
  isCandidate(member: Member): boolean {
    for (const one of this.#candidates) if (sameMember(one.member, member)) return true;
    return false;
  }

  /**
   * Removes this member and does not add it again before `until`. The leader repeats its request
   * while it applies, and may withdraw it when another replica is lost.
   */
  exclude(member: Member, until: Instant): void {
    const others = this.#excluded.filter((one) => !sameMember(one.member, member));
    this.#excluded = [...others, { member, until }];
    this.dropCandidate(member);
  }

  /** Starts requiring the acks of a replica that has nearly caught up. */
  addCandidate(member: Member, last: Sequence): void {
    if (this.requiresAck(member) || this.#isExcluded(member)) return;
    this.#candidates.push({ member, requiredSequence: last });
    this.#required = undefined;
  }

  /** Stops requiring a candidate's acks, unless it has already been proposed. */
  dropCandidate(member: Member): void {
    this.#candidates = this.#candidates.filter((one) => !sameMember(one.member, member));
    this.#required = undefined;
  }

  /** The highest sequence acked by all required members; `last` is the primary's own. */
  ackedByAll(last: Sequence, ackedBy: (member: Member) => Sequence): Sequence {
    let min = last;
    for (const member of this.#required ?? this.#computeRequired()) {
      // ⚑ in-sync-candidate-counts
      const acked = ackedBy(member);
      if (acked < min) min = acked;
    }
    return min;
  }

  /** The proposal to send now, if any: a change, or an unresolved one again. */
  propose(now: Instant, view: InSyncView): InSyncProposal | undefined {
    if (this.#excluded.length > 0) {
      this.#excluded = this.#excluded.filter(({ until }) => now < until);
    }
    for (const { member } of this.#candidates)
      if (view.isLagging(member)) this.dropCandidate(member);
    const desired = this.#desiredSet(view);
    const unresolved = this.#unresolved;
    if (unresolved === undefined) {
      const isSame = sameMembers(desired, this.committed);
      if (isSame && departedMembersOf(this.#shard).length === 0) return undefined;
      const expect = expectationOf(this.#shard);
      const repeatAt = after(now, this.#repeatMs);
      this.#unresolved = { expect, members: [...desired], sets: [desired], repeatAt };
      this.#required = undefined;
      return { expect, inSync: desired };
    }
    if (now < unresolved.repeatAt) return undefined;
    unresolved.repeatAt = after(now, this.#repeatMs);
    this.#required = undefined;
    // Another set may be proposed at the same configVersion: the first to commit resolves both, and
    // until then the members of both are required.
    for (const member of desired) {
      if (!hasMember(unresolved.members, member)) unresolved.members.push(member);
    }
    if (!unresolved.sets.some((set) => sameMembers(set, desired))) unresolved.sets.push(desired);
    return { expect: unresolved.expect, inSync: desired };
  }

  #computeRequired(): readonly Member[] {
    const candidates = this.#candidates.map(({ member }) => member);
    // Require departed members too, since a recovery would treat their journals as complete.
    // ⚑ departed-members-count
    const departed = departedMembersOf(this.#shard);
    this.#required = withoutMember(
      [...this.committed, ...this.#proposed(), ...candidates, ...departed],
      this.#self,
    );
    return this.#required;
  }

  #desiredSet(view: InSyncView): readonly Member[] {
    let desired = this.committed;
    for (const member of this.committed) {
      if (sameMember(member, this.#self)) continue;
      const leaves = this.#isExcluded(member) || view.isLagging(member);
      if (leaves) desired = withoutMember(desired, member);
    }
    if (!view.mayAdd) return desired;
    for (const { member, requiredSequence } of this.#candidates) {
      // ⚑ in-sync-when-caught-up
      if (view.ackedBy(member) >= requiredSequence) desired = [...desired, member];
    }
    return desired;
  }

  #isExcluded(member: Member): boolean {
    return this.#excluded.some((one) => sameMember(one.member, member));
  }

  #proposed(): readonly Member[] {
    // ⚑ in-sync-union
    return this.#unresolved?.members ?? [];
  }
}

function sameMembers(a: readonly Member[], b: readonly Member[]): boolean {
  return a.length === b.length && a.every((member) => hasMember(b, member));
}
