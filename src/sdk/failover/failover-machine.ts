// Decides which cluster serves a client's linked namespaces, and when a call may use it (PROTOCOL
// §20). Clusters are numbered in order of preference; 0 is the client's own. It has no I/O and no
// clock, so the simulator runs it too.

import { ClusterHealth, type ProbeResult } from "./cluster-health.js";
import {
  type Change,
  type ChangeReplay,
  MissingChanges,
  type ReplayResult,
} from "./missing-changes.js";
import { RenewedKeys } from "./renewed-keys.js";

export type FailoverOptions = {
  readonly clusters: number;
  /** A namespace's `ttl_max` in a cluster; 0 means it is not linked there. */
  readonly ttlMaxMs: (cluster: number, namespace: string) => number;
  /** The memory limit for each cluster's backlog of missed changes, and for the renewed keys. */
  readonly bytesMax?: number | undefined;
};

/** A namespace's link into a cluster has delivered everything older than `lagMs`. */
export type LinkLag = {
  readonly source: number;
  readonly namespace: string;
  /** Infinity means unknown. */
  readonly lagMs: number;
};

export type Switch = {
  readonly from: number;
  readonly to: number;
  readonly reason: "unavailable" | "recovered";
};

/** The keys of a call, as in {@link Change}. */
export type KeyAccess = {
  readonly namespace: string;
  readonly keys: () => readonly string[];
  /** Whether the call can get the values from their origin. */
  readonly isLoad?: boolean | undefined;
};

/** Whether the client reads only the keys that it has renewed, and for how much longer at most. */
export type Degradation = {
  readonly namespace: string;
  readonly isDegraded: boolean;
  readonly remainingMs: number;
};

/** A task for the driver, which must report each request's completion exactly once. */
export type FailoverTask =
  | ({ readonly kind: "switched" } & Switch)
  | { readonly kind: "degraded"; readonly event: Degradation }
  | { readonly kind: "probe" | "measure"; readonly cluster: number }
  | { readonly kind: "repeat"; readonly cluster: number; readonly replay: ChangeReplay };

type Cluster = {
  readonly number: number;
  readonly health: ClusterHealth;
  readonly missing: MissingChanges;
  isMeasuring: boolean;
  measuredAt: number;
  /** By source cluster, the time before which all its invalidations have arrived here. */
  caughtUpTo: readonly number[];
};

/** The driver calls `dueTasks` at least this often. */
export const failoverTickMs = 100;
const noKeys: readonly string[] = [];
const defaultBytesMax = 16 * 1024 * 1024;
/** Milliseconds between requests to one cluster. */
const intervals = { urgent: 250, normal: 1000, relaxed: 4000 };

export class FailoverMachine {
  readonly #ttlMaxMs: FailoverOptions["ttlMaxMs"];
  readonly #clusters: readonly Cluster[];
  readonly #renewed: RenewedKeys;
  #active: Cluster;
  /** The namespaces that were last reported as degraded. */
  readonly #degraded = new Set<string>();

  constructor({ clusters, ttlMaxMs, bytesMax = defaultBytesMax }: FailoverOptions) {
    this.#ttlMaxMs = ttlMaxMs;
    this.#renewed = new RenewedKeys(bytesMax);
    this.#clusters = Array.from({ length: clusters }, (_, number) => ({
      number,
      health: new ClusterHealth(),
      missing: new MissingChanges(bytesMax),
      isMeasuring: false,
      measuredAt: Number.NEGATIVE_INFINITY,
      caughtUpTo: [],
    }));
    this.#active = this.#clusterAt(0);
  }

  get active(): number {
    return this.#active.number;
  }

  /**
   * Returns `wait` while a call must wait for replays, and then the keys that it may write but not
   * read, because they may hold a value that the client has replaced elsewhere.
   */
  access(cluster: number, call: KeyAccess, now: number): "wait" | readonly string[] {
    const { namespace, keys } = call;
    const { missing, health } = this.#clusterAt(cluster);
    // ⚑ failover-repeats-first
    if (missing.blocks(namespace, keys)) return "wait";
    if (this.#degradedMs(cluster, namespace, now) <= 0) return noKeys;
    if (cluster !== this.active) return keys();
    const droppedAt = missing.droppedAt(namespace);
    // ⚑ only-renewed-keys-are-read
    const names = keys().filter((key) => !this.#renewed.isRenewedAfter(namespace, key, droppedAt));
    if (names.length === 0 || !call.isLoad || health.isSuspect) return names;
    // Any of these may be among the forgotten changes, so they are replayed like the others.
    missing.add({ namespace, kind: "keys", names, soft: false }, undefined, now);
    return missing.blocks(namespace, keys) ? "wait" : names;
  }

  /** Records that a request has overwritten or removed these keys, so that they may be read. */
  recordRenewal(cluster: number, { namespace, keys }: KeyAccess, sentAt: number): void {
    if (cluster !== this.active || this.#degradedMs(cluster, namespace, sentAt) <= 0) return;
    for (const key of keys()) this.#renewed.add(namespace, key, sentAt);
  }

  /**
   * Records a change when its call ends, before the caller continues. The cluster need not be the
   * active one any longer.
   * @param isForwarded whether the cluster has certainly logged it for its links
   */
  recordChange(cluster: number, change: Change, isForwarded: boolean, now: number): void {
    for (const { number, missing } of this.#clusters) {
      if (number !== cluster) missing.add(change, isForwarded ? cluster : undefined, now);
    }
  }

  /** Records when a cluster last responded to the application. */
  recordContact(cluster: number, at: number): void {
    this.#clusterAt(cluster).health.lastContactAt = at;
  }

  onProbeResult(cluster: number, result: ProbeResult, now: number): void {
    this.#clusterAt(cluster).health.recordProbe(result, now);
  }

  /** @param lags of every source and namespace in use; undefined means the request failed */
  onLagMeasured(number: number, lags: readonly LinkLag[] | undefined): void {
    const cluster = this.#clusterAt(number);
    const { missing, measuredAt } = cluster;
    cluster.isMeasuring = false;
    if (lags === undefined) return;
    for (const one of lags) missing.confirm(one.source, one.namespace, measuredAt - one.lagMs);
    cluster.caughtUpTo = this.#clusters.map((_, source) => {
      const fromSource = lags.filter((one) => one.source === source);
      return measuredAt - Math.max(0, ...fromSource.map(({ lagMs }) => lagMs));
    });
  }

  onReplayDone(cluster: number, replay: ChangeReplay, result: ReplayResult, now: number): void {
    this.#clusterAt(cluster).missing.onReplayDone(replay, result, now);
    const isApplied = result === "applied";
    for (const { number, missing } of isApplied && !replay.isLocal ? this.#clusters : []) {
      if (number !== cluster) missing.onForwarded(replay, cluster, now);
    }
    const { namespace, kind, names, soft } = replay.change;
    if (!isApplied || kind !== "keys" || soft) return;
    this.recordRenewal(cluster, { namespace, keys: () => names }, replay.sentAt);
  }

  /** The work that is due. Call it after every report, and after `access` has returned `wait`. */
  dueTasks(now: number): FailoverTask[] {
    const tasks = [...this.#switch(), ...this.#reportDegraded(now)];
    for (const one of this.#clusters) {
      const { health, number: cluster } = one;
      if (!health.isProbing && now >= health.probedAt + this.#probeMs(cluster)) {
        health.isProbing = true;
        health.probedAt = now;
        tasks.push({ kind: "probe", cluster });
      }
      if (!one.isMeasuring && this.#needsMeasuring(one, now - one.measuredAt)) {
        one.isMeasuring = true;
        one.measuredAt = now;
        tasks.push({ kind: "measure", cluster });
      }
    }
    const { missing, number: cluster } = this.#active;
    const isDown = (source: number): boolean => this.#clusterAt(source).health.isSuspect;
    for (let replay = missing.take(now, isDown); replay; replay = missing.take(now, isDown)) {
      tasks.push({ kind: "repeat", cluster, replay });
    }
    return tasks;
  }

  #switch(): FailoverTask[] {
    const { health, number: from } = this.#active;
    const next = this.#clusters.find((one) => {
      return health.isDown ? one.health.isHealthierThan(health) : this.#mayReturnTo(one);
    });
    if (next === undefined) return [];
    this.#active = next;
    // ⚑ renewals-end-at-a-switch
    this.#renewed.clear();
    const reason = health.isDown ? "unavailable" : "recovered";
    return [{ kind: "switched", from, to: next.number, reason }];
  }

  /** How much longer a cluster may hold values whose replacement the client has forgotten. */
  #degradedMs(cluster: number, namespace: string, now: number): number {
    const droppedAt = this.#clusterAt(cluster).missing.droppedAt(namespace);
    return Math.max(0, droppedAt + this.#ttlMaxMs(cluster, namespace) - now);
  }

  #reportDegraded(now: number): FailoverTask[] {
    const tasks: FailoverTask[] = [];
    for (const namespace of [...this.#degraded, ...this.#active.missing.namespaces]) {
      const remainingMs = Math.ceil(this.#degradedMs(this.active, namespace, now));
      const isDegraded = remainingMs > 0;
      if (isDegraded === this.#degraded.has(namespace)) continue;
      if (isDegraded) this.#degraded.add(namespace);
      else this.#degraded.delete(namespace);
      tasks.push({ kind: "degraded", event: { namespace, isDegraded, remainingMs } });
    }
    if (this.#degraded.size === 0) this.#renewed.clear();
    return tasks;
  }

  #mayReturnTo({ number, health, caughtUpTo }: Cluster): boolean {
    const barrier = health.stableSince;
    if (number >= this.active || barrier === undefined) return false;
    // ⚑ failback-after-barrier
    return (caughtUpTo[this.active] ?? Number.NEGATIVE_INFINITY) >= barrier;
  }

  #probeMs(number: number): number {
    const { isDown, isSuspect } = this.#active.health;
    if (isSuspect) return isDown ? intervals.normal : intervals.urgent;
    // Responses do not replace probes: nodes without a quorum respond too.
    return number > this.active ? intervals.relaxed : intervals.normal;
  }

  #needsMeasuring({ number, health, missing }: Cluster, sinceMs: number): boolean {
    if (health.isSuspect || sinceMs < intervals.normal) return false;
    if (number < this.active) return true;
    const isUrgent = missing.isFilling || this.#active.health.isSuspect;
    return (isUrgent || sinceMs >= intervals.relaxed) && missing.awaitsLink;
  }

  #clusterAt(number: number): Cluster {
    return this.#clusters[number] as Cluster;
  }
}
