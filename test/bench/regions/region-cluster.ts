// Node processes in several regions on this machine. Cross-region traffic, from both nodes and
// clients, has intercontinental latency.

import { setTimeout as delay } from "node:timers/promises";
import { LinkProxy, type LinkShape } from "../../../jepsen-like/world/live/link-proxy.js";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import type { PlannedNode } from "../../../src/server/local/cluster-plan.js";
import { ClusterLauncher } from "../../support/cluster-launcher.js";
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
const readyMsMax = 120_000;
const pollMs = 100;

/** A link between two regions. */
type Link = { readonly from: string; readonly to: string; readonly proxy: LinkProxy };

export class RegionCluster implements AsyncDisposable {
  /** An admin client without added latency. */
  readonly operator: CacheClient;
  readonly #options: RegionClusterOptions;
  readonly #launcher: ClusterLauncher;
  readonly #links: readonly Link[];
  /** For clients of each region: the port to dial instead of a node's own. */
  readonly #dials: ReadonlyMap<string, readonly (readonly [number, number])[]>;
  readonly #clients: RegionClient[] = [];

  private constructor(parts: {
    readonly options: RegionClusterOptions;
    readonly operator: CacheClient;
    readonly launcher: ClusterLauncher;
    readonly links: readonly Link[];
    readonly dials: ReadonlyMap<string, readonly (readonly [number, number])[]>;
  }) {
    this.#options = parts.options;
    this.operator = parts.operator;
    this.#launcher = parts.launcher;
    this.#links = parts.links;
    this.#dials = parts.dials;
  }

  /** Starts the nodes, and waits until every shard serves in a cluster of the newest version. */
  static async start(options: RegionClusterOptions): Promise<RegionCluster> {
    const { regions, basePort, shards } = options;
    const launcher = new ClusterLauncher({ nodes: regions.length, basePort });
    const { links, dials, peers } = await openLinks(launcher.planned, options);
    await launcher.configure(({ id }, at) => ({
      shards,
      region: regions[at],
      peers: peers.get(id),
    }));
    launcher.start();
    const endpoints = launcher.addresses;
    const operator = await connect({ endpoints, region: regions[0], timeoutMs: readyMsMax / 2 });
    const cluster = new RegionCluster({ options, operator, launcher, links, dials });
    await cluster.until("a whole cluster of version 2", async () => {
      const { version } = await operator.admin.cluster();
      return version >= 2 && (await cluster.#isHealthy());
    });
    return cluster;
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
    await this.until(`${home} to be the home`, async () => {
      const shards = await admin.shards();
      const isPlaced = shards.every(({ record }) => {
        const { primary, inSync, followers = [] } = record;
        const regions = new Set([...inSync, ...followers].map(({ node }) => this.regionOf(node)));
        const isSafe = inSync.length > 1 && (survive === "zone" || this.#regionCount(inSync) > 1);
        const isHome = primary !== undefined && this.regionOf(primary.node) === home;
        return isHome && isSafe && [...others].every((region) => regions.has(region));
      });
      return isPlaced && (await this.#isHealthy());
    });
  }

  #regionCount(members: readonly { readonly node: string }[]): number {
    return new Set(members.map(({ node }) => this.regionOf(node))).size;
  }

  /** Polls until the condition holds. @throws {Error} on timeout */
  async until(what: string, condition: () => Promise<boolean>): Promise<void> {
    const deadline = performance.now() + readyMsMax;
    while (!(await condition().catch(() => false))) {
      if (performance.now() > deadline) throw new Error(`there never was ${what}`);
      await delay(pollMs);
    }
  }

  /** Starts a client process in a region. */
  async client(region: string): Promise<RegionClient> {
    const local = this.#launcher.programs.filter(({ id }) => this.regionOf(id) === region);
    const endpoints = local.map(({ address }) => address);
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
    await this.until("a quick refusal", async () => {
      const { times } = await client.call("tryWrites", { count: 3 });
      return times.length === 3 && Math.max(...times) < 50;
    });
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
    for (const program of this.#launcher.programs)
      if (this.regionOf(program.id) === region) program.kill();
  }

  async #isHealthy(): Promise<boolean> {
    const { leader, nodes, shards } = await this.operator.admin.status();
    const isComplete = nodes.length === this.#launcher.programs.length && leader !== null;
    const isServed = shards.total > 0 && shards.serving === shards.total;
    return isComplete && isServed && (await this.operator.admin.operations()).length === 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) await client[Symbol.asyncDispose]();
    await this.operator.close();
    await this.#launcher[Symbol.asyncDispose]();
    for (const { proxy } of this.#links) proxy.close();
  }
}

/**
 * Opens a link for each pair of nodes in different regions, and between a region's clients and a
 * node.
 */
async function openLinks(
  planned: readonly PlannedNode[],
  { regions, basePort }: RegionClusterOptions,
) {
  const links: Link[] = [];
  const dials = new Map<string, (readonly [number, number])[]>();
  const peers = new Map<string, Record<string, string>>();
  const portOf = ({ address }: PlannedNode): number => Number(address.split(":")[1]);
  const open = async (row: number, at: number, from: string): Promise<number | undefined> => {
    const [node, to = ""] = [planned[at], regions[at]];
    if (node === undefined || from === to) return undefined;
    const port = basePort + linksOffset + row * linksEach + at;
    const proxy = await LinkProxy.listen(port, portOf(node));
    proxy.setShape({ kind: "delay", delayMs: oneWayMs(from, to) });
    links.push({ from, to, proxy });
    return port;
  };
  for (const [row, from] of planned.entries()) {
    const remote: Record<string, string> = {};
    for (const [at, to] of planned.entries()) {
      const port = await open(row, at, regions[row] ?? "");
      if (port !== undefined) remote[to.id] = `127.0.0.1:${port}`;
    }
    peers.set(from.id, remote);
  }
  for (const [row, region] of [...new Set(regions)].entries()) {
    const own: (readonly [number, number])[] = [];
    for (const [at, to] of planned.entries()) {
      const port = await open(planned.length + row, at, region);
      if (port !== undefined) own.push([portOf(to), port]);
    }
    dials.set(region, own);
  }
  return { links, dials, peers };
}
