// `npm run acceptance -- platforms [NAME…]`: on each platform, starts a cluster, uses it through
// the SDK and cachectl, stops it, starts it again, and expects the data to be there.
import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { PortBlock } from "../support/port-block.js";
import { type Platform, platforms } from "./platforms.js";
import { type Command, commandMsMax, Workspace } from "./workspace.js";

const nodes = 2;
/** The lease is long, since emulated nodes stall for seconds. */
const clusterFlags = [`--nodes=${nodes}`, "--shards=4", "--memory=256mb", "--lease-ms=10000"];

async function until(what: string, isDone: () => boolean): Promise<void> {
  for (const deadline = performance.now() + commandMsMax; !isDone(); await delay(100)) {
    assert.ok(performance.now() < deadline, `timed out waiting until ${what}`);
  }
}

async function startCluster(
  workspace: Workspace,
  { node = [process.execPath], scriptShell }: Platform,
  basePort: number,
): Promise<AsyncDisposable> {
  const data = join(workspace.folder, "data");
  const flags = [...clusterFlags, `--data=${data}`, `--base-port=${basePort}`];
  const ready = new RegExp(`Holdfast is up: ${nodes} nodes`);
  if (scriptShell === undefined) {
    const dev = (flag: string) =>
      workspace.run([...node, "dist/src/server/main.js", "dev", ...flags, flag]);
    assert.match(await dev("--detach"), ready);
    return { [Symbol.asyncDispose]: async () => assert.match(await dev("--stop"), /Stopped/) };
  }
  const npm: Command = ["npm", `--script-shell=${scriptShell}`, "start", "--", ...flags];
  const { child, output } = workspace.start(npm, true);
  await until("the cluster is up", () => ready.test(output()) || child.exitCode !== null);
  assert.match(output(), ready);
  return {
    async [Symbol.asyncDispose]() {
      // Like a terminal, signal the whole process group. npm then forwards the signal once more.
      process.kill(-Number(child.pid), "SIGINT");
      await until("the cluster has stopped", () => !existsSync(join(data, "dev.pid")));
    },
  };
}

async function check(workspace: Workspace, platform: Platform): Promise<void> {
  const node: Command = platform.node ?? [process.execPath];
  const client = platform.client ?? node;
  await using ports = await PortBlock.reserve();
  const endpoint = `127.0.0.1:${ports.base}`;
  const application = (runtime: Command, step: string) =>
    workspace.run([...runtime, "test/installation/application.mjs", endpoint, step]);
  const target = [`--endpoints=${endpoint}`, "--timeout=60s"];
  const cachectl = (line: string) =>
    workspace.run([...node, "dist/cli/cachectl.js", ...target, ...line.split(" ")]);
  {
    await using _cluster = await startCluster(workspace, platform, ports.base);
    await application(client, "write");
    if (client !== node) await application(node, "read");
    await cachectl("namespace create jobs durable=true eviction=none write_concern=insync --wait");
    await cachectl("--namespace=jobs set job queued");
  }
  await using _restarted = await startCluster(workspace, platform, ports.base);
  await application(client, "read");
  assert.match(await cachectl("--namespace=jobs get job"), /queued/);
}

const chosen = process.argv.slice(2);
const unknown = chosen.find((name) => !Object.hasOwn(platforms, name));
if (unknown !== undefined) {
  console.error(`unknown platform "${unknown}"; name any of ${Object.keys(platforms).join(", ")}`);
  process.exit(2);
}
for (const [name, prepare] of Object.entries(platforms)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  const workspace = new Workspace();
  const startedAt = performance.now();
  const remove = (path: string) => rmSync(path, { recursive: true, force: true, maxRetries: 10 });
  // A detached cluster stops when its data directory is deleted.
  process.removeAllListeners("SIGINT").once("SIGINT", () => {
    remove(workspace.folder);
    process.exit(130);
  });
  try {
    await check(workspace, await prepare(workspace));
    remove(workspace.folder);
    console.log(`✓ ${name.padEnd(8)} ${((performance.now() - startedAt) / 1000).toFixed(1)} s`);
  } catch (error) {
    console.log(`✗ ${name.padEnd(8)} logs are in ${workspace.folder}\n`, error);
    process.exitCode = 1;
  }
}
