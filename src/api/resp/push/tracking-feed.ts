// Delivers the changes of the shards in which clients of this node track keys (CLIENT TRACKING). It
// subscribes as a near cache does, and reports the slots in which it may have missed a change.

import { epoch, type NodeId, type ShardId, type Slot } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { Shard, ShardMap, SlotRange } from "../../../model/shard-map.js";
import { slotCount } from "../../../model/slot.js";
import type { Timer } from "../../../ports/timers.js";
import { InvalidationFollower } from "../../../protocol/near/invalidation-follower.js";
import type { StreamResponse } from "../../../protocol/near/near-stream.js";
import type { NearUpdate } from "../../../protocol/near/near-table.js";
import { ShardPositions } from "../../../protocol/near/shard-positions.js";
import { PollConnection, type PollPorts } from "./poll-connection.js";

export type ShardChanges = Pick<NearUpdate, "events"> & {
  readonly shard: ShardId;
  /** The shard's slots on its primary, whose shard map may differ from this node's. */
  readonly hasSlot: (slot: Slot) => boolean;
};

export type TrackingConsumer = {
  /** Whether a client may have cached a key of these slots. */
  readonly tracksAny: (slots: SlotRange) => boolean;
  readonly onChanges: (changes: ShardChanges) => void;
  /** Any key in these slots may have changed. */
  readonly onGap: (hasSlot: (slot: Slot) => boolean) => void;
};

type TrackingSource = PollPorts & { readonly self: NodeId; readonly map: () => ShardMap };

/** Reads that wait for the first proof of a shard. */
type Starting = {
  readonly slot: Slot;
  readonly until: number;
  readonly ready: Promise<void>;
  readonly done: () => void;
};

const tickMs = 50;
/** Freshness proofs are renewed when the oldest reaches this age. */
const renewalMs = 200;
/** How long a shard is followed without tracked keys, since clients read invalidated keys again. */
const lingerMs = 5000;
const stalenessMs = limits.nearStalenessMs;
const unproven = Number.NEGATIVE_INFINITY;

export class TrackingFeed {
  readonly #source: TrackingSource;
  readonly #consumer: TrackingConsumer;
  /** When each slot's proof of freshness expires. Shard IDs would not survive resharding. */
  readonly #freshUntil = new Float64Array(slotCount).fill(unproven);
  /** Until when each slot's shard is followed. */
  readonly #wantedUntil = new Float64Array(slotCount).fill(unproven);
  #followed = new Map<ShardId, Shard>();
  /** The followed shards, and those that the follower has yet to unsubscribe from. */
  #selected: Shard[] = [];
  /** The map that they were selected from; undefined if they must be selected again. */
  #selectedFrom: ShardMap | undefined;
  readonly #starting = new Map<ShardId, Starting>();
  /** The minimum of `#freshUntil` in the followed shards. */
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
    const select = (): readonly Shard[] => this.#select(positions);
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
          return { clusterId: "", shards: select() };
        },
        primaryAddress: ({ primary }) => primary?.node,
      },
      connect: (node, { message, ended }) => {
        const receive = (response: StreamResponse): void => {
          message(response);
          if (response.answers !== 0) this.#extendProofs(positions);
        };
        return new PollConnection(
          this.#source,
          node as NodeId,
          { message: receive, ended },
          (shard) => this.#followed.has(shard),
        );
      },
      follows: ({ id }) => this.#followed.has(id),
      now: () => clock.now(),
      stalenessMs,
      reconnectMs: 0,
      initialRequest: {},
    });
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#follower?.close();
    this.#follower = undefined;
    this.#freshUntil.fill(unproven);
    this.#wantedUntil.fill(unproven);
    this.#followed.clear();
    this.#allFreshUntil = unproven;
    this.#release(Number.POSITIVE_INFINITY);
    this.#releaseReads(Number.POSITIVE_INFINITY);
  }

  /**
   * Follows a slot's shard. If that has just begun, a read should await the result: the slot is not
   * covered until then, so the key would be invalidated at once.
   */
  follow(slot: Slot): Promise<void> | undefined {
    if (this.#follower === undefined) return undefined;
    const { map, clock, timers } = this.#source;
    const now = clock.now();
    this.#wantedUntil[slot] = now + lingerMs;
    if (this.covers(slot)) return undefined;
    const { shards, slotTable } = map();
    const id = shards[slotTable[slot] ?? -1]?.id;
    if (id === undefined) return undefined;
    if (this.#followed.has(id) || this.#starting.has(id)) return this.#starting.get(id)?.ready;
    let done = (): void => undefined;
    const ready = new Promise<void>((resolve) => {
      done = resolve;
    });
    this.#starting.set(id, { slot, until: now + stalenessMs, ready, done });
    // The reads of one turn share a subscription request.
    if (this.#selectedFrom !== undefined) timers.soon(() => this.#follower?.reconcile());
    this.#selectedFrom = undefined;
    return ready;
  }

  /** Resolves once all changes up to now are delivered, or their slots are reported as missed. */
  catchUp(): Promise<void> {
    if (this.#follower === undefined) return Promise.resolve();
    this.#reconcile();
    if (this.#followed.size === 0) return Promise.resolve();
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

  #reconcile(): void {
    this.#selectedFrom = undefined;
    this.#follower?.reconcile();
  }

  /** Decides which shards to follow. The follower calls this whenever it reconciles its streams. */
  #select(positions: ShardPositions): readonly Shard[] {
    const map = this.#source.map();
    if (map === this.#selectedFrom) return this.#selected;
    this.#selectedFrom = map;
    positions.dropMerged();
    const before = this.#followed;
    const now = this.#source.clock.now();
    this.#followed = new Map();
    for (const shard of map.shards) {
      const { id, slots } = shard;
      if (this.#isWanted(shard, now)) {
        this.#followed.set(id, shard);
        continue;
      }
      this.#freshUntil.fill(unproven, slots.lo, slots.hi + 1);
      // If it is followed again, it starts at the end of its log.
      const position = positions.shard(id, slots);
      position.epoch = epoch(0);
      position.freshUntil = unproven;
    }
    this.#selected = map.shards.filter(({ id }) => this.#followed.has(id) || before.has(id));
    this.#allFreshUntil = this.#oldestProof();
    return this.#selected;
  }

  #isWanted({ slots, primary }: Shard, now: number): boolean {
    // ⚑ tracked-shard-is-followed
    const isTracked = this.#consumer.tracksAny(slots);
    if (isTracked) this.#wantedUntil[slots.lo] = now + lingerMs;
    // Local shards cost no messages, and report a flush to clients without tracked keys.
    if (primary?.node === this.#source.self) return true;
    for (let slot: number = slots.lo; slot <= slots.hi; slot++) {
      if ((this.#wantedUntil[slot] ?? unproven) > now) return true;
    }
    return false;
  }

  #tick(): void {
    const { timers, clock } = this.#source;
    this.#timer = timers.after(tickMs, () => this.#tick());
    this.#reconcile();
    const now = clock.now();
    const [waiter] = this.#waiting;
    const needsRenewal = now >= this.#allFreshUntil - stalenessMs + renewalMs;
    if (needsRenewal || waiter !== undefined) this.#follower?.tick();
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
    this.#releaseReads(now);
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
    this.#allFreshUntil = this.#oldestProof();
    this.#releaseReads(this.#checkedAt);
    if (this.#release(this.#allFreshUntil) && this.#waiting.length > 0) this.#follower.tick();
  }

  #oldestProof(): number {
    let min = Number.POSITIVE_INFINITY;
    for (const { slots } of this.#followed.values()) {
      for (let slot: number = slots.lo; slot <= slots.hi; slot++) {
        min = Math.min(min, this.#freshUntil[slot] ?? unproven);
      }
    }
    return min;
  }

  #releaseReads(now: number): void {
    for (const [id, { slot, until, done }] of this.#starting) {
      if (until > now && !this.covers(slot)) continue;
      this.#starting.delete(id);
      done();
    }
  }

  /** Resolves the waits that end by this time. Returns whether there were any. */
  #release(upTo: number): boolean {
    const ended = this.#waiting.filter(({ until }) => until <= upTo);
    this.#waiting = this.#waiting.slice(ended.length);
    for (const { done } of ended) done();
    return ended.length > 0;
  }
}
