// Starts the current code on the archived data directories of a release, with or without a fault.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { eventually, until } from "../eventually.js";
import { untilHealthy, untilStatus } from "../support/cluster-health.js";
import { ClusterLauncher } from "../support/cluster-launcher.js";
import { optimizeLate } from "../support/node-options.js";
import type { NodeProgram } from "../support/node-program.js";
import { PortBlock } from "../support/port-block.js";
import { stopTimeFile } from "./kinds/all.js";
import type { Site } from "./kinds/kind.js";
import type { Archive } from "./releases.js";
import { unpack } from "./stores.js";

export const starts = ["with all nodes", "with one node missing", "after crashes"] as const;
export type Start = (typeof starts)[number];

export type StoredCluster = Site & AsyncDisposable;

const downtimeMs = 600_000;

const preload = (source: string) => [
  "--import",
  `data:text/javascript,${encodeURIComponent(source)}`,
];

/** Items age during an outage, so the nodes of an archive with TTLs start soon after its stop. */
function clockOptions(folder: string): string[] {
  const file = join(folder, stopTimeFile);
  if (!existsSync(file)) return [];
  const offsetMs = Number(readFileSync(file, "utf8")) + downtimeMs - Date.now();
  return preload(`const { now } = Date; Date.now = () => now() + ${offsetMs};`);
}

function start(programs: readonly NodeProgram[], execArgv: readonly string[]): void {
  for (const program of programs) {
    program.execArgv = [optimizeLate, ...execArgv];
    program.start();
  }
}

/** Runs the nodes until a quorum has died at the command, and kills the other one. */
async function crashAt(
  kind: "raise-version" | "register",
  launcher: ClusterLauncher,
  execArgv: readonly string[],
): Promise<void> {
  const exits: string[] = [];
  for (const program of launcher.programs) program.onExit = (reason) => exits.push(reason);
  const hook = new URL("./crash-hook.js", import.meta.url);
  start(launcher.programs, [...execArgv, "--import", `${hook}?${kind}`]);
  await until(`two nodes have stored ${kind}`, () => exits.length >= 2);
  await launcher.kill();
  expect(exits).toEqual(["SIGKILL", "SIGKILL", "SIGKILL"]);
}

/** Does what the manual says about a node that will not return, since shards wait for it. */
async function removeMissing(client: CacheClient, present: readonly NodeProgram[]): Promise<void> {
  await untilStatus(client, "has registered the other nodes", ({ nodes }) =>
    present.every(({ id, pid }) => nodes.some((node) => node.id === id && node.pid === pid)),
  );
  const removal = { node: "n3", state: "GONE" } as const;
  await eventually(() => client.admin.setNodeState(removal, { acceptLoss: true }), 200);
}

/** Resolves once the cluster is healthy. The folder holds the other files of the archive. */
export async function openArchive({ path, version }: Archive, how: Start): Promise<StoredCluster> {
  const ports = await PortBlock.reserve();
  const launcher = new ClusterLauncher({ nodes: 3, basePort: ports.base });
  let client: CacheClient | undefined;
  const close = async (): Promise<void> => {
    await client?.close();
    await launcher[Symbol.asyncDispose]();
    await ports[Symbol.asyncDispose]();
  };
  try {
    const folder = launcher.data;
    unpack(readFileSync(path), folder);
    // The upgrade step for open clusters that have users.
    await launcher.configure(({ redisAddresses }) => {
      return { insecure: true, redisProxy: redisAddresses?.redisProxy };
    });
    const clock = clockOptions(folder);
    if (how === "after crashes") {
      if (version < supportedVersions.oldest) await crashAt("raise-version", launcher, clock);
      await crashAt("register", launcher, clock);
    }
    const programs = launcher.programs.slice(0, how === "with one node missing" ? 2 : 3);
    start(programs, clock);
    const addresses = programs.map(({ address }) => address);
    const options = { endpoints: addresses, timeoutMs: 30_000, shared: false };
    client = await eventually(() => connect(options), 50);
    if (how === "with one node missing") await removeMissing(client, programs);
    const status = await untilHealthy(client, programs);
    expect(status.version).toBeGreaterThanOrEqual(supportedVersions.oldest);
    const redisPort = Number(programs[0]?.planned.redisAddresses?.redisProxy.split(":")[1]);
    return { client, addresses, redisPort, folder, version, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}
