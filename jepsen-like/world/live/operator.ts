// The test suite's admin client: reads and changes the cluster through its admin API, without
// proxies, so that its own faults do not affect what it learns.

import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { runCachectl } from "../../../cli/program.js";
import type { cache } from "../../../src/gen/messages.js";
import { adminServiceDefinition as admin } from "../../../src/gen/services.js";
import { CacheError } from "../../../src/model/cache-error.js";
import {
  type ClusterStatus,
  clusterStatusOf,
  type RaftView,
  raftViewOf,
} from "../../../src/sdk/admin/admin-view.js";
import { ChannelPool } from "../../../src/sdk/call/channel-pool.js";
import { callUnary, type UnaryMethod } from "../../../src/sdk/call/unary-call.js";
import type { ShardView } from "../../../src/sdk/map/shard-view.js";
import { shardViewOf } from "../../../src/sdk/map/wire-records.js";
import { type LeaseChange, leaseChangeOf } from "./lease-change.js";

/** The timeout of a request to one node. */
const requestMsMax = 1500;
const changeMsMax = 3000;
/** The time for a change that a run cannot do without. Generous, since the machine may be busy. */
const requiredChangeMsMax = 60_000;
const retryPauseMs = 200;

export type ClusterOperation = cache.v1.Operation.$Shape;

/** Uses AdminService of whichever node responds. */
export class Operator implements Disposable {
  readonly #pool = new ChannelPool();
  readonly #addresses: ReadonlyMap<string, string>;
  #turn = 0;
  #leaseChange: LeaseChange | undefined;

  /** @param addresses "host:port" of every node by its id */
  constructor(addresses: ReadonlyMap<string, string>) {
    this.#addresses = addresses;
  }

  /** The cluster as one node sees it. @throws {CacheError} when the node does not respond */
  async statusOf(node: string): Promise<ClusterStatus> {
    return clusterStatusOf(await this.call(node, admin.getStatus, {}, requestMsMax));
  }

  /** Raft as one node sees it. @throws {CacheError} when the node does not respond */
  async raftOf(node: string): Promise<RaftView> {
    return raftViewOf(await this.call(node, admin.raftStatus, {}, requestMsMax));
  }

  /** The cluster as seen by a node that knows a leader; undefined when no such node responds. */
  async status(): Promise<ClusterStatus | undefined> {
    const seen = await Promise.all(
      [...this.#addresses.keys()].map((node) => this.statusOf(node).catch(() => undefined)),
    );
    const led = seen.filter((status) => status !== undefined && status.leader !== null);
    return led.sort((a, b) => (b?.appliedIndex ?? 0) - (a?.appliedIndex ?? 0))[0];
  }

  /**
   * The longest lease that a node may hold now; undefined when no node responds. The settings have
   * only the configured lease, so an extension on a slow machine is read from the history.
   */
  async leaseMs(): Promise<number | undefined> {
    const settings = await this.#query(admin.getCluster, {});
    for (const row of (await this.historyAfter(this.#leaseChange?.index ?? 0)) ?? []) {
      this.#leaseChange = leaseChangeOf(row) ?? this.#leaseChange;
    }
    if (this.#leaseChange === undefined) return settings && Number(settings.lease);
    const { time, fromMs, toMs } = this.#leaseChange;
    return Date.now() < time + fromMs ? Math.max(fromMs, toMs) : toMs;
  }

  /** All shards as of now; undefined when no node responds. */
  async shards(): Promise<readonly ShardView[] | undefined> {
    const reply = await this.#query(admin.listShards, { ids: [] });
    const views = reply?.shards.map((shard) => shardViewOf(shard.record ?? {}));
    return views?.sort((a, b) => a.id - b.id);
  }

  /** Rows of the cluster's history beyond an index; undefined when no node responds. */
  async historyAfter(index: number): Promise<readonly cache.v1.HistoryRow.$Shape[] | undefined> {
    const reply = await this.#query(admin.listHistory, { limit: 0, afterIndex: index });
    return reply?.rows;
  }

  /** All loss records; undefined when no node responds. */
  async losses(): Promise<readonly cache.v1.Loss.$Shape[] | undefined> {
    return (await this.#query(admin.listLosses, {}))?.losses;
  }

  /** The operations, with or without finished ones; undefined unless a leader confirms them. */
  async operations(
    ended: boolean,
    firstNode?: string,
  ): Promise<readonly ClusterOperation[] | undefined> {
    const reply = await this.#query(admin.listOperations, { ended }, firstNode);
    return reply?.asOf?.confirmed ? reply.operations : undefined;
  }

  /** Deletes a namespace if it exists. @throws {CacheError} if it fails on every node */
  async deleteNamespace(name: string): Promise<void> {
    await this.#change(admin.deleteNamespace, { name, acceptLoss: true }).catch(
      (error: unknown) => {
        if (!(error instanceof CacheError && error.code === "UNKNOWN_NAMESPACE")) throw error;
      },
    );
  }

  /** Creates a namespace, and returns its id. @throws {CacheError} if it keeps failing */
  async createNamespace(name: string, config: Readonly<Record<string, string>>): Promise<number> {
    const request = { name, config: { ...config }, requestId: randomUUID(), basisIndex: 0 };
    return (await this.#requiredChange(admin.createNamespace, request)).id;
  }

  /** Changes a namespace's policies. @throws {CacheError} if it fails on every node */
  async setNamespace(name: string, config: Readonly<Record<string, string>>): Promise<void> {
    await this.#change(admin.setNamespace, { name, config: { ...config }, acceptLoss: true });
  }

  /** Changes cluster settings. @throws {CacheError} if it keeps failing */
  async setCluster(settings: Readonly<Record<string, string>>): Promise<void> {
    await this.#requiredChange(admin.setCluster, { settings: { ...settings } });
  }

  /** Hands a shard over to another replica. @throws {CacheError} when it is refused */
  async handOver(shard: number): Promise<void> {
    await this.#change(admin.failoverShard, { shard, reason: "the suite asks" });
  }

  /** Runs `cachectl` in this process, which is much cheaper than starting one. */
  async cachectl(...args: readonly string[]): Promise<{ code: number; output: string }> {
    let output = "";
    const print = (text: string | Uint8Array): void => {
      output += text;
    };
    const endpoints = [...this.#addresses.values()].join();
    const code = await runCachectl(["--endpoints", endpoints, "--endpoints-only", ...args], {
      out: print,
      err: print,
      outIsTerminal: false,
      errIsTerminal: false,
      env: {},
      input: async () => new Uint8Array(),
      onInterrupt: () => () => undefined,
    });
    return { code, output: output.trim() };
  }

  [Symbol.dispose](): void {
    this.#pool.close();
  }

  /** Returns the first successful response from any node. */
  async #query<Request, Reply>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
    firstNode?: string,
  ): Promise<Reply | undefined> {
    for (const node of new Set([firstNode ?? [], this.#inTurn()].flat())) {
      const reply = await this.call(node, method, request, requestMsMax).catch(() => undefined);
      if (reply !== undefined) return reply;
    }
    return undefined;
  }

  /** Repeats an idempotent change while it fails with a retryable error. */
  async #requiredChange<Request, Reply>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
  ): Promise<Reply> {
    for (const deadline = performance.now() + requiredChangeMsMax; ; await delay(retryPauseMs)) {
      try {
        return await this.#change(method, request);
      } catch (error) {
        const isRetryable = error instanceof CacheError && error.retryable;
        if (!isRetryable || performance.now() > deadline) throw error;
      }
    }
  }

  async #change<Request, Reply>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
  ): Promise<Reply> {
    let last: unknown;
    for (const node of this.#inTurn()) {
      try {
        return await this.call(node, method, request, changeMsMax);
      } catch (error) {
        last = error;
      }
    }
    throw last;
  }

  #inTurn(): string[] {
    const nodes = [...this.#addresses.keys()];
    const from = this.#turn++ % nodes.length;
    return [...nodes.slice(from), ...nodes.slice(0, from)];
  }

  /** Sends one request to one node. @throws {CacheError} */
  call<Request, Reply>(
    node: string,
    method: UnaryMethod<Request, Reply>,
    request: Request,
    timeoutMs = changeMsMax,
  ): Promise<Reply> {
    const address = this.#addresses.get(node);
    if (address === undefined) throw new Error(`there is no node ${node}`);
    return callUnary(method, request, { pool: this.#pool, address, timeoutMs });
  }
}
