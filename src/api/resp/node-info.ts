// Builds the reply to INFO, with the sections and field names that Redis monitoring tools expect.

import { createHash } from "node:crypto";
import { totalmem } from "node:os";
import { keysOf } from "../../redis/commands/command.js";
import { textOf } from "../../redis/types/args.js";
import { redisVersion } from "../../redis/types/version.js";
import type { BlockingState } from "./blocking.js";
import type { CommandStats } from "./command-stats.js";
import type { Databases } from "./databases.js";
import type { Notifications } from "./push/notifications.js";
import type { PubSub } from "./push/pubsub.js";
import type { Tracking } from "./push/tracking.js";
import type { ScriptStore } from "./script-store.js";

export type NodeInfoOptions = {
  readonly version: string;
  readonly port: number;
  readonly databases: Pick<Databases, "all">;
  readonly tracking: Pick<Tracking, "counts">;
  readonly scripts: Pick<ScriptStore, "size">;
  readonly stats: CommandStats;
  readonly pubsub: Pick<PubSub, "count">;
  readonly notifications: Pick<Notifications, "dropped">;
  /** Unique across processes. */
  readonly runId: string;
  readonly snapshot: () => {
    readonly clients: number;
    /** The number of blocked clients. */
    readonly waiting: number;
    readonly clientsMax: number;
    /** The request and reply bytes that this node buffers for clients. */
    readonly clientBytes: number;
    readonly subscribers: number;
    /** The number of keys that clients block on, and how many of those must exist. */
    readonly awaitedKeys: number;
    readonly awaitedStreams: number;
    /** Clients that watch keys. */
    readonly watching: number;
    /** The total number of connections accepted and rejected. */
    readonly accepted: number;
    readonly rejected: number;
    readonly bytesIn: number;
    readonly bytesOut: number;
    readonly memoryUsed: number;
    readonly memoryMax: number;
    readonly isReady: boolean;
    readonly hits: number;
    readonly misses: number;
    readonly evicted: number;
    readonly expired: number;
    /** Item counts by namespace, for the shards whose primary is on this node. */
    readonly items: ReadonlyMap<string, number>;
  };
};

type Snapshot = ReturnType<NodeInfoOptions["snapshot"]>;
type Fields = Record<string, string | number>;

/** The counters that CONFIG RESETSTAT resets. */
const resettable = [
  "hits",
  "misses",
  "evicted",
  "expired",
  "accepted",
  "rejected",
  "bytesIn",
  "bytesOut",
] as const;
/** The window for measuring commands per second. */
const rateWindowMs = 1000;

export class NodeInfo {
  readonly #options: NodeInfoOptions;
  #baseline: Partial<Snapshot> = {};
  #rate = { at: 0, commands: 0, perSecond: 0 };
  /** The peak memory usage reported by INFO. */
  #memoryPeak = 0;

  constructor(options: NodeInfoOptions) {
    this.#options = options;
  }

  /** Resets the counters. */
  reset(): void {
    this.#baseline = this.#options.snapshot();
    this.#options.stats.reset();
  }

  tick(now: number): void {
    const { at, commands: before } = this.#rate;
    if (now - at < rateWindowMs) return;
    const { commands } = this.#options.stats;
    const perSecond = Math.round((1000 * Math.max(0, commands - before)) / (now - at));
    this.#rate = { at: now, commands, perSecond };
  }

  /**
   * Formats the requested sections, or Redis's default sections if none is specified.
   * @param items cluster-wide item counts by namespace, for standalone clients; undefined for
   * cluster clients, which query each node
   * @param overrides field values specific to the client's database
   * @param isVisible whether the client may see the size of a namespace
   */
  format(
    names: readonly string[],
    items: ReadonlyMap<string, number> | undefined,
    overrides: Readonly<Record<string, string>>,
    isVisible: (namespace: string) => boolean,
  ): string {
    const requested = new Set(names.map((name) => name.toLowerCase()));
    const isAll = requested.has("all") || requested.has("everything");
    const isDefault = requested.size === 0 || requested.has("default");
    const sections = Object.entries(this.#sections(items, isVisible)).filter(
      ([name]) =>
        isAll || requested.has(name.toLowerCase()) || (isDefault && name !== "Commandstats"),
    );
    return sections
      .map(([name, fields]) => {
        const lines = Object.entries(fields).map(([field, value]) => {
          return `${field}:${overrides[field] ?? value}\r\n`;
        });
        return `# ${name}\r\n${lines.join("")}`;
      })
      .join("\r\n");
  }

  #sections(
    items: ReadonlyMap<string, number> | undefined,
    isVisible: (namespace: string) => boolean,
  ): Record<string, Fields> {
    const isCluster = items === undefined;
    const { databases, tracking, stats, snapshot } = this.#options;
    const now = { ...snapshot() };
    for (const name of resettable) now[name] = Math.max(0, now[name] - (this.#baseline[name] ?? 0));
    const sizes = databases.all().flatMap(([number, namespace]) => {
      const keys = isVisible(namespace) ? ((items ?? now.items).get(namespace) ?? 0) : 0;
      return keys === 0 ? [] : [[`db${number}`, `keys=${keys},expires=0,avg_ttl=0`] as const];
    });
    const commands = Array.from(stats.byCommand, ([name, { calls, us, rejected, failed }]) => {
      const time = `usec=${Math.round(us)},usec_per_call=${(us / (calls || 1)).toFixed(2)}`;
      return [
        `cmdstat_${name}`,
        `calls=${calls},${time},rejected_calls=${rejected},failed_calls=${failed}`,
      ];
    });
    const errors = Array.from(stats.byError, ([kind, count]) => [
      `errorstat_${kind}`,
      `count=${count}`,
    ]);
    const { user, system } = process.cpuUsage();
    return {
      Server: this.#server(isCluster),
      Clients: {
        connected_clients: now.clients,
        maxclients: now.clientsMax,
        blocked_clients: now.waiting,
        tracking_clients: tracking.counts().clients,
        pubsub_clients: now.subscribers,
        watching_clients: now.watching,
        total_blocking_keys: now.awaitedKeys,
        total_blocking_keys_on_nokey: now.awaitedStreams,
      },
      Memory: this.#memory(now),
      Persistence: {
        loading: now.isReady ? 0 : 1,
        async_loading: 0,
        rdb_changes_since_last_save: 0,
        rdb_bgsave_in_progress: 0,
        rdb_last_bgsave_status: "ok",
        aof_enabled: 0,
        aof_rewrite_in_progress: 0,
      },
      Stats: this.#counts(now),
      Replication: { role: "master", connected_slaves: 0, master_repl_offset: 0 },
      CPU: { used_cpu_sys: (system / 1e6).toFixed(6), used_cpu_user: (user / 1e6).toFixed(6) },
      Modules: {},
      Commandstats: Object.fromEntries(commands),
      Errorstats: Object.fromEntries(errors),
      Cluster: { cluster_enabled: isCluster ? 1 : 0 },
      Keyspace: Object.fromEntries(sizes),
    };
  }

  #server(isCluster: boolean): Fields {
    const { version, port, runId } = this.#options;
    const uptime = Math.floor(process.uptime());
    return {
      redis_version: redisVersion,
      redis_mode: isCluster ? "cluster" : "standalone",
      server_name: "holdfast",
      holdfast_version: version,
      os: `${process.platform} ${process.arch}`,
      arch_bits: 64,
      process_id: process.pid,
      run_id: createHash("sha1").update(runId).digest("hex"),
      tcp_port: port,
      server_time_usec: Date.now() * 1000,
      uptime_in_seconds: uptime,
      uptime_in_days: Math.floor(uptime / 86_400),
    };
  }

  #memory({ memoryUsed, memoryMax, clientBytes }: Snapshot): Fields {
    const rss = process.memoryUsage.rss();
    this.#memoryPeak = Math.max(this.#memoryPeak, memoryUsed);
    const sizes = {
      used_memory: memoryUsed,
      used_memory_rss: rss,
      used_memory_peak: this.#memoryPeak,
      total_system_memory: totalmem(),
      maxmemory: memoryMax,
    };
    const sizeFields = Object.entries(sizes).flatMap(([name, bytes]) => [
      [name, bytes],
      [`${name}_human`, humanSize(bytes)],
    ]);
    return {
      ...Object.fromEntries(sizeFields),
      maxmemory_policy: "allkeys-lfu",
      mem_fragmentation_ratio: (memoryUsed === 0 ? 0 : rss / memoryUsed).toFixed(2),
      mem_clients_normal: clientBytes,
      mem_allocator: "libc",
      number_of_cached_scripts: this.#options.scripts.size,
      lazyfree_pending_objects: 0,
    };
  }

  #counts(now: Snapshot): Fields {
    const { stats, pubsub, tracking, notifications } = this.#options;
    const tracked = tracking.counts();
    return {
      total_connections_received: now.accepted,
      total_commands_processed: stats.commands,
      instantaneous_ops_per_sec: this.#rate.perSecond,
      total_net_input_bytes: now.bytesIn,
      total_net_output_bytes: now.bytesOut,
      rejected_connections: now.rejected,
      expired_keys: now.expired,
      evicted_keys: now.evicted,
      keyspace_hits: now.hits,
      keyspace_misses: now.misses,
      pubsub_channels: pubsub.count("channel"),
      pubsub_patterns: pubsub.count("pattern"),
      pubsubshard_channels: pubsub.count("shard"),
      dropped_notifications: notifications.dropped,
      tracking_total_keys: tracked.keys,
      tracking_total_items: tracked.items,
      tracking_total_prefixes: tracked.prefixes,
      total_error_replies: stats.errors,
    };
  }
}

/** Counts the keys that clients wait for. */
export function awaitedKeys(
  clients: Iterable<{ readonly namespace: string; readonly waits: Pick<BlockingState, "awaited"> }>,
): Pick<Snapshot, "awaitedKeys" | "awaitedStreams"> {
  const [all, groupKeys] = [new Set<string>(), new Set<string>()];
  for (const {
    namespace,
    waits: { awaited },
  } of clients) {
    for (const key of awaited === undefined ? [] : keysOf(awaited.command, awaited.args)) {
      const name = `${namespace} ${textOf(key)}`;
      all.add(name);
      if (awaited?.command.name === "xreadgroup") groupKeys.add(name);
    }
  }
  return { awaitedKeys: all.size, awaitedStreams: groupKeys.size };
}

function humanSize(bytes: number): string {
  const units = ["B", "K", "M", "G", "T"];
  const power = bytes < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log2(bytes) / 10));
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 2)}${units[power]}`;
}
