// The node's side of leases. It sends heartbeats to the leader, handles confirmations, and decides
// before every reply whether this process may serve the shard now.

import { after, type Duration, distantPast, type Instant } from "../base/time.js";
import { LeaseHolder } from "../core/control/lease/holder.js";
import type { Confirmation, LeaseMessage } from "../core/control/lease/message.js";
import { TakeoverWaits } from "../core/control/lease/takeover.js";
import type { Origins } from "../core/control/origin/origins.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { stateHash } from "../core/control/state/state-hash.js";
import { idRanges } from "../model/id-ranges.js";
import type { Epoch, MapVersion, NodeId, ShardId, Term } from "../model/ids.js";
import { isShardIdReused, type Member, type Shard, sameMember } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { Logger } from "../ports/logger.js";
import type { Metrics } from "../ports/metrics.js";
import { primaryReports } from "./shard/leader-reports.js";
import type { ShardTable } from "./shard/shard-table.js";
import type { SilentBackups } from "./silent-backups.js";

/** Milliseconds without a lease after which a node counts as partitioned from the majority. */
const partitionedAfterMs = 1000;
/** How early a heartbeat may be sent in order to share a tick. */
const earlyMs = 25;

export type LeaseDriverOptions = {
  readonly self: Member;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly state: () => ControlState;
  readonly shards: () => ShardTable;
  readonly origins: Origins;
  readonly silentBackups: Pick<SilentBackups, "poll">;
  readonly leader: () => NodeId | undefined;
  readonly isMuted: (now: Instant) => boolean;
  readonly hasFailedVerification: () => boolean;
  readonly raftTerm: () => Term;
  readonly send: (to: NodeId, message: LeaseMessage) => void;
};

export class LeaseDriver {
  readonly #options: LeaseDriverOptions;
  readonly #holder: LeaseHolder;
  readonly #waits: TakeoverWaits;
  #isLeaving = false;
  #lagMs = 0;
  #confirmedAt: Instant = distantPast;
  #wasHeld = false;
  /** When this process had to stop serving its shards; undefined while it is serving. */
  #notServingSince: Instant | undefined;

  constructor(options: LeaseDriverOptions) {
    this.#options = options;
    const { settings } = options.state();
    this.#holder = new LeaseHolder({ self: options.self, settings });
    this.#waits = new TakeoverWaits(settings);
  }

  /** Whether this process may serve the shard at this epoch now. Check after the read (§4). */
  hasLease(shard: ShardId, epoch: Epoch): boolean {
    const { clock } = this.#options;
    const now = clock.now();
    // ⚑ lease-to-serve
    return this.#holdsAt(now) && this.#waits.isOver({ shard, epoch }, now);
  }

  /** Whether the takeover wait has elapsed. Releasing a shard requires this too. */
  isTakeoverWaitOver(shard: ShardId, epoch: Epoch): boolean {
    return this.#waits.isOver({ shard, epoch }, this.#options.clock.now());
  }

  /** Whether this process holds a lease for at least `ms` from `now`. */
  isHeldFor(now: Instant, ms: Duration): boolean {
    const { clock, state } = this.#options;
    const { mapVersion } = state();
    return this.#holder.isHeld({ now: after(now, ms), wall: clock.wall() + ms, mapVersion });
  }

  /** Whether this process held a lease at the last tick. */
  get wasHeld(): boolean {
    return this.#wasHeld;
  }

  /** Whether this process holds any lease now. */
  isHeld(): boolean {
    return this.#holdsAt(this.#options.clock.now());
  }

  /**
   * Whether the leader's last confirmation is recent enough: newer than the last message of any
   * replica that now counts as unresponsive.
   */
  confirmedRecently(): boolean {
    const { clock, state } = this.#options;
    return clock.now() - this.#confirmedAt < state().settings.inSyncTimeoutMs / 2;
  }

  /**
   * Whether the lease expired so long ago that this region is probably partitioned, given that an
   * election normally completes within one lease. Always false without a home region, where
   * requests wait instead, since CPU load alone may delay an election.
   */
  isCutOff(): boolean {
    const { leaseMs, home } = this.#options.state().settings;
    if (home === "" || this.#confirmedAt === distantPast) return false;
    return this.#options.clock.now() - this.#confirmedAt > leaseMs + partitionedAfterMs;
  }

  /** Handles gained and lost shards, and changed settings. */
  reconfigure(after: ControlState, before: ControlState, now: Instant): void {
    if (after.settings !== before.settings) {
      this.#holder.changeSettings(after.settings);
      this.#waits.changeSettings(after.settings);
    }
    if (after.shards === before.shards) return;
    for (const { id, epoch } of before.shards) {
      if (isShardIdReused(epoch, after.shards[id])) this.#waits.remove(id);
    }
    for (const shard of after.shards) {
      const old = before.shards[shard.id];
      if (old === shard) continue;
      if (!sameMember(shard.primary, this.#options.self)) this.#waits.remove(shard.id);
      else if (old?.epoch !== shard.epoch) this.#beginTakeover(shard, now);
    }
  }

  #beginTakeover(shard: Shard, now: Instant): void {
    this.#waits.begin(shard, now);
    // An early heartbeat lets the leader report sooner how much of the wait is left.
    if (shard.takeover === "fenced") this.expedite();
  }

  /** Handles the leader's confirmation. Returns true if the lease was renewed. */
  confirm(confirmation: Confirmation, now: Instant): boolean {
    for (const wait of confirmation.serveAfter) this.#waits.shorten(wait, now);
    const outcome = this.#holder.confirm(confirmation, now, this.#options.clock.wall());
    this.#options.metrics.count("holdfast_lease_confirmations_total", 1, { outcome });
    if (outcome !== "foreign") {
      const { settings } = this.#options.state();
      const { heartbeatSeq, origins = [] } = confirmation;
      this.#options.origins.applyGrants(heartbeatSeq, origins, { settings, now });
    }
    if (outcome !== "renewed") return false;
    this.#confirmedAt = now;
    return true;
  }

  /** Makes a heartbeat due now, because there is something to report to the leader. */
  expedite(): void {
    this.#holder.expedite();
  }

  /** Asks the leader to hand over all shards of this process. */
  leave(): void {
    this.#isLeaving = true;
    this.expedite();
  }

  /** Relinquishes all local leases, so that the remaining shards fail over immediately. */
  relinquish(): void {
    this.#holder.relinquish();
    this.sendHeartbeat(this.#options.clock.now());
  }

  /** When the next heartbeat is due. */
  get dueAt(): Instant {
    return this.#holder.nextAt;
  }

  /** Sends a heartbeat if one is due soon. `lateMs` is how late this call is. */
  tick(now: Instant, lateMs: Duration): void {
    this.#lagMs = Math.max(this.#lagMs, lateMs);
    this.#logServingChange(now);
    this.sendHeartbeat(now, earlyMs);
  }

  /** Sends a heartbeat if one is due within `soonMs` and there is a leader. */
  sendHeartbeat(now: Instant, soonMs: Duration = 0): void {
    const leader = this.#options.leader();
    if (leader === undefined || !this.#holder.isHeartbeatDue(after(now, soonMs))) return;
    const state = this.#options.state();
    const { reports, released, memory } = primaryReports(this.#options.shards(), now);
    const gaveUpBefore = this.#holder.gaveUpThrough;
    const heartbeat = this.#holder.nextHeartbeat({
      now,
      wall: this.#options.clock.wall(),
      lagMs: this.#lagMs,
      content: {
        appliedIndex: state.appliedIndex,
        stateHash: stateHash(state),
        mapVersion: state.mapVersion,
        reports,
        released,
        leaving: this.#isLeaving,
        lagging: false,
        origins: this.#options.origins.report(now),
        raftTerm: this.#options.raftTerm(),
        memory,
        silentBackups: this.#options.silentBackups.poll(now),
        hasBadDisk: this.#options.shards().journals.hasBadDisk,
        hasFailedVerification: this.#options.hasFailedVerification() || undefined,
      },
    });
    if (heartbeat.gaveUpThrough > gaveUpBefore) {
      this.#options.logger.warn("lease relinquished because of event loop lag", {
        lagMs: this.#lagMs,
      });
    }
    this.#lagMs = 0;
    // ⚑ hung-disk-ends-the-lease
    if (this.#options.isMuted(now)) return;
    this.#options.send(leader, heartbeat);
  }

  /** Logs when this node has to stop serving, since there may be no leader that could log it. */
  #logServingChange(now: Instant): void {
    const { state, self, leader, logger } = this.#options;
    // A node that is shutting down does not report changes of its lease.
    if (this.#options.shards().isSealed) return;
    const held = this.#wasHeld;
    this.#wasHeld = this.#holdsAt(now);
    if (this.#wasHeld && this.#notServingSince !== undefined) {
      logger.info("lease regained; serving shards again", { afterMs: now - this.#notServingSince });
      this.#notServingSince = undefined;
    }
    if (this.#wasHeld || !held || this.#isLeaving) return;
    const primaryShards = state().shards.filter(({ primary }) => sameMember(primary, self));
    if (primaryShards.length === 0) return;
    this.#notServingSince = now;
    const shards = idRanges(primaryShards.map(({ id }) => id));
    const reason = "no Raft leader renewed the lease";
    const fields = { leader: leader() ?? "none", shards, shardCount: primaryShards.length, reason };
    logger.warn("lease lost; not serving shards", fields);
  }

  #holdsAt(now: Instant): boolean {
    const mapVersion: MapVersion = this.#options.state().mapVersion;
    return this.#holder.isHeld({ now, wall: this.#options.clock.wall(), mapVersion });
  }
}
