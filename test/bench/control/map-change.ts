// How long a change of the shard map takes to reach every observer: shards are handed over one by
// one while every node's own topology and a number of connected SDK clients are watched.

import { setTimeout as delay } from "node:timers/promises";
import { Client, type ClientReadableStream, credentials } from "@grpc/grpc-js";
import type { cache } from "../../../src/gen/messages.js";
import { topologyServiceDefinition } from "../../../src/gen/services.js";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import type { ProcessCluster } from "../../support/cluster.js";
import { log, type TimeBudget } from "../../support/command-line.js";
import { rounded, type Summary, summarize } from "../../support/samples.js";

/** Propagation times of shard map changes. */
export type MapChangeResult = {
  readonly clients: number;
  readonly nodes: number;
  readonly changes: number;
  /**
   * For each map version, the time from the first node that applied it to the last node or client.
   */
  readonly spread: Summary;
  /** From the handover request until the last observer has its result. */
  readonly sinceRequest: Summary;
  readonly targetP99Ms: number;
  /** Based on `spread`. */
  readonly met: boolean;
};

const clientCount = 16;
const targetP99Ms = 100;
/** Milliseconds between handovers. */
const pauseMs = 50;
const waitMsMax = 10_000;

/** Records when a subscriber first received each shard map version. */
class Observer {
  readonly #seen: { readonly version: number; readonly at: number }[] = [];

  record(version: number): void {
    const last = this.#seen.at(-1)?.version ?? 0;
    if (version > last) this.#seen.push({ version, at: performance.now() });
  }

  get version(): number {
    return this.#seen.at(-1)?.version ?? 0;
  }

  /** When this or a later version arrived, or undefined if none has. */
  receivedAt(version: number): number | undefined {
    return this.#seen.find((one) => one.version >= version)?.at;
  }

  /** Whether it was notified of exactly this version. */
  hasReceived(version: number): boolean {
    return this.#seen.some((one) => one.version === version);
  }
}

/** Hands shards over, and measures when each observer sees the change. */
export async function measureMapChanges(
  cluster: ProcessCluster,
  changesMax: number,
  budget: TimeBudget,
): Promise<MapChangeResult> {
  await using watchers = await Watchers.open(cluster);
  const { nodes, clients } = watchers;
  const observers = [...nodes, ...clients];
  const shards = (await cluster.client.admin.shards()).map(({ record }) => record);
  const spread: number[] = [];
  const sinceRequest: number[] = [];
  let changes = 0;
  while (changes < changesMax && (changes === 0 || budget.fits(1000))) {
    const shard = Number(shards[changes % shards.length]?.id);
    const before = Math.max(...observers.map((one) => one.version));
    const requestedAt = performance.now();
    await cluster.client.admin.failover({ shard });
    const version = await untilHandedOver(watchers.map, shard, before);
    await awaitVersion(observers, version);
    sinceRequest.push(lastAt(observers, version) - requestedAt);
    await delay(pauseMs);
    const newest = Math.max(...observers.map((one) => one.version));
    await awaitVersion(observers, newest);
    for (let each = before + 1; each <= newest; each++) {
      if (!nodes.some((node) => node.hasReceived(each))) continue;
      spread.push(lastAt(observers, each) - firstAt(nodes, each));
    }
    changes++;
  }
  const result = summarize(spread);
  log(`map changes: ${spread.length} versions in ${changes} hand-overs, p99 ${result.p99Ms} ms`);
  return {
    clients: clients.length,
    nodes: nodes.length,
    changes,
    spread: result,
    sinceRequest: summarize(sinceRequest),
    targetP99Ms,
    met: rounded(result.p99Ms) <= targetP99Ms,
  };
}

function firstAt(observers: readonly Observer[], version: number): number {
  return Math.min(...observers.map((one) => one.receivedAt(version) ?? Number.POSITIVE_INFINITY));
}

function lastAt(observers: readonly Observer[], version: number): number {
  return Math.max(...observers.map((one) => one.receivedAt(version) ?? Number.POSITIVE_INFINITY));
}

/** Waits for the map version in which the shard has its next epoch. */
async function untilHandedOver(map: MapWatch, shard: number, before: number): Promise<number> {
  const deadline = performance.now() + waitMsMax;
  while (performance.now() < deadline) {
    const version = map.newEpochs.get(shard);
    if (version !== undefined && version > before) return version;
    await delay(1);
  }
  throw new Error(`shard ${shard} was not handed over within ${waitMsMax} ms`);
}

async function awaitVersion(observers: readonly Observer[], version: number): Promise<void> {
  const deadline = performance.now() + waitMsMax;
  while (observers.some((one) => one.version < version)) {
    if (performance.now() > deadline) throw new Error(`map ${version} did not reach everybody`);
    await delay(1);
  }
}

/** The map version of each shard's latest epoch change, from one node's deltas. */
type MapWatch = { readonly newEpochs: Map<number, number>; readonly epochs: Map<number, number> };

/** All observers: one stream to each node, and SDK clients that choose their own node. */
class Watchers implements AsyncDisposable {
  readonly nodes: readonly Observer[];
  readonly clients: readonly Observer[];
  readonly map: MapWatch = { newEpochs: new Map(), epochs: new Map() };
  readonly #sdkClients: readonly CacheClient[];
  readonly #channels: readonly Client[];
  readonly #streams: ClientReadableStream<cache.v1.WatchTopologyResponse>[] = [];

  private constructor(addresses: readonly string[], open: readonly CacheClient[]) {
    this.#sdkClients = open;
    this.clients = open.map(observerOf);
    this.#channels = addresses.map((address) => new Client(address, credentials.createInsecure()));
    this.nodes = this.#channels.map((channel, at) => this.#watch(channel, at === 0));
  }

  /** Resolves once every observer has the current map. */
  static async open(cluster: ProcessCluster): Promise<Watchers> {
    const { addresses } = cluster;
    const open = await Promise.all(
      Array.from({ length: clientCount }, (_, at) => {
        const offset = at % addresses.length;
        return connect({ endpoints: [...addresses.slice(offset), ...addresses.slice(0, offset)] });
      }),
    );
    const watchers = new Watchers(addresses, open);
    const { mapVersion } = await cluster.untilHealthy();
    await awaitVersion([...watchers.nodes, ...watchers.clients], mapVersion);
    return watchers;
  }

  #watch(channel: Client, first: boolean): Observer {
    const observer = new Observer();
    const { path, requestSerialize, responseDeserialize } = topologyServiceDefinition.watchTopology;
    const stream = channel.makeServerStreamRequest(path, requestSerialize, responseDeserialize, {});
    stream.on("data", (message: cache.v1.WatchTopologyResponse) => {
      observer.record(message.mapVersion);
      if (first) recordEpochs(this.map, message);
    });
    stream.on("error", () => undefined);
    this.#streams.push(stream);
    return observer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const stream of this.#streams) stream.cancel();
    for (const channel of this.#channels) channel.close();
    await Promise.all(this.#sdkClients.map((client) => client.close()));
  }
}

function observerOf(client: CacheClient): Observer {
  const observer = new Observer();
  observer.record(client.map.mapVersion);
  client.on("topology", ({ map }) => observer.record(map.mapVersion));
  return observer;
}

function recordEpochs(watch: MapWatch, message: cache.v1.WatchTopologyResponse): void {
  for (const shard of message.shards) {
    const id = shard.id ?? 0;
    const epoch = shard.epoch ?? 0;
    if (epoch > (watch.epochs.get(id) ?? 0)) watch.newEpochs.set(id, message.mapVersion);
    watch.epochs.set(id, epoch);
  }
}
