// The client of the admin API: one method for each request.

import { utf8 } from "../../base/bytes.js";
import type { cache } from "../../gen/messages.js";
import {
  adminServiceDefinition as admin,
  invalidationServiceDefinition,
  originServiceDefinition as origins,
} from "../../gen/services.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { followedOf, type Heartbeat, type HeartbeatReply } from "../../model/links.js";
import { callUnary, checkRoundTrip } from "../call/unary-call.js";
import { type Key, keyBytes } from "../item-fields.js";
import { type ClusterSettingsView, clusterSettingsOf } from "../map/cluster-view.js";
import { nodeStateNumber } from "../map/wire-records.js";
import {
  type IncomingLinkView,
  type InvalidationTrace,
  incomingLinkViewOf,
  invalidationTraceOf,
  type LinkView,
  linkViewOf,
} from "../receipt.js";
import type { NamespaceNames } from "../tags-everywhere.js";
import { adminSignatures, checkArguments } from "./admin-arguments.js";
import { AdminCalls, type AdminDeps, checkedTimeout } from "./admin-calls.js";
import type { AdminOptions, ChangeOptions, LossOptions } from "./admin-options.js";
import {
  type ChangeView,
  type ClusterStatus,
  clusterStatusOf,
  type HistoryView,
  historyViewOf,
  type ItemView,
  type LossView,
  lossViewOf,
  type NamespaceView,
  type NodeView,
  namespaceViewOf,
  nodeViewsOf,
  type RaftView,
  raftViewOf,
  type ShardStatus,
  shardStatusOf,
} from "./admin-view.js";
import { type HotKeysReport, hotKeyViewOf } from "./hot-keys-view.js";
import { MemoryAdmin } from "./memory-admin.js";
import {
  type NamespaceStatsReport,
  namespaceStatsViewOf,
  regionStatsViewOf,
} from "./namespace-stats-view.js";
import {
  type OperationView,
  operationViewOf,
  type RebalanceView,
  rebalanceViewOf,
} from "./operation-view.js";
import {
  type FailedItemView,
  failedItemViewsOf,
  type InspectionView,
  inspectionViewOf,
  type OriginWorkerView,
  originWorkerViewOf,
  type ReclaimedView,
} from "./origin-view.js";
import { PolicyAdmin } from "./policy-admin.js";
import { type RegionsView, regionsOf } from "./region-view.js";
import { ReplicaAdmin } from "./replica-admin.js";
import { type SettingValues, settingStrings } from "./setting-values.js";
import { UserAdmin } from "./user-admin.js";

type HistoryOptions = AdminOptions & { readonly afterIndex?: number | undefined };

/** Milliseconds for an inspection of an origin. */
const inspectionMs = 60_000;
/** Milliseconds that one node may hold a wait request before the client repeats it. */
const waitTryMs = 2000;

/** The admin API, available as `client.admin`. Methods reject only with {@link CacheError}. */
export class AdminClient {
  static {
    checkArguments(AdminClient.prototype, adminSignatures);
  }

  readonly #deps: AdminDeps;
  readonly #calls: AdminCalls;
  /** Manages users, roles (RBAC) and tokens. */
  readonly users: UserAdmin;
  /** Reports memory usage and moves memory between namespaces. */
  readonly memory: MemoryAdmin;
  /** Verifies that replicas agree, and repairs them. */
  readonly replicas: ReplicaAdmin;
  /** Exports, compares and applies the whole configuration. */
  readonly policy: PolicyAdmin;

  /** @internal */
  constructor(deps: AdminDeps) {
    this.#deps = deps;
    const calls = new AdminCalls(deps);
    this.#calls = calls;
    this.policy = new PolicyAdmin(calls);
    this.users = new UserAdmin(calls);
    this.memory = new MemoryAdmin(calls);
    this.replicas = new ReplicaAdmin({
      calls,
      sleep: deps.sleep,
      shards: (options) => this.shards([], options),
    });
  }

  /** Returns an overview of the cluster's health. Works even without a Raft leader. */
  async status(options: AdminOptions = {}): Promise<ClusterStatus> {
    return clusterStatusOf(await this.#calls.query(admin.getStatus, {}, options));
  }

  /** Lists all nodes, sorted by id. */
  async nodes(options: AdminOptions = {}): Promise<readonly NodeView[]> {
    const reply = await this.#calls.query(admin.listNodes, {}, options);
    return nodeViewsOf(reply.nodes as cache.v1.NodeStatus[]);
  }

  /** Lists the shards with these ids, or all shards if none are given, sorted by id. */
  async shards(
    ids: readonly number[] = [],
    options: AdminOptions = {},
  ): Promise<readonly ShardStatus[]> {
    const reply = await this.#calls.query(admin.listShards, { ids: [...ids] }, options);
    return reply.shards.map(shardStatusOf).sort((a, b) => a.record.id - b.record.id);
  }

  /** Starts a planned failover of a shard to node `to`, or to the best in-sync replica. */
  async failover(
    change: {
      readonly shard: number;
      readonly to?: string | undefined;
      /** Not supported: the cluster rejects it. */
      readonly force?: boolean | undefined;
      readonly reason?: string | undefined;
    },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { shard, to = "", force = false, reason = "requested by an operator" } = change;
    return this.#calls.change(admin.failoverShard, { shard, to, force, reason }, options);
  }

  /** Starts moving one replica of a shard (default: the primary) to node `to`. */
  async moveShard(
    move: {
      readonly shard: number;
      readonly from?: string | undefined;
      readonly to: string;
      readonly reason?: string | undefined;
    },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { shard, from = "", to, reason = "" } = move;
    return this.#calls.change(admin.moveShard, { shard, from, to, reason }, options);
  }

  /** Previews {@link moveShard}, or rejects as it would. */
  async planMove(
    move: { readonly shard: number; readonly from?: string | undefined; readonly to: string },
    options: AdminOptions = {},
  ): Promise<RebalanceView> {
    const { shard, from = "", to } = move;
    return rebalanceViewOf(await this.#calls.query(admin.planMove, { shard, from, to }, options));
  }

  /** Starts splitting a shard before slot `at` (default: the middle). `id` is the operation. */
  async splitShard(
    split: {
      readonly shard: number;
      readonly at?: number | undefined;
      readonly reason?: string | undefined;
    },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { shard, at, reason = "" } = split;
    const where = at === undefined ? {} : { at };
    return this.#calls.change(admin.splitShard, { shard, ...where, reason }, options);
  }

  /**
   * Starts merging two shards with adjacent slots; the result's `id` is the operation. The merged
   * shard keeps the lower id, and the cluster's last shard takes over the higher one.
   */
  async mergeShards(
    merge: { readonly shard: number; readonly other: number; readonly reason?: string | undefined },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { shard, other, reason = "" } = merge;
    return this.#calls.change(admin.mergeShards, { shard, other, reason }, options);
  }

  /** Drains a node (the result's `id` is the operation), reactivates it, or removes it forever. */
  async setNodeState(
    change: {
      readonly node: string;
      readonly state: "ACTIVE" | "DRAINING" | "GONE";
      readonly reason?: string | undefined;
    },
    options: LossOptions = {},
  ): Promise<ChangeView> {
    const { node, reason = "" } = change;
    const state = nodeStateNumber(change.state);
    return this.#calls.lossyChange(admin.setNodeState, { node, state, reason }, options);
  }

  /** Previews the moves of draining a node with {@link setNodeState}, or rejects as that would. */
  async planDrain(
    drain: { readonly node: string },
    options: AdminOptions = {},
  ): Promise<RebalanceView> {
    return rebalanceViewOf(await this.#calls.query(admin.planDrain, { node: drain.node }, options));
  }

  /** Previews the moves of {@link rebalance}. With `onto`, only that node receives shards. */
  async planRebalance(
    plan: { readonly onto?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<RebalanceView> {
    return rebalanceViewOf(
      await this.#calls.query(admin.planRebalance, { onto: plan.onto ?? "" }, options),
    );
  }

  /** Starts one operation that spreads the shards over the nodes in proportion to their memory. */
  async rebalance(
    change: { readonly onto?: string | undefined; readonly reason?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { onto = "", reason = "" } = change;
    return this.#calls.change(admin.rebalance, { onto, reason }, options);
  }

  /** Lists running operations by id. `ended` includes finished ones; `ids` selects some. */
  async operations(
    wanted: {
      readonly ended?: boolean | undefined;
      readonly ids?: readonly number[] | undefined;
    } = {},
    options: AdminOptions = {},
  ): Promise<readonly OperationView[]> {
    const request = { ended: wanted.ended ?? false, ids: [...(wanted.ids ?? [])] };
    const reply = await this.#calls.query(admin.listOperations, request, options);
    return reply.operations.map(operationViewOf);
  }

  /** Cancels an operation. Completed parts are not rolled back. */
  async cancelOperation(
    change: { readonly id: number; readonly reason?: string | undefined },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    return this.#calls.change(
      admin.cancelOperation,
      { id: change.id, reason: change.reason ?? "" },
      options,
    );
  }

  /** Lists all namespaces, sorted by name. */
  async namespaces(options: AdminOptions = {}): Promise<readonly NamespaceView[]> {
    const reply = await this.#calls.query(admin.listNamespaces, {}, options);
    return reply.namespaces.map(namespaceViewOf).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** @internal */
  async namespaceNames(options: AdminOptions): Promise<NamespaceNames> {
    const listed = await this.#calls.query(admin.listNamespaces, {}, options);
    const { namespaces, unwritable, hasHidden } = listed;
    return { names: namespaces.map(({ name }) => name).sort(), unwritable, hasHidden };
  }

  /**
   * Returns a namespace and its settings.
   * @throws {CacheError} UNKNOWN_NAMESPACE if it does not exist
   */
  async namespace(name: string, options: AdminOptions = {}): Promise<NamespaceView> {
    return namespaceViewOf(await this.#calls.query(admin.getNamespace, { name }, options));
  }

  /**
   * Returns the sizes of namespaces (default: all) and their counters since node start.
   * @throws {CacheError} UNKNOWN_NAMESPACE if `name` does not exist
   */
  async namespaceStats(
    question: { readonly name?: string | undefined; readonly byShard?: boolean | undefined } = {},
    options: AdminOptions = {},
  ): Promise<NamespaceStatsReport> {
    const { name = "", byShard = false } = question;
    const reply = await this.#calls.query(admin.getNamespaceStats, { name, byShard }, options);
    const stats = reply.stats.map(namespaceStatsViewOf);
    const regions = reply.regions.map(regionStatsViewOf);
    return { stats, silentNodes: reply.silentNodes, regions };
  }

  /**
   * Returns the type and tags of a cached item, and the first elements of a Redis collection.
   * @throws {CacheError} NOT_FOUND if the key is not cached
   */
  async describeItem(namespace: string, key: Key, options: AdminOptions = {}): Promise<ItemView> {
    const request = { namespace, key: keyBytes(key) };
    const { type, tags, length, elements } = await this.#calls.callWithRetry(
      admin.describeItem,
      request,
      options,
    );
    return { type, tags, length, elements: elements.map(({ parts }) => parts ?? []) };
  }

  /**
   * Sends one export request to the shard's primary.
   * @internal
   */
  async exportShard(
    address: string,
    request: cache.v1.ExportShardRequest.$Properties,
    options: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<cache.v1.ExportShardResponse> {
    return callUnary(admin.exportShard, request, { pool: this.#deps.pool, address, ...options });
  }

  /** Lists hot keys, which take a large share of their node's capacity, heaviest first. */
  async hotKeys(options: AdminOptions = {}): Promise<HotKeysReport> {
    const { keys, silentNodes } = await this.#calls.query(admin.listHotKeys, {}, options);
    return { keys: keys.map(hotKeyViewOf), silentNodes };
  }

  /**
   * Like {@link hotKeys}, for each node's busiest keys of the last second.
   * @internal
   */
  async busiestKeys(options: AdminOptions = {}): Promise<HotKeysReport["keys"]> {
    const { keys } = await this.#calls.query(admin.listHotKeys, { busiest: true }, options);
    return keys.map(hotKeyViewOf);
  }

  /** Creates a namespace. `config` has the settings that differ from the defaults. */
  async createNamespace(
    name: string,
    config: SettingValues,
    options: ChangeOptions = {},
  ): Promise<ChangeView> {
    const request = { name, config: settingStrings(config), dryRun: options.dryRun ?? false };
    return this.#calls.change(admin.createNamespace, request, options);
  }

  /** Updates the named settings of a namespace; `expectVersion` makes it a compare-and-set. */
  async setNamespace(
    name: string,
    config: SettingValues,
    options: ChangeOptions & LossOptions & { readonly expectVersion?: number | undefined } = {},
  ): Promise<ChangeView> {
    const { dryRun = false, expectVersion = 0 } = options;
    const request = { name, config: settingStrings(config), dryRun, expectVersion };
    return this.#calls.lossyChange(admin.setNamespace, request, options);
  }

  /**
   * Reopens a durable namespace without the journals of missing nodes, which may lose writes. The
   * result's `id` is the number of shards that were waiting.
   * @param options with `locks`, instead grants locks again although lost ones may still be held
   */
  recoverNamespace(
    name: string,
    options: AdminOptions & { readonly locks?: boolean | undefined } = {},
  ): Promise<ChangeView> {
    const request = { name, locks: options.locks ?? false };
    return this.#calls.change(admin.recoverNamespace, request, options);
  }

  /**
   * Removes all items of a namespace, and resolves when every shard has done so.
   * @param options with `wait: false`, resolves once the flush is committed. Each shard removes its
   * items shortly afterwards, including those written in between.
   * @throws {CacheError} INDETERMINATE if the flush is committed but a shard does not finish in
   * time
   */
  flushNamespace(name: string, options?: AdminOptions): Promise<ChangeView>;
  flushNamespace(
    name: string,
    options?: LossOptions & { readonly wait?: boolean | undefined },
  ): Promise<ChangeView>;
  async flushNamespace(
    name: string,
    options: LossOptions & { readonly wait?: boolean | undefined } = {},
  ): Promise<ChangeView> {
    const { now, settings } = this.#deps;
    const deadline = now() + checkedTimeout(options, settings);
    const change = await this.#calls.lossyChange(admin.flushNamespace, { name }, options);
    if (options.wait === false) return change;
    try {
      const timeoutMs = Math.max(1, deadline - now());
      await this.waitEffective(name, change.index, { timeoutMs, signal: options.signal });
      this.#deps.onFlushed?.(name);
    } catch (error) {
      if (!(error instanceof CacheError) || error.code !== "DEADLINE_EXCEEDED") throw error;
      const text = `timed out waiting for shards to flush namespace ${name}; the flush continues`;
      throw new CacheError("INDETERMINATE", text, { cause: error });
    }
    return change;
  }

  /** Deletes a namespace and its items. */
  async deleteNamespace(name: string, options: LossOptions = {}): Promise<ChangeView> {
    return this.#calls.lossyChange(admin.deleteNamespace, { name }, options);
  }

  /**
   * Resolves once every primary has applied at least this version of the namespace's settings.
   * @throws {CacheError} DEADLINE_EXCEEDED on timeout
   */
  async waitEffective(name: string, version: number, options: AdminOptions = {}): Promise<void> {
    checkRoundTrip(admin.waitEffective, { name, version });
    const late = `timed out waiting for shards to apply version ${version} of namespace ${name}`;
    try {
      await this.#calls.withRetries({ options, tryMs: waitTryMs }, async (address, timeoutMs) => {
        const target = { pool: this.#deps.pool, address, timeoutMs, signal: options.signal };
        const reply = await callUnary(admin.waitEffective, { name, version }, target);
        if (reply.effectiveVersion < version) throw new CacheError("CONFLICT", late);
      });
    } catch (error) {
      if (!(error instanceof CacheError) || !error.retryable) throw error;
      throw new CacheError("DEADLINE_EXCEEDED", late, { cause: error });
    }
  }

  /** Lists the newest `limit` entries of the cluster history, oldest first. 0 returns all. */
  history(limit?: number, options?: AdminOptions): Promise<readonly HistoryView[]>;
  /** With `afterIndex`, lists only entries above that Raft index. */
  history(limit?: number, options?: HistoryOptions): Promise<readonly HistoryView[]>;
  async history(limit = 0, options: HistoryOptions = {}): Promise<readonly HistoryView[]> {
    const { afterIndex = 0 } = options;
    const reply = await this.#calls.query(admin.listHistory, { limit, afterIndex }, options);
    return reply.rows.map(historyViewOf);
  }

  /**
   * Reports which replicas and near caches have applied an invalidation so far.
   * @param id the `id` of its receipt
   * @throws {CacheError} NOT_FOUND if the issuing node is gone or no longer has the record
   */
  async traceInvalidation(id: string, options: AdminOptions = {}): Promise<InvalidationTrace> {
    return invalidationTraceOf(
      await this.#calls.query(invalidationServiceDefinition.trace, { id }, options),
    );
  }

  /** Lists the links from this cluster to others, with their lag. */
  async links(options: AdminOptions = {}): Promise<readonly LinkView[]> {
    const { links } = await this.#calls.query(invalidationServiceDefinition.listLinks, {}, options);
    return links.map(linkViewOf);
  }

  /** Lists the links from other clusters to this one. */
  async incomingLinks(options: AdminOptions = {}): Promise<readonly IncomingLinkView[]> {
    const reply = await this.#calls.query(invalidationServiceDefinition.listLinks, {}, options);
    return reply.incoming.map(incomingLinkViewOf);
  }

  /**
   * Removes the outgoing and the incoming link of this name. Stop their workers first.
   * @throws {CacheError} NOT_FOUND if there is neither
   */
  async removeLink(name: string, options: AdminOptions = {}): Promise<ChangeView> {
    return this.#calls.change(admin.removeLink, { name }, options);
  }

  /**
   * Ends the health warning about retired workers. A running worker registers again.
   * @param names namespaces for `cdc`, and CDNs or proxies for `purge`, each as `USER/NAME` on a
   *   secure cluster; or `"all"`
   * @throws {CacheError} NOT_FOUND if a name is not registered
   */
  async forgetWorkers(
    kind: "cdc" | "purge",
    names: readonly string[] | "all",
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    // The previous release would forget all.
    if (names.length === 0) throw invalid('names is empty; to forget every worker, pass "all"');
    const which = names === "all" ? { all: true } : { names: [...names] };
    return this.#calls.change(admin.forgetWorkers, { kind, ...which }, options);
  }

  /** Ends the report that a namespace skipped a link's flush during its import. Its items stay. */
  async dismissFlush(name: string, options: AdminOptions = {}): Promise<ChangeView> {
    return this.#calls.change(admin.dismissFlush, { name }, options);
  }

  /**
   * Lets the importer overwrite its source in the `lostSlots` that this view of a namespace shows.
   * @internal
   */
  async acceptImportLoss({ name, configVersion }: NamespaceView): Promise<ChangeView> {
    return this.#calls.change(admin.acceptImportLoss, { name, configVersion }, {});
  }

  /**
   * Registers a link worker's targets in its source.
   * @internal
   */
  addLinks(names: string[]): Promise<ChangeView> {
    return this.#calls.change(admin.addLinks, { names }, {});
  }

  /**
   * Sends a link worker's heartbeat to its target.
   * @internal
   */
  async linkHeartbeat(heartbeat: Heartbeat, options: AdminOptions): Promise<HeartbeatReply> {
    const forwarded = heartbeat.forwarded ? { names: [...heartbeat.forwarded] } : null;
    const request = { ...heartbeat, forwarded, rejected: [...heartbeat.rejected] };
    const { linkHeartbeat } = invalidationServiceDefinition;
    const { clocks, missed, followed } = await this.#calls.callWithRetry(
      linkHeartbeat,
      request,
      options,
    );
    return { clocks, missed, followed: followedOf(followed) };
  }

  /** Lists the connected origin workers, sorted by name. */
  async originWorkers(options: AdminOptions = {}): Promise<readonly OriginWorkerView[]> {
    const { workers } = await this.#calls.query(origins.listWorkers, {}, options);
    return workers.map(originWorkerViewOf).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Has a worker compare up to `sample` cached items with the origin database. A differing item is
   * checked again for a few seconds, since an invalidation may be in flight.
   * @throws {CacheError} ORIGIN_FAILED if no worker serves the namespace
   */
  async inspectOrigin(
    namespace: string,
    { sample, ...options }: AdminOptions & { readonly sample: number },
  ): Promise<InspectionView> {
    const request = { namespace, sample };
    checkRoundTrip(origins.inspect, request);
    const { pool, settings } = this.#deps;
    const timeoutMs = checkedTimeout({ timeoutMs: inspectionMs, ...options }, settings);
    return this.#calls.withRetries(
      { options: { ...options, timeoutMs }, tryMs: timeoutMs },
      (address, ms) => {
        const target = { pool, address, timeoutMs: ms, signal: options.signal };
        return callUnary(origins.inspect, request, target).then(inspectionViewOf);
      },
    );
  }

  /**
   * Lists the write-behind changes that the origin has rejected for a minute. The cache keeps these
   * items, and continues to serve and retry them.
   */
  async failedWrites(
    namespace: string,
    options: AdminOptions = {},
  ): Promise<readonly FailedItemView[]> {
    return failedItemViewsOf(await this.#calls.query(origins.listFailed, { namespace }, options));
  }

  /**
   * Retries or drops failed write-behind changes, and returns their previous state. Dropping
   * removes the cached items and leaves the origin's rows unchanged.
   * @param settled `keys` selects the items. Default: all
   */
  async settleFailedWrites(
    namespace: string,
    settled: { readonly action: "retry" | "drop"; readonly keys?: readonly string[] | undefined },
    options: AdminOptions = {},
  ): Promise<readonly FailedItemView[]> {
    const { action, keys = [] } = settled;
    const request = { namespace, keys: keys.map(utf8), drop: action === "drop" };
    checkRoundTrip(origins.settleFailed, { namespace, drop: request.drop });
    // Not hedged: a second node would find nothing left to retry or drop.
    return failedItemViewsOf(
      await this.#calls.callWithRetry(origins.settleFailed, request, options),
    );
  }

  /**
   * Takes the origins of all write-behind namespaces back from another cluster that has written to
   * them, and invalidates those namespaces. This cluster's unflushed changes then overwrite the
   * other's rows, and the other cluster rejects write-behind changes.
   */
  async reclaimOrigins(options: AdminOptions = {}): Promise<readonly ReclaimedView[]> {
    const { pool, settings } = this.#deps;
    const timeoutMs = checkedTimeout({ timeoutMs: inspectionMs, ...options }, settings);
    const { namespaces } = await this.#calls.withRetries(
      { options: { ...options, timeoutMs }, tryMs: timeoutMs },
      (address, ms) => {
        const target = { pool, address, timeoutMs: ms, signal: options.signal };
        return callUnary(origins.reclaim, {}, target);
      },
    );
    return namespaces.map(({ namespace, slots }) => ({ namespace, slots }));
  }

  /** Returns up to `count` keys of live items, sampled at random from all shards. */
  async sampleKeys(
    namespace: string,
    count: number,
    options: AdminOptions = {},
  ): Promise<readonly Uint8Array[]> {
    return (await this.#calls.query(origins.sampleKeys, { namespace, count }, options)).keys;
  }

  /** Lists the failovers that may have lost writes. */
  async losses(options: AdminOptions = {}): Promise<readonly LossView[]> {
    const reply = await this.#calls.query(admin.listLosses, {}, options);
    return reply.losses.map(lossViewOf);
  }

  /**
   * Adds or removes Raft voters, or transfers leadership to `lead` (the other fields are then
   * ignored). Resolves when the change is in the leader's log; {@link raftStatus} shows when it has
   * taken effect.
   */
  async changeVoters(
    change: {
      readonly add?: readonly string[];
      readonly remove?: readonly string[];
      /** Makes the change even if the reachable voters would not form a quorum afterwards. */
      readonly force?: boolean | undefined;
      readonly lead?: string;
    },
    options: AdminOptions = {},
  ): Promise<void> {
    const { add = [], remove = [], force = false, lead = "" } = change;
    const request = { add: [...add], remove: [...remove], force, lead };
    checkRoundTrip(admin.changeVoters, request);
    await this.#calls.callWithRetry(admin.changeVoters, request, options);
  }

  /** Returns the cluster-wide settings and the cluster version. */
  async cluster(options: AdminOptions = {}): Promise<ClusterSettingsView> {
    return clusterSettingsOf(await this.#calls.query(admin.getCluster, {}, options));
  }

  /** Lists the regions and the settings for region failover. */
  async regions(options: AdminOptions = {}): Promise<RegionsView> {
    return regionsOf(await this.#calls.query(admin.listRegions, {}, options));
  }

  /**
   * Updates cluster settings, such as `lease: "2s"`, `copies: "3"` (the replication factor) or
   * `auto_upgrade: "off"`; in a multi-region cluster also `home: "eu"` or `survive: "region"`.
   */
  async setCluster(
    settings: SettingValues,
    options: ChangeOptions & LossOptions = {},
  ): Promise<ChangeView> {
    const request = { settings: settingStrings(settings), dryRun: options.dryRun ?? false };
    return this.#calls.lossyChange(admin.setCluster, request, options);
  }

  /**
   * Raises the cluster version by one, which completes a rolling upgrade.
   * @throws {CacheError} CONFLICT if there is no next version, or a node does not support it
   */
  async upgradeCluster(
    change: { readonly reason?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    return this.#calls.change(admin.upgradeCluster, { reason: change.reason ?? "" }, options);
  }

  /** Returns a backup of the control state for `cachectl raft recover`. It contains no items. */
  async backUpCluster(options: AdminOptions = {}): Promise<Uint8Array> {
    return (await this.#calls.query(admin.backUpCluster, {}, options)).content;
  }

  /** Returns the Raft status of the node at this address. */
  async raftStatus(address: string, options: AdminOptions = {}): Promise<RaftView> {
    const { pool, settings } = this.#deps;
    const timeoutMs = checkedTimeout(options, settings);
    const target = { pool, address, timeoutMs, signal: options.signal };
    return raftViewOf(await callUnary(admin.raftStatus, {}, target));
  }

  /**
   * Makes the node at this address reload its configuration. Returns the changed fields.
   * @throws {CacheError} INVALID_ARGUMENT if the configuration is invalid; nothing changes then
   */
  async reloadNode(
    address: string,
    options: AdminOptions = {},
  ): Promise<{ readonly inEffect: readonly string[]; readonly needRestart: readonly string[] }> {
    const { pool, settings } = this.#deps;
    const timeoutMs = checkedTimeout(options, settings);
    const target = { pool, address, timeoutMs, signal: options.signal };
    const { inEffect, needRestart } = await callUnary(admin.reloadNode, {}, target);
    return { inEffect, needRestart };
  }
}
