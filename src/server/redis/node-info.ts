// The fields of INFO and CONFIG GET about a node. Tools read them.

import type { Databases } from "./databases.js";
import type { ScriptStore } from "./script-store.js";
import type { Tracking } from "./tracking.js";
import { redisVersion } from "./version.js";

export type NodeInfoOptions = {
  readonly version: string;
  readonly port: number;
  readonly databases: Pick<Databases, "all">;
  readonly tracking: Pick<Tracking, "counts">;
  readonly scripts: Pick<ScriptStore, "size">;
  readonly facts: () => {
    readonly clients: number;
    /** Clients that wait for something to do. */
    readonly waiting: number;
    readonly clientsMax: number;
    /** Bytes of requests and replies that clients make this node keep. */
    readonly clientBytes: number;
    readonly subscribers: number;
    readonly commands: number;
    readonly memoryUsed: number;
    readonly memoryMax: number;
    readonly isReady: boolean;
    readonly hits: number;
    readonly misses: number;
    readonly evicted: number;
    readonly expired: number;
    /** Items by namespace, as far as this node leads their shards. */
    readonly items: ReadonlyMap<string, number>;
  };
};

/** Counts that CONFIG RESETSTAT begins anew. */
const counted = ["commands", "hits", "misses", "evicted", "expired"] as const;

export class NodeInfo {
  readonly #options: NodeInfoOptions;
  #before = { commands: 0, hits: 0, misses: 0, evicted: 0, expired: 0 };

  constructor(options: NodeInfoOptions) {
    this.#options = options;
  }

  /** Lets the counts begin at zero. */
  reset(): void {
    this.#before = { ...this.#options.facts() };
  }

  /**
   * The sections that were asked for; without names, all that Redis tells by default.
   * @param items items of the whole cluster by namespace, for clients that take it for one server;
   * undefined = the client came by the cluster port, and asks each node
   * @param ofDatabase fields that are otherwise in the client's database
   */
  text(
    names: readonly string[],
    items: ReadonlyMap<string, number> | undefined,
    ofDatabase: Readonly<Record<string, string>> = {},
  ): string {
    const wanted = new Set(names.map((name) => name.toLowerCase()));
    const isAll = ["all", "default", "everything"].some((name) => wanted.has(name));
    const sections = Object.entries(this.#sections(items)).filter(
      ([name]) => wanted.size === 0 || isAll || wanted.has(name.toLowerCase()),
    );
    return sections
      .map(([name, fields]) => {
        const lines = Object.entries(fields).map(([field, value]) => {
          return `${field}:${ofDatabase[field] ?? value}\r\n`;
        });
        return `# ${name}\r\n${lines.join("")}`;
      })
      .join("\r\n");
  }

  #sections(
    items: ReadonlyMap<string, number> | undefined,
  ): Record<string, Record<string, string | number>> {
    const isCluster = items === undefined;
    const { version, port, databases: all, tracking, scripts, facts } = this.#options;
    const now = { ...facts() };
    for (const name of counted) now[name] = Math.max(0, now[name] - this.#before[name]);
    const kept = tracking.counts();
    const databases = all.all().flatMap(([number, namespace]) => {
      const keys = (items ?? now.items).get(namespace) ?? 0;
      return keys === 0 ? [] : [[`db${number}`, `keys=${keys},expires=0,avg_ttl=0`] as const];
    });
    const uptime = Math.floor(process.uptime());
    return {
      Server: {
        redis_version: redisVersion,
        redis_mode: isCluster ? "cluster" : "standalone",
        server_name: "holdfast",
        holdfast_version: version,
        os: `${process.platform} ${process.arch}`,
        arch_bits: 64,
        process_id: process.pid,
        tcp_port: port,
        uptime_in_seconds: uptime,
        uptime_in_days: Math.floor(uptime / 86_400),
      },
      Clients: {
        connected_clients: now.clients,
        maxclients: now.clientsMax,
        pubsub_clients: now.subscribers,
        tracking_clients: kept.clients,
        blocked_clients: now.waiting,
      },
      Memory: {
        used_memory: now.memoryUsed,
        used_memory_human: human(now.memoryUsed),
        used_memory_rss: process.memoryUsage.rss(),
        mem_clients_normal: now.clientBytes,
        maxmemory: now.memoryMax,
        maxmemory_human: human(now.memoryMax),
        maxmemory_policy: "allkeys-lfu",
        mem_allocator: "libc",
        number_of_cached_scripts: scripts.size,
        lazyfree_pending_objects: 0,
      },
      Persistence: { loading: now.isReady ? 0 : 1, rdb_bgsave_in_progress: 0, aof_enabled: 0 },
      Stats: {
        total_commands_processed: now.commands,
        keyspace_hits: now.hits,
        keyspace_misses: now.misses,
        evicted_keys: now.evicted,
        expired_keys: now.expired,
        tracking_total_keys: kept.keys,
        tracking_total_items: kept.items,
        tracking_total_prefixes: kept.prefixes,
      },
      Replication: { role: "master", connected_slaves: 0, master_repl_offset: 0 },
      Cluster: { cluster_enabled: isCluster ? 1 : 0 },
      Keyspace: Object.fromEntries(databases),
    };
  }
}

function human(bytes: number): string {
  const units = ["B", "K", "M", "G", "T"];
  const power = bytes < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log2(bytes) / 10));
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 2)}${units[power]}`;
}
