// The client side of one node's invalidation stream. It subscribes to shards, and sends probes
// whose responses prove that no invalidation was missed, which bounds staleness.

import type { cache } from "../gen/messages.js";
import { epoch, type ShardId, sequence } from "../model/ids.js";
import type { NearShard } from "./near-shard.js";
import type { NearEvent, NearTable, NearUpdate } from "./near-table.js";
import { slotRangeOf } from "./slot-range.js";

type InvalidationConsumer = Pick<NearTable, "shard" | "apply" | "clear"> & {
  /** Resolves when all events so far have taken effect. Absent means `apply` is synchronous. */
  readonly flushed?: () => Promise<unknown>;
};

type StreamEvent = Pick<
  cache.v1.ShardNews.Event,
  "namespace" | "key" | "tag" | "lostAfter" | "sequence" | "soft"
> & { readonly gap?: boolean };

export type StreamUpdate = Pick<
  cache.v1.ShardNews,
  "shard" | "epoch" | "sequence" | "gap" | "ended"
> & {
  readonly slots?: cache.v1.SlotRange.$Properties | null | undefined;
  readonly events: readonly StreamEvent[];
};

/** The fields of a SubscribeResponse. */
export type StreamResponse = Pick<cache.v1.SubscribeResponse, "following" | "answers" | "mark"> & {
  readonly shards: readonly StreamUpdate[];
};

export type NearStreamDeps = {
  readonly consumer: InvalidationConsumer;
  readonly send: (request: cache.v1.SubscribeRequest.$Properties) => void;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** How long after a probe was sent its response proves freshness. */
  readonly stalenessMs: number;
  /** Sent with the first message. */
  readonly initialRequest: cache.v1.SubscribeRequest.$Properties;
};

/** The maximum outstanding probes. Older ones could no longer prove freshness. */
const probesMax = 16;

export class NearStream {
  readonly #deps: NearStreamDeps;
  readonly #subscriptions = new Map<
    ShardId,
    { readonly shard: NearShard; readonly request: number }
  >();
  /** Shards whose events the node has started to send. */
  readonly #streaming = new Set<NearShard>();
  /** Shards whose events stopped arriving here, and until when they were fresh at that time. */
  readonly #interrupted = new Map<NearShard, number>();
  /** When the latest probes were sent, by their numbers. */
  readonly #sentAt = new Map<number, number>();
  /** The number of follow requests sent, and the latest that the node had received. */
  #requestCount = 0;
  #ackedRequest = 0;
  #probeCount = 0;
  #hasSentInitial = false;
  /** The latest mark that waits for an asynchronous consumer; 0 means none. */
  #pendingMark = 0;

  constructor(deps: NearStreamDeps) {
    this.#deps = deps;
  }

  isSubscribed(shard: NearShard): boolean {
    return this.#subscriptions.get(shard.id)?.shard === shard;
  }

  has(shard: ShardId): boolean {
    return this.#subscriptions.has(shard);
  }

  /** Whether the node has started to send the shard's events. */
  isStreaming(shard: NearShard): boolean {
    return this.#streaming.has(shard);
  }

  get isIdle(): boolean {
    return this.#subscriptions.size === 0;
  }

  /** Subscribes to shards from their current positions, and sends a freshness probe immediately. */
  subscribe(shards: readonly NearShard[]): void {
    if (shards.length === 0) return;
    const request = ++this.#requestCount;
    for (const shard of shards) {
      this.#subscriptions.set(shard.id, { shard, request });
      this.#interrupt(shard);
    }
    this.#send({
      following: request,
      positions: shards.map(({ id, epoch: at, sequence: last }) => ({
        shard: id,
        epoch: at,
        sequence: last,
      })),
    });
    this.probe();
  }

  /** Unsubscribes from a shard. Its later events from this node are ignored. */
  unsubscribe(shard: NearShard): void {
    this.#subscriptions.delete(shard.id);
    this.#interrupt(shard);
  }

  /** Sends a probe, whose response proves that no change was missed. */
  probe(): void {
    if (this.#subscriptions.size === 0) return;
    const number = ++this.#probeCount;
    this.#sentAt.set(number, this.#deps.now());
    this.#sentAt.delete(number - probesMax);
    this.#send({ probe: number });
  }

  /**
   * Handles a message from the node. Returns the shards that it no longer reports on.
   * @throws {CacheError} INTERNAL when the message is malformed
   */
  receive(response: StreamResponse): NearShard[] {
    const ended: NearShard[] = [];
    if (response.following !== 0) this.#ackedRequest = response.following;
    for (const update of response.shards) {
      const subscription = this.#subscriptions.get(update.shard as ShardId);
      // Updates from an earlier follow request do not prove that the present one has begun ⚑.
      // ⚑ proof-of-this-subscription
      if (subscription === undefined || subscription.request > this.#ackedRequest) continue;
      const { shard } = subscription;
      if (update.ended) {
        this.unsubscribe(shard);
        ended.push(shard);
        continue;
      }
      this.#deps.consumer.apply(shard, updateOf(update));
      this.#streaming.add(shard);
      this.#interrupted.delete(shard);
    }
    if (response.answers !== 0) this.#extendFreshness(response.answers);
    if (response.mark !== 0) this.#confirm(response.mark);
    return ended;
  }

  #interrupt(shard: NearShard): void {
    if (this.#streaming.delete(shard)) this.#interrupted.set(shard, shard.freshUntil);
  }

  /**
   * Confirms that no value from before the mark is used any more. That includes shards whose
   * updates stopped before it, so their last proof ends here ⚑. A later proof covers what was
   * missed.
   */
  #confirm(mark: number): void {
    for (const [shard, freshUntil] of this.#interrupted) {
      // ⚑ confirmation-ends-old-proofs
      if (shard.freshUntil <= freshUntil) shard.freshUntil = Number.NEGATIVE_INFINITY;
    }
    this.#interrupted.clear();
    const { flushed } = this.#deps.consumer;
    if (flushed === undefined) this.#send({ reached: mark });
    else void this.#confirmAfter(flushed, mark);
  }

  /** A mark covers all earlier ones, so a stalled consumer accumulates only the latest. */
  async #confirmAfter(flushed: () => Promise<unknown>, mark: number): Promise<void> {
    const isWaiting = this.#pendingMark !== 0;
    this.#pendingMark = mark;
    if (isWaiting) return;
    for (let reached = 0; reached !== this.#pendingMark; ) {
      reached = this.#pendingMark;
      await flushed();
      this.#send({ reached });
    }
    this.#pendingMark = 0;
  }

  /** The response proves that all changes up to the sending of the probe are known ⚑. */
  #extendFreshness(probe: number): void {
    const sentAt = this.#sentAt.get(probe);
    if (sentAt === undefined) return;
    // ⚑ proof-from-sending
    const until = sentAt + this.#deps.stalenessMs;
    for (const shard of this.#streaming) shard.freshUntil = Math.max(shard.freshUntil, until);
  }

  #send(request: cache.v1.SubscribeRequest.$Properties): void {
    const { send, initialRequest } = this.#deps;
    send(this.#hasSentInitial ? request : { ...request, ...initialRequest });
    this.#hasSentInitial = true;
  }
}

function updateOf(update: StreamUpdate): NearUpdate {
  return {
    epoch: epoch(update.epoch),
    sequence: sequence(update.sequence),
    slots: update.slots ? slotRangeOf(update.slots) : undefined,
    gap: update.gap,
    events: update.events.map((event) => {
      return {
        sequence: event.sequence,
        soft: event.soft,
        gap: event.gap === true,
        ...eventOf(event),
      };
    }),
  };
}

function eventOf(event: StreamEvent): NearEvent {
  const { namespace, key, tag, lostAfter } = event;
  if (key) return { kind: "key", namespace, key };
  if (tag) return { kind: "tag", namespace, tag };
  if (namespace === "") return { kind: "lost", after: lostAfter ?? 0 };
  return { kind: "namespace", namespace };
}
