// A real in-process node with both Redis listeners, and ordinary clients.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis, type RedisOptions } from "ioredis";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { AddressInUseError } from "../../src/platform/free-ports.js";
import { readNodeConfig } from "../../src/server/config/node-config.js";
import { type RunningNode, startNode } from "../../src/server/node/start-node.js";
import { eventually } from "../eventually.js";
import { freePort } from "../support/port-block.js";

/** Omits `replyMapping`, whose type conflicts with the constructor's. */
type ClientOptions = Omit<RedisOptions, "replyMapping">;

export type RedisNode = AsyncDisposable & {
  readonly running: RunningNode;
  /** The SDK endpoint, as "host:port". */
  readonly endpoint: string;
  readonly cluster: number;
  readonly proxy: number;
  /** The HTTP port, as a URL. */
  readonly url: string;
  /** A client of the proxy port; it is closed with the node. */
  client(options?: ClientOptions): Redis;
};

/**
 * Starts the node and waits until it serves all shards and runs the latest cluster version.
 * @param extraFlags additional flags
 */
export async function startRedisNode(
  extraFlags: Readonly<Record<string, string>> = {},
  onFatal = (reason: string): void => {
    throw new Error(reason);
  },
): Promise<RedisNode> {
  for (let attemptsLeft = 3; ; attemptsLeft--) {
    try {
      return await startOnFreePorts(extraFlags, onFatal);
    } catch (error) {
      // Another test's outgoing connection can take a port before the node binds it.
      if (!(error instanceof AddressInUseError) || attemptsLeft === 0) throw error;
    }
  }
}

async function startOnFreePorts(
  extraFlags: Readonly<Record<string, string>>,
  onFatal: (reason: string) => void,
): Promise<RedisNode> {
  const data = mkdtempSync(join(tmpdir(), "holdfast-redis-"));
  const [listen, http, cluster, proxy] = [
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
  ];
  const isInitialVoter = extraFlags["join"] === undefined;
  const flags = {
    id: "n1",
    data,
    listen: `127.0.0.1:${listen}`,
    http: `127.0.0.1:${http}`,
    redis: `127.0.0.1:${cluster}`,
    "redis-proxy": `127.0.0.1:${proxy}`,
    log: join(data, "node.log"),
    // The node shares this process with its clients, so use a lease that outlasts any stall.
    ...(isInitialVoter ? { shards: "8", "lease-ms": "10000" } : {}),
    ...extraFlags,
  };
  const config = readNodeConfig(new Map(Object.entries(flags)), "/");
  const running = await startNode(config, onFatal);
  await eventually(() => {
    if (isInitialVoter && running.node.servingShards().length < 8)
      throw new Error("not every shard serves");
    const upgrades = extraFlags["auto-upgrade"] !== "off";
    if (upgrades && running.node.state.clusterVersion < supportedVersions.newest) {
      throw new Error("the cluster is not upgraded yet");
    }
  });
  const clients: Redis[] = [];
  return {
    running,
    endpoint: flags.listen,
    cluster,
    proxy,
    url: `http://127.0.0.1:${http}`,
    client: (options = {}) => {
      const client = new Redis(proxy, "127.0.0.1", options);
      clients.push(client);
      return client;
    },
    [Symbol.asyncDispose]: async () => {
      for (const client of clients) client.disconnect();
      await running.stop();
      rmSync(data, { recursive: true, force: true });
    },
  };
}
