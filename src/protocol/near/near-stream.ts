// The client side of one node's invalidation stream. It subscribes to shards, and sends probes
// whose responses prove that no invalidation was missed, which bounds staleness.

import type { cache } from "../../gen/messages.js";
import { epoch, type ShardId, sequence } from "../../model/ids.js";
import type { NearShard } from "./near-shard.js";
import type { NearTable, NearUpdate } from "./near-table.js";
import { slotRangeOf } from "./slot-range.js";

type InvalidationConsumer = Pick<NearTable, "shard" | "apply" | "clear"> & {
  /** Resolves when all events so far have taken effect. Absent means `apply` is synchronous. */
  readonly flushed?: () => Promise<unknown>;
};

type StreamEvent = Pick<
  cache.v1.ShardNews.Event,
  "namespace" | "key" | "tag" | "lostAfter" | "sequence" | "soft"
> & { readonly gap?: boolean; readonly cause?: string };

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
  /** For an on-demand subscription, the namespaces in use. The list only grows. */
  readonly namespaces?: readonly string[] | undefined;
};

/** The maximum outstanding probes. Older ones could no longer prove freshness. */
const probesMax = 16;
/** The time allowed for a probe's response, beyond the fastest round trip. */
const probeSlackMs = 300;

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
  /** The latest probes by their numbers: when each was sent, and after how many namespaces. */
  readonly #probes = new Map<number, { readonly sentAt: number; readonly namespaces: number }>();
  #namespacesSent = 0;
  #fastestResponseMs: number | undefined;
  /** Whether a shard has begun to stream since the last response to a probe. */
  #needsProof = false;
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
    const { now, namespaces } = this.#deps;
    this.#probes.set(number, { sentAt: now(), namespaces: namespaces?.length ?? 0 });
    this.#probes.delete(number - probesMax);
    this.#send({ probe: number });
  }

  /** Whether reads with this staleness bound could miss if the next probe waited until `at`. */
  needsProbeBefore(at: number, boundMs: number): boolean {
    const last = this.#probes.get(this.#probeCount);
    if (last === undefined || this.#needsProof) return true;
    if (last.namespaces < (this.#deps.namespaces?.length ?? 0)) return true;
    // ⚑ probes-only-when-needed
    return at + (this.#fastestResponseMs ?? 0) + probeSlackMs > last.sentAt + boundMs;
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
      this.#needsProof ||= !this.#streaming.has(shard);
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
  #extendFreshness(number: number): void {
    const probe = this.#probes.get(number);
    if (probe === undefined) return;
    const { sentAt, namespaces } = probe;
    const responseMs = this.#deps.now() - sentAt;
    this.#fastestResponseMs = Math.min(this.#fastestResponseMs ?? responseMs, responseMs);
    this.#needsProof = false;
    // ⚑ proof-from-sending
    const until = sentAt + this.#deps.stalenessMs;
    for (const shard of this.#streaming) {
      shard.freshUntil = Math.max(shard.freshUntil, until);
      // ⚑ probe-confirms-earlier-namespaces
      shard.confirmedNamespaces = Math.max(shard.confirmedNamespaces, namespaces);
    }
  }

  #send(request: cache.v1.SubscribeRequest.$Properties): void {
    const { send, initialRequest, namespaces = [] } = this.#deps;
    // A node must know all namespaces before it replays a shard's events ⚑.
    // ⚑ namespaces-before-positions
    if (this.#namespacesSent < namespaces.length) {
      request.addNamespaces = namespaces.slice(this.#namespacesSent);
      this.#namespacesSent = namespaces.length;
    }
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
    events: update.events.map(eventOf),
  };
}

/** Runs for every write to a followed namespace, so it avoids spreads. */
function eventOf(event: StreamEvent): NearUpdate["events"][number] {
  const { namespace, key, sequence: at, soft } = event;
  const gap = event.gap === true;
  const cause = event.cause ?? "";
  if (key) return { kind: "key", namespace, key, sequence: at, soft, gap, cause };
  const { tag, lostAfter } = event;
  if (tag) return { kind: "tag", namespace, tag, sequence: at, soft, gap, cause };
  if (namespace === "")
    return { kind: "lost", after: lostAfter ?? 0, sequence: at, soft, gap, cause };
  return { kind: "namespace", namespace, sequence: at, soft, gap, cause };
}
