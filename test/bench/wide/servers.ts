// The servers of each stage. The peer of one node is one Redis, and that of three nodes is three
// primaries with a replica each.

import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { removeOnExit } from "../../support/command-line.js";
import { newestRedis, RedisProcess } from "../../support/redis-server.js";
import { type Credentials, type Servers, type Side, type Stage, times } from "./job.js";
import { redisCli, startNode } from "./programs.js";
import { viaConnections } from "./redis-clients.js";

const proxyOffset = 50;
const oneNode: Stage = { flags: ["--nodes", "1"], nodes: 1 };
const threeNodes: Stage = { flags: [], nodes: 3, hasReplicas: true };

export const stages: Readonly<Record<string, Stage>> = {
  one: oneNode,
  types: oneNode,
  three: threeNodes,
  tls: { flags: [...oneNode.flags, "--secure"], nodes: 1, isSecure: true },
  origin: { ...threeNodes, processes: 6, hasDatabase: true },
  links: {
    flags: ["--linked", "eu,us"],
    nodes: 1,
    processes: 4,
    hasReplicas: true,
    readyText: "linked clusters",
  },
  bulk: oneNode,
};

export async function startHoldfast(stage: Stage, build: string, port: number): Promise<Servers> {
  const directory = mkdtempSync(join(tmpdir(), "holdfast-wide-"));
  removeOnExit(directory);
  const location = ["--data", join(directory, "data"), "--base-port", `${port}`];
  // A long lease, so that a busy machine causes no failover.
  const flags = [...location, "--lease-ms", "5000", "--memory", "1gb", ...stage.flags];
  const pids: number[] = [];
  const launch = async () => {
    const started = startNode([join(build, "dist/src/server/local-cluster.js"), ...flags]);
    await started.untilPrinted(stage.readyText ?? "is up");
    pids[0] = started.pid;
    return started;
  };
  let program = await launch();
  const credentials = stage.isSecure ? credentialsIn(directory) : undefined;
  const restart = async (): Promise<void> => {
    await program.stop();
    program = await launch();
  };
  const redisPorts = [port + proxyOffset];
  return { stage, build, port, redisPorts, directory, credentials, pids, restart };
}

function credentialsIn(directory: string): Credentials {
  const caFile = join(directory, "data/credentials/ca.pem");
  const token = readFileSync(join(directory, "data/credentials/admin.token"), "utf8").trim();
  return { caFile, ca: readFileSync(caFile), token };
}

/** @param holdfast provides the stage and the certificates */
export async function startRedis(
  holdfast: Servers,
  port: number,
): Promise<Servers & AsyncDisposable> {
  const { stage, credentials } = holdfast;
  const program = newestRedis()?.program;
  const redisPorts = times(stage.nodes, (at) => port + 2 * at);
  const processes: RedisProcess[] = [];
  for (const own of redisPorts) {
    const flags = ["--enable-debug-command", "local", ...tlsFlags(holdfast, own)];
    const primary = await RedisProcess.start({ program, port: own, flags });
    processes.push(primary);
    if (stage.hasReplicas) processes.push(await primary.startReplica(own + 1));
  }
  const first = processes[0] as RedisProcess;
  const servers = {
    ...{ stage, build: undefined, port, redisPorts, directory: first.folder, credentials },
    pids: processes.map(({ pid }) => pid),
    async restart() {
      await redisCli(servers, ["SHUTDOWN", "SAVE"]);
      await first.restart();
      servers.pids[0] = first.pid;
    },
    async [Symbol.asyncDispose]() {
      for (const one of processes) await one[Symbol.asyncDispose]();
    },
  };
  return servers;
}

function tlsFlags({ credentials, directory }: Servers, port: number): string[] {
  if (credentials === undefined) return [];
  return Object.entries({
    "--port": "0",
    "--tls-port": `${port}`,
    "--tls-cert-file": join(directory, "data/n1/node.pem"),
    "--tls-key-file": join(directory, "data/n1/node.key"),
    "--tls-ca-cert-file": credentials.caFile,
    "--tls-auth-clients": "no",
    "--requirepass": credentials.token,
  }).flat();
}

export async function flush(side: Side): Promise<void> {
  for (const port of side.redisPorts) {
    const cache = await viaConnections({ ...side, redisPorts: [port] });
    await cache.redis.flushdb();
    cache.close();
  }
}
