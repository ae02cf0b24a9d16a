// `holdfast purge`: forwards the cluster's tag and namespace invalidations to CDNs and proxies.

import * as z from "zod";
import type { JobReport } from "../../model/worker-jobs.js";
import { type CacheClient, connect } from "../../sdk/cache-client.js";
import { feedSourceOf, runFeed } from "../../sdk/near/client-feed.js";
import type { InvalidationFeed } from "../../sdk/near/invalidation-feed.js";
import { NodeLinks } from "../../sdk/node-links.js";
import { surrogateKeyOf } from "../../sdk/tag-headers.js";
import { positionsSchema, StateFile } from "../../sdk/worker-state.js";
import { purgeFeed } from "./purge-feed.js";
import { type PurgeOptions, type PurgeSettings, purgeSettings } from "./purge-options.js";
import { PurgeQueue, purgeAllKey, type QueueListener } from "./purge-queue.js";

const saveIntervalMs = 1000;
/** A purge that has waited this long without an error is late, as under a rate limit. */
const lateMs = 15_000;

const stateSchema = z.object({
  clusterId: z.string(),
  shards: positionsSchema,
  /** The keys that each target has yet to purge. Files of release 0.3 have none. */
  pending: z.array(z.object({ target: z.string(), keys: z.array(z.string()) })).default([]),
});
type PurgeState = z.output<typeof stateSchema>;

export type PurgeListener = QueueListener & {
  readonly onWarning: (message: string, fields: Readonly<Record<string, string>>) => void;
};

export type PurgeStatus = {
  /** The number of shards whose invalidations are followed, and the total. */
  readonly following: { readonly shards: number; readonly of: number };
  /** Purged tags, counted once per target. */
  readonly purged: number;
  readonly failures: number;
  /** The error of each target's last request. */
  readonly errors: ReadonlyMap<string, string>;
  /** Why the worker cannot do its job; undefined if it can. */
  readonly problem: string | undefined;
};

export class PurgeWorker implements AsyncDisposable {
  readonly #cache: CacheClient;
  readonly #queues: readonly PurgeQueue[];
  readonly #feed: InvalidationFeed;
  readonly #stopFeed: () => void;
  readonly #links: NodeLinks;
  readonly #listener: PurgeListener;
  readonly #stateFile: StateFile<PurgeState> | undefined;
  readonly #saveTimer = setInterval(() => void this.#save(), saveIntervalMs);
  readonly #counts = { purged: 0, failures: 0 };
  #lastFullPurge = { reason: "", purged: 0 };

  private constructor(settings: PurgeSettings, listener: PurgeListener, cache: CacheClient) {
    this.#listener = listener;
    this.#cache = cache;
    this.#queues = settings.targets.map((target) => {
      return new PurgeQueue(target, settings.repeatDelayMs, {
        onFullPurge: listener.onFullPurge,
        onFailure: (name, error) => {
          this.#counts.failures++;
          listener.onFailure(name, error);
        },
        onPurged: (name, keys, ms) => {
          this.#counts.purged += keys?.length ?? 1;
          listener.onPurged(name, keys, ms);
        },
      });
    });
    this.#stateFile =
      settings.state === undefined ? undefined : new StateFile(settings.state, stateSchema);
    const saved = this.#stateFile?.read();
    const state = saved?.clusterId === cache.map.clusterId ? saved : undefined;
    this.#resume(state);
    this.#feed = purgeFeed({
      source: feedSourceOf(cache, (node, error) => {
        listener.onWarning("cannot subscribe to invalidations", { node, reason: String(error) });
      }),
      name: settings.name,
      jobs: this.#queues.map(({ name }) => name),
      namespaces: settings.namespaces,
      positions: state?.shards ?? {},
      purgeTags: (tags) => this.#purge(tags.map(surrogateKeyOf)),
      purgeAll: (reason) => this.#purgeAll(reason),
      flushed: () => Promise.all(this.#queues.map((queue) => queue.flushed())),
    });
    this.#stopFeed = runFeed(cache, this.#feed);
    this.#links = new NodeLinks({
      cache,
      dial: (address) => cache.dial(address),
      describe: () => {
        const namespaces = [...settings.namespaces];
        const jobs = this.#queues.map((one) => ({ ...this.#jobOf(one), namespaces }));
        return { name: settings.name, jobs };
      },
    });
  }

  /**
   * Connects to the cluster and subscribes to its invalidations.
   * @throws {CacheError} INVALID_ARGUMENT when an option is malformed
   * @throws {CacheError} NO_PRIMARY when no node can be reached
   */
  static async start(options: PurgeOptions, listener: PurgeListener): Promise<PurgeWorker> {
    const settings = purgeSettings(options);
    if (settings.namespaces.length === 0) {
      listener.onWarning("namespaces is not set: a FLUSHDB of any database purges every page", {
        fix: "list the namespaces that pages depend on, such as namespaces: [pages]",
      });
    }
    const cache = await connect(settings.client);
    // It may still be created, so the worker keeps running.
    const { rules } = cache.map;
    for (const namespace of settings.namespaces) {
      if (rules.has(namespace)) continue;
      listener.onWarning("a namespace does not exist, or this user may not see it", {
        namespace,
        fix: "compare namespaces with cachectl namespace list; no page is purged for this one",
      });
    }
    for (const { name, config } of await cache.admin.namespaces().catch(() => [])) {
      if (config.nearAllowed || !settings.namespaces.includes(name)) continue;
      listener.onWarning("a namespace has near_allowed=false, so no page is purged for it", {
        namespace: name,
        fix: `cachectl namespace set ${name} near_allowed=true`,
      });
    }
    return new PurgeWorker(settings, listener, cache);
  }

  status(): PurgeStatus {
    const errors = this.#queues.flatMap(({ name, error }) =>
      error === undefined ? [] : [[name, error] as const],
    );
    const { following } = this.#feed;
    const problem = errors[0]?.join(": ") ?? this.#feedProblem();
    return { following, ...this.#counts, errors: new Map(errors), problem };
  }

  async close(): Promise<void> {
    clearInterval(this.#saveTimer);
    this.#stopFeed();
    this.#links.close();
    for (const queue of this.#queues) queue.close();
    await this.#save();
    await this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #feedProblem(): string | undefined {
    const { shards, of } = this.#feed.following;
    return shards < of ? `receives invalidations from only ${shards} of ${of} shards` : undefined;
  }

  #jobOf({ name, error, waitedMs }: PurgeQueue): JobReport {
    const lateness = waitedMs < lateMs ? "" : `purges wait for ${Math.floor(waitedMs / 1000)} s`;
    return { kind: "purge", name, active: true, problem: error ?? this.#feedProblem() ?? lateness };
  }

  #resume(state: PurgeState | undefined): void {
    if (state === undefined || Object.values(state.shards).some(({ epoch }) => epoch === 0)) {
      this.#purgeAll("there is no saved position to resume from");
    }
    for (const { target, keys } of state?.pending ?? []) {
      // A target whose address was corrected has a new name, so all targets get its keys.
      const matching = this.#queues.filter(({ name }) => name === target);
      for (const queue of matching.length > 0 ? matching : this.#queues) queue.add(keys);
    }
  }

  #purge(keys: readonly string[]): void {
    for (const queue of this.#queues) queue.add(keys);
  }

  #purgeAll(reason: string): void {
    // Every shard reports the same event; one log line per request is enough.
    const { purged } = this.#counts;
    const last = this.#lastFullPurge;
    if (last.reason !== reason || last.purged !== purged) this.#listener.onFullPurge(reason);
    this.#lastFullPurge = { reason, purged };
    this.#purge([purgeAllKey]);
  }

  async #save(): Promise<void> {
    try {
      await this.#stateFile?.write(() => ({
        clusterId: this.#cache.map.clusterId,
        shards: this.#feed.positions.snapshot(),
        pending: this.#queues.map((queue) => ({ target: queue.name, keys: queue.pending() })),
      }));
    } catch (error) {
      this.#listener.onWarning("cannot write the state file", { reason: String(error) });
    }
  }
}
