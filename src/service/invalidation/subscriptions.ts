// The near cache subscriptions of a node. Only a shard's primary sends invalidations, since only it
// can prove that none are missing. There is no cost without subscribers.

import { getOrCreate } from "../../base/maps.js";
import { distantPast, type Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import type { ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Job } from "../../model/worker-jobs.js";
import type { DataNode } from "../data-node.js";
import { LinkProgress, type LinkReport } from "../link/link-progress.js";
import type { InvalidationScope } from "./delivery-message.js";
import { SendBudget } from "./send-budget.js";
import { ShardReader } from "./shard-updates.js";
import {
  type ReadPosition,
  type ShardChange,
  type Subscriber,
  Subscription,
} from "./subscription.js";

/** The idle time after which a subscriber is sent a keepalive. */
const keepaliveMs = 400;
/** Readers retain events for one or two of these intervals, which outlasts any coalescing. */
const retentionMs = 250;

/** The requests of one subscriber. */
export type SubscriptionHandle = Pick<
  Subscription,
  "addNamespaces" | "probe" | "reached" | "drained"
> & {
  /** Follows shards from these positions. `request` numbers the follow requests. */
  follow(positions: readonly ReadPosition[], request: number): void;
  /** Ignored unless the subscriber is a link worker. */
  report(report: LinkReport): void;
  close(): void;
};

/** A near cache that may still serve its cached values. */
export type NearCacheListener = {
  readonly name: string;
  /** When those values expire, unless renewed. */
  readonly lapsesAt: Instant;
  /** Absent if it is disconnected. */
  readonly subscription?: Pick<Subscription, "whenApplied">;
};

export class Subscriptions {
  readonly links: LinkProgress;
  readonly #node: DataNode;
  readonly #open = new Set<Subscription>();
  readonly #purgers = new Set<Subscription>();
  readonly #readers = new Map<ShardId, ShardReader>();
  readonly #budget: SendBudget;
  #rotatedAt: Instant = distantPast;
  #disconnected: NearCacheListener[] = [];

  constructor(node: DataNode) {
    this.links = new LinkProgress(node);
    this.#node = node;
    this.#budget = new SendBudget(node);
    node.onProgress(() => this.#publishChanges(false));
    node.onTick((now) => {
      this.#publishChanges(true);
      for (const subscription of this.#open) subscription.tick(now, keepaliveMs);
      if (now - this.#rotatedAt >= retentionMs) {
        this.#rotatedAt = now;
        for (const reader of this.#readers.values()) reader.rotate();
      }
      return this.#open.size > 0 && "again";
    });
  }

  /** Adds a subscriber. @throws {CacheError} OVERLOADED when there are too many */
  open(subscriber: Subscriber): SubscriptionHandle {
    if (this.#open.size >= limits.subscriptionsMax) {
      const text = `too many invalidation subscriptions (limit: ${limits.subscriptionsMax})`;
      throw new CacheError("OVERLOADED", text);
    }
    const { link } = subscriber;
    // Its positions could be valid here by coincidence.
    if (link?.clusterId && link.clusterId !== this.#node.state.clusterId) {
      throw new CacheError("CONFLICT", "the link worker follows another cluster");
    }
    const subscription = new Subscription(this.#node, subscriber);
    this.#open.add(subscription);
    if (subscriber.purges !== undefined) this.#purgers.add(subscription);
    return {
      follow: (positions, request) => {
        for (const position of positions) {
          subscription.follow(this.#readerOf(position.shard), position);
        }
        subscription.confirmFollow(request);
      },
      addNamespaces: (names) => subscription.addNamespaces(names),
      probe: (number) => subscription.probe(number),
      reached: (mark) => subscription.reached(mark),
      drained: () => subscription.drained(),
      report: (report) => {
        if (link !== undefined) this.links.report(link, report);
      },
      close: () => {
        if (!this.#open.delete(subscription)) return;
        subscription.close();
        this.#purgers.delete(subscription);
        if (link !== undefined) this.links.removeWorker(link);
        this.#recordDisconnect(subscription);
        if (this.#open.size === 0) this.#readers.clear();
      },
    };
  }

  /** All near caches that may still use their values. */
  awaitedListeners(now: Instant, scope: InvalidationScope): NearCacheListener[] {
    const listeners: NearCacheListener[] = this.#disconnected.filter(
      ({ lapsesAt }) => lapsesAt > now,
    );
    for (const subscription of this.#open) {
      const { name } = subscription;
      const lapsesAt = subscription.awaitedUntil(scope);
      // ⚑ silent-near-cache-awaited
      if (lapsesAt <= now) continue;
      listeners.push({ name, lapsesAt, subscription });
    }
    return listeners;
  }

  /** Whether a worker of a purge job receives the invalidations of these shards. */
  hasPurger(job: Job, shards: readonly ShardId[]): boolean {
    for (const subscription of this.#purgers) if (subscription.purges(job, shards)) return true;
    return false;
  }

  /** A disconnected near cache may use its values a little longer. */
  #recordDisconnect({ name, lapsesAt }: Subscription): void {
    const now = this.#node.clock.now();
    this.#disconnected = this.#disconnected.filter((one) => one.lapsesAt > now);
    if (lapsesAt > now) this.#disconnected.push({ name, lapsesAt });
  }

  #readerOf(shard: ShardId): ShardReader {
    return getOrCreate(this.#readers, shard, () => new ShardReader(shard));
  }

  /** Runs in every event loop turn with changes, and performs a full check once per tick. */
  #publishChanges(checksLease: boolean): void {
    if (this.#open.size === 0) return;
    let changes: ShardChange[] | undefined;
    for (const [shard, reader] of this.#readers) {
      const driver = this.#node.shard(shard);
      if (!reader.pollChanged(driver, checksLease)) continue;
      changes ??= [];
      changes.push({ shard, appended: reader.readAppended(driver) });
    }
    if (changes === undefined) return;
    const nearCaches: Subscription[] = [];
    for (const subscription of this.#open) {
      if (!subscription.markDirty(changes)) continue;
      // ⚑ workers-are-not-delayed
      if (subscription.isNearCache) nearCaches.push(subscription);
      else subscription.flush();
    }
    if (nearCaches.length > 0) this.#budget.send(nearCaches);
  }
}
