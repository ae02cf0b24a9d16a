// The client of the admin API. Any node serves queries. Changes carry a request id, so they are
// applied exactly once even when retried or sent to several nodes.

import { randomBytes } from "node:crypto";
import { utf8 } from "../../base/bytes.js";
import type { cache } from "../../gen/messages.js";
import {
  adminServiceDefinition as admin,
  invalidationServiceDefinition,
  originServiceDefinition as origins,
} from "../../gen/services.js";
import { CacheError } from "../../model/cache-error.js";
import { failureOf } from "../call/call-failure.js";
import { askAround } from "../call/hedged.js";
import { type BackoffOptions, nextDelay } from "../call/retry-policy.js";
import { type CallPool, callUnary, checkArrival, type UnaryMethod } from "../call/unary-call.js";
import { timeoutOf } from "../call-options.js";
import { type ClusterSettingsView, clusterSettingsOf } from "../map/cluster-view.js";
import type { Router } from "../map/router.js";
import { nodeStateNumber } from "../map/wire-records.js";
import { type InvalidationTrace, invalidationTraceOf } from "../receipt.js";
import type { AdminOptions } from "./admin-options.js";
import {
  asOfOf,
  type ChangeView,
  type ClusterStatus,
  changeViewOf,
  clusterStatusOf,
  type HistoryView,
  historyViewOf,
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
} from "./origin-view.js";
import { type RegionsView, regionsOf } from "./region-view.js";
import { type AdminCalls, UserAdmin } from "./user-admin.js";

/** A responding node, the Raft leader that it knows, and its last applied log index. */
type Basis = {
  readonly address: string;
  readonly node: string;
  /** Empty if the node knows no leader. */
  readonly leader: string;
  readonly basisIndex: number;
};

type Dated = { readonly asOf?: cache.v1.AsOf.$Properties | null | undefined };

/** Options of changes that support a dry run. */
export type ChangeOptions = AdminOptions & {
  /** Validates the change and responds as usual, but changes nothing. Default: false. */
  readonly dryRun?: boolean | undefined;
};

export type AdminParts = {
  readonly pool: CallPool;
  readonly router: Router;
  readonly backoff: BackoffOptions;
  readonly settings: { readonly timeoutMs: number; readonly attemptsMax: number };
  readonly now: () => number;
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>;
};

/** The longest delay that a Node.js timer supports. */
const timeoutMsMax = 2 ** 31 - 1;
/** Milliseconds without a response after which a query is also sent to another node. */
const hedgeMs = 300;
/** Milliseconds that one node gets to make a change. */
const changeTryMs = 2000;
/** Milliseconds that an attempt needs. A shorter one could leave the outcome unknown. */
const tryMsMin = 250;
/** Milliseconds for an inspection of an origin. */
const inspectionMs = 60_000;
/** Milliseconds that one node may hold a wait request before the client repeats it. */
const waitTryMs = 2000;

/** The admin API, available as `client.admin`. Methods reject only with {@link CacheError}. */
export class AdminClient {
  readonly #parts: AdminParts;
  /** The address of the last known leader of the control plane. */
  #leader: string | undefined;
  /** Manages users, roles (RBAC) and tokens. */
  readonly users: UserAdmin;
  /** Reports memory usage and moves memory between namespaces. */
  readonly memory: MemoryAdmin;

  /** @internal */
  constructor(parts: AdminParts) {
    this.#parts = parts;
    const calls: AdminCalls = { ask: this.#ask.bind(this), change: this.#change.bind(this) };
    this.users = new UserAdmin(calls);
    this.memory = new MemoryAdmin(calls);
  }

  /** Returns an overview of the cluster's health. Works even without a Raft leader. */
  async status(options: AdminOptions = {}): Promise<ClusterStatus> {
    return clusterStatusOf(await this.#ask(admin.getStatus, {}, options));
  }

  /** Lists all nodes, sorted by id. */
  async nodes(options: AdminOptions = {}): Promise<readonly NodeView[]> {
    const reply = await this.#ask(admin.listNodes, {}, options);
    return nodeViewsOf(reply.nodes as cache.v1.NodeStatus[]);
  }

  /** Lists the shards with these ids, or all shards if none are given, sorted by id. */
  async shards(
    ids: readonly number[] = [],
    options: AdminOptions = {},
  ): Promise<readonly ShardStatus[]> {
    const reply = await this.#ask(admin.listShards, { ids: [...ids] }, options);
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
    const { shard, to = "", force = false, reason = "asked by an operator" } = change;
    return this.#change(admin.failoverShard, { shard, to, force, reason }, options);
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
    return this.#change(admin.moveShard, { shard, from, to, reason }, options);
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
    return this.#change(admin.splitShard, { shard, ...where, reason }, options);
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
    return this.#change(admin.mergeShards, { shard, other, reason }, options);
  }

  /** Drains a node (the result's `id` is the operation), reactivates it, or removes it for ever. */
  async setNodeState(
    change: {
      readonly node: string;
      readonly state: "ACTIVE" | "DRAINING" | "GONE";
      readonly reason?: string | undefined;
    },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { node, reason = "" } = change;
    const state = nodeStateNumber(change.state);
    return this.#change(admin.setNodeState, { node, state, reason }, options);
  }

  /** Previews the moves of {@link rebalance}. With `onto`, only that node receives shards. */
  async planRebalance(
    plan: { readonly onto?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<RebalanceView> {
    return rebalanceViewOf(
      await this.#ask(admin.planRebalance, { onto: plan.onto ?? "" }, options),
    );
  }

  /** Starts one operation that spreads the shards over the nodes in proportion to their memory. */
  async rebalance(
    change: { readonly onto?: string | undefined; readonly reason?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { onto = "", reason = "" } = change;
    return this.#change(admin.rebalance, { onto, reason }, options);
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
    const reply = await this.#ask(admin.listOperations, request, options);
    return reply.operations.map(operationViewOf);
  }

  /** Cancels an operation. Completed parts are not rolled back. */
  async cancelOperation(
    change: { readonly id: number; readonly reason?: string | undefined },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    return this.#change(
      admin.cancelOperation,
      { id: change.id, reason: change.reason ?? "" },
      options,
    );
  }

  /** Lists all namespaces, sorted by name. */
  async namespaces(options: AdminOptions = {}): Promise<readonly NamespaceView[]> {
    const reply = await this.#ask(admin.listNamespaces, {}, options);
    return reply.namespaces.map(namespaceViewOf).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Returns a namespace and its settings.
   * @throws {CacheError} UNKNOWN_NAMESPACE if it does not exist
   */
  async namespace(name: string, options: AdminOptions = {}): Promise<NamespaceView> {
    return namespaceViewOf(await this.#ask(admin.getNamespace, { name }, options));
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
    const reply = await this.#ask(admin.getNamespaceStats, { name, byShard }, options);
    const stats = reply.stats.map(namespaceStatsViewOf);
    const regions = reply.regions.map(regionStatsViewOf);
    return { stats, silentNodes: reply.silentNodes, regions };
  }

  /** Lists hot keys, which take a large share of their node's capacity, heaviest first. */
  async hotKeys(options: AdminOptions = {}): Promise<HotKeysReport> {
    const { keys, silentNodes } = await this.#ask(admin.listHotKeys, {}, options);
    return { keys: keys.map(hotKeyViewOf), silentNodes };
  }

  /** Creates a namespace. `config` maps setting names to strings, such as `max_bytes: "64mb"`. */
  async createNamespace(
    name: string,
    config: Readonly<Record<string, string>>,
    options: ChangeOptions = {},
  ): Promise<ChangeView> {
    const request = { name, config: { ...config }, dryRun: options.dryRun ?? false };
    return this.#change(admin.createNamespace, request, options);
  }

  /** Updates the named settings of a namespace; `expectVersion` makes it a compare-and-set. */
  async setNamespace(
    name: string,
    config: Readonly<Record<string, string>>,
    options: ChangeOptions & { readonly expectVersion?: number | undefined } = {},
  ): Promise<ChangeView> {
    const { dryRun = false, expectVersion = 0 } = options;
    const request = { name, config: { ...config }, dryRun, expectVersion };
    return this.#change(admin.setNamespace, request, options);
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
    options?: AdminOptions & { readonly wait?: boolean | undefined },
  ): Promise<ChangeView>;
  async flushNamespace(
    name: string,
    options: AdminOptions & { readonly wait?: boolean | undefined } = {},
  ): Promise<ChangeView> {
    const { now, settings } = this.#parts;
    const deadline = now() + waitOf(options, settings);
    const change = await this.#change(admin.flushNamespace, { name }, options);
    if (options.wait === false) return change;
    try {
      const timeoutMs = Math.max(1, deadline - now());
      await this.waitEffective(name, change.index, { ...options, timeoutMs });
    } catch (error) {
      if (!(error instanceof CacheError) || error.code !== "DEADLINE_EXCEEDED") throw error;
      const text = `timed out waiting for all shards to flush ${name}; the flush continues`;
      throw new CacheError("INDETERMINATE", text, { cause: error });
    }
    return change;
  }

  /** Deletes a namespace and its items. */
  async deleteNamespace(name: string, options: AdminOptions = {}): Promise<ChangeView> {
    return this.#change(admin.deleteNamespace, { name }, options);
  }

  /**
   * Resolves once every primary has applied at least this version of the namespace's settings.
   * @throws {CacheError} DEADLINE_EXCEEDED on timeout
   */
  async waitEffective(name: string, version: number, options: AdminOptions = {}): Promise<void> {
    checkArrival(admin.waitEffective, { name, version });
    const late = `timed out waiting for all shards to apply version ${version} of ${name}`;
    try {
      await this.#repeat({ options, tryMs: waitTryMs }, async (address, timeoutMs) => {
        const target = { pool: this.#parts.pool, address, timeoutMs, signal: options.signal };
        const reply = await callUnary(admin.waitEffective, { name, version }, target);
        if (reply.effectiveVersion < version) throw new CacheError("CONFLICT", late);
      });
    } catch (error) {
      if (!(error instanceof CacheError) || !error.retryable) throw error;
      throw new CacheError("DEADLINE_EXCEEDED", late, { cause: error });
    }
  }

  /** Lists the newest `limit` entries of the cluster history, oldest first. 0 returns all. */
  async history(limit = 0, options: AdminOptions = {}): Promise<readonly HistoryView[]> {
    const reply = await this.#ask(admin.listHistory, { limit }, options);
    return reply.rows.map(historyViewOf);
  }

  /**
   * Reports which replicas and near caches have applied an invalidation so far.
   * @param id the `id` of its receipt
   * @throws {CacheError} NOT_FOUND if the issuing node is gone or no longer has the record
   */
  async traceInvalidation(id: string, options: AdminOptions = {}): Promise<InvalidationTrace> {
    return invalidationTraceOf(
      await this.#ask(invalidationServiceDefinition.trace, { id }, options),
    );
  }

  /** Lists the connected origin workers, sorted by name. */
  async originWorkers(options: AdminOptions = {}): Promise<readonly OriginWorkerView[]> {
    const { workers } = await this.#ask(origins.listWorkers, {}, options);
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
    checkArrival(origins.inspect, request);
    const { pool, settings } = this.#parts;
    const timeoutMs = waitOf({ timeoutMs: inspectionMs, ...options }, settings);
    return this.#repeat({ options: { ...options, timeoutMs }, tryMs: timeoutMs }, (address, ms) => {
      const target = { pool, address, timeoutMs: ms, signal: options.signal };
      return callUnary(origins.inspect, request, target).then(inspectionViewOf);
    });
  }

  /**
   * Lists the write-behind changes that the origin rejected permanently. The cache keeps these
   * items and continues to serve them.
   */
  async failedWrites(
    namespace: string,
    options: AdminOptions = {},
  ): Promise<readonly FailedItemView[]> {
    return failedItemViewsOf(await this.#ask(origins.listFailed, { namespace }, options));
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
    checkArrival(origins.settleFailed, { namespace, drop: request.drop });
    const { pool } = this.#parts;
    // Not hedged: a second node would find nothing left to settle.
    return this.#repeat({ options, tryMs: changeTryMs }, (address, timeoutMs) => {
      const target = { pool, address, timeoutMs, signal: options.signal };
      return callUnary(origins.settleFailed, request, target).then(failedItemViewsOf);
    });
  }

  /** Returns up to `count` keys of live items, sampled at random from all shards. */
  async sampleKeys(
    namespace: string,
    count: number,
    options: AdminOptions = {},
  ): Promise<readonly Uint8Array[]> {
    return (await this.#ask(origins.sampleKeys, { namespace, count }, options)).keys;
  }

  /** Lists the failovers that may have lost writes. */
  async losses(options: AdminOptions = {}): Promise<readonly LossView[]> {
    const reply = await this.#ask(admin.listLosses, {}, options);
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
    checkArrival(admin.changeVoters, request);
    await this.#repeat({ options, tryMs: changeTryMs }, async (address, timeoutMs) => {
      const target = { pool: this.#parts.pool, address, timeoutMs, signal: options.signal };
      await callUnary(admin.changeVoters, request, target);
    });
  }

  /** Returns the cluster-wide settings and the cluster version. */
  async cluster(options: AdminOptions = {}): Promise<ClusterSettingsView> {
    return clusterSettingsOf(await this.#ask(admin.getCluster, {}, options));
  }

  /** Lists the regions and the settings for region failover. */
  async regions(options: AdminOptions = {}): Promise<RegionsView> {
    return regionsOf(await this.#ask(admin.listRegions, {}, options));
  }

  /**
   * Updates cluster settings, such as `lease: "2s"`, `copies: "3"` (the replication factor) or
   * `auto_upgrade: "off"`; in a multi-region cluster also `home: "eu"` or `survive: "region"`.
   */
  async setCluster(
    settings: Readonly<Record<string, string>>,
    options: ChangeOptions = {},
  ): Promise<ChangeView> {
    const request = { settings: { ...settings }, dryRun: options.dryRun ?? false };
    return this.#change(admin.setCluster, request, options);
  }

  /**
   * Raises the cluster version by one, which completes a rolling upgrade.
   * @throws {CacheError} CONFLICT if there is no next version, or a node does not support it
   */
  async upgradeCluster(
    change: { readonly reason?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    return this.#change(admin.upgradeCluster, { reason: change.reason ?? "" }, options);
  }

  /** Returns a backup of the control state for `cachectl raft recover`. It contains no items. */
  async backUpCluster(options: AdminOptions = {}): Promise<Uint8Array> {
    return (await this.#ask(admin.backUpCluster, {}, options)).content;
  }

  /** Returns the Raft status of the node at this address. */
  async raftStatus(address: string, options: AdminOptions = {}): Promise<RaftView> {
    const { pool, settings } = this.#parts;
    const timeoutMs = waitOf(options, settings);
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
    const { pool, settings } = this.#parts;
    const timeoutMs = waitOf(options, settings);
    const target = { pool, address, timeoutMs, signal: options.signal };
    const { inEffect, needRestart } = await callUnary(admin.reloadNode, {}, target);
    return { inEffect, needRestart };
  }

  /** Queries the nodes in turn and returns the first successful response. */
  async #ask<Request extends object, Reply extends object>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
    options: AdminOptions,
    askOthersMs = hedgeMs,
  ): Promise<Reply> {
    checkArrival(method, request);
    const { pool, router, now, settings } = this.#parts;
    const reply = await askAround(
      (address, timeoutMs, signal) =>
        callUnary(method, request, { pool, address, timeoutMs, signal }),
      {
        addresses: router.addresses,
        hedgeMs: askOthersMs,
        timeoutMs: waitOf(options, settings),
        now,
        signal: options.signal,
      },
    );
    const asOf = asOfOf((reply as Dated).asOf);
    if (asOf !== undefined) options.onAnswer?.(asOf);
    return reply;
  }

  /** Repeats a change with the same request id until its outcome is known. */
  async #change<Request extends object>(
    method: UnaryMethod<Request & { requestId: string; basisIndex: number }, cache.v1.AdminChange>,
    request: Request,
    options: AdminOptions,
  ): Promise<ChangeView> {
    const { pool } = this.#parts;
    const requestId = options.requestId ?? randomBytes(16).toString("hex");
    checkArrival(method, { ...request, requestId, basisIndex: 0 });
    const { address: first, basisIndex } = await this.#basis(options);
    const identified = { ...request, requestId, basisIndex };
    const silent = () => this.#silent(options);
    const how = { options, tryMs: changeTryMs, first, silent };
    return this.#repeat(how, async (address, timeoutMs) => {
      const target = { pool, address, timeoutMs, signal: options.signal };
      return changeViewOf(await callUnary(method, identified, target));
    });
  }

  /**
   * Finds the current log index and the node to send a change to first, preferably the leader. The
   * node must have just responded: one that hangs would leave the outcome unknown, even if all
   * others reject the change.
   */
  async #basis(options: AdminOptions): Promise<Basis> {
    const { router, settings } = this.#parts;
    const { addresses } = router;
    const lastLeader = this.#leader;
    const order = lastLeader === undefined ? addresses : [...new Set([lastLeader, ...addresses])];
    const any = await this.#basisAt(order, waitOf(options, settings), options);
    this.#leader = any.leader === "" ? undefined : router.addressOf(any.leader);
    if (this.#leader === undefined || any.node === any.leader) return any;
    try {
      return await this.#basisAt([this.#leader], hedgeMs, options);
    } catch (error) {
      if (options.signal?.aborted) throw error;
      this.#leader = undefined;
      return any;
    }
  }

  /** The addresses of unresponsive nodes; empty if the status is unavailable. */
  async #silent(options: AdminOptions): Promise<readonly string[]> {
    try {
      const { nodes } = await this.status(options);
      return nodes.filter(({ pid }) => pid === null).map(({ address }) => address);
    } catch {
      return [];
    }
  }

  #basisAt(
    addresses: readonly string[],
    timeoutMs: number,
    { signal }: AdminOptions,
  ): Promise<Basis> {
    const { pool, now } = this.#parts;
    return askAround(
      async (address, timeoutMs, signal) => {
        const target = { pool, address, timeoutMs, signal };
        const { node, leader, appliedIndex } = await callUnary(admin.raftStatus, {}, target);
        return { address, node, leader: leader ?? "", basisIndex: appliedIndex };
      },
      { addresses, hedgeMs, timeoutMs, now, signal },
    );
  }

  /** Tries the nodes in turn until success, a permanent error, or the deadline. */
  async #repeat<Result>(
    how: {
      readonly options: AdminOptions;
      readonly tryMs: number;
      /** The node to begin with. Default: any. */
      readonly first?: string;
      /** Finds unresponsive nodes once a retry is needed. They are tried last. */
      readonly silent?: () => Promise<readonly string[]>;
    },
    attemptAt: (address: string, timeoutMs: number) => Promise<Result>,
  ): Promise<Result> {
    const { router, now, sleep, settings, backoff } = this.#parts;
    const { options, tryMs } = how;
    const deadline = now() + waitOf(options, settings);
    let silent = new Set<string>();
    const tried = new Set<string>();
    let uncertain = false;
    let refusal: CacheError | undefined;
    for (let attempt = 1; ; attempt++) {
      const isFirst = attempt === 1 && how.first !== undefined;
      const address = isFirst ? how.first : router.any(new Set([...silent, ...tried]), now());
      try {
        return await attemptAt(address, Math.min(tryMs, deadline - now()));
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        if (error.outcome === "indeterminate") uncertain = true;
        const answered = failureOf(error)?.kind === "answered";
        if (answered && error.outcome === "refused") refusal = error;
        if (!answered) silent.clear();
        const lastStart = deadline - tryMsMin;
        const { attemptsMax } = settings;
        const question = { attempt, attemptsMax, now: now(), deadline: lastStart };
        const again = repeatable(error) && !options.signal?.aborted;
        const delay = again ? nextDelay(question, backoff) : undefined;
        if (delay === undefined) throw final(again ? (refusal ?? error) : error, uncertain);
        if (attempt === 1 && answered && how.silent) silent = new Set(await how.silent());
        const others = router.addresses.filter((one) => !silent.has(one));
        if (tried.size >= others.length - 1) tried.clear();
        if (failureOf(error) !== undefined && others.length > 1) tried.add(address);
        await sleep(delay, options.signal);
      }
    }
  }
}

/** @throws {CacheError} INVALID_ARGUMENT if the caller's timeout is not above 0 */
function waitOf(options: AdminOptions, settings: AdminParts["settings"]): number {
  return Math.min(timeoutOf(options) ?? settings.timeoutMs, timeoutMsMax);
}

/** Whether to retry. A CONFLICT returned by a node is for an operator to resolve. */
function repeatable(error: CacheError): boolean {
  if (!error.retryable) return false;
  return error.code !== "CONFLICT" || failureOf(error) === undefined;
}

/** INDETERMINATE once any attempt may have taken effect; otherwise the last error. */
function final(error: CacheError, uncertain: boolean): CacheError {
  if (!uncertain || error.outcome === "indeterminate") return error;
  const text = `the change may or may not have been applied: ${error.message}`;
  return new CacheError("INDETERMINATE", text, { cause: error, details: error.details });
}
