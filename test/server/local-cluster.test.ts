// `npm start` with real processes: banner, crashes, signals and restarts.
import { type ChildProcess, fork, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { build, type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { PortBlock } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";

/** The largest cluster here. */
const nodesMax = 3;

let ports: PortBlock;
beforeAll(async () => {
  build();
  ports = await PortBlock.reserve();
});
afterAll(() => ports[Symbol.asyncDispose]());

const started: ChildProcess[] = [];
const folders: string[] = [];
afterEach(async () => {
  for (const child of started.splice(0)) {
    if (child.exitCode !== null || child.signalCode !== null) continue;
    child.kill("SIGTERM");
    await once(child, "exit");
  }
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
});

function run(program: string, args: readonly string[]): CapturedProcess {
  const output = launch(program, args);
  started.push(output.child);
  return output;
}

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-cluster-"));
  folders.push(folder);
  return folder;
}

/** Each test gets its own ports, since the previous test's may still be closing. */
let portsTaken = 0;
const basePort = (): number => ports.base + nodesMax * portsTaken++;

function startCluster(
  data: string,
  port: number,
  extraArgs: readonly string[] = [],
): CapturedProcess {
  const args = ["--data", data, "--base-port", String(port), "--shards", "8"];
  return run(programs.starter, [...args, ...extraArgs]);
}

const untilUp = (cluster: CapturedProcess): Promise<unknown> =>
  eventually(() => expect(cluster.output()).toContain("Holdfast is up"));

async function statusOf(httpPort: number, path: string): Promise<number> {
  return (await fetch(`http://127.0.0.1:${httpPort}/${path}`)).status;
}

const isReachable = (httpPort: number): Promise<boolean> =>
  statusOf(httpPort, "livez").then(
    () => true,
    () => false,
  );

describe("the launcher", () => {
  it("returns from --detach when ready, reports a failed start, and ends with --stop", async () => {
    const [data, port] = [scratch(), basePort()];
    const dev = async (flag: string): Promise<string> => {
      const command = startCluster(data, port, ["--nodes", "1", flag]);
      return `${await exitStatusOf(command)} ${command.output()}${command.errors()}`;
    };
    expect(await dev("--detach")).toMatch(/^0 Holdfast is up.*dev --stop/s);
    expect(await dev("--detach")).toMatch(/^1 holdfast: .* is already running/);
    expect(await isReachable(port + 100)).toBe(true);
    expect(await dev("--stop")).toMatch(/^0 Stopped the cluster/);
    expect(await isReachable(port + 100)).toBe(false);
    expect(await dev("--stop")).toMatch(/^0 No cluster is running/);
  });

  it("starts nodes, reports a crash and stops everything on SIGTERM", async () => {
    const data = scratch();
    const port = basePort();
    const cluster = startCluster(data, port);
    await untilUp(cluster);
    expect(cluster.output()).toContain(`n3  127.0.0.1:${port + 2}`);
    expect(await statusOf(port + 100, "readyz")).toBe(200);
    const config = JSON.parse(readFileSync(join(data, "n1", "config.json"), "utf8"));
    expect(config).toMatchObject({ id: "n1", leaseMs: 1000, memory: "1gb", region: "local" });
    expect(config.voters).toHaveLength(3);

    const metrics = await (await fetch(`http://127.0.0.1:${port + 101}/metrics`)).text();
    expect(metrics).toContain("holdfast_raft_term");
    const log = readFileSync(join(data, "n2", "node.log"), "utf8");
    process.kill(Number(/"pid":(\d+)/.exec(log)?.[1]), "SIGKILL");
    await eventually(() => expect(cluster.output()).toContain("n2 has ended"));
    expect(cluster.output()).toContain(`npx holdfast --config ${join(data, "n2", "config.json")}`);

    const restarted = run(programs.node, ["--config", join(data, "n2", "config.json")]);
    await eventually(async () => expect(await statusOf(port + 101, "readyz")).toBe(200));
    expect(restarted.output()).toContain(`n2: listening on 127.0.0.1:${port + 1}`);

    cluster.child.kill("SIGTERM");
    cluster.child.kill("SIGINT");
    expect(await exitStatusOf(cluster)).toBe(0);
    expect(await isReachable(port + 100)).toBe(false);
    restarted.child.kill("SIGTERM");
    expect(await exitStatusOf(restarted)).toBe(0);
    expect(cluster.errors()).toBe("");
  });

  it("starts missing nodes but no removed one, and stops those started by hand", async () => {
    const [data, port] = [scratch(), basePort()];
    const dev = async (...flags: string[]): Promise<string> => {
      const command = run(programs.starter, ["--data", data, ...flags]);
      return `${await exitStatusOf(command)} ${command.output()}${command.errors()}`;
    };
    const kill = async (id: string): Promise<void> => {
      const log = readFileSync(join(data, id, "node.log"), "utf8");
      process.kill(Number(/.*"pid":(\d+)/s.exec(log)?.[1]), "SIGKILL");
      await eventually(() => expect(first.output()).toContain(`${id} has ended`));
    };
    const first = startCluster(data, port);
    await untilUp(first);
    await kill("n1");
    expect(await dev()).toMatch(/^0 .* already running\. Started n1\./);
    await kill("n2");
    const byHand = run(programs.node, ["--config", join(data, "n2", "config.json")]);
    await eventually(async () => expect(await statusOf(port + 101, "readyz")).toBe(200));
    const remove = ["--endpoints", `127.0.0.1:${port}`, "node", "remove", "n3"];
    await eventually(async () => expect(await cachectl(remove)).toMatchObject({ code: 0 }));
    await eventually(() => expect(first.output()).toContain("n3 has ended"));
    expect(await dev()).toMatch(/^1 .* no node is missing/);

    first.child.kill("SIGTERM");
    await exitStatusOf(first);
    expect(await dev("--detach")).toMatch(/^0 Holdfast is up: 2 nodes.*Started n1\./s);
    // This process stands for another program that has inherited a node's ID.
    writeFileSync(join(data, "n3", "dev.pid"), `${process.pid}`);
    expect(await dev("--stop")).toMatch(/^0 Stopped/);
    expect(await exitStatusOf(byHand)).toBe(0);

    const last = startCluster(data, port);
    await untilUp(last);
    expect(last.errors()).toContain("n3 was removed, and is not started");
  });

  it("keeps identities, voters and manual edits across restarts", async () => {
    const data = scratch();
    const port = basePort();
    const first = startCluster(data, port, ["--nodes", "1"]);
    await untilUp(first);
    first.child.kill("SIGINT");
    expect(await exitStatusOf(first)).toBe(0);
    const path = join(data, "n1", "config.json");
    const before = JSON.parse(readFileSync(path, "utf8"));
    const peers = { n2: "127.0.0.1:9102" };
    writeFileSync(path, JSON.stringify({ ...before, peers, zone: "mine" }));
    const second = startCluster(data, port, ["--nodes", "1", "--memory", "256mb"]);
    await untilUp(second);
    const after = JSON.parse(readFileSync(path, "utf8"));
    expect(after).toEqual({ ...before, peers, zone: "mine", memory: "256mb" });
  });

  it("stops its nodes when it is killed itself", async () => {
    const data = scratch();
    const port = basePort();
    const cluster = startCluster(data, port, ["--nodes", "1"]);
    await untilUp(cluster);
    cluster.child.kill("SIGKILL");
    await eventually(async () => expect(await isReachable(port + 100)).toBe(false));
  });

  it("stops when its parent dies", async () => {
    const data = scratch();
    const port = basePort();
    const args = [programs.starter, "--data", data, "--base-port", String(port)];
    const extraArgs = ["--nodes", "1", "--shards", "8"];
    const parent = spawn(
      process.execPath,
      [
        "-e",
        "require('node:child_process').spawn(process.execPath, process.argv.slice(1))",
        "--",
        ...args,
        ...extraArgs,
      ],
      { cwd: repoRoot, stdio: "ignore" },
    );
    started.push(parent);
    await eventually(async () => expect(await isReachable(port + 100)).toBe(true));
    parent.kill("SIGKILL");
    await eventually(async () => expect(await isReachable(port + 100)).toBe(false));
  });

  it("reports a port in use before it starts anything", async () => {
    const data = scratch();
    const port = basePort();
    const other = createServer().listen(port + 1, "127.0.0.1");
    await once(other, "listening");
    const cluster = startCluster(data, port);
    expect(await exitStatusOf(cluster)).toBe(1);
    expect(cluster.errors()).toMatch(
      new RegExp(`^holdfast: 127.0.0.1:${port + 1} is in use; .*--base-port\n$`),
    );
    expect(existsSync(join(data, "n1", "node.log"))).toBe(false);
    other.close();
  });

  it("writes nothing when its options are rejected", async () => {
    const data = join(scratch(), "new");
    const cluster = startCluster(data, basePort(), ["--memory", "1gigabyte"]);
    expect(await exitStatusOf(cluster)).toBe(2);
    expect(cluster.errors()).toMatch(/^holdfast: --memory is "1gigabyte"; it must be a size.*\n$/);
    expect(existsSync(data)).toBe(false);
  });

  it("refuses a bad flag with one line and exit 2", async () => {
    const cluster = run(programs.starter, ["--nodes", "many"]);
    expect(await exitStatusOf(cluster)).toBe(2);
    expect(cluster.errors()).toBe(
      'holdfast: --nodes is "many"; it must be an integer from 1 to 64\n',
    );
  });
});

describe("one node", () => {
  it("refuses a bad flag with one line and exit 2", async () => {
    const node = run(programs.node, ["--id", "n1"]);
    expect(await exitStatusOf(node)).toBe(2);
    expect(node.errors()).toBe("holdfast: a data directory is required: --data DIR\n");
  });

  it("logs that it is waiting for a leader to join, and stops on request", async () => {
    const voters = ["n1", "n2", "n3"].map((id, at) => `${id}=${String(at).repeat(32)}@127.0.0.1:9`);
    const [port, other] = [basePort(), basePort()];
    const args = (id: string, listen: number) => {
      const listenFlags = ["--listen", `127.0.0.1:${listen}`, "--http", "none"];
      return ["--id", id, "--data", join(scratch(), id), ...listenFlags];
    };
    run(programs.node, [...args("n1", port), "--voters", voters.join(",")]);
    const joining = run(programs.node, [...args("j1", other), "--join", `127.0.0.1:${port}`]);
    const reason = "its cluster has no Raft leader; it needs a majority of its voters n1, n2, n3";
    const output = `j1 is waiting to join: n1 at 127.0.0.1:${port} answers, but ${reason}\n`;
    await eventually(() => expect(joining.errors()).toContain(output));
    joining.child.kill("SIGTERM");
    // As a container's PID 1, the process would keep running unless it handled the signal.
    expect(await exitStatusOf(joining)).toBe(0);
  });

  it("exits if its launcher died during startup", async () => {
    const args = ["--id", "n1", "--data", scratch(), "--http", "none", "--shards", "4"];
    const listen = ["--listen", `127.0.0.1:${basePort()}`];
    const child = fork(programs.node, [...args, ...listen], {
      stdio: ["ignore", "ignore", "ignore", "ipc"],
    });
    started.push(child);
    child.disconnect();
    await once(child, "exit");
    expect(child.exitCode).toBe(0);
  });

  it("reports in one line that its directory is in use or damaged", async () => {
    const data = scratch();
    const port = basePort();
    const args = ["--id", "n1", "--data", data, "--http", "none", "--shards", "4", "--listen"];
    const first = run(programs.node, [...args, `127.0.0.1:${port}`]);
    await eventually(() => expect(first.output()).toContain("node started"));
    const second = run(programs.node, [...args, `127.0.0.1:${port + 1}`]);
    expect(await exitStatusOf(second)).toBe(1);
    expect(second.errors()).toBe(`holdfast: ${data} is in use by another process\n`);
    first.child.kill("SIGTERM");
    expect(await exitStatusOf(first)).toBe(0);
    writeFileSync(join(data, "raft", "CURRENT"), "nonsense");
    const third = run(programs.node, [...args, `127.0.0.1:${port}`]);
    expect(await exitStatusOf(third)).toBe(1);
    expect(third.errors()).toMatch(/^holdfast: .*CURRENT is damaged: .*\n$/);
  });

  it("reports in one line that its port is in use, and that its directory cannot be created", async () => {
    const data = scratch();
    const port = basePort();
    const other = createServer().listen(port, "127.0.0.1");
    await once(other, "listening");
    const args = ["--id", "n1", "--http", "none", "--listen", `127.0.0.1:${port}`, "--data"];
    const first = run(programs.node, [...args, data]);
    expect(await exitStatusOf(first)).toBe(1);
    const output = `cannot listen on 127.0.0.1:${port}: in use, or not a local address`;
    expect(first.errors()).toBe(`holdfast: ${output}; choose another with --listen\n`);
    other.close();
    writeFileSync(join(data, "file"), "");
    const second = run(programs.node, [...args, join(data, "file", "below")]);
    expect(await exitStatusOf(second)).toBe(2);
    expect(second.errors()).toMatch(/^holdfast: cannot create .*below: .*\n$/);
  });

  it("prints its store id with --format, the same each time", async () => {
    const data = scratch();
    const first = run(programs.node, ["--id", "n1", "--data", data, "--format"]);
    expect(await exitStatusOf(first)).toBe(0);
    const second = run(programs.node, ["--id", "n1", "--data", data, "--format"]);
    expect(await exitStatusOf(second)).toBe(0);
    expect(first.output()).toMatch(/^[0-9a-f]{32}\n$/);
    expect(second.output()).toBe(first.output());
  });
});
