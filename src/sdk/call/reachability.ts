// Tracks how much of the cluster a client can reach. In an outage no node responds; in a partition
// only the nodes of the client's region do. Either makes operations fail fast, while one background
// loop probes for recovery. `NodeHealth` tracks the individual nodes.

import { limits } from "../../model/limits.js";
import { failureOf, outageError } from "./call-failure.js";
import type { NodeHealth } from "./node-health.js";
import type { RelayRoutes } from "./relay-routes.js";

export type ReachabilityDeps = {
  readonly health: Pick<NodeHealth, "respondedAt" | "isSuspect" | "recordTimeout">;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  readonly nodes: {
    /** All nodes of the cluster. */
    readonly addresses: readonly string[];
    /** Addresses in the client's region and in other regions. */
    readonly nearby: readonly string[];
    readonly elsewhere: readonly string[];
  };
  /** Sends a request to any node. Rejects if none responds. */
  readonly pingAny: () => Promise<unknown>;
  /** Whether this node responds. Resolves within about a second. */
  readonly ping: (address: string) => Promise<boolean>;
  /** Records a responsive remote node as the relay for the unresponsive ones. */
  readonly relays?: Pick<RelayRoutes, "recordRelay">;
  /** Called when an outage or a partition may have begun or ended. */
  readonly onChange?: () => void;
};

/** The part of {@link ClusterReachability} that operations use. */
export type Reachability = Pick<
  ClusterReachability,
  "isDown" | "recordFailure" | "entry" | "nextLocalNode" | "recordPartition" | "endPartition"
>;

/** For a client without a network. */
export const alwaysReachable: Reachability = {
  isDown: false,
  entry: undefined,
  nextLocalNode: undefined,
  recordFailure: () => undefined,
  recordPartition: () => false,
  endPartition: () => undefined,
};

/**
 * Milliseconds that an operation waits during an outage before it fails. The outage may end
 * meanwhile, and callers that retry immediately are slowed down.
 */
export const outageWaitMs = 100;
/** Milliseconds without any response that count as an outage. A restart is shorter. */
const outageThresholdMs = 1000;
const outageProbeMs = 500;
const partitionProbeMs = 1000;
/** Milliseconds for which a node's report of a partition is trusted. */
const reportTrustedMs = 5000;
const concurrentProbesMax = 8;
const distantPast = Number.NEGATIVE_INFINITY;
const notSilent = Number.POSITIVE_INFINITY;

/** Whether a call with this timeout keeps waiting for a shard that is known to be unavailable. */
export function isPatient(timeoutMs: number): boolean {
  return Math.round(timeoutMs) > limits.defaultDeadlineMs;
}

export class ClusterReachability {
  readonly #deps: ReachabilityDeps;
  #isDown = false;
  /** The start of the earliest operation that has failed since the last response. */
  #silentSince = notSilent;
  #entry: string | undefined;
  /** When each node last reported that it is partitioned. */
  readonly #reportedAt = new Map<string, number>();
  #remoteProbedAt = distantPast;
  /** When a remote node last responded although the local ones report a partition. */
  #remoteReachedAt = distantPast;
  #roundRobin = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: ReachabilityDeps) {
    this.#deps = deps;
  }

  /** Whether no node responds, so that operations should fail instead of waiting. */
  get isDown(): boolean {
    if (this.#isDown && this.#deps.health.respondedAt > this.#silentSince) this.#endOutage();
    return this.#isDown;
  }

  /** The node that serves the client while its region is partitioned; undefined if it is not. */
  get entry(): string | undefined {
    return this.#entry;
  }

  /** A node of the client's region that has not reported a partition yet. */
  get nextLocalNode(): string | undefined {
    const at = this.#deps.now();
    return this.#deps.nodes.nearby.find((one) => !this.#isUnusable(one, at));
  }

  /** Records that an operation that began at `startedAt` has failed after all its attempts. */
  recordFailure(startedAt: number, error: unknown): void {
    const kind = failureOf(error)?.kind;
    if (this.#isDown || kind === undefined || kind === "answered") return;
    const { health, now } = this.#deps;
    if (health.respondedAt > this.#silentSince) this.#silentSince = notSilent;
    if (health.respondedAt >= startedAt) return;
    this.#silentSince = Math.min(this.#silentSince, startedAt);
    if (now() - this.#silentSince < outageThresholdMs) return;
    this.#isDown = true;
    this.#schedule();
  }

  /**
   * Records that a node rejected a request because it is partitioned. Returns whether no other node
   * is worth trying. If all local nodes report it, the caller does not wait for remote ones, which
   * are probably unreachable for it too; they are probed in the background.
   */
  recordPartition(address: string): boolean {
    const { now, nodes } = this.#deps;
    const at = now();
    this.#reportedAt.set(address, at);
    if (this.#entry !== undefined) return true;
    const isUnusable = (one: string): boolean => this.#isUnusable(one, at);
    const usable = nodes.addresses.filter((one) => !isUnusable(one));
    // A response from the client's own region says nothing about the others.
    const remote = usable.filter((one) => nodes.elsewhere.includes(one));
    const isReached = at - this.#remoteReachedAt < 2 * partitionProbeMs;
    const isTrusted = !isReached && nodes.nearby.length > 0 && nodes.nearby.every(isUnusable);
    if (remote.length > 0) this.#probeConcurrently(remote, at);
    if (usable.length > 0 && !isTrusted) return false;
    this.#entry = address;
    this.#schedule();
    return true;
  }

  /** Called when a primary responds or the entry node times out. */
  endPartition(): void {
    if (this.#entry === undefined) return;
    this.#entry = undefined;
    this.#reportedAt.clear();
    this.#schedule();
  }

  /** Stops probing. */
  close(): void {
    this.endPartition();
    this.#endOutage();
  }

  #endOutage(): void {
    this.#isDown = false;
    this.#silentSince = notSilent;
    this.#schedule();
  }

  /** Replaces the pending probe by the one that the current state needs, if any. */
  #schedule(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    // Deferred, since reading `isDown` can end an outage.
    if (this.#deps.onChange !== undefined) queueMicrotask(this.#deps.onChange);
    if (!this.#isDown && this.#entry === undefined) return;
    const probe = async (): Promise<void> => {
      await (this.isDown ? this.#probeAny() : this.#probeNextRemote());
      if (this.#timer === timer) this.#schedule();
    };
    const timer = setTimeout(probe, this.#isDown ? outageProbeMs : partitionProbeMs);
    timer.unref();
    this.#timer = timer;
  }

  async #probeAny(): Promise<void> {
    try {
      await this.#deps.pingAny();
    } catch (error) {
      if (failureOf(error)?.kind !== "answered") return;
    }
    this.#endOutage();
  }

  /** Remote nodes may become reachable for this client before they are for its region's nodes. */
  async #probeNextRemote(): Promise<void> {
    if (this.#entry === undefined) return;
    const { nodes, ping, now } = this.#deps;
    const others = nodes.elsewhere.length > 0 ? nodes.elsewhere : nodes.addresses;
    const silent = others.filter((one) => !this.#hasReported(one, now()));
    const next = silent[this.#roundRobin++ % Math.max(1, silent.length)];
    if (next === undefined || !(await ping(next)) || this.#entry === undefined) return;
    this.#recordRelays(next);
    this.#onRemoteReached();
  }

  /** Without this, requests would discover the unreachable nodes one timeout at a time. */
  #probeConcurrently(remote: readonly string[], at: number): void {
    if (at - this.#remoteProbedAt < partitionProbeMs) return;
    this.#remoteProbedAt = at;
    const { health, ping, now } = this.#deps;
    let via: string | undefined;
    for (let count = 0; count < Math.min(concurrentProbesMax, remote.length); count++) {
      const address = remote[this.#roundRobin++ % remote.length] ?? "";
      void ping(address).then((isReachable) => {
        if (isReachable) {
          via ??= address;
          this.#onRemoteReached();
        } else health.recordTimeout(address, at, now());
        if (via !== undefined) this.#recordRelays(via);
      });
    }
  }

  /** The next request may come much later, and must not have to find the route again. */
  #recordRelays(via: string): void {
    const { nodes, health, relays, now } = this.#deps;
    for (const one of nodes.elsewhere) {
      if (one !== via && health.isSuspect(one, now())) relays?.recordRelay(one, via);
    }
  }

  #onRemoteReached(): void {
    this.#remoteReachedAt = this.#deps.now();
    this.endPartition();
  }

  #hasReported(address: string, at: number): boolean {
    return at - (this.#reportedAt.get(address) ?? distantPast) < reportTrustedMs;
  }

  #isUnusable(address: string, at: number): boolean {
    return this.#hasReported(address, at) || this.#deps.health.isSuspect(address, at);
  }
}

/** The dependencies of {@link runUnlessDown}. */
export type GuardParts = {
  readonly reachability: Reachability;
  readonly now: () => number;
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>;
};

/**
 * Runs an operation that any node can serve, or fails fast during an outage.
 * @throws {CacheError} NO_PRIMARY during an outage; whatever `run` throws
 */
export async function runUnlessDown<Result>(
  { reachability, now, sleep }: GuardParts,
  signal: AbortSignal | undefined,
  run: () => Promise<Result>,
): Promise<Result> {
  if (reachability.isDown) await sleep(outageWaitMs, signal);
  if (reachability.isDown) throw outageError();
  const startedAt = now();
  try {
    return await run();
  } catch (error) {
    reachability.recordFailure(startedAt, error);
    throw error;
  }
}
