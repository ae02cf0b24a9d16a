// The requests that region failover sends to one cluster: probes, the progress of its incoming
// links, and replayed invalidations.

import { CacheError } from "../../model/cache-error.js";
import type { AdminClient } from "../admin/admin-client.js";
import { queryPeers } from "../call/hedged.js";
import type { NodeHealth } from "../call/node-health.js";
import { type CallPool, callUnary } from "../call/unary-call.js";
import { neverReplayed } from "../call-options.js";
import { bytes } from "../codec.js";
import { linkFields } from "../invalidator.js";
import { healthCheck } from "../map/measured-region.js";
import type { ClusterMap } from "../map/shard-view.js";
import { NamespaceClient } from "../namespace-client.js";
import type { NamespaceDeps } from "../namespace-deps.js";
import { type ProbeResult, probeTimeoutMs } from "./cluster-health.js";
import type { Change, ReplayResult } from "./missing-changes.js";

/** The parts of the client of one cluster. */
export type ClusterAccess = {
  readonly parts: NamespaceDeps;
  readonly pool: CallPool;
  readonly health: Pick<NodeHealth, "respondedAt">;
  readonly admin: Pick<AdminClient, "incomingLinks">;
  /** Fetches the shard map and subscribes to its changes. */
  readonly open: (timeoutMs: number) => Promise<void>;
};

/** An encoded HealthCheckResponse with the status SERVING. */
const serving = Buffer.of(8, 1);
const opensBeforeWarning = 12;
const requestMs = 5000;
/** No item has this tag. Its receipt has each shard's position, which later reads require. */
const fenceTag = "holdfast:failover";

export class LinkedCluster {
  readonly access: ClusterAccess;
  /** Writes that were retried in another cluster, but may still take effect here. */
  abandonedWrites = 0;
  /** The node that the last probe found ready. */
  #lastReadyNode: string | undefined;
  /** The last map before the cluster was rebuilt, until the client uses it again. */
  #accepted: ClusterMap;
  #failedOpens = 0;
  #hasWarned = false;

  constructor(access: ClusterAccess) {
    this.access = access;
    this.#accepted = this.map;
  }

  get map(): ClusterMap {
    return this.access.parts.router.map;
  }

  get endpoints(): readonly string[] {
    return this.access.parts.router.endpoints;
  }

  isLinked(namespace: string): boolean {
    return this.map.rules.get(namespace)?.link !== undefined;
  }

  /**
   * Follows changes to the cluster's settings.
   * @param isAwaited whether the client has failed over from this cluster
   */
  acceptMap(isAwaited: boolean): void {
    if (!isAwaited || this.map.clusterId === this.#accepted.clusterId) this.#accepted = this.map;
  }

  /** Whether the namespace may be unlinked only because the cluster is unknown or being rebuilt. */
  isYetToLink(namespace: string): boolean {
    if (this.isLinked(namespace)) return false;
    const { clusterId, rules } = this.#accepted;
    // A client that started during the outage has no earlier cluster id to compare.
    if (clusterId === "") return true;
    return clusterId !== this.map.clusterId && rules.get(namespace)?.link !== undefined;
  }

  /** Looks for one node that is ready. Never rejects. */
  async probe(): Promise<ProbeResult> {
    const { parts, pool, open } = this.access;
    let result: ProbeResult = "silent";
    const query = async (address: string, timeoutMs: number, signal: AbortSignal) => {
      const status = await callUnary(healthCheck, {}, { pool, address, timeoutMs, signal });
      result = "unready";
      if (serving.equals(status)) return address;
      throw new CacheError("NO_PRIMARY", `${address} is not ready`);
    };
    try {
      if (this.map.clusterId === "") await open(probeTimeoutMs);
      const all = parts.router.addresses;
      const last = all.indexOf(this.#lastReadyNode ?? "");
      const first = last < 0 ? Math.floor(Math.random() * all.length) : last;
      const addresses = [...all.slice(first), ...all.slice(0, first)];
      // Every node gets at least half of the time, however many before it are stalled.
      const timing = { hedgeMs: probeTimeoutMs / 2 / all.length, timeoutMs: probeTimeoutMs };
      this.#lastReadyNode = await queryPeers(query, { addresses, now: parts.now, ...timing });
      return this.abandonedWrites > 0 ? "unready" : "serving";
    } catch (error) {
      // A wrong address or CA looks like an outage that began before the client started.
      const isUnknown = this.map.clusterId === "" && ++this.#failedOpens >= opensBeforeWarning;
      this.warn(error, isUnknown);
      return result;
    }
  }

  /** Returns a function from a source cluster's id and a namespace to that link's lag. */
  async lags(): Promise<(clusterId: string, namespace: string) => number> {
    const links = await this.access.admin.incomingLinks({ timeoutMs: requestMs });
    return (clusterId, namespace) => {
      const fromSource = links.filter((link) => link.clusterId === clusterId);
      const lags = fromSource.map(({ caughtUpMs }) => caughtUpMs[namespace]);
      return Math.min(...lags.filter((ms) => typeof ms === "number"));
    };
  }

  /** Applies a change of another cluster here, as an invalidation. */
  async replay({ namespace, kind, names, soft }: Change, local: boolean): Promise<ReplayResult> {
    // An unlinked namespace may hold the only copy of its items.
    if (!this.isLinked(namespace)) return "applied";
    const { parts } = this.access;
    const items = new NamespaceClient(namespace, bytes, parts);
    const options = { soft, local, timeoutMs: requestMs, [neverReplayed]: true };
    if (kind === "whole") {
      // It was meant for another region, so it must not empty the source server of an import.
      const asLink = { ...options, [linkFields]: { fromLink: true, gap: false } };
      return (await items.invalidateAll(asLink)).isSkipped ? "skipped" : "applied";
    }
    if (kind === "keys") {
      const keys = names.map((name) => Buffer.from(name, "latin1"));
      await items.invalidateKeys(keys, options);
    } else await items.invalidateTags(kind === "tags" ? names : [fenceTag], options);
    if (kind !== "fence") return "applied";
    for (const near of [parts.near, parts.hot?.namespace(namespace).hotCache]) {
      near?.table.invalidate(near.table.namespace(namespace), []);
    }
    return "applied";
  }

  /** Warns once of a permanent error, so that it is noticed before an outage. */
  warn(error: unknown, isPersistent = false): void {
    if (this.#hasWarned || !(error instanceof Error) || !(isPersistent || isPermanent(error)))
      return;
    this.#hasWarned = true;
    const text = `failover cannot use the cluster at ${this.endpoints.join(", ")}`;
    process.emitWarning(`${text}: ${error.message}`, "HoldfastWarning");
  }
}

/** Whether a request was rejected for its arguments or credentials. */
export function isPermanent(error: unknown): error is CacheError {
  return error instanceof CacheError && !error.retryable && error.outcome === "refused";
}
