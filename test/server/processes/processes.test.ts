// `holdfast --processes`: how flags are divided among nodes that start and stop as one program.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { CacheClient } from "../../../src/sdk/index.js";
import { parseFlags } from "../../../src/server/config/flags.js";
import { nodeFlags, readNodeConfig } from "../../../src/server/config/node-config.js";
import {
  joiningFirstNode,
  parseProcessCount,
  planProcesses,
} from "../../../src/server/processes/plan.js";
import { exitStatusOf, launch, programs } from "../../built-programs.js";
import { eventually } from "../../eventually.js";
import { PortBlock } from "../../support/port-block.js";

function planFlags(processes: number, ...args: string[]): string[] {
  const flags = parseFlags(["--id", "a", "--data", "/d", ...args], nodeFlags);
  return planProcesses(flags, readNodeConfig(flags, "/"), processes, (path) =>
    path.includes("node-"),
  ).map((each) => [...each].map(([name, value]) => `${name}=${value}`).join(" "));
}

it("divides memory and gives each node its own id, ports, directory and certificate", () => {
  const tls = [
    "--tls-cert",
    "/c/node-a.pem",
    "--tls-key",
    "/c/node-a.key",
    "--tls-ca",
    "/c/ca.pem",
  ];
  const voters = "a@10.0.0.1:7401,b@10.0.0.2:7401,c@10.0.0.3:7401";
  const listen = ["--listen", "10.0.0.1:7401", "--voters", voters, "--memory", "1gb"];
  const [first, second, more] = planFlags(2, ...listen, ...tls);
  expect(more).toBeUndefined();
  const shared = `voters=${voters} memory=536870912`;
  expect(first).toBe(
    `id=a data=/d listen=10.0.0.1:7401 ${shared} tls-cert=/c/node-a.pem tls-key=/c/node-a.key ` +
      "tls-ca=/c/ca.pem zone=a nodes=6",
  );
  expect(second).toBe(
    `id=a-2 data=/d/a-2 listen=10.0.0.1:7402 ${shared} tls-cert=/c/node-a-2.pem ` +
      "tls-key=/c/node-a-2.key tls-ca=/c/ca.pem zone=a nodes=6 advertise=10.0.0.1:7402 " +
      "http=127.0.0.1:7502",
  );
});

it("shares a given zone, and the machine's certificate", () => {
  const tls = ["--tls-cert", "/c/a.pem", "--tls-key", "/c/a.key", "--tls-ca", "/c/ca.pem"];
  const [, second] = planFlags(2, "--zone", "rack-1", ...tls);
  expect(second).toContain("zone=rack-1 tls-cert=/c/a.pem tls-key=/c/a.key");
});

it.each([
  ["join", "127.0.0.1:9000", "127.0.0.1:7401"],
  ["voters", "old@127.0.0.1:9000", "a@127.0.0.1:7401"],
])("points --%s of the other nodes at a recovered first node", (name, lost, first) => {
  const flags = parseFlags(["--id", "a", "--data", "/d", `--${name}`, lost], nodeFlags);
  const config = readNodeConfig(flags, "/");
  const planned = joiningFirstNode(planProcesses(flags, config, 3), config);
  expect(planned.map((one) => one.get(name))).toEqual([lost, first, first]);
});

it("rejects memory, ports and counts that cannot be divided", () => {
  expect(() => planFlags(8, "--memory", "64mb")).toThrow(/too small for 8 processes/);
  expect(() => planFlags(2, "--memory", "64gb")).toThrow(/exceeds the 31gb/);
  expect(planFlags(2, "--memory", "62gb")).toHaveLength(2);
  expect(() => planFlags(2, "--http", "127.0.0.1:7402")).toThrow(/would use port 7402/);
  expect(() => parseProcessCount("many")).toThrow(/--processes is "many"/);
});

it("runs two nodes of one cluster, restarts a crashed one and stops both on SIGTERM", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-processes-"));
  const ports = await PortBlock.reserve();
  const [listen, http] = [`127.0.0.1:${ports.base}`, `127.0.0.1:${ports.base + 100}`];
  const args = ["--id", "a", "--data", folder, "--listen", listen, "--http", http];
  const more = ["--processes", "2", "--shards", "4", "--memory", "64mb"];
  const group = launch(programs.node, [...args, ...more]);
  const client = new CacheClient({ endpoints: [listen] });
  try {
    const expectHealthy = async (oldPid?: number | null): Promise<number | null | undefined> => {
      const { nodes, shards } = await client.admin.status();
      expect(nodes.map(({ id, zone, pid }) => [id, zone, pid !== null])).toEqual([
        ["a", "a", true],
        ["a-2", "a", true],
      ]);
      expect(shards).toMatchObject({ total: 4, serving: 4, underReplicated: 0 });
      expect(nodes[1]?.pid).not.toBe(oldPid);
      return nodes[1]?.pid;
    };
    const second = await eventually(() => expectHealthy());
    process.kill(second ?? 0, "SIGKILL");
    await eventually(() => expectHealthy(second));
    expect(group.errors()).toContain("holdfast: a-2 exited (SIGKILL); restarting it\n");
    await client.close();
    group.child.kill("SIGTERM");
    expect(await exitStatusOf(group)).toBe(0);
    expect(group.output()).toMatch(/"node":"a-2".*"msg":"node stopped"/);
  } finally {
    await client.close();
    group.child.kill("SIGTERM");
    await exitStatusOf(group);
    await ports[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  }
});
