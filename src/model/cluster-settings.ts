// The cluster-wide settings that operators can change at run time: their names, descriptions, units
// and ranges, shared by the command line and the admin API.

import type { Duration } from "../base/time.js";
import { limits } from "./limits.js";
import { linksMax } from "./links.js";
import { formatDuration, parseDuration, parseSwitch } from "./quantity.js";
import {
  type EventScope,
  eventScopes,
  type JournalMode,
  journalModes,
  type Settings,
} from "./settings.js";

/** Changes of settings; undefined means unchanged. */
export type SettingsChange = {
  readonly leaseMs: Duration | undefined;
  readonly copies: number | undefined;
  readonly autoUpgrade: boolean | undefined;
  readonly autoVoters?: boolean | undefined;
  readonly autoBalance?: boolean | undefined;
  readonly autoSplit?: boolean | undefined;
  readonly autoVerify?: boolean | undefined;
  /** A region; empty means none. */
  readonly home?: string | undefined;
  readonly survive?: "zone" | "region" | undefined;
  readonly followers?: number | undefined;
  readonly regionPatienceMs?: Duration | undefined;
  readonly onHomeLost?: "cold" | "stale" | undefined;
  /** The fallback for the home region. If empty, the region with the most memory. */
  readonly nextRegion?: string | undefined;
  /** A region that is permanently lost; empty means none. */
  readonly givenUp?: string | undefined;
  readonly returnWaitMs?: Duration | undefined;
  /** With leaseMs: the base lease duration, restored once the machine is no longer slow. */
  readonly leaseUsualMs?: Duration | undefined;
  readonly journal?: JournalMode | undefined;
  readonly recoveryTimeoutMs?: Duration | undefined;
  /** Names separated by commas; empty means none. */
  readonly links?: string | undefined;
  readonly redisEvents?: EventScope | undefined;
};

/** The names of the settings, in display order. */
export const clusterSettingNames = [
  "lease",
  "copies",
  "auto_upgrade",
  "auto_voters",
  "auto_balance",
  "auto_split",
  "auto_verify",
  "return_wait",
  "journal",
  "recovery_timeout",
  "links",
  "redis_events",
  "home",
  "survive",
  "followers",
  "region_patience",
  "on_home_lost",
  "next_region",
  "lost_region",
] as const;
type SettingName = (typeof clusterSettingNames)[number];

/** One line of help for each setting. */
export const clusterSettingHelp: Readonly<Record<SettingName, string>> = {
  lease: "how long a primary may serve without the leader's renewal; shorter fails over faster",
  copies: "replication factor: replicas of each shard, including the primary",
  auto_upgrade: "raise the cluster version as soon as every node supports the next one",
  auto_voters: "let the leader choose the Raft voters; a manual voter change turns this off",
  auto_balance: "rebalance shards automatically when a node joins",
  auto_split: "split hot or large shards automatically",
  auto_verify: "compare the replicas of each shard after a catch-up, and daily",
  return_wait: "how long rebuilds wait for a stopped node, or a failed one if they would evict",
  links: "remote clusters that invalidations with `wait: all` wait for, such as `us,ap`",
  journal: "durable writes are acknowledged once applied (`off`), `written` to disk, or `synced`",
  recovery_timeout:
    "how long durable data waits for missing nodes (`none`: no limit); unevictable: up to 2m",
  home: "region that hosts the primaries; `none` spreads replicas over all regions",
  redis_events: "whose keys a Redis Cluster port announces: those of the `cluster`, or its `node`",
  survive: "failure domain to survive; `region` keeps one backup outside the home region",
  followers: "read replicas of each shard in every region that has no primary or backup of it",
  region_patience: "how long to wait for an unreachable region before continuing without it",
  on_home_lost:
    "after losing the home region, start empty (`cold`) or from read replicas (`stale`)",
  next_region: "region for the remote backup and for failover; `none`: the one with most memory",
  lost_region: "region declared permanently lost; the cluster no longer waits for its data",
};

/** The shortest and the longest lease in milliseconds. */
const leaseMsRange = { min: 200, max: 60_000 } as const;
const timeoutMsMax = 24 * 3_600_000;
const followersMax = 9;

/** The form of a link's name. */
export const linkNamePattern = /^(?!none$)[a-z0-9][a-z0-9._-]{0,39}$/;

/** Parses one setting. On failure, returns a description of the valid values. */
type Parse = (text: string) => Partial<SettingsChange> | string;

const parsers: Readonly<Record<SettingName, Parse>> = {
  lease: (text) => {
    const leaseMs = parseDuration(text);
    const expected = "a duration from 200ms to 60s";
    return leaseMs !== undefined && isValidLease(leaseMs) ? { leaseMs } : expected;
  },
  copies: (text) => {
    const replicaCount = parseCount(text);
    return isReplicationFactor(replicaCount)
      ? { copies: replicaCount }
      : `a whole number from 1 to ${limits.nodesMax}`;
  },
  auto_upgrade: switchParser("autoUpgrade"),
  auto_voters: switchParser("autoVoters"),
  auto_balance: switchParser("autoBalance"),
  auto_split: switchParser("autoSplit"),
  auto_verify: switchParser("autoVerify"),
  return_wait: (text) => {
    const returnWaitMs = parseDuration(text) ?? -1;
    const isAllowed = returnWaitMs >= 0 && returnWaitMs <= timeoutMsMax;
    return isAllowed ? { returnWaitMs } : "a duration from 0 to 24h";
  },
  links: (text) => {
    const names = text === "none" ? [] : [...new Set(text.split(",").map((one) => one.trim()))];
    const isValid = names.length <= linksMax && names.every((name) => linkNamePattern.test(name));
    const expected = `a list of up to ${linksMax} names such as us,ap-south-1, or none`;
    return isValid ? { links: names.sort().join(",") } : expected;
  },
  redis_events: (text) => {
    const redisEvents = eventScopes.find((scope) => scope === text);
    return redisEvents === undefined ? "cluster or node" : { redisEvents };
  },
  journal: (text) => {
    const journal = journalModes.find((mode) => mode === text);
    return journal === undefined ? "off, written or synced" : { journal };
  },
  recovery_timeout: (text) => {
    if (text === "none") return { recoveryTimeoutMs: 0 };
    const recoveryTimeoutMs = parseDuration(text) ?? 0;
    const isAllowed = recoveryTimeoutMs >= 1000 && recoveryTimeoutMs <= timeoutMsMax;
    return isAllowed ? { recoveryTimeoutMs } : "a duration from 1s to 24h, or none";
  },
  home: (text) => (text === "" ? "a region, or none" : { home: text === "none" ? "" : text }),
  next_region: (text) => {
    return text === "" ? "a region, or none" : { nextRegion: text === "none" ? "" : text };
  },
  lost_region: (text) => {
    return text === "" ? "a region, or none" : { givenUp: text === "none" ? "" : text };
  },
  survive: (text) => (text === "zone" || text === "region" ? { survive: text } : "zone or region"),
  followers: (text) => {
    const followers = parseCount(text);
    const isAllowed = followers >= 0 && followers <= followersMax;
    return isAllowed ? { followers } : `a whole number from 0 to ${followersMax}`;
  },
  region_patience: (text) => {
    const regionPatienceMs = parseDuration(text) ?? -1;
    const isAllowed = regionPatienceMs >= 0 && regionPatienceMs <= timeoutMsMax;
    return isAllowed ? { regionPatienceMs } : "a duration from 0 to 24h";
  },
  on_home_lost: (text) => {
    return text === "cold" || text === "stale" ? { onHomeLost: text } : "cold or stale";
  },
};

/** Parses settings given as text by name. Each problem is a sentence that names its setting. */
export function parseClusterSettings(
  settings: Readonly<Record<string, string>>,
): { readonly change: SettingsChange } | { readonly problems: readonly string[] } {
  const problems: string[] = [];
  let change: SettingsChange = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
  for (const [name, text] of Object.entries(settings)) {
    if (!isSettingName(name)) {
      problems.push(`unknown setting "${name}"; valid settings: ${clusterSettingNames.join(", ")}`);
      continue;
    }
    // Region names are case-sensitive, since they must match those that nodes report.
    const isRegion = name === "home" || name.endsWith("_region");
    const value = isRegion ? text.trim() : text.trim().toLowerCase();
    const parsed = parsers[name](value);
    if (typeof parsed === "string") problems.push(`${name}: "${text}" is not ${parsed}`);
    else change = { ...change, ...parsed };
  }
  return problems.length === 0 ? { change } : { problems };
}

function isSettingName(name: string): name is SettingName {
  return Object.hasOwn(parsers, name);
}

/** Returns −1 if the text is not a number of up to four digits. */
function parseCount(text: string): number {
  return /^\d{1,4}$/.test(text) ? Number(text) : -1;
}

function switchParser(key: keyof SettingsChange & `auto${string}`): Parse {
  return (text) => {
    const isOn = parseSwitch(text);
    return isOn === undefined ? "on or off" : { [key]: isOn };
  };
}

/** Whether a lease may have this length. */
export function isValidLease(leaseMs: Duration): boolean {
  return leaseMs >= leaseMsRange.min && leaseMs <= leaseMsRange.max;
}

/** Whether shards may have this many replicas. */
export function isReplicationFactor(replicaCount: number): boolean {
  return Number.isSafeInteger(replicaCount) && replicaCount >= 1 && replicaCount <= limits.nodesMax;
}

type RegionValues = Pick<Settings, "followers" | "regionPatienceMs"> &
  Readonly<Record<"survive" | "onHomeLost", string> & Record<"home" | "nextRegion", string | null>>;
type ClusterValues = RegionValues &
  Pick<Settings, "journal" | "recoveryTimeoutMs"> &
  Pick<SettingsChange, "redisEvents"> &
  Pick<
    Settings,
    "leaseMs" | "copies" | "returnWaitMs" | "links" | (keyof Settings & `auto${string}`)
  >;

/** The settings as on the command line, except `lost_region`. */
export function clusterSettingTexts(settings: ClusterValues): Record<string, string> {
  const onOrOff = (isOn: boolean): string => (isOn ? "on" : "off");
  return {
    lease: formatDuration(settings.leaseMs),
    copies: String(settings.copies),
    auto_upgrade: onOrOff(settings.autoUpgrade),
    auto_voters: onOrOff(settings.autoVoters !== false),
    auto_balance: onOrOff(settings.autoBalance),
    auto_split: onOrOff(settings.autoSplit),
    auto_verify: onOrOff(settings.autoVerify),
    return_wait: formatDuration(settings.returnWaitMs),
    journal: settings.journal,
    recovery_timeout: settings.recoveryTimeoutMs
      ? formatDuration(settings.recoveryTimeoutMs)
      : "none",
    links: settings.links || "none",
    redis_events: settings.redisEvents ?? "cluster",
    ...regionSettingTexts(settings),
  };
}

export function regionSettingTexts(settings: RegionValues): Record<string, string> {
  return {
    home: settings.home || "none",
    survive: settings.survive,
    followers: String(settings.followers),
    region_patience: formatDuration(settings.regionPatienceMs),
    on_home_lost: settings.onHomeLost,
    next_region: settings.nextRegion || "none",
  };
}
