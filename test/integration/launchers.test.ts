// Launchers start all members again, and the commands in their banners work.
import { exec } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { build, type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { PortBlock } from "../support/port-block.js";

beforeAll(build);

async function machine() {
  const data = mkdtempSync(join(tmpdir(), "holdfast-launcher-"));
  const ports = await PortBlock.reserve();
  const started: CapturedProcess[] = [];
  const stop = async () => {
    for (const one of started.splice(0)) {
      one.child.kill("SIGTERM");
      await exitStatusOf(one);
    }
  };
  onTestFinished(async () => {
    await stop();
    await ports[Symbol.asyncDispose]();
    rmSync(data, { recursive: true, force: true });
  });
  const run = (line: string) => {
    const process = launch(programs.node, [...line.split(" "), "--data", data, "--shards", "2"]);
    started.push(process);
    return process;
  };
  return { data, port: ports.base, run, stop };
}

it.each([
  ["--nodes 1 --secure", [0, 0, 0]],
  // The third command shows a miss.
  ["--linked eu,us", [0, 0, 3, 0]],
])("the commands in the banner of dev %s work", async (flags, codes) => {
  const { run, port } = await machine();
  const cluster = run(`dev ${flags} --base-port ${port}`);
  await eventually(() => expect(cluster.output()).toMatch(/^ {2}node .* status$/m));
  const exports = cluster.output().match(/^ {2}export .*/gm) ?? [];
  const results: unknown[] = [];
  for (const command of cluster.output().match(/^ {2}node .*/gm) ?? []) {
    const running = promisify(exec)([...exports, `${command} --timeout 60s`].join("\n"));
    results.push(
      await running.then(
        () => 0,
        ({ code }) => code,
      ),
    );
  }
  expect(results).toEqual(codes);
});

it("a machine with three processes refuses fewer or another ID, and starts all by default", async () => {
  const { run, stop, port, data } = await machine();
  const address = `127.0.0.1:${port}`;
  const start = (flags: string) => run(`--listen ${address} --http none --memory 96mb ${flags}`);
  const allVote = async () => {
    const { out } = await cachectl(["--endpoints", address, "raft", "status"]);
    expect(out.match(/follower/g)).toHaveLength(2);
  };
  start("--id a --processes 3");
  await eventually(allVote);
  await stop();
  for (const [flags, reason] of [
    ["--id a --processes 1", "--processes 1 leaves out a-2, a-3"],
    ["--id b --processes 3", "belongs to node a, not to b"],
  ] as const) {
    const refused = start(flags);
    expect(await exitStatusOf(refused)).toBe(2);
    expect(refused.errors()).toContain(reason);
  }
  expect(existsSync(join(data, "b-2"))).toBe(false);
  start("--id a");
  await eventually(allVote);
});
