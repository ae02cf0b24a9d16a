// The compared systems: three Holdfast nodes with default settings, and a Redis Cluster in which
// each machine has a primary and the replica of the previous machine's primary.

import { Redis } from "ioredis";
import { slotCount } from "../../../src/model/slot.js";
import { repoRoot } from "../../support/machine.js";
import { mainModuleOf } from "../../support/node-program.js";
import { type Command, machineAddresses } from "./network.js";
import { until } from "./until.js";

export type System = {
  /** The servers of one machine. */
  serversOf(index: number, folder: string): readonly Command[];
  /** Makes a cluster of the running servers. */
  form(): Promise<void>;
  untilReplicated(): Promise<void>;
  /** The index of machine C. */
  leader(): Promise<number>;
};

/** The port of Redis Cluster clients. The servers also use the next three. */
export const clientPort = 10_000;
const [httpPort, peerPort] = [clientPort + 1, clientPort + 2];

export const holdfast: System = {
  serversOf(index, folder) {
    const address = machineAddresses[index];
    const voters = machineAddresses.map((one, at) => `n${at + 1}@${one}:${peerPort}`);
    const flags = flagsOf({
      id: `n${index + 1}`,
      data: folder,
      redis: `${address}:${clientPort}`,
      http: `${address}:${httpPort}`,
      listen: `${address}:${peerPort}`,
      voters: voters.join(),
    });
    return [[process.execPath, mainModuleOf(repoRoot), "--insecure", ...flags]];
  },
  form: () => holdfast.untilReplicated(),
  async untilReplicated() {
    await until("Holdfast's replicas", async () =>
      (await pages("/readyz/copies")).every(({ ok }) => ok),
    );
  },
  leader: () =>
    until("a Raft leader", async () => {
      const metrics = await Promise.all((await pages("/metrics")).map((page) => page.text()));
      const index = metrics.findIndex((text) => /^holdfast_raft_leader\S* 1$/m.test(text));
      return index >= 0 && index;
    }),
};

/** Tuned to fail over as fast as Holdfast, and to serve whatever it still has. */
const redisSettings = {
  "cluster-enabled": "yes",
  "cluster-node-timeout": 1000,
  "cluster-require-full-coverage": "no",
  "cluster-replica-validity-factor": 0,
  "cluster-allow-replica-migration": "no",
  "repl-diskless-sync-delay": 0,
  "repl-diskless-load": "swapdb",
  "protected-mode": "no",
  save: "",
};

/** @param program the path of `redis-server` */
export function redisCluster(program: string): System {
  return {
    serversOf: (index, folder) =>
      [0, 1].map((offset) => [
        program,
        ...flagsOf({
          bind: machineAddresses[index] ?? "",
          port: clientPort + offset,
          "cluster-port": peerPort + offset,
          "cluster-config-file": `nodes-${offset}.conf`,
          dir: folder,
          ...redisSettings,
        }),
      ]),
    form: () => withRedisPairs(formRedisCluster),
    untilReplicated: () =>
      withRedisPairs(async (pairs) => {
        for (const { primary, replica } of pairs) {
          const isCopied = async () => (await primary.dbsize()) === (await replica.dbsize());
          await until("Redis replication", isCopied);
        }
      }),
    leader: () => Promise.resolve(2),
  };
}

type RedisPair = { readonly primary: Redis; readonly replica: Redis };

async function formRedisCluster(pairs: readonly RedisPair[]): Promise<void> {
  const servers = pairs.flatMap(({ primary, replica }) => [primary, replica]);
  const firstSlot = (index: number): number => Math.floor((index * slotCount) / pairs.length);
  for (const [index, { primary }] of pairs.entries()) {
    await primary.call("CLUSTER", "ADDSLOTSRANGE", firstSlot(index), firstSlot(index + 1) - 1);
    await primary.call("CLUSTER", "SET-CONFIG-EPOCH", index + 1);
  }
  for (const server of servers) {
    for (const address of machineAddresses) {
      await server.call("CLUSTER", "MEET", address, clientPort, peerPort);
    }
  }
  for (const { primary, replica } of pairs) {
    const id = String(await primary.cluster("MYID"));
    await until("a Redis replica", () => replica.cluster("REPLICATE", id));
  }
  for (const server of servers) {
    await until("Redis Cluster", async () => {
      const replicas = String(await server.cluster("NODES")).match(/slave/g) ?? [];
      const isUp = String(await server.cluster("INFO")).includes("cluster_state:ok");
      return isUp && replicas.length === pairs.length;
    });
  }
}

async function withRedisPairs(work: (pairs: readonly RedisPair[]) => Promise<void>): Promise<void> {
  const connect = (index: number, port: number): Redis => {
    const host = machineAddresses[index % machineAddresses.length] ?? "";
    const options = { retryStrategy: () => 100, maxRetriesPerRequest: 100, commandTimeout: 15_000 };
    return new Redis(port, host, options).on("error", () => undefined);
  };
  const pairs = machineAddresses.map((_, index) => ({
    primary: connect(index, clientPort),
    replica: connect(index + 1, clientPort + 1),
  }));
  try {
    await work(pairs);
  } finally {
    for (const client of pairs.flatMap(({ primary, replica }) => [primary, replica])) {
      client.disconnect();
    }
  }
}

function pages(path: string): Promise<Response[]> {
  const signal = AbortSignal.timeout(2000);
  return Promise.all(
    machineAddresses.map((address) => fetch(`http://${address}:${httpPort}${path}`, { signal })),
  );
}

function flagsOf(values: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(values).flatMap(([name, value]) => [`--${name}`, `${value}`]);
}
