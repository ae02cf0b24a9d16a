// The operators' side of the client. Any node answers questions. A change is applied exactly once,
// even if it is repeated or sent to several nodes.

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

/** A node that answers, whom it takes for the leader, and the last entry that it has applied. */
type Basis = {
  readonly address: string;
  readonly node: string;
  /** Empty = it knows none. */
  readonly leader: string;
  readonly basisIndex: number;
};

type Dated = { readonly asOf?: cache.v1.AsOf.$Properties | null | undefined };

/** Options of changes that support a dry run. */
export type ChangeOptions = AdminOptions & {
  /** Checks the change and answers as usual, but changes nothing. */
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
/** Milliseconds of silence after which a question goes to another node as well. */
const hedgeMs = 300;
/** Milliseconds that one node gets to make a change. */
const changeTryMs = 2000;
/** Milliseconds that an attempt needs. A shorter one could leave the outcome unknown. */
const tryMsMin = 250;
/** Milliseconds for an inspection of an origin. */
const inspectionMs = 60_000;
/** Milliseconds that one node may hold a wait request before the client asks again. */
const waitTryMs = 2000;

/** The client of AdminService. All methods reject with {@link CacheError} only. */
export class AdminClient {
  readonly #parts: AdminParts;
  /** The address of the last known leader of the control plane. */
  #leader: string | undefined;
  /** Users, their roles and tokens. */
  readonly users: UserAdmin;
  /** What fills the memory, and moves of it. */
  readonly memory: MemoryAdmin;

  /** @internal */
  constructor(parts: AdminParts) {
    this.#parts = parts;
    const calls: AdminCalls = { ask: this.#ask.bind(this), change: this.#change.bind(this) };
    this.users = new UserAdmin(calls);
    this.memory = new MemoryAdmin(calls);
  }

  /** The cluster at a glance. Any node answers, even without a leader. */
  async status(options: AdminOptions = {}): Promise<ClusterStatus> {
    return clusterStatusOf(await this.#ask(admin.getStatus, {}, options));
  }

  /** All nodes, sorted by id. */
  async nodes(options: AdminOptions = {}): Promise<readonly NodeView[]> {
    const reply = await this.#ask(admin.listNodes, {}, options);
    return nodeViewsOf(reply.nodes as cache.v1.NodeStatus[]);
  }

  /** The shards with these ids, or all shards if none are given, sorted by id. */
  async shards(
    ids: readonly number[] = [],
    options: AdminOptions = {},
  ): Promise<readonly ShardStatus[]> {
    const reply = await this.#ask(admin.listShards, { ids: [...ids] }, options);
    return reply.shards.map(shardStatusOf).sort((a, b) => a.record.id - b.record.id);
  }

  /** Hands a shard over to another copy: to node `to`, or to the best in-sync copy. */
  async failover(
    change: {
      readonly shard: number;
      readonly to?: string | undefined;
      /** Not supported: the cluster refuses it. */
      readonly force?: boolean | undefined;
      readonly reason?: string | undefined;
    },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { shard, to = "", force = false, reason = "asked by an operator" } = change;
    return this.#change(admin.failoverShard, { shard, to, force, reason }, options);
  }

  /** Moves one copy of a shard, by default the primary's, to another node. */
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

  /** Splits a shard in two, in the middle or before slot `at`. Returns the operation's id. */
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
   * Begins to make one shard of two with adjacent slots; `id` of the result is the operation. The
   * lower of their ids stays, and the cluster's last shard gets the other one.
   */
  async mergeShards(
    merge: { readonly shard: number; readonly other: number; readonly reason?: string | undefined },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { shard, other, reason = "" } = merge;
    return this.#change(admin.mergeShards, { shard, other, reason }, options);
  }

  /** Drains a node (an operation, whose id is returned), reactivates it, or removes it for good. */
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

  /** The moves that `rebalance` would make now. With `onto`, only this node is given shards. */
  async planRebalance(
    plan: { readonly onto?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<RebalanceView> {
    return rebalanceViewOf(
      await this.#ask(admin.planRebalance, { onto: plan.onto ?? "" }, options),
    );
  }

  /** Starts the moves that give every node its share, as one operation. */
  async rebalance(
    change: { readonly onto?: string | undefined; readonly reason?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { onto = "", reason = "" } = change;
    return this.#change(admin.rebalance, { onto, reason }, options);
  }

  /** Running operations by id; with `ended` also finished ones, or only those in `ids`. */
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

  /** Cancels an operation. The parts that are already done stay as they are. */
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

  /** All namespaces, by name. */
  async namespaces(options: AdminOptions = {}): Promise<readonly NamespaceView[]> {
    const reply = await this.#ask(admin.listNamespaces, {}, options);
    return reply.namespaces.map(namespaceViewOf).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** One namespace. @throws {CacheError} UNKNOWN_NAMESPACE when there is none of this name */
  async namespace(name: string, options: AdminOptions = {}): Promise<NamespaceView> {
    return namespaceViewOf(await this.#ask(admin.getNamespace, { name }, options));
  }

  /**
   * The sizes of namespaces, and their counters since their nodes started.
   * @throws {CacheError} UNKNOWN_NAMESPACE when there is none of this name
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

  /** The keys that make up a large part of what their nodes can do, the heaviest first. */
  async hotKeys(options: AdminOptions = {}): Promise<HotKeysReport> {
    const { keys, silentNodes } = await this.#ask(admin.listHotKeys, {}, options);
    return { keys: keys.map(hotKeyViewOf), silentNodes };
  }

  /** Creates a namespace. `config` maps API field names to text, such as `max_bytes: "64mb"`. */
  async createNamespace(
    name: string,
    config: Readonly<Record<string, string>>,
    options: ChangeOptions = {},
  ): Promise<ChangeView> {
    const request = { name, config: { ...config }, dryRun: options.dryRun ?? false };
    return this.#change(admin.createNamespace, request, options);
  }

  /** Changes only the named fields of a namespace's config. */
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
   * Drops all items of a namespace, and resolves when they are gone everywhere.
   * @param options with `wait: false` it resolves once the flush is decided. Each shard drops its
   * items a moment later, including those written in the meantime.
   * @throws {CacheError} INDETERMINATE when the flush is decided, but some shard has not done it in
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
      const text = `${name} is being flushed, but not every shard has done it yet`;
      throw new CacheError("INDETERMINATE", text, { cause: error });
    }
    return change;
  }

  /** Deletes a namespace and its items. */
  async deleteNamespace(name: string, options: AdminOptions = {}): Promise<ChangeView> {
    return this.#change(admin.deleteNamespace, { name }, options);
  }

  /**
   * Resolves once every shard's primary runs at least this version of the namespace's config.
   * @throws {CacheError} DEADLINE_EXCEEDED when that takes longer than the time-out
   */
  async waitEffective(name: string, version: number, options: AdminOptions = {}): Promise<void> {
    checkArrival(admin.waitEffective, { name, version });
    const late = `not every shard runs version ${version} of ${name} yet`;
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

  /** The newest `limit` entries of the history, oldest first. 0 returns all that are kept. */
  async history(limit = 0, options: AdminOptions = {}): Promise<readonly HistoryView[]> {
    const reply = await this.#ask(admin.listHistory, { limit }, options);
    return reply.rows.map(historyViewOf);
  }

  /**
   * Which copies and near caches have applied an invalidation so far.
   * @param id the id in its receipt
   * @throws {CacheError} NOT_FOUND when its node has forgotten it or is gone
   */
  async traceInvalidation(id: string, options: AdminOptions = {}): Promise<InvalidationTrace> {
    return invalidationTraceOf(
      await this.#ask(invalidationServiceDefinition.trace, { id }, options),
    );
  }

  /** The workers of origins, by name. */
  async originWorkers(options: AdminOptions = {}): Promise<readonly OriginWorkerView[]> {
    const { workers } = await this.#ask(origins.listWorkers, {}, options);
    return workers.map(originWorkerViewOf).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Lets a worker compare up to `sample` cached items of a namespace with the origin. An item that
   * is wrong at first gets a few seconds, since an invalidation may be on its way.
   * @throws {CacheError} ORIGIN_FAILED when no worker knows the namespace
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
   * Changes that the origin of a namespace with `write_policy=write_behind` has refused for good.
   * The cache keeps them, and answers with them.
   */
  async failedWrites(
    namespace: string,
    options: AdminOptions = {},
  ): Promise<readonly FailedItemView[]> {
    return failedItemViewsOf(await this.#ask(origins.listFailed, { namespace }, options));
  }

  /**
   * Sends such changes to the origin again, or gives them up: then the cache removes the items, and
   * the origin keeps its rows. Returns them as they were before.
   * @param settled `keys`: only these; default: all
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
    // Never two nodes at once: the second would find nothing any more.
    return this.#repeat({ options, tryMs: changeTryMs }, (address, timeoutMs) => {
      const target = { pool, address, timeoutMs, signal: options.signal };
      return callUnary(origins.settleFailed, request, target).then(failedItemViewsOf);
    });
  }

  /** Up to `count` keys of live items, picked at random from all shards. */
  async sampleKeys(
    namespace: string,
    count: number,
    options: AdminOptions = {},
  ): Promise<readonly Uint8Array[]> {
    return (await this.#ask(origins.sampleKeys, { namespace, count }, options)).keys;
  }

  /** The writes that failovers may have lost. */
  async losses(options: AdminOptions = {}): Promise<readonly LossView[]> {
    const reply = await this.#ask(admin.listLosses, {}, options);
    return reply.losses.map(lossViewOf);
  }

  /**
   * Changes the voters of the control plane, or moves its leadership (with `lead`, the other fields
   * are ignored). Resolves when the change is in the leader's log; `raftStatus` shows when it has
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

  /** The cluster-wide settings, and the cluster version. */
  async cluster(options: AdminOptions = {}): Promise<ClusterSettingsView> {
    return clusterSettingsOf(await this.#ask(admin.getCluster, {}, options));
  }

  /** The regions of the nodes, and what the cluster does when one is lost. */
  async regions(options: AdminOptions = {}): Promise<RegionsView> {
    return regionsOf(await this.#ask(admin.listRegions, {}, options));
  }

  /**
   * Changes settings, named as in `lease: "2s"`, `copies: "3"`, `auto_upgrade: "off"`; or, for a
   * cluster that spans regions, `home: "eu"`, `survive: "region"`.
   */
  async setCluster(
    settings: Readonly<Record<string, string>>,
    options: ChangeOptions = {},
  ): Promise<ChangeView> {
    const request = { settings: { ...settings }, dryRun: options.dryRun ?? false };
    return this.#change(admin.setCluster, request, options);
  }

  /**
   * Raises the cluster version by one.
   * @throws {CacheError} CONFLICT when a node does not support the next version, or there is none
   * yet
   */
  async upgradeCluster(
    change: { readonly reason?: string | undefined } = {},
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    return this.#change(admin.upgradeCluster, { reason: change.reason ?? "" }, options);
  }

  /** The control state as a file for `cachectl raft recover`: policies and epochs, no items. */
  async backUpCluster(options: AdminOptions = {}): Promise<Uint8Array> {
    return (await this.#ask(admin.backUpCluster, {}, options)).content;
  }

  /** The Raft status of the node at this address. */
  async raftStatus(address: string, options: AdminOptions = {}): Promise<RaftView> {
    const { pool, settings } = this.#parts;
    const timeoutMs = waitOf(options, settings);
    const target = { pool, address, timeoutMs, signal: options.signal };
    return raftViewOf(await callUnary(admin.raftStatus, {}, target));
  }

  /**
   * Lets the node at this address read its configuration again. Returns the names of changed
   * fields.
   * @throws {CacheError} INVALID_ARGUMENT when the configuration has a mistake; nothing changes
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

  /** Asks the nodes in turn and returns the first good answer. */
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
   * How far the log is, and where to begin with a change: at the leader if it answers, since others
   * would ask it anyway. Only a node that has answered just now will do: one that hangs would leave
   * the outcome unknown, even if all others refuse the change.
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

  /** The addresses of nodes that do not answer at present; none if nobody can tell. */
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

  /** Tries one node after the other until one succeeds, one refuses for good, or time is up. */
  async #repeat<Result>(
    how: {
      readonly options: AdminOptions;
      readonly tryMs: number;
      /** The node to begin with. Default: any. */
      readonly first?: string;
      /** Finds the nodes that hang, once another must be tried. They come last. */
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

/** @throws {CacheError} INVALID_ARGUMENT when the caller's timeout is not above 0 */
function waitOf(options: AdminOptions, settings: AdminParts["settings"]): number {
  return Math.min(timeoutOf(options) ?? settings.timeoutMs, timeoutMsMax);
}

/** Whether to retry. A CONFLICT that a node answered is for an operator to resolve. */
function repeatable(error: CacheError): boolean {
  if (!error.retryable) return false;
  return error.code !== "CONFLICT" || failureOf(error) === undefined;
}

/** INDETERMINATE once any attempt may have taken effect; otherwise the last error. */
function final(error: CacheError, uncertain: boolean): CacheError {
  if (!uncertain || error.outcome === "indeterminate") return error;
  const text = `the change may or may not have been made: ${error.message}`;
  return new CacheError("INDETERMINATE", text, { cause: error, details: error.details });
}
