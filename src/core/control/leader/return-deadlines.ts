// The one deadline until which the leader awaits each absent node (PROTOCOL §12). Cold starts,
// failovers to restored replicas, rebuilds and voter changes all wait for it. It uses this
// leader's monotonic clock, so a new leader starts it again.

import { after, type Duration, type Instant, later } from "../../../base/time.js";
import type { NodeId, ShardId } from "../../../model/ids.js";
import type { Settings } from "../../../model/settings.js";
import { hasMember } from "../../../model/shard-map.js";
import { holdsItems } from "../state/registry.js";
import { type LeaderView, type ReturnTimes, wasRunning } from "./roster.js";

/** A deferred process repeats its registration far more often than this. */
const attemptMsMax: Duration = 5000;

/** A node's attempts to register with another store, and the shards that delayed the last one. */
type Deferral = {
  readonly firstAt: Instant;
  readonly lastAt: Instant;
  readonly shards: readonly ShardId[];
};

export class ReturnDeadlines implements ReturnTimes {
  /** When each node stopped being live. A voter may never have registered. */
  #absentSince = new Map<NodeId, Instant>();
  readonly #deferrals = new Map<NodeId, Deferral>();
  /** Since when some node could serve in place of the absent ones; undefined while none can. */
  #servableSince: Instant | undefined;
  #waitMs: Duration;

  constructor({ returnWaitMs }: Settings) {
    this.#waitMs = returnWaitMs;
  }

  /** Call this at the start of each planning pass. */
  update(cluster: LeaderView): void {
    const { state, roster, voters, time } = cluster;
    const live = new Set(roster.live.map(({ record }) => record.id));
    const absent = [...state.nodes.keys(), ...voters].filter((node) => !live.has(node));
    const before = this.#absentSince;
    this.#absentSince = new Map(absent.map((node) => [node, before.get(node) ?? time.now]));
    const isServable = hasServingNode(cluster);
    this.#servableSince = isServable ? (this.#servableSince ?? time.now) : undefined;
    this.#waitMs = state.settings.returnWaitMs;
  }

  /** Call this when a node registers: the wait for its previous process is over. */
  reset(node: NodeId): void {
    this.#absentSince.delete(node);
    this.#deferrals.delete(node);
  }

  /**
   * Records an attempt to register with another store, and returns whether it must wait. Most
   * shards give up at the node's deadline. For those that wait for an operator, the operator gets
   * one whole wait in which to find the volume.
   */
  defer(node: NodeId, shards: readonly ShardId[], now: Instant): boolean {
    const last = this.#deferrals.get(node);
    const isRepeated = last !== undefined && now < after(last.lastAt, this.#waitMs + attemptMsMax);
    const firstAt = isRepeated ? last.firstAt : now;
    this.#deferrals.set(node, { firstAt, lastAt: now, shards });
    // ⚑ new-store-is-deferred-briefly
    return now < after(firstAt, this.#waitMs);
  }

  /** The node's current attempt to register with another store, and when its wait ends. */
  deferralOf(
    node: NodeId,
    now: Instant,
  ): { until: Instant; shards: readonly ShardId[] } | undefined {
    const deferral = this.#deferrals.get(node);
    if (deferral === undefined || now >= after(deferral.lastAt, attemptMsMax)) return undefined;
    return { until: after(deferral.firstAt, this.#waitMs), shards: deferral.shards };
  }

  isAbsent(node: NodeId): boolean {
    return this.#absentSince.has(node);
  }

  absentSince(node: NodeId, now: Instant): Instant {
    return this.#absentSince.get(node) ?? now;
  }

  /** The wait costs nothing while no other node could serve, so that time does not count. */
  deadlineOf(node: NodeId, now: Instant): Instant {
    // ⚑ wait-starts-with-a-target
    const since = later(this.absentSince(node, now), this.#servableSince ?? now);
    return after(since, this.#waitMs);
  }

  latestOf(nodes: readonly { readonly node: NodeId }[], now: Instant): Instant {
    return nodes.reduce((latest, { node }) => later(latest, this.deadlineOf(node, now)), now);
  }
}

/** A drained node serves only the shards that it has. One that is loading serves nothing. */
function hasServingNode({ roster, state }: LeaderView): boolean {
  return roster.live.some((entry) => {
    const { record, member } = entry;
    if (!wasRunning(entry) || !holdsItems(record) || record.checkpoint !== undefined) return false;
    return record.state === "ACTIVE" || state.shards.some((one) => hasMember(one.inSync, member));
  });
}
