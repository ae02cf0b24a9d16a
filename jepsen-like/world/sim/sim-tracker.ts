// Runs the feed of CLIENT TRACKING on one node, for a client that caches every key of `strict`
// as soon as it may. Each acknowledged write must invalidate that copy in time (invariant I19).

import { TrackingFeed } from "../../../src/api/resp/push/tracking-feed.js";
import { fromUtf8 } from "../../../src/base/bytes.js";
import { demand } from "../../../src/drill/checkers/violation.js";
import { type Operation, operationText } from "../../../src/drill/history/history.js";
import type { Slot } from "../../../src/model/ids.js";
import { slotOfText } from "../../../src/model/slot.js";
import { nearExpiryMs } from "../../../src/service/invalidation/subscription.js";
import type { SimCluster } from "./sim-cluster.js";
import type { RunningNode, SimNode } from "./sim-node.js";

/** Staleness is counted in the process's own ticks, since it cannot notify while it is paused. */
type CachedKey = { readonly since: number; readonly writes: Operation[]; staleTicks: number };

const namespace = "strict";
const tickMs = 100;

export class SimTracker {
  readonly #cluster: SimCluster;
  readonly #keys = new Map<string, Slot>();
  readonly #cached = new Map<string, CachedKey>();
  #running: RunningNode | undefined;
  #feed: TrackingFeed | undefined;
  #operationsRead = 0;
  #isStopped = false;
  /** How often whole slots were invalidated. */
  flushes = 0;
  /** Whether the client reads the keys that it has not cached. */
  isReading = true;

  constructor(cluster: SimCluster, node: SimNode) {
    this.#cluster = cluster;
    this.#reconnect(node);
  }

  has(key: string): boolean {
    return this.#cached.has(key);
  }

  /** Describes a key that the client may not cache, if there is one. */
  describeUntracked(): string | undefined {
    const key = [...this.#keys.keys()].find((one) => !this.has(one));
    return key && `${key} is not tracked`;
  }

  /** Waits for all earlier changes, as an importer's PING does. */
  catchUp(): void {
    this.#running?.process.run("client", () => void this.#feed?.catchUp());
  }

  stop(): void {
    this.#isStopped = true;
    this.#running?.process.run("client", () => this.#feed?.stop());
  }

  #reconnect(node: SimNode): void {
    if (this.#isStopped) return;
    this.#cluster.scheduler.after(tickMs, () => this.#reconnect(node));
    const { running } = node;
    if (running === undefined || running === this.#running) return;
    this.#running = running;
    this.#cached.clear();
    running.process.run("client", () => this.#start(running));
  }

  #start({ driver, invalidation }: RunningNode): void {
    const { clock, timers } = driver.options.ports;
    const source = {
      self: driver.self,
      clock,
      timers,
      map: () => driver.map(),
      polls: invalidation.polls,
    };
    const onGap = (hasSlot: (slot: Slot) => boolean): void => {
      this.flushes++;
      for (const [key, slot] of this.#keys) if (hasSlot(slot)) this.#cached.delete(key);
    };
    const feed = new TrackingFeed(source, {
      tracksAny: ({ lo, hi }) =>
        [...this.#keys].some(([key, slot]) => slot >= lo && slot <= hi && this.has(key)),
      onGap,
      onChanges: ({ events, hasSlot }) => {
        for (const event of events) {
          if (event.kind !== "lost" && event.namespace !== namespace) continue;
          if (event.kind === "key") this.#cached.delete(fromUtf8(event.key));
          else onGap(hasSlot);
        }
      },
    });
    const tick = (): void => {
      if (this.#isStopped) return;
      // A replaced process may still run, but the client has reconnected to its successor.
      if (this.#feed !== feed) {
        feed.stop();
        return;
      }
      this.#check(feed);
      timers.after(tickMs, tick);
    };
    this.#feed = feed;
    feed.start();
    tick();
  }

  #check(feed: TrackingFeed): void {
    const { history, now } = this.#cluster;
    for (const operation of history.operations.slice(this.#operationsRead)) {
      if (operation.namespace !== namespace || operation.action.f !== "set") continue;
      this.#keys.set(operation.key, slotOfText(operation.key));
      this.#cached.get(operation.key)?.writes.push(operation);
    }
    this.#operationsRead = history.operations.length;
    for (const cached of this.#cached.values()) {
      const write = cached.writes.find(({ ending }) => ending === "ok");
      if (write === undefined) continue;
      demand(cached.staleTicks++ * tickMs <= nearExpiryMs, "I19", () => {
        return `a key tracked since ${cached.since.toFixed(2)} survived ${operationText(write)}`;
      });
    }
    for (const [key, slot] of this.#keys) {
      if (this.has(key) || !this.isReading) continue;
      if (feed.follow(slot) !== undefined || !feed.covers(slot)) continue;
      this.#cached.set(key, { since: now, writes: [], staleTicks: 0 });
    }
  }
}
