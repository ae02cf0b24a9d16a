// Delivers the changes of all shards while a client of this node uses CLIENT TRACKING. It
// subscribes as a near cache does, and reports the slots in which it may have missed a change.

import type { NodeId, ShardId, Slot } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { Shard, ShardMap } from "../../../model/shard-map.js";
import { slotCount } from "../../../model/slot.js";
import { InvalidationFollower } from "../../../near/invalidation-follower.js";
import type { StreamResponse } from "../../../near/near-stream.js";
import type { NearUpdate } from "../../../near/near-table.js";
import { ShardPositions } from "../../../near/shard-positions.js";
import type { Timer } from "../../../ports/timers.js";
import { PollConnection, type PollPorts } from "./poll-connection.js";

export type ShardChanges = Pick<NearUpdate, "events"> & {
  readonly shard: ShardId;
  /** The shard's slots on its primary, whose shard map may differ from this node's. */
  readonly hasSlot: (slot: Slot) => boolean;
};

export type TrackingConsumer = {
  readonly onChanges: (changes: ShardChanges) => void;
  /** Any key in these slots may have changed. */
  readonly onGap: (hasSlot: (slot: Slot) => boolean) => void;
};

type TrackingSource = PollPorts & { readonly map: () => ShardMap };

const tickMs = 50;
/** Freshness proofs are renewed when the oldest reaches this age. */
const renewalMs = 200;
const stalenessMs = limits.nearStalenessMs;
const unproven = Number.NEGATIVE_INFINITY;

export class TrackingFeed {
  readonly #source: TrackingSource;
  readonly #consumer: TrackingConsumer;
  /** When each slot's proof of freshness expires. Shard IDs would not survive resharding. */
  readonly #freshUntil = new Float64Array(slotCount).fill(unproven);
  /** The minimum of `#freshUntil`. */
  #allFreshUntil = unproven;
  /** Proofs that expired by this time have been reported. */
  #checkedAt = unproven;
  #follower: InvalidationFollower<Shard> | undefined;
  #timer: Timer | undefined;
  #waiting: { readonly until: number; readonly done: () => void }[] = [];

  constructor(source: TrackingSource, consumer: TrackingConsumer) {
    this.#source = source;
    this.#consumer = consumer;
  }

  start(): void {
    if (this.#follower !== undefined) return;
    const { map, clock } = this.#source;
    const positions = new ShardPositions(map, {});
    this.#follower = new InvalidationFollower<Shard>({
      consumer: {
        shard: (id, slots) => positions.shard(id, slots),
        apply: (shard, update) => {
          // A shard without a position starts at the end of its log.
          // ⚑ tracking-reports-gap
          const isGap = update.gap || shard.epoch === 0;
          positions.advance(shard, update);
          const { lo = 0, hi = slotCount } = shard.slots ?? {};
          const hasSlot = (slot: Slot): boolean => slot >= lo && slot <= hi;
          if (isGap) this.#consumer.onGap(hasSlot);
          const { events } = update;
          if (events.length > 0) this.#consumer.onChanges({ shard: shard.id, hasSlot, events });
        },
        clear: () => positions.clear(),
      },
      router: {
        get map() {
          // A node never changes its cluster.
          return { clusterId: "", shards: map().shards };
        },
        primaryAddress: ({ primary }) => primary?.node,
      },
      connect: (node, { message, ended }) => {
        const receive = (response: StreamResponse): void => {
          message(response);
          if (response.answers !== 0) this.#extendProofs(positions);
        };
        return new PollConnection(this.#source, node as NodeId, { message: receive, ended });
      },
      // With a filter, the follower closes its connections to former primaries.
      follows: () => true,
      now: () => clock.now(),
      stalenessMs,
      reconnectMs: 0,
      initialRequest: {},
    });
    this.#tick(positions);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#follower?.close();
    this.#follower = undefined;
    this.#freshUntil.fill(unproven);
    this.#allFreshUntil = unproven;
    this.#release(Number.POSITIVE_INFINITY);
  }

  /** Resolves once all changes up to now are delivered, or their slots are reported as missed. */
  catchUp(): Promise<void> {
    if (this.#follower === undefined) return Promise.resolve();
    return new Promise((done) => {
      this.#waiting.push({ until: this.#source.clock.now() + stalenessMs, done });
      // Concurrent callers share the next probe, since a stream remembers only a few.
      if (this.#waiting.length === 1) this.#follower?.tick();
    });
  }

  /** Whether every change of the slot from now on will be delivered or reported in time. */
  covers(slot: Slot): boolean {
    return (this.#freshUntil[slot] ?? unproven) > this.#checkedAt;
  }

  #tick(positions: ShardPositions): void {
    const { timers, clock } = this.#source;
    this.#timer = timers.after(tickMs, () => this.#tick(positions));
    positions.dropMerged();
    const now = clock.now();
    const [waiter] = this.#waiting;
    const needsRenewal = now >= this.#allFreshUntil - stalenessMs + renewalMs;
    if (needsRenewal || waiter !== undefined) this.#follower?.tick();
    else this.#follower?.reconcile();
    // A caller that times out must also be notified of the slots that were reported before its
    // call.
    const hasTimedOut = waiter !== undefined && waiter.until <= now;
    const before = this.#checkedAt;
    this.#checkedAt = now;
    const hasExpired = (until = unproven): boolean =>
      until <= now && (until > before || hasTimedOut);
    // ⚑ tracking-reports-silence
    if (this.#allFreshUntil <= now && this.#freshUntil.some(hasExpired)) {
      this.#consumer.onGap((slot) => hasExpired(this.#freshUntil[slot]));
    }
    this.#release(now);
  }

  #extendProofs(positions: ShardPositions): void {
    if (this.#follower === undefined) return;
    const bySlot = this.#freshUntil;
    for (const { slots, freshUntil } of positions.all()) {
      if (slots === undefined) continue;
      for (let slot: number = slots.lo; slot <= slots.hi; slot++) {
        if ((bySlot[slot] ?? unproven) < freshUntil) bySlot[slot] = freshUntil;
      }
    }
    let min = Number.POSITIVE_INFINITY;
    for (let slot = 0; slot < slotCount; slot++) min = Math.min(min, bySlot[slot] ?? unproven);
    this.#allFreshUntil = min;
    if (this.#release(min) && this.#waiting.length > 0) this.#follower.tick();
  }

  /** Resolves the waits that end by this time. Returns whether there were any. */
  #release(upTo: number): boolean {
    const ended = this.#waiting.filter(({ until }) => until <= upTo);
    this.#waiting = this.#waiting.slice(ended.length);
    for (const { done } of ended) done();
    return ended.length > 0;
  }
}
