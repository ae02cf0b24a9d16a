// Real nodes that stop short of disk space or descriptors save what fits, and report the rest.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { createConnection } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/sdk/index.js";
import { build, type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { PortBlock } from "../support/port-block.js";

beforeAll(build);

const keys = Array.from({ length: 200 }, (_, at) => `k${at}`);
const mountArgs = (folder: string) => [
  ...["-rm", "sh", "-c", 'mount -t tmpfs -o size=4m,nr_inodes=200 none "$0" && echo && exec cat'],
  folder,
];
const canMount = spawnSync("unshare", mountArgs(tmpdir()), { input: "" }).status === 0;

/** A machine whose data directory is on a 4 MiB volume, unless it is `large`. */
async function machine(disk: "small" | "large" = "small") {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-stops-"));
  const ports = await PortBlock.reserve();
  const volume = spawn("unshare", mountArgs(folder));
  await once(volume.stdout, "data");
  const data = disk === "small" ? `/proc/${volume.pid}/root${folder}` : folder;
  const address = `127.0.0.1:${ports.base}`;
  const started: CapturedProcess[] = [];
  onTestFinished(async () => {
    for (const one of started) one.child.kill("SIGTERM");
    await Promise.all(started.map((one) => exitStatusOf(one)));
    volume.kill();
    await ports[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  });
  const run = (line: string) => {
    const args = line.replace("ADDRESS", address).replace("PORT", `${ports.base}`).split(" ");
    const process = launch(programs.node, [...args, "--data", data]);
    started.push(process);
    return process;
  };
  const open = () => eventually(() => connect({ endpoints: [address], shared: false }));
  const fill = async (name: string, eviction: string, bytes: number) => {
    await using cache = await open();
    await eventually(() => cache.namespace("default").get("probe"));
    await cache.admin.createNamespace(name, { eviction, max_bytes: "24mb" });
    for (const key of keys)
      await eventually(() => cache.namespace(name).set(key, "v".repeat(bytes)));
  };
  const count = async (name: string) => {
    await using cache = await open();
    const values = await eventually(() => cache.namespace(name).getMany(keys));
    return values.filter((value) => value !== undefined).length;
  };
  return { run, fill, count, data, port: ports.base };
}

const sizes = "--shards 2 --memory 256mb";
const single = `--id n1 --listen ADDRESS --http none ${sizes}`;

describe.skipIf(!canMount)("with user namespaces for a small volume", () => {
  it.each(["small", "large"] as const)(
    "keeps the sessions on a %s disk that fills",
    async (disk) => {
      const { run, fill, count } = await machine(disk);
      const node = run(single);
      await fill("sessions", "none", 1000);
      await fill("pages", "lru", 40_000);
      if (disk === "large") execFileSync("prlimit", [`--pid=${node.child.pid}`, "--fsize=5000000"]);
      node.child.kill("SIGTERM");
      expect(await exitStatusOf(node)).toBe(0);
      expect(node.output()).toContain("shutdown checkpoint lacks some evictable items");
      run(single);
      expect(await count("sessions")).toBe(keys.length);
      expect(await count("pages")).toBeGreaterThan(0);
    },
  );

  it.each([0, 1])("keeps the sessions on a disk with %i free inodes", async (free) => {
    const { run, fill, count, data } = await machine();
    const node = run(single);
    await fill("sessions", "none", 100);
    const length = statfsSync(data).ffree - free;
    const files = Array.from({ length }, (_, at) => join(data, `other-${at}`));
    for (const file of files) writeFileSync(file, "");
    node.child.kill("SIGTERM");
    // Without an inode the stop must wait, and with one it must not need to.
    await (free === 0 ? delay(2000) : exitStatusOf(node));
    for (const file of files) rmSync(file);
    expect(await exitStatusOf(node)).toBe(0);
    run(single);
    expect(await count("sessions")).toBe(keys.length);
  });

  it("warns of a nearly full disk without a durable namespace", async () => {
    const [small, large] = [await machine("small"), await machine("large")];
    const healthy = large.run(single);
    const short = small.run(single);
    await eventually(() =>
      expect(short.output()).toMatch(/disk_full.*the disk of n1 has \d MiB free/),
    );
    expect(healthy.output()).not.toContain("disk_full");
  });

  it("keeps the sessions when connections exceed the open-file limit", async () => {
    const { run, fill, count, port } = await machine("large");
    const node = run(single.replace("none", `127.0.0.1:${port + 1}`));
    await fill("sessions", "none", 1000);
    execFileSync("prlimit", [`--pid=${node.child.pid}`, "--nofile=256"]);
    // The node reads its limit every two seconds.
    await delay(2500);
    const sockets = Array.from({ length: 400 }, (_, at) =>
      createConnection(port + (at % 2), "127.0.0.1").on("error", () => undefined),
    );
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
    });
    await eventually(() => expect(node.output()).toContain("out of file descriptors"));
    node.child.kill("SIGTERM");
    expect(await exitStatusOf(node)).toBe(0);
    run(single);
    expect(await count("sessions")).toBe(keys.length);
  });

  it.each([single, `${single} --processes 2`])(
    "exits with 1 if sessions are lost: %s",
    async (line) => {
      const { run, fill } = await machine();
      const node = run(line);
      await fill("sessions", "none", 40_000);
      node.child.kill("SIGTERM");
      expect(await exitStatusOf(node)).toBe(1);
      expect(node.errors()).toContain("could not save its in-sync replica");
    },
  );

  it.each(["--nodes 1", "--linked eu,us"])("fails dev %s and --stop likewise", async (flags) => {
    const { run, fill } = await machine();
    const cluster = run(`dev ${flags} --base-port PORT ${sizes}`);
    await eventually(() => expect(cluster.output()).toContain("Holdfast is up"));
    await fill("sessions", "none", 40_000);
    expect(await exitStatusOf(run("dev --stop"))).toBe(1);
    expect(await exitStatusOf(cluster)).toBe(1);
  });
});
