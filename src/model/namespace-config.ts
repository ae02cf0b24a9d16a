// The table of namespace settings (PROTOCOL §C2). Each row defines a setting's type, default,
// range, encoding, API names and help. To add a setting, append a row and implement its behaviour.

import {
  counter,
  enumOf,
  flag,
  type Shape,
  type Struct,
  since,
  struct,
  text,
} from "../base/schema.js";
import type { ClusterVersion } from "./cluster-version.js";
import { introducedIn } from "./feature-versions.js";
import { limits } from "./limits.js";

/** How items are chosen for eviction. `none` rejects writes instead. */
export type EvictionPolicy =
  | "lru"
  | "lfu"
  | "tinylfu"
  | "s3fifo"
  | "adaptive"
  | "none"
  | "volatile-lru"
  | "volatile-lfu";

/** Whether a policy evicts only items with a TTL. */
export function isVolatile(policy: EvictionPolicy): boolean {
  return policy === "volatile-lru" || policy === "volatile-lfu";
}

/** Whether a policy never evicts an item, which may therefore exist nowhere else. */
export function isUnevictableItem(policy: EvictionPolicy, hasTtl: boolean): boolean {
  return policy === "none" || (!hasTtl && isVolatile(policy));
}

/** Whether a namespace never evicts some or all of its items. */
export function isUnevictable({ eviction }: Pick<NamespaceConfig, "eviction">): boolean {
  return isUnevictableItem(eviction, false);
}

/** When a write is acknowledged (PROTOCOL §5). */
export type WriteConcern = "async" | "coherent" | "insync";

/** The consistency level of a read (PROTOCOL §9). */
export type ReadMode = "linearizable" | "session" | "bounded" | "any";

/** Who loads a missing item: the caller (cache-aside) or an origin worker (PROTOCOL §14). */
export type OriginReads = "none" | "read_through";

/** Whether writes also go to the origin, before or after the response (PROTOCOL §14). */
export type WritePolicy = "cache" | "write_through" | "write_behind";

/** Which changes are sent to linked clusters as invalidations (PROTOCOL §20). */
export type LinkMode = "none" | "deletes" | "writes" | "net-deletes";

/** The phase of a live migration from Redis (PROTOCOL §19). */
export type ImportPhase = "none" | "following" | "switched" | "returning" | "finished";

/** The fields of all settings. */
type Common<T> = {
  /** The name in the API and on the command line. The protocol's messages use it in camel case. */
  readonly name: string;
  readonly default: T;
  /** One line of help. */
  readonly help: string;
  readonly shape: Shape<T>;
  /** The cluster version that introduced it, if not the first. */
  readonly since?: ClusterVersion;
  /** Replaces `default` in namespaces that are created from cluster version 4 on. */
  readonly newDefault?: T;
};
/** An enum setting. `later` lists values that need a newer cluster version than the setting. */
export type Choice<T extends string = string> = Common<T> & {
  readonly kind: "choice";
  readonly allowed: readonly T[];
  readonly later?: Readonly<Partial<Record<T, ClusterVersion>>>;
};
/** An integer in its base unit. `noneAllowed`: 0, also written `none`, means no limit. */
export type Quantity = Common<number> & {
  readonly kind: "bytes" | "ms" | "percent" | "count";
  readonly min: number;
  readonly max: number;
  readonly noneAllowed: boolean;
};
export type Toggle = Common<boolean> & { readonly kind: "toggle" };
/** A subset of the given flag letters, or `none`. */
export type Letters = Common<string> & { readonly kind: "letters"; readonly letters: string };
export type NamespaceSetting = Choice | Quantity | Toggle | Letters;

type Range = { readonly min: number; readonly max?: number; readonly noneAllowed?: boolean };
/** `since` is the cluster version that introduced a setting, if not the first. */
type SettingSpec<T> = Pick<Common<T>, "default" | "help" | "since" | "newDefault">;

function versioned<T>(shape: Shape<T>, spec: SettingSpec<T>): Shape<T> {
  return spec.since === undefined ? shape : since(spec.since, shape, spec.default);
}

function choice<T extends string>(
  name: string,
  words: readonly T[],
  spec: SettingSpec<T> & Pick<Choice<T>, "later">,
): Choice<T> {
  return { kind: "choice", name, allowed: words, shape: versioned(enumOf(words), spec), ...spec };
}

function quantity(
  kind: Quantity["kind"],
  name: string,
  range: Range & SettingSpec<number>,
): Quantity {
  const max = { bytes: 2 ** 50, count: 2 ** 50, ms: limits.ttlMsMax, percent: 100 }[kind];
  return { kind, name, max, noneAllowed: false, shape: versioned(counter(), range), ...range };
}

function toggle(name: string, spec: SettingSpec<boolean>): Toggle {
  return { kind: "toggle", name, shape: versioned(flag, spec), ...spec };
}

function letters(name: string, allowed: string, spec: SettingSpec<string>): Letters {
  return { kind: "letters", name, letters: allowed, shape: versioned(text(), spec), ...spec };
}

/** The flags of Redis' `notify-keyspace-events`, except `m`: reads emit no events here. */
export const keyspaceEventLetters = "KEAg$lshzxetdn";

const mib = 1024 * 1024;

/** The settings of the first cluster version, in the order of their encoding. Add none here. */
const firstSettings = {
  eviction: choice<EvictionPolicy>(
    "eviction",
    ["lru", "lfu", "tinylfu", "s3fifo", "adaptive", "none", "volatile-lru", "volatile-lfu"],
    {
      later: { "volatile-lru": 4, "volatile-lfu": 4 },
      default: "adaptive",
      help: "eviction policy; `none` rejects writes when the namespace is full",
    },
  ),
  maxBytes: quantity("bytes", "max_bytes", {
    min: 1024,
    default: 64 * mib,
    help: "memory limit across all shards, including item headers but not replication",
  }),
  maxItems: quantity("count", "max_items", {
    min: 1,
    noneAllowed: true,
    default: 0,
    help: "maximum number of items across all shards, not counting replication",
  }),
  maxItemBytes: quantity("bytes", "max_item_bytes", {
    min: 64,
    noneAllowed: true,
    default: 0,
    help: "maximum item size; `none` means 8 MiB, or `max_bytes` if that is smaller",
  }),
  ttlDefaultMs: quantity("ms", "ttl_default", {
    min: 1,
    noneAllowed: true,
    default: 0,
    help: "time to live (TTL) of items written without one",
  }),
  ttlMaxMs: quantity("ms", "ttl_max", {
    min: 1,
    noneAllowed: true,
    default: 0,
    help: "maximum TTL, including the grace; also applies to items written with no expiry",
  }),
  ttlJitterPct: quantity("percent", "ttl_jitter_pct", {
    min: 0,
    default: 0,
    help: "shorten each TTL by up to this percentage, so that items do not expire together",
  }),
  ttlNegativeMs: quantity("ms", "ttl_negative", {
    min: 1,
    noneAllowed: true,
    default: 1000,
    help: "TTL of negative cache entries, which record that the origin has no such item",
  }),
  ttlGraceMs: quantity("ms", "ttl_grace", {
    min: 1,
    noneAllowed: true,
    default: 0,
    help: "stale-while-revalidate: how long an expired value may be served during a reload",
  }),
  writeConcern: choice<WriteConcern>("write_concern", ["async", "coherent", "insync"], {
    default: "async",
    help: "how far a write must be replicated before it is acknowledged",
  }),
  minInSync: quantity("count", "min_in_sync", {
    min: 1,
    max: 16,
    default: 1,
    help: "minimum in-sync replicas for an `insync` write, including the primary",
  }),
  readMode: choice<ReadMode>("read_mode", ["linearizable", "session", "bounded", "any"], {
    later: { session: 2, bounded: 2 },
    default: "linearizable",
    help: "consistency level of reads that do not specify one",
  }),
  maxStalenessMs: quantity("ms", "max_staleness_ms", {
    min: 0,
    default: 1000,
    help: "maximum staleness of `bounded` reads that do not specify one",
  }),
  nearAllowed: toggle("near_allowed", {
    default: true,
    help: "allow client-side caching (near cache)",
  }),
  nearMaxTtlMs: quantity("ms", "near_max_ttl_ms", {
    min: 1,
    default: 60_000,
    help: "maximum time that a value stays in a near cache",
  }),
};

/** Later settings. Append new ones, with their version; the engine never sees them. */
const laterSettings = {
  trustedOutageMs: quantity("ms", "trusted_outage", {
    min: 1,
    noneAllowed: true,
    default: 60_000,
    since: 2,
    help: "items become stale after a longer stop or hang; `none`: never; or `auto`",
  }),
  origin: choice<OriginReads>("origin", ["none", "read_through"], {
    default: "none",
    since: 2,
    help: "who loads a missing item: the caller (cache-aside) or an origin worker",
  }),
  writePolicy: choice<WritePolicy>("write_policy", ["cache", "write_through", "write_behind"], {
    default: "cache",
    since: 2,
    help: "write to the cache only, or also to the origin before or after the response",
  }),
  staleIfCutOff: toggle("stale_if_cut_off", {
    default: false,
    since: 2,
    help: "let a partitioned region serve `bounded` reads regardless of staleness",
  }),
  originConcurrency: quantity("count", "origin_concurrency", {
    min: 1,
    max: 1_000_000,
    noneAllowed: true,
    default: 0,
    since: 2,
    help: "origin limit: maximum concurrent database loads by `getOrLoad`, across all clients",
  }),
  originRate: quantity("count", "origin_rate", {
    min: 1,
    max: 100_000_000,
    noneAllowed: true,
    default: 0,
    since: 2,
    help: "origin limit: maximum database loads started per second, across all clients",
  }),
  originTimeoutMs: quantity("ms", "origin_timeout", {
    min: 1,
    max: limits.loadLeaseMsMax,
    default: limits.loadLeaseMs,
    since: 2,
    help: "timeout of one database load; needs `origin_concurrency` or `origin_rate`",
  }),
  originRestMs: quantity("ms", "origin_rest", {
    min: 1,
    max: 60_000,
    default: 1000,
    since: 2,
    help: "circuit breaker open time and maximum per-key backoff; requires an origin limit",
  }),
  originBreakerPct: quantity("percent", "origin_breaker_pct", {
    min: 1,
    noneAllowed: true,
    default: 50,
    since: 2,
    help: "failure percentage that opens the circuit breaker; requires an origin limit",
  }),
  originAdaptive: toggle("origin_adaptive", {
    default: false,
    since: 2,
    help: "reduce concurrency below `origin_concurrency` while load latency is elevated",
  }),
  redisDb: quantity("count", "redis_db", {
    min: 1,
    max: 65_535,
    noneAllowed: true,
    default: 0,
    since: 2,
    help: "Redis database number (`SELECT`) of this namespace; 0 is always `default`",
  }),
  maxBytesPct: quantity("percent", "max_bytes_pct", {
    min: 1,
    noneAllowed: true,
    default: 0,
    since: 3,
    help: "use up to this percentage of the pool of unreserved memory; `max_bytes=auto` is 100",
  }),
  oneSlot: toggle("one_slot", {
    default: false,
    since: 3,
    help: "keep all keys in one slot, so scripts and transactions can combine any keys",
  }),
  import: choice<ImportPhase>(
    "import",
    ["none", "following", "switched", "returning", "finished"],
    {
      default: "none",
      since: 3,
      help: "phase of a live migration from Redis; managed by `cachectl import`",
    },
  ),
  balance: choice<"manual" | "auto">("balance", ["manual", "auto"], {
    default: "manual",
    since: 3,
    help: "`auto` shifts `max_bytes` between namespaces with this setting to minimize misses",
  }),
  balanceMinBytes: quantity("bytes", "balance_min_bytes", {
    min: 1024,
    default: 16 * mib,
    since: 3,
    help: "lowest `max_bytes` that `balance=auto` may set",
  }),
  maxStepElements: quantity("count", "max_step_elements", {
    min: 1000,
    max: 1_000_000,
    noneAllowed: true,
    default: 20_000,
    newDefault: 0,
    since: 3,
    help: "maximum elements that one atomic Redis command, script or transaction may process",
  }),
  keyspaceEvents: letters("keyspace_events", keyspaceEventLetters, {
    default: "none",
    since: 3,
    help: "keyspace notifications, as in Redis' `notify-keyspace-events`; `Ex` is expiry",
  }),
  link: choice<LinkMode>("link", ["none", "deletes", "writes", "net-deletes"], {
    later: { "net-deletes": 5 },
    default: "none",
    since: 4,
    help: "what invalidates other regions; `net-deletes` omits keys that a transaction recreates",
  }),
  trustedOutageAuto: toggle("trusted_outage_auto", {
    default: false,
    newDefault: true,
    since: 4,
    help: "set by `trusted_outage=auto`: unevictable writes stay fresh after any outage",
  }),
  durable: toggle("durable", {
    default: false,
    since: 4,
    help: "journal writes to disk; needs `eviction=none`, and implies `write_concern=insync`",
  }),
  onLoss: choice<"restore" | "empty">("on_loss", ["restore", "empty"], {
    default: "restore",
    since: 4,
    help: "if recovery from disk may lack writes: `restore` the older data, or start `empty`",
  }),
};

const namespaceSettings = { ...firstSettings, ...laterSettings };

type Settings = typeof namespaceSettings;

/** The settings of one namespace. Sizes in bytes, durations in milliseconds; 0 means none. */
export type NamespaceConfig = { readonly [Key in keyof Settings]: Settings[Key]["default"] };

/**
 * The settings that a shard's records carry, which are the only ones that its store sees. Code that
 * uses a later setting reads it from the control state, as `ShardDriver` does.
 */
export type StoredConfig = Pick<NamespaceConfig, keyof typeof firstSettings>;

export const settingRows = Object.entries(namespaceSettings) as readonly (readonly [
  keyof NamespaceConfig,
  NamespaceSetting,
])[];

/** The settings that people read and change. The others follow from these. */
export const shownSettingRows = settingRows.filter(([key]) => key !== "trustedOutageAuto");

/** A setting with a value that clusters of an earlier version cannot store. */
export type UnsupportedSetting = { readonly what: string; readonly needed: ClusterVersion };

/** The first setting that a cluster of this version would lose or misread; undefined means none. */
export function findUnsupportedSetting(
  config: NamespaceConfig,
  version: ClusterVersion,
): UnsupportedSetting | undefined {
  for (const [key, setting] of settingRows) {
    const value = config[key];
    const later = setting.kind === "choice" ? setting.later?.[value as string] : undefined;
    const needed = Math.max(setting.since ?? 1, later ?? 1);
    if (needed > version && value !== setting.default) {
      return { what: `${setting.name}=${value}`, needed };
    }
  }
  return undefined;
}

/** The defaults below cluster version 4, and the values of settings that an encoding lacks. */
export const defaultNamespaceConfig = Object.fromEntries(
  settingRows.map(([key, setting]) => [key, setting.default]),
) as NamespaceConfig;

/** The config of a new namespace, except for the fields that are given. */
export const newNamespaceConfig = Object.fromEntries(
  settingRows.map(([key, setting]) => [key, setting.newDefault ?? setting.default]),
) as NamespaceConfig;

/** The defaults for a new namespace at the given cluster version. */
export function newNamespaceConfigAt(version: ClusterVersion): NamespaceConfig {
  return version >= introducedIn.newDefaults ? newNamespaceConfig : defaultNamespaceConfig;
}

/** The namespace that every cluster starts with. */
export const defaultNamespaceName = "default";

/** The config of the first namespace. */
export const initialNamespaceConfig: NamespaceConfig = {
  ...defaultNamespaceConfig,
  maxBytes: 128 * mib,
};

/** Records, tables and the control state's snapshot use the same encoding. */
export const namespaceConfig = struct(
  Object.fromEntries(settingRows.map(([key, { shape }]) => [key, shape as Shape<never>])),
) as unknown as Struct<NamespaceConfig>;

/**
 * The config, with defaults for all settings that {@link StoredConfig} lacks. The records of shards
 * are written without these, and all replicas must have the same config.
 */
export function toStoredConfig(config: NamespaceConfig): NamespaceConfig {
  const first = settingRows.map(([key, setting]) => {
    return [key, setting.since === undefined ? config[key] : setting.default];
  });
  return Object.fromEntries(first) as NamespaceConfig;
}
