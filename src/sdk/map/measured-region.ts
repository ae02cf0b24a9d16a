// Detects the client's region, if none is configured, by measuring the latency to each region.

import { type CallPool, callUnary } from "../call/unary-call.js";
import type { ClusterMap } from "./shard-view.js";

export type MeasuredRegionDeps = {
  /** See {@link pingMs}. */
  readonly ping: (address: string) => Promise<number | undefined>;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** The configured region; empty if there is none. */
  readonly configured: string;
  /** Called whenever the measured region changes. */
  readonly onRegion: (region: string) => void;
};

/** The gRPC health check, which nodes serve immediately. */
export const healthCheck = {
  path: "/grpc.health.v1.Health/Check",
  requestSerialize: (): Buffer => Buffer.alloc(0),
  requestDeserialize: (): object => ({}),
  responseDeserialize: (bytes: Buffer): Buffer => bytes,
};

/** Pings per node. The fastest counts, since the first includes connection setup. */
const pingsPerNode = 4;
const callMsMax = 2000;
/** Nodes to ping per region, since one may be down. */
const nodesPerRegion = 2;
/** The interval between measurements, since the client may move or a region may be added. */
const intervalMs = 10 * 60_000;
/** The interval between pings of a region that did not respond, since it may be the nearest. */
const retryMs = 5000;

type Latency = { readonly region: string; readonly ms: number };

/** Measures a node's round-trip time in milliseconds; undefined if it does not respond. */
export async function pingMs(
  { pool, now }: { readonly pool: CallPool; readonly now: () => number },
  address: string,
  timeoutMs = callMsMax,
): Promise<number | undefined> {
  const requestedAt = now();
  try {
    await callUnary(healthCheck, {}, { pool, address, timeoutMs });
    return now() - requestedAt;
  } catch {
    return undefined;
  }
}

export class MeasuredRegion {
  readonly #deps: MeasuredRegionDeps;
  /** The regions that were compared, and when. */
  #compared = "";
  #comparedAt = Number.NEGATIVE_INFINITY;
  #region: string;
  /** The addresses to ping, by region. */
  #addresses: ReadonlyMap<string, readonly string[]> = new Map();
  /** Identifies the current comparison, so that an older one ends. */
  #round = 0;
  #retry: NodeJS.Timeout | undefined;

  constructor(deps: MeasuredRegionDeps) {
    this.#deps = deps;
    this.#region = deps.configured;
  }

  /** Detects the nearest region if the map has several and none of them is configured. */
  follow(map: ClusterMap): void {
    const { configured, now } = this.#deps;
    const regions = new Map<string, string[]>();
    for (const { region, address, state } of map.nodes.values()) {
      if (state === "GONE" || address === "") continue;
      const addresses = regions.get(region);
      if (addresses === undefined) regions.set(region, [address]);
      else if (addresses.length < nodesPerRegion) addresses.push(address);
    }
    this.#addresses = regions;
    if (regions.size < 2 || regions.has(configured)) return;
    const names = [...regions.keys()].sort().join(" ");
    if (names === this.#compared && now() - this.#comparedAt < intervalMs) return;
    this.#compared = names;
    this.#comparedAt = now();
    void this.#compare([]);
  }

  /** Ends the current comparison. */
  close(): void {
    this.#round++;
    clearTimeout(this.#retry);
  }

  /** @param known the regions that have already responded */
  async #compare(known: readonly Latency[]): Promise<void> {
    this.close();
    const round = this.#round;
    const times = await Promise.all(
      [...this.#addresses].map(async ([region, addresses]): Promise<Latency> => {
        const ping = () => Promise.all(addresses.map((address) => this.#minLatencyMs(address)));
        return (
          known.find((one) => one.region === region) ?? { region, ms: Math.min(...(await ping())) }
        );
      }),
    );
    if (round !== this.#round || times.length === 0) return;
    const reached = times.filter(({ ms }) => Number.isFinite(ms));
    if (reached.length < times.length)
      this.#retry = setTimeout(() => void this.#compare(reached), retryMs).unref();
    const nearest = times.reduce((best, one) => (one.ms < best.ms ? one : best));
    if (nearest.ms === Number.POSITIVE_INFINITY || nearest.region === this.#region) return;
    this.#region = nearest.region;
    this.#deps.onRegion(nearest.region);
  }

  async #minLatencyMs(address: string): Promise<number> {
    let best = Number.POSITIVE_INFINITY;
    for (let call = 0; call < pingsPerNode; call++) {
      const ms = await this.#deps.ping(address);
      if (ms === undefined) break;
      best = Math.min(best, ms);
    }
    return best;
  }
}
