// Node processes in several regions on this machine. Cross-region traffic, from both nodes and
// clients, passes through proxies that give it intercontinental latency and can cut it.

import { setTimeout as delay } from "node:timers/promises";
import { LinkProxy, type LinkShape } from "../../../jepsen-like/world/live/link-proxy.js";
import type { CacheClient } from "../../../src/sdk/index.js";
import { ProcessCluster } from "../../support/cluster.js";
import type { NodeProgram } from "../../support/node-program.js";
import { Subprocess } from "../../support/subprocess.js";
import type { RegionApi } from "./client-program.js";

/** An application process in one region. */
export type RegionClient = Subprocess<RegionApi> & { readonly region: string };

/** Round trips between regions, in milliseconds. */
const roundTrips: Readonly<Record<string, number>> = { "eu us": 80, "ap us": 110, "ap eu": 150 };

/** The one-way latency between two regions, in milliseconds. */
export function oneWayMs(from: string, to: string): number {
  return (roundTrips[[from, to].sort().join(" ")] ?? 0) / 2;
}

export type RegionClusterOptions = {
  /** The region of each node. */
  readonly regions: readonly string[];
  readonly basePort: number;
  readonly shards: number;
};

const linksOffset = 120;
const linksEach = 8;
const timeoutMs = 60_000;
const rejectMsMax = 120_000;
const pollMs = 100;

/** A link between two regions. */
type Link = { readonly from: string; readonly to: string; readonly proxy: LinkProxy };

export class RegionCluster implements AsyncDisposable {
  /** An admin client without added latency. */
  readonly operator: CacheClient;
  readonly #options: RegionClusterOptions;
  readonly #cluster: ProcessCluster;
  readonly #links: readonly Link[];
  /** For clients of each region: the port to dial instead of a node's own. */
  readonly #dials: ReadonlyMap<string, readonly (readonly [number, number])[]>;
  readonly #clients: RegionClient[] = [];

  private constructor(parts: {
    readonly options: RegionClusterOptions;
    readonly cluster: ProcessCluster;
    readonly links: readonly Link[];
    readonly dials: ReadonlyMap<string, readonly (readonly [number, number])[]>;
  }) {
    this.#options = parts.options;
    this.operator = parts.cluster.client;
    this.#cluster = parts.cluster;
    this.#links = parts.links;
    this.#dials = parts.dials;
  }

  /** Starts the nodes, and waits until they are healthy. */
  static async start(options: RegionClusterOptions): Promise<RegionCluster> {
    const { regions, basePort, shards } = options;
    const { links, dials, peers } = await openLinks(options);
    const cluster = await ProcessCluster.start({
      nodes: regions.length,
      basePort,
      shards,
      fieldsOf: (at) => ({ region: regions[at], peers: peers[at], redisProxy: undefined }),
      clientOptions: { region: regions[0], timeoutMs },
    });
    return new RegionCluster({ options, cluster, links, dials });
  }

  /** The region of a node. */
  regionOf(node: string): string {
    return this.#options.regions[Number(node.slice(1)) - 1] ?? "";
  }

  /** Makes a region the home, and waits until all others have a read replica of each shard. */
  async setHome(home: string, survive: "zone" | "region" = "zone"): Promise<void> {
    const { admin } = this.operator;
    await admin.setCluster({ home, survive });
    const others = new Set(this.#options.regions.filter((region) => region !== home));
    await this.#cluster.until(`has its home in ${home}`, async () => {
      const shards = await admin.shards();
      return shards.every(({ record }) => {
        const { primary, inSync, followers = [] } = record;
        const regions = new Set([...inSync, ...followers].map(({ node }) => this.regionOf(node)));
        const isSafe = inSync.length > 1 && (survive === "zone" || this.#regionCount(inSync) > 1);
        const isHome = primary !== undefined && this.regionOf(primary.node) === home;
        return isHome && isSafe && [...others].every((region) => regions.has(region));
      });
    });
    await this.#cluster.untilHealthy();
  }

  #regionCount(members: readonly { readonly node: string }[]): number {
    return new Set(members.map(({ node }) => this.regionOf(node))).size;
  }

  /** Starts a client process in a region. */
  async client(region: string): Promise<RegionClient> {
    const endpoints = this.#programsIn(region).map(({ address }) => address);
    const child = await Subprocess.start<RegionApi>("test/bench/regions/client-program.ts");
    const client = Object.assign(child, { region });
    await client.call("begin", {
      region,
      endpoints,
      dials: this.#dials.get(region) ?? [],
    });
    this.#clients.push(client);
    return client;
  }

  /** Creates the namespace that the applications use. */
  async createNamespace(): Promise<void> {
    const { admin } = this.operator;
    const fields = { read_mode: "bounded", max_staleness_ms: "1000", write_concern: "insync" };
    const { index } = await admin.createNamespace("bench", { ...fields, max_bytes: "16mb" });
    await admin.waitEffective("bench", index);
  }

  /** Waits until a partitioned region rejects writes without delay. */
  async untilRejecting(client: RegionClient): Promise<void> {
    // Waiting for the cluster's status would add its latency under the partition to the result.
    for (const deadline = performance.now() + rejectMsMax; performance.now() < deadline; ) {
      const { times } = await client.call("tryWrites", { count: 3 });
      if (times.length === 3 && Math.max(...times) < 50) return;
      await delay(pollMs);
    }
    throw new Error("the partitioned region never rejected writes without delay");
  }

  /** Partitions a region from all others, or heals the partition. */
  setCut(region: string, isCut: boolean): void {
    for (const { from, to, proxy } of this.#links) {
      if ((from === region) === (to === region)) continue;
      const shape: LinkShape = isCut
        ? { kind: "blackhole" }
        : { kind: "delay", delayMs: oneWayMs(from, to) };
      proxy.setShape(shape);
    }
  }

  /** Kills all processes of a region. */
  kill(region: string): void {
    for (const program of this.#programsIn(region)) program.kill();
  }

  #programsIn(region: string): NodeProgram[] {
    const ids = this.#options.regions.flatMap((one, at) => (one === region ? idAt(at) : []));
    return ids.map((id) => this.#cluster.program(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) await client[Symbol.asyncDispose]();
    await this.#cluster[Symbol.asyncDispose]();
    for (const { proxy } of this.#links) proxy.close();
  }
}

/**
 * Opens a link for each pair of nodes in different regions, and between a region's clients and a
 * node.
 */
async function openLinks({ regions, basePort }: RegionClusterOptions) {
  const links: Link[] = [];
  const dials = new Map<string, (readonly [number, number])[]>();
  const peers: Record<string, string>[] = [];
  const open = async (row: number, at: number, from: string): Promise<number | undefined> => {
    const to = regions[at] ?? "";
    if (from === to) return undefined;
    const port = basePort + linksOffset + row * linksEach + at;
    const proxy = await LinkProxy.listen(port, basePort + at);
    proxy.setShape({ kind: "delay", delayMs: oneWayMs(from, to) });
    links.push({ from, to, proxy });
    return port;
  };
  for (const [row, from] of regions.entries()) {
    const remote: Record<string, string> = {};
    for (const at of regions.keys()) {
      const port = await open(row, at, from);
      if (port !== undefined) remote[idAt(at)] = `127.0.0.1:${port}`;
    }
    peers.push(remote);
  }
  for (const [row, region] of [...new Set(regions)].entries()) {
    const own: (readonly [number, number])[] = [];
    for (const at of regions.keys()) {
      const port = await open(regions.length + row, at, region);
      if (port !== undefined) own.push([basePort + at, port]);
    }
    dials.set(region, own);
  }
  return { links, dials, peers };
}

function idAt(at: number): string {
  return `n${at + 1}`;
}
