// `holdfast purge`: what is invalidated in the cluster is forgotten by the caches in front of the
// application, too, and receipts for all copies wait for them.

import { readFileSync } from "node:fs";
import { rename, writeFile } from "node:fs/promises";
import { type CacheClient, connect } from "../sdk/cache-client.js";
import { surrogateKeyOf } from "../sdk/tag-headers.js";
import { type FeedNews, type FeedPosition, InvalidationFeed } from "./invalidation-feed.js";
import { type LaneReports, PurgeLane } from "./purge-lane.js";
import { type PurgeOptions, type PurgeSettings, purgeSettings } from "./purge-options.js";

/** Milliseconds between two notes of where the worker is. */
const noteMs = 1000;

export type PurgeReports = LaneReports & {
  /** Hears why the caches in front forget everything. */
  readonly onAll: (reason: string) => void;
  readonly onTrouble: (node: string, error: unknown) => void;
};

export type PurgeStatus = {
  /** Shards whose invalidations are followed, of how many. */
  readonly following: { readonly shards: number; readonly of: number };
  /** Tags that the caches in front were told to forget, each counted once a cache. */
  readonly purged: number;
  readonly failures: number;
  /** By cache, why its last request has failed. */
  readonly troubles: ReadonlyMap<string, string>;
};

type Noted = {
  readonly clusterId: string;
  readonly shards: Readonly<Record<string, FeedPosition>>;
};

export class PurgeWorker implements AsyncDisposable {
  readonly #settings: PurgeSettings;
  readonly #cache: CacheClient;
  readonly #lanes: readonly PurgeLane[];
  readonly #feed: InvalidationFeed;
  readonly #reports: PurgeReports;
  readonly #notes: NodeJS.Timeout | undefined;
  readonly #again = new Set<NodeJS.Timeout>();
  #noted = "";
  #noting: Promise<void> = Promise.resolve();
  readonly #counts = { purged: 0, failures: 0 };

  private constructor(settings: PurgeSettings, reports: PurgeReports, cache: CacheClient) {
    this.#settings = settings;
    this.#reports = reports;
    this.#cache = cache;
    this.#lanes = settings.fronts.map((front) => {
      return new PurgeLane(front, {
        onFailure: (name, error) => {
          this.#counts.failures++;
          reports.onFailure(name, error);
        },
        onPurged: (name, keys, ms) => {
          this.#counts.purged += keys?.length ?? 1;
          reports.onPurged(name, keys, ms);
        },
      });
    });
    const noted = notedIn(settings.state);
    const isSame = noted !== undefined && noted.clusterId === cache.map.clusterId;
    const positions = Object.entries(isSame ? noted.shards : {});
    this.#feed = new InvalidationFeed({
      cache,
      dial: (address) => cache.dial(address),
      name: settings.name,
      namespaces: settings.namespaces,
      positions: new Map(positions.map(([shard, position]) => [Number(shard), position])),
      hear: (news) => this.#hear(news),
      onTrouble: reports.onTrouble,
    });
    // Nobody knows what was invalidated before.
    if (!isSame) void this.#hear({ tags: [], all: "this program does not know where it was" });
    if (settings.state !== undefined) this.#notes = setInterval(() => this.#note(), noteMs);
  }

  /**
   * Connects to the cluster and begins to follow it.
   * @throws {CacheError} INVALID_ARGUMENT when an option is malformed
   * @throws {CacheError} NO_PRIMARY when no node can be reached
   */
  static async start(options: PurgeOptions, reports: PurgeReports): Promise<PurgeWorker> {
    const settings = purgeSettings(options);
    const cache = await connect(settings.client);
    return new PurgeWorker(settings, reports, cache);
  }

  status(): PurgeStatus {
    const troubled = this.#lanes.flatMap(({ name, trouble }) =>
      trouble === undefined ? [] : [[name, trouble] as const],
    );
    return { following: this.#feed.following, ...this.#counts, troubles: new Map(troubled) };
  }

  async close(): Promise<void> {
    clearInterval(this.#notes);
    for (const timer of this.#again) clearTimeout(timer);
    this.#feed.close();
    for (const lane of this.#lanes) lane.close();
    if (this.#notes !== undefined) this.#note();
    await this.#noting;
    await this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #hear({ tags, all }: FeedNews): Promise<void> {
    if (all !== undefined) this.#reports.onAll(all);
    const keys = all === undefined ? tags.map(surrogateKeyOf) : undefined;
    await Promise.all(this.#lanes.map((lane) => lane.purge(keys)));
    const { againMs } = this.#settings;
    if (againMs === 0) return;
    const timer = setTimeout(() => {
      this.#again.delete(timer);
      for (const lane of this.#lanes) void lane.purge(keys);
    }, againMs);
    this.#again.add(timer);
  }

  /** Writes down where the worker is, whole or not at all. */
  #note(): void {
    const { state } = this.#settings;
    const shards = Object.fromEntries(this.#feed.positions());
    const text = JSON.stringify({ clusterId: this.#cache.map.clusterId, shards } satisfies Noted);
    if (state === undefined || text === this.#noted) return;
    this.#noted = text;
    this.#noting = this.#noting
      .then(() => writeFile(`${state}.new`, text))
      .then(() => rename(`${state}.new`, state))
      .catch((error: unknown) => {
        this.#noted = "";
        this.#reports.onTrouble(state, error);
      });
  }
}

/** Undefined = there is no file yet, or it says nothing. */
function notedIn(path: string | undefined): Noted | undefined {
  if (path === undefined) return undefined;
  try {
    const noted = JSON.parse(readFileSync(path, "utf8")) as Partial<Noted> | null;
    if (typeof noted?.clusterId !== "string" || typeof noted.shards !== "object") return undefined;
    return noted as Noted;
  } catch {
    return undefined;
  }
}
