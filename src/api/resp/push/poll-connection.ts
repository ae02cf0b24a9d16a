// Polls another node for changed keys on behalf of CLIENT TRACKING. It presents the polls as an
// invalidation stream, so that the code of the SDK's client-side (near) cache can read them.

import { epoch, type NodeId, type ShardId, sequence, shardId } from "../../../model/ids.js";
import type { Clock } from "../../../ports/clock.js";
import type { Timer, Timers } from "../../../ports/timers.js";
import type { NearConnect, NearConnection } from "../../../protocol/near/invalidation-follower.js";
import type { StreamUpdate } from "../../../protocol/near/near-stream.js";
import type { PeerPolls, PolledUpdate } from "../../../service/invalidation/peer-polls.js";
import type { ReadPosition } from "../../../service/invalidation/subscription.js";

export type PollPorts = {
  readonly polls: Pick<PeerPolls, "send">;
  readonly clock: Clock;
  readonly timers: Timers;
};

type StreamListener = Parameters<NearConnect>[1];

/** The minimum interval between polls for events, which batches a busy node's events. */
const intervalMs = 10;

export class PollConnection implements NearConnection {
  readonly #ports: PollPorts;
  readonly #isFollowed: (shard: ShardId) => boolean;
  readonly #node: NodeId;
  readonly #listener: StreamListener;
  readonly #positions = new Map<ShardId, ReadPosition>();
  /** Positions for the next poll. The response to the current one must not overwrite them. */
  readonly #requested = new Map<ShardId, ReadPosition>();
  /** The shards that the node served in its last response. */
  #served = new Set<ShardId>();
  #subscriptionId = 0;
  /** The latest probe that has not been sent in a poll; 0 means none. */
  #probe = 0;
  /** The poll in flight. Responses to other polls are ignored. */
  #current: { readonly isLong: boolean } | undefined;
  #timer: Timer | undefined;

  constructor(
    ports: PollPorts,
    node: NodeId,
    listener: StreamListener,
    isFollowed: (shard: ShardId) => boolean,
  ) {
    this.#isFollowed = isFollowed;
    this.#ports = ports;
    this.#node = node;
    this.#listener = listener;
  }

  readonly send: NearConnection["send"] = ({ positions, following, probe }) => {
    for (const one of positions ?? []) {
      const shard = shardId(one.shard ?? 0);
      const at = { shard, epoch: epoch(one.epoch ?? 0), sequence: sequence(one.sequence ?? 0) };
      this.#requested.set(shard, at);
    }
    this.#subscriptionId = following ?? this.#subscriptionId;
    // A probe comes after every follow request.
    if (!probe) return;
    if (this.#probe === 0 && this.#current?.isLong !== false) this.#schedule(0);
    this.#probe = probe;
  };

  close(): void {
    this.#timer?.cancel();
    this.#current = undefined;
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#ports.timers.after(Math.max(0, delayMs), () => this.#poll());
  }

  #poll(): void {
    const { polls, clock } = this.#ports;
    for (const [shard, position] of this.#requested) this.#positions.set(shard, position);
    this.#requested.clear();
    for (const shard of this.#positions.keys()) {
      if (!this.#isFollowed(shard)) this.#positions.delete(shard);
    }
    const echoed = { following: this.#subscriptionId, answers: this.#probe, mark: 0 };
    const isLong = this.#probe === 0;
    const poll = { positions: [...this.#positions.values()], isLong };
    const sentAt = clock.now();
    this.#probe = 0;
    this.#current = poll;
    polls.send(this.#node, poll, (update) => {
      if (this.#current !== poll) return;
      this.close();
      if (update === undefined) {
        this.#listener.ended();
        return;
      }
      this.#schedule(this.#probe === 0 ? sentAt + intervalMs - clock.now() : 0);
      this.#listener.message({ ...echoed, shards: this.#advance(update) });
    });
  }

  #advance(updates: readonly PolledUpdate[]): StreamUpdate[] {
    const shards: StreamUpdate[] = [];
    const ended = new Set(this.#served);
    this.#served = new Set();
    for (const one of updates) {
      const { shard } = one;
      if (one.ended) {
        ended.add(shard);
        continue;
      }
      ended.delete(shard);
      this.#served.add(shard);
      this.#positions.set(shard, { shard, epoch: one.epoch, sequence: one.sequence });
      shards.push({ ...one, events: one.events.map(eventOf) });
    }
    for (const shard of ended) {
      this.#served.delete(shard);
      this.#positions.delete(shard);
      // Otherwise the response would prove the freshness of a shard that it omits.
      // ⚑ omitted-shard-has-ended
      shards.push({ shard, epoch: 0, sequence: 0, gap: false, events: [], ended: true });
    }
    return shards;
  }
}

function eventOf(event: PolledUpdate["events"][number]): StreamUpdate["events"][number] {
  if (event.kind !== "lost") return { soft: false, ...event };
  return { soft: false, namespace: "", sequence: event.sequence, lostAfter: event.after };
}
