// Polls the primaries of all shards for changes, every 10 ms while a client of this node uses
// CLIENT TRACKING. Each poll resumes from a log position, so no change is lost silently: missing
// events or an unresponsive primary are reported as a gap.

import { list, message } from "../../../base/shape.js";
import { after, type Instant } from "../../../base/time.js";
import type { PeerCalls } from "../../../driver/peer-calls.js";
import type { Epoch, NodeId, Sequence, ShardId, Slot } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { isReplaced, lastRenumbering, type ShardMap } from "../../../model/shard-map.js";
import type { Clock } from "../../../ports/clock.js";
import {
  newsSince,
  readPosition,
  type SentNews,
  shardNews,
} from "../../../service/invalidation/news-since.js";
import type { ReadPosition } from "../../../service/invalidation/subscription.js";
import type { Subscriptions } from "../../../service/invalidation/subscriptions.js";

const feedQuestion = message(list(readPosition));
const feedAnswer = message(list(shardNews));

export type ChangeFeedOptions = {
  readonly self: NodeId;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly map: () => ShardMap;
  readonly subscriptions: Subscriptions;
  readonly clusterVersion: () => number;
  readonly hear: (news: SentNews) => void;
  /** Anything in the shard may have changed. */
  readonly missed: (shard: ShardId) => void;
};

type ShardCursor = { epoch: Epoch; sequence: Sequence; heardAt: Instant };

/** The polling interval, and the timeout of one poll, in milliseconds. */
const pauseMs = 10;
const answerMs = 1000;
const versionNeeded = 2;

export class ChangeFeed {
  readonly #options: ChangeFeedOptions;
  readonly #cursors = new Map<ShardId, ShardCursor>();
  readonly #asking = new Set<NodeId>();
  #renumbering = 0;
  #timer: NodeJS.Timeout | undefined;
  /** Callers that wait for all changes up to an instant. */
  #waiting: { readonly since: Instant; readonly done: () => void }[] = [];

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
    options.calls.serve("door-news", ({ payload, reply }) => {
      const news = newsSince(options.subscriptions, feedQuestion.decode(payload));
      reply(feedAnswer.encode(news));
    });
  }

  start(): void {
    this.#timer ??= setInterval(() => this.#poll(), pauseMs);
    this.#timer.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#cursors.clear();
  }

  /** Resolves once all changes up to now are delivered, or a primary has timed out. */
  caughtUp(): Promise<void> {
    return new Promise((done) => {
      this.#waiting.push({ since: this.#options.clock.now(), done });
      this.#poll();
    });
  }

  #tellWaiting(now: Instant): void {
    if (this.#waiting.length === 0) return;
    const { shards } = this.#options.map();
    const heard = Math.min(...shards.map(({ id }) => this.#cursors.get(id)?.heardAt ?? 0));
    this.#waiting = this.#waiting.filter(({ since, done }) => {
      if (heard < since && now < since + answerMs) return true;
      done();
      return false;
    });
  }

  /** Whether every change of the slot from now on will be delivered or reported as a gap. */
  covers(slot: Slot): boolean {
    const map = this.#options.map();
    const shard = map.shards[map.slotTable[slot] ?? -1];
    return shard !== undefined && this.#cursors.get(shard.id)?.epoch === shard.epoch;
  }

  #poll(): void {
    const { map, clock, self, subscriptions } = this.#options;
    const now = clock.now();
    const asked = new Map<NodeId, ReadPosition[]>();
    this.#followMerges(map().shards);
    for (const { id: shard, primary } of map().shards) {
      const cursor = this.#cursors.get(shard);
      if (cursor !== undefined && now - cursor.heardAt > limits.nearStalenessMs) this.#lose(shard);
      if (primary === undefined || this.#asking.has(primary.node)) continue;
      const { epoch = 0 as Epoch, sequence = 0 as Sequence } = this.#cursors.get(shard) ?? {};
      const positions = asked.get(primary.node);
      if (positions === undefined) asked.set(primary.node, [{ shard, epoch, sequence }]);
      else positions.push({ shard, epoch, sequence });
    }
    for (const [node, positions] of asked) {
      if (node === self) this.#take(newsSince(subscriptions, positions), now);
      else this.#ask(node, positions, now);
    }
    this.#tellWaiting(now);
  }

  /** A gap may have been told by a shard's new id, when it stood for other slots here. */
  #followMerges(shards: ShardMap["shards"]): void {
    const before = this.#renumbering;
    this.#renumbering = lastRenumbering(shards);
    if (before === this.#renumbering) return;
    for (const id of this.#cursors.keys()) if (id >= shards.length) this.#cursors.delete(id);
    for (const shard of shards) if (isReplaced(before, shard)) this.#options.missed(shard.id);
  }

  #ask(to: NodeId, positions: readonly ReadPosition[], now: Instant): void {
    if (this.#options.clusterVersion() < versionNeeded) return;
    this.#asking.add(to);
    const payload = feedQuestion.encode(positions);
    const question = { to, method: "door-news", payload, deadline: after(now, answerMs) } as const;
    this.#options.calls.call({ ...question, decode: feedAnswer.decode }, (outcome) => {
      this.#asking.delete(to);
      // The response is only known to be current as of the request.
      if (outcome.kind === "answered" && this.#timer !== undefined) this.#take(outcome.answer, now);
    });
  }

  #take(heard: readonly SentNews[], heardAt: Instant): void {
    for (const news of heard) {
      const { shard, epoch, sequence, gap, ended } = news;
      if (gap || ended) this.#lose(shard);
      if (ended) continue;
      this.#cursors.set(shard, { epoch, sequence, heardAt });
      if (news.events.length > 0) this.#options.hear(news);
    }
  }

  #lose(shard: ShardId): void {
    if (this.#cursors.delete(shard)) this.#options.missed(shard);
  }
}
