// Scans, counts and flushes all keys of a Redis database. Scans go shard by shard in small pages,
// so that they do not block other clients.

import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import { readModeOf } from "../../core/control/state/control-state.js";
import { recoveringNamespaces } from "../../core/control/state/recovery-source.js";
import type { NodeDriver } from "../../driver/node.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { matchesGlob } from "../../model/glob.js";
import type { ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { ReadMode } from "../../model/namespace-config.js";
import { unaliasEmptyKey } from "../../model/one-slot.js";
import { slotOf } from "../../model/slot.js";
import type { Clock } from "../../ports/clock.js";
import { headBytes, kindOf, type ValueKind } from "../../redis/types/collections.js";
import type { NamespaceStatistics, StatsRow } from "../../service/admin/namespace-statistics.js";
import type {
  Invalidation,
  InvalidationReceipt,
  InvalidationService,
} from "../../service/invalidation/invalidation.js";
import type { KeyScan, ScannedKeys } from "../../service/key-scan.js";
import type { ClusterView } from "./cluster-view.js";
import type { DispatchClient } from "./command-dispatch.js";
import type { Databases } from "./databases.js";

export type KeyFilter = {
  /** Empty means every key. */
  readonly pattern: Uint8Array;
  readonly prefix: Uint8Array;
  readonly kind: ValueKind | undefined;
  /** Whether the result has the type of each key. */
  readonly hasTypes?: boolean;
  /** For a cluster client: only the shard of this slot. */
  readonly shardOf?: number;
};

type KeyPage = {
  readonly cursor: number;
  readonly keys: Uint8Array[];
  readonly kinds?: readonly ValueKind[];
};

/** Item counts by namespace. */
export type Sizes = ReadonlyMap<string, number>;

export const allKeysFilter: KeyFilter = {
  pattern: emptyBytes,
  prefix: emptyBytes,
  kind: undefined,
};

export type KeyspaceOptions = {
  readonly node: Pick<NodeDriver, "self" | "state" | "map" | "shardDrivers">;
  readonly keys: Pick<KeyScan, "scan">;
  readonly cluster: Pick<ClusterView, "advertises">;
  readonly clock: Clock;
  readonly databases: Databases;
  readonly invalidations: Pick<InvalidationService, "invalidate">;
  readonly statistics: Pick<NamespaceStatistics, "query">;
};

/** Up to this many items, a count checks each item and excludes expired or invalidated ones. */
const exactCountMax = 10_000;
/** The timeout for nodes to report their sizes. Unresponsive nodes are omitted. */
const sizesTimeoutMs = 100;
/** How long INFO may reuse them. */
const sizesReuseMs = 1000;
/** How long FLUSHDB waits for memory to be freed, and its polling interval. */
const freeTimeoutMs = 3000;
const freePollMs = 50;

export class Keyspace {
  readonly #options: KeyspaceOptions;
  #lastSizes: { readonly at: Instant; readonly sizes: Promise<Sizes> } | undefined;

  constructor(options: KeyspaceOptions) {
    this.#options = options;
  }

  /** The namespace's default read mode. */
  readModeOf(namespace: string): ReadMode {
    const record = this.#options.node.state.namespaces.get(namespace);
    return record === undefined ? "linearizable" : readModeOf(record);
  }

  /** Whether the namespace lets replicas serve reads. */
  isReadNearby(namespace: string): boolean {
    return this.readModeOf(namespace) !== "linearizable";
  }

  /** Lists about `count` keys from a cursor on; see {@link KeyScan}. */
  async scan(
    client: DispatchClient,
    cursor: number,
    count: number,
    { kind, hasTypes = false, shardOf, ...filter }: KeyFilter,
  ): Promise<KeyPage | CacheError> {
    const { namespace, readYourWrites, readMode, isImporter } = client;
    if (this.#options.databases.isUnused(namespace)) return { cursor: 0, keys: [] };
    const mode = { readYourWrites, readMode, isImporter, type: kind };
    const heads = { headBytes: kind || hasTypes ? headBytes : 0 };
    const query = { namespace, cursor, count, ...filter, ...heads, ...mode };
    // Cluster clients query each node for its own keys.
    const { cluster, node } = this.#options;
    const isOwn = (shard: ShardId): boolean =>
      cluster.advertises(shard) &&
      (shardOf === undefined || node.map().slotTable[shardOf] === shard);
    const request = client.kind === "cluster" ? { ...query, includes: isOwn } : query;
    const response = await new Promise<ScannedKeys | CacheError>((resolve) => {
      this.#options.keys.scan(request, this.#deadline(), resolve);
    });
    if (response instanceof CacheError) return response;
    const skipsTypeCheck = kind === undefined || response.isOfType === true;
    // The empty key was matched by its alias.
    const entries = response.entries
      .map(({ key, head }) => ({ key: unaliasEmptyKey(key), head }))
      .filter(({ key }) => key.length > 0 || matchesGlob(filter.pattern, key))
      .filter(({ head }) => skipsTypeCheck || kindOf(head) === kind);
    const page = { cursor: response.cursor, keys: entries.map(({ key }) => key) };
    if (!hasTypes) return page;
    if (kind === undefined && response.isOfType === true) {
      // The source server of an import does not return types.
      return invalid("WITHTYPE is unavailable until the import's cutover");
    }
    return { ...page, kinds: entries.map(({ head }) => kind ?? kindOf(head)) };
  }

  /** Returns all keys that match the filter. */
  async all(client: DispatchClient, filter: KeyFilter): Promise<Uint8Array[] | CacheError> {
    const keys: Uint8Array[] = [];
    let cursor = 0;
    let bytes = 0;
    do {
      const part = await this.scan(client, cursor, limits.scanVisitsMax, filter);
      if (part instanceof CacheError) return part;
      for (const key of part.keys) bytes += key.length;
      keys.push(...part.keys);
      if (bytes > limits.respRequestBytesMax) {
        return invalid("too many keys for one reply; use SCAN");
      }
      cursor = part.cursor;
      // Local pages complete synchronously, so yield to other requests between them.
      await nextTurn();
    } while (cursor !== 0);
    return keys;
  }

  /** The number of this node's keys in a slot. Shards have no index by slot, so this scans one. */
  async countInSlot(
    client: DispatchClient,
    slot: number,
    shardOf: number,
  ): Promise<number | CacheError> {
    let [cursor, count] = [0, 0];
    do {
      const part = await this.scan(client, cursor, limits.scanVisitsMax, {
        ...allKeysFilter,
        shardOf,
      });
      if (part instanceof CacheError) return part;
      count += part.keys.filter((key) => slotOf(key) === slot).length;
      cursor = part.cursor;
      await nextTurn();
    } while (cursor !== 0);
    return count;
  }

  /** The number of keys. Large counts may include expired or invalidated items. */
  async count(client: DispatchClient): Promise<number | CacheError> {
    const { namespace } = client;
    if (this.#options.databases.isUnused(namespace)) return 0;
    const recovering = recoveringNamespaces(this.#options.node.state);
    if (recovering.some(({ name, locksOnly }) => name === namespace && !locksOnly)) {
      const text = `namespace ${namespace} is recovering its durable data; see cachectl status`;
      return new CacheError("NOT_ENOUGH_REPLICAS", text);
    }
    const isClosed = this.#options.node.state.namespaces.get(namespace)?.awaitsImport === true;
    const estimate =
      client.kind === "cluster" ? this.#localCount(namespace) : await this.#clusterCount(namespace);
    if (estimate instanceof CacheError || estimate > exactCountMax) return estimate;
    // Not even an importer can scan a closed namespace.
    if (isClosed && client.copiesKeys) return estimate;
    const keys = await this.all(client, allKeysFilter);
    return keys instanceof CacheError ? keys : keys.length;
  }

  /** Cluster-wide item counts by namespace, which may include expired or invalidated items. */
  sizes(): Promise<Sizes> {
    const at = this.#options.clock.now();
    const sizes = this.#queryStats("", after(at, sizesTimeoutMs)).then((rows): Sizes => {
      if (rows instanceof CacheError) return new Map();
      return new Map(rows.map(({ namespace, counts }) => [namespace, counts.items]));
    });
    this.#lastSizes = { at, sizes };
    return sizes;
  }

  /** Like {@link sizes}, but reuses a recent query, even one that is still in flight. */
  recentSizes(): Promise<Sizes> {
    const last = this.#lastSizes;
    const isRecent = last !== undefined && this.#options.clock.now() < last.at + sizesReuseMs;
    return isRecent ? last.sizes : this.sizes();
  }

  /** Returns the result of {@link count} for every database. */
  async exactSizes(): Promise<Sizes> {
    const sizes = new Map(await this.sizes());
    for (const [, namespace] of this.#options.databases.all()) {
      const estimate = sizes.get(namespace) ?? 0;
      if (estimate === 0 || estimate > exactCountMax) continue;
      const client = { kind: "proxy", version: 2, tracker: undefined, namespace } as const;
      const keys = await this.all(client, allKeysFilter);
      if (!(keys instanceof CacheError)) sizes.set(namespace, keys.length);
    }
    return sizes;
  }

  /**
   * Resolves once flushed namespaces have freed enough items for {@link count} to be exact, or
   * after a timeout.
   */
  async awaitFreed(namespaces: readonly string[]): Promise<void> {
    const until = performance.now() + freeTimeoutMs;
    while (performance.now() < until) {
      const sizes = await this.sizes();
      if (namespaces.every((name) => (sizes.get(name) ?? 0) <= exactCountMax)) return;
      await delay(freePollMs);
    }
  }

  /** Invalidates a whole namespace, or the items with some tags. */
  invalidate(
    namespace: string,
    tags: readonly string[] | "everything",
    caller: { may(action: "write", namespace: string): boolean },
  ): Promise<InvalidationReceipt | CacheError> {
    const { invalidations } = this.#options;
    const isFlush = tags === "everything";
    const invalidation: Invalidation = {
      namespace,
      keys: [],
      tags: isFlush ? [] : tags,
      wholeNamespace: isFlush,
      writable: { has: (name) => caller.may("write", name) },
      soft: false,
      wait: "IN_SYNC",
      deadline: this.#deadline(),
    };
    return new Promise((resolve) => {
      invalidations.invalidate(invalidation, (result) => {
        resolve(result.ok ? result.receipt : result.error);
      });
    });
  }

  #deadline(): Instant {
    return after(this.#options.clock.now(), limits.defaultDeadlineMs);
  }

  /** Counts the namespace's items in this node's primary shards. */
  #localCount(namespace: string): number {
    let items = 0;
    for (const { store, replica } of this.#options.node.shardDrivers()) {
      if (replica.role() !== "primary") continue;
      items += store.stats(true).find(({ name }) => name === namespace)?.items ?? 0;
    }
    return items;
  }

  async #clusterCount(namespace: string): Promise<number | CacheError> {
    const rows = await this.#queryStats(namespace);
    if (rows instanceof CacheError) return rows;
    return rows.reduce((sum, { counts }) => sum + counts.items, 0);
  }

  /** @param namespace empty means all */
  #queryStats(
    namespace: string,
    deadline = this.#deadline(),
  ): Promise<readonly StatsRow[] | CacheError> {
    const { statistics } = this.#options;
    return new Promise((resolve) => {
      statistics.query({ namespace, byShard: false }, deadline, (response) => {
        resolve(response instanceof CacheError ? response : response.rows);
      });
    });
  }
}
