// Connects the failover state machine to a client's clusters, and runs each call on a linked
// namespace in the cluster that the machine has chosen.

import { CacheError, invalid } from "../../model/cache-error.js";
import { abortedBeforeStartError } from "../call/call-failure.js";
import { whenAborted } from "../call-options.js";
import { nextTick } from "../next-tick.js";
import type { ProbeResult } from "./cluster-health.js";
import {
  type Degradation,
  FailoverMachine,
  type FailoverTask,
  failoverTickMs,
  type KeyAccess,
  type LinkLag,
  type Switch,
} from "./failover-machine.js";
import { type ClusterAccess, isPermanent, LinkedCluster } from "./linked-cluster.js";
import type { Change, ChangeReplay } from "./missing-changes.js";

/** Where and how one attempt of a call runs. */
export type Placement = {
  readonly cluster: number;
  /** The keys that may have values which this client has changed, and must not be read. */
  readonly bypassed: readonly string[];
  /** The call's remaining timeout; undefined means the full timeout. */
  readonly timeoutMs: number | undefined;
  /** Pins the call to this cluster. Returns false if it has already failed over. */
  readonly pin: () => boolean;
  /** For a write to a database: whether the client has left this cluster. */
  readonly hasLeft?: () => boolean;
};

export type LinkedCall<Result> = KeyAccess & {
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly send: (placement: Placement) => Promise<Result>;
  /** Whether it bypasses the cluster instead of failing when it cannot wait any longer. */
  readonly mayBypass?: boolean | undefined;
  readonly write?: Write<Result> | undefined;
  /** Whether it changes a database, so that it may only move once it has certainly failed. */
  readonly writesOrigin?: boolean | undefined;
};

type Write<Result> = {
  /** Returns what the call changed or, without a result, what it may have changed. */
  readonly change: (result?: Result) => Change;
  /** Whether this `link` setting forwards the whole change. */
  readonly isForwarded: (link: string | undefined, result: Result) => boolean;
  /** Returns the keys whose previous values are certainly gone. */
  readonly renewed?: (result: Result) => readonly string[];
};

type FailoverListener = {
  readonly onSwitch: (event: Switch) => void;
  readonly onDegraded: (event: Degradation) => void;
};

const moved = Symbol("moved");
/** An upper bound on the time to detect an outage and switch clusters. */
const failoverMsMax = 5000;
const now = (): number => performance.now();

export class RegionFailover {
  readonly #clusters: readonly LinkedCluster[];
  readonly #machine: FailoverMachine;
  readonly #listener: FailoverListener;
  /** The linked namespaces that the application has used. */
  readonly #usedNamespaces = new Set<string>();
  /** Calls that wait for a replay or a switch. */
  readonly #waiting = new Set<() => void>();
  /** Calls in flight in the active cluster, which fail over if it becomes unavailable. */
  readonly #abandonCallbacks = new Set<() => void>();
  /** The last replay error of each namespace. */
  readonly #errors = new Map<string, unknown>();
  #timer: NodeJS.Timeout | undefined;
  #isWorkDue = false;
  #isClosed = false;
  /** The numbers of switches and of recorded changes so far. */
  switches = 0;
  changes = 0;

  constructor(clusters: readonly ClusterAccess[], listener: FailoverListener) {
    this.#clusters = clusters.map((one) => new LinkedCluster(one));
    this.#listener = listener;
    this.#machine = new FailoverMachine({
      clusters: clusters.length,
      ttlMaxMs: (number, name) => this.cluster(number).map.rules.get(name)?.ttlMaxMs ?? 0,
    });
  }

  get active(): number {
    return this.#machine.active;
  }

  /** The namespaces that fail over. */
  get linkedNamespaces(): string[] {
    const names = [0, this.active].flatMap((number) => [...this.cluster(number).map.rules.keys()]);
    return [...new Set(names)].filter((name) => this.isLinked(name));
  }

  cluster(number: number): LinkedCluster {
    return this.#clusters[number] as LinkedCluster;
  }

  isLinked(namespace: string): boolean {
    return this.cluster(0).isLinked(namespace) || this.#awaitsLink(0, namespace);
  }

  /** The cluster that serves a namespace now. */
  clusterFor(namespace: string): number {
    const { active } = this;
    return active > 0 && this.isLinked(namespace) && this.cluster(active).isLinked(namespace)
      ? active
      : 0;
  }

  /**
   * Resolves once the client's own cluster has opened, or another one serves in its place.
   * @throws {CacheError} the error of `opening` otherwise
   */
  async start(opening: Promise<void>): Promise<void> {
    this.#timer ??= setInterval(() => this.#runDueTasks(), failoverTickMs).unref();
    const deadline = now() + failoverMsMax;
    const switched = new Promise<void>((resolve) => this.#waiting.add(resolve));
    try {
      await Promise.race([opening, switched]);
    } catch (error) {
      const isOpen = (): boolean =>
        [0, this.active].some((number) => this.cluster(number).map.clusterId !== "");
      while (!isOpen() && !isPermanent(error) && now() < deadline) await this.#wait(failoverTickMs);
      if (!isOpen()) throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#wake();
  }

  /** Sends a call once it is safe, and again if its cluster becomes unavailable meanwhile. */
  async run<Result>(call: LinkedCall<Result>): Promise<Result> {
    const { namespace, write } = call;
    const deadline = now() + call.timeoutMs;
    let hasMoved = false;
    let cluster = 0;
    this.#usedNamespaces.add(namespace);
    try {
      for (let remainingMs: number | undefined; ; remainingMs = Math.max(1, deadline - now())) {
        cluster = this.clusterFor(namespace);
        const access = this.#access(call, cluster, deadline);
        if (access === "wait") {
          await this.#wait(deadline - now(), call.signal);
          continue;
        }
        const sentAt = now();
        const result = await (call.writesOrigin
          ? this.#attemptOriginWrite(call, cluster, access, remainingMs)
          : this.#attempt(call, cluster, access, remainingMs));
        hasMoved ||= result === moved && !call.writesOrigin;
        if (result === moved) continue;
        if (write === undefined) return result;
        const keys = (): readonly string[] => write.renewed?.(result) ?? [];
        this.#machine.recordRenewal(cluster, { namespace, keys }, sentAt);
        const { link } = this.cluster(cluster).map.rules.get(namespace) ?? {};
        this.#record(cluster, write.change(result), write.isForwarded(link, result));
        // Whatever the result, the abandoned attempt may take effect, even after a delivery.
        if (hasMoved) this.#record(cluster, { ...write.change(), isGlobal: false }, false);
        return result;
      }
    } catch (error) {
      if (write === undefined || !(error instanceof CacheError)) throw error;
      // Even if the cluster refused it, the application has probably changed its database.
      if (hasMoved || !isPermanent(error)) this.#record(cluster, write.change(), false);
      if (!hasMoved || error.outcome !== "refused") throw error;
      const text = `the write may have taken effect before the failover: ${error.message}`;
      throw new CacheError("INDETERMINATE", text, { cause: error });
    }
  }

  /** Records a flush through the admin API, which always uses the client's own cluster. */
  recordFlush(namespace: string): void {
    if (!this.isLinked(namespace)) return;
    this.#usedNamespaces.add(namespace);
    this.#record(0, { namespace, kind: "whole", names: [], soft: false, isGlobal: true }, true);
  }

  /** Records a change that failed before the client knew that its namespace is linked. */
  recordUnsent(change: Change): void {
    this.#usedNamespaces.add(change.namespace);
    this.#record(0, change, false);
  }

  /** Whether the active cluster serves a namespace until a preferred one has linked it. */
  #awaitsLink(number: number, namespace: string): boolean {
    if (number >= this.active || !this.cluster(this.active).isLinked(namespace)) return false;
    return this.cluster(number).isYetToLink(namespace);
  }

  /** The namespaces in use that keep the client from returning to a rebuilt cluster. */
  #lackedBy(number: number): string[] {
    // ⚑ rebuilt-cluster-is-awaited
    return [...this.#usedNamespaces].filter((name) => this.#awaitsLink(number, name));
  }

  /** @throws {CacheError} if the call would have to wait, and cannot */
  #access<Result>(call: LinkedCall<Result>, cluster: number, deadline: number) {
    const { namespace, keys, signal } = call;
    const access = this.#machine.access(cluster, call, now());
    if (access !== "wait") return access;
    const cause = this.#errors.get(namespace);
    if (!this.#isClosed && !signal?.aborted && !isPermanent(cause) && now() < deadline) {
      this.#scheduleWork();
      return access;
    }
    if (call.mayBypass) return keys();
    if (this.#isClosed) throw new CacheError("SHUTTING_DOWN", "this client is closed");
    if (signal?.aborted) throw abortedBeforeStartError(signal);
    if (isPermanent(cause)) throw cause;
    const text = "timed out while the client repeated its invalidations after a region failover";
    throw new CacheError("DEADLINE_EXCEEDED", text, { cause });
  }

  #attempt<Result>(
    call: LinkedCall<Result>,
    cluster: number,
    bypassed: readonly string[],
    timeoutMs: number | undefined,
  ): Promise<Result | typeof moved> {
    return new Promise((resolve, reject) => {
      let isAbandoned = false;
      const abandon = (): void => {
        // An increment would otherwise be applied twice in the same cluster.
        if (this.clusterFor(call.namespace) === cluster) return;
        isAbandoned = true;
        this.#abandonCallbacks.delete(abandon);
        if (call.write) this.cluster(cluster).abandonedWrites++;
        resolve(moved);
      };
      const pin = (): boolean => {
        this.#abandonCallbacks.delete(abandon);
        return !isAbandoned;
      };
      const onSettled = (): void => {
        if (!pin() && call.write) this.cluster(cluster).abandonedWrites--;
      };
      const sent = call.send({ cluster, bypassed, timeoutMs, pin });
      this.#abandonCallbacks.add(abandon);
      sent.then(onSettled, onSettled);
      sent.then(resolve, reject);
    });
  }

  /** Clusters do not share request identities, so a write in doubt could commit through both. */
  async #attemptOriginWrite<Result>(
    call: LinkedCall<Result>,
    cluster: number,
    bypassed: readonly string[],
    timeoutMs: number | undefined,
  ): Promise<Result | typeof moved> {
    const hasLeft = (): boolean => this.clusterFor(call.namespace) !== cluster;
    try {
      return await call.send({ cluster, bypassed, timeoutMs, pin: () => true, hasLeft });
    } catch (error) {
      if (isRetryableRefusal(error) && hasLeft()) return moved;
      throw error;
    }
  }

  #record(cluster: number, change: Change, isForwarded: boolean): void {
    this.changes++;
    this.#machine.recordChange(cluster, change, isForwarded, now());
  }

  #wait(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        stopListening?.();
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.min(failoverMsMax, Math.max(1, ms)));
      const stopListening = signal && whenAborted(signal, wake);
      this.#waiting.add(wake);
    });
  }

  #wake(): void {
    for (const wake of this.#waiting) wake();
    this.#waiting.clear();
  }

  /** The keys of all calls of this turn share one replay. */
  #scheduleWork(): void {
    if (!this.#isWorkDue) nextTick(() => this.#runDueTasks());
    this.#isWorkDue = true;
  }

  #runDueTasks(): void {
    this.#isWorkDue = false;
    if (this.#isClosed) return;
    for (const [number, one] of this.#clusters.entries()) one.acceptMap(number < this.active);
    this.#machine.recordContact(this.active, this.cluster(this.active).access.health.respondedAt);
    for (const task of this.#machine.dueTasks(now())) void this.#perform(task);
  }

  async #perform(task: FailoverTask): Promise<void> {
    if (task.kind === "switched") return this.#onSwitched(task);
    if (task.kind === "degraded") return this.#listener.onDegraded(task.event);
    const { cluster } = task;
    if (task.kind === "repeat") await this.#replay(cluster, task.replay);
    else if (task.kind === "measure")
      this.#machine.onLagMeasured(cluster, await this.#lags(cluster));
    else this.#machine.onProbeResult(cluster, await this.#probe(cluster), now());
    this.#scheduleWork();
  }

  #onSwitched(event: Switch): void {
    this.switches++;
    this.#errors.clear();
    // Closes the circuit breaker of `getOrLoad`, which the outage has opened.
    this.cluster(event.to).access.parts.fallback.recordRecovery();
    if (event.reason === "unavailable") for (const abandon of this.#abandonCallbacks) abandon();
    this.#wake();
    this.#listener.onSwitch(event);
  }

  async #probe(number: number): Promise<ProbeResult> {
    const cluster = this.cluster(number);
    const result = await cluster.probe();
    const first = this.#clusters.findIndex(({ map }) => map.clusterId === cluster.map.clusterId);
    const lacked = this.#lackedBy(number).join(", ");
    if (result !== "serving" || (first === number && lacked === "")) return result;
    const reason =
      first === number
        ? `it has not linked these namespaces yet: ${lacked}`
        : "an earlier entry names the same cluster";
    cluster.warn(invalid(reason));
    return "unready";
  }

  async #lags(number: number): Promise<LinkLag[] | undefined> {
    const target = this.cluster(number);
    if (target.map.clusterId === "") return undefined;
    const lagOf = await target.lags().catch((error: unknown) => void target.warn(error));
    if (lagOf === undefined || this.#lackedBy(number).length > 0) return undefined;
    return this.#clusters.flatMap((from, source) =>
      [...this.#usedNamespaces]
        .filter((name) => from !== target && from.isLinked(name) && target.isLinked(name))
        .map((namespace) => ({ source, namespace, lagMs: lagOf(from.map.clusterId, namespace) })),
    );
  }

  async #replay(cluster: number, replay: ChangeReplay): Promise<void> {
    const { change } = replay;
    try {
      const result = await this.cluster(cluster).replay(change, replay.isLocal);
      this.#errors.delete(change.namespace);
      this.#machine.onReplayDone(cluster, replay, result, now());
    } catch (error) {
      this.cluster(cluster).warn(error);
      this.#errors.set(change.namespace, error);
      this.#machine.onReplayDone(cluster, replay, "failed", now());
    }
    this.#wake();
  }
}

export function isRetryableRefusal(error: unknown): boolean {
  return error instanceof CacheError && error.outcome === "refused" && error.retryable;
}
