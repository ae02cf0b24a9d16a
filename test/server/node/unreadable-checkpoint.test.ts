// Real nodes whose checkpoint cannot be read or written, or not yet.

import fs, {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { setAsideAbandoned } from "../../../src/driver/shard/abandoned-replicas.js";
import { openCheckpoints } from "../../../src/platform/checkpoint-file.js";
import { readNodeConfig } from "../../../src/server/config/node-config.js";
import { OldCheckpoints } from "../../../src/server/node/set-aside/old-checkpoints.js";
import { type RunningNode, startNode } from "../../../src/server/node/start-node.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";

let folder = "";
let addresses: Record<string, string> = {};
const started: RunningNode[] = [];
const checkpointPath = (): string => join(folder, "a", "copies");

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-unreadable-"));
  addresses = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
});

afterEach(async () => {
  repair();
  for (const one of started.splice(0)) await one.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Makes the checkpoint of node a fail to open, which file modes cannot do to root. */
function failOpens(code: string, suffix = ""): void {
  const { open } = files;
  const error = Object.assign(new Error(`${code}: cannot open`), { code, syscall: "open" });
  vi.spyOn(files, "open").mockImplementation((path, ...rest) =>
    path === checkpointPath() + suffix ? Promise.reject(error) : open(path, ...rest),
  );
  syncBuiltinESMExports();
}

function fillDisk(): void {
  const stats = fs.statfsSync(folder);
  vi.spyOn(fs, "statfsSync").mockImplementation((() => ({ ...stats, bavail: 0 })) as never);
  syncBuiltinESMExports();
}

function repair(): void {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
}

async function start(id: string, changed = {}): Promise<RunningNode> {
  const flags = { id, data: id, listen: `${addresses[id]}`, http: "none", shards: "2", log: "log" };
  const config = readNodeConfig(new Map(Object.entries({ ...flags, ...changed })), folder);
  const running = await startNode(config, expect.unreachable);
  started.push(running);
  return running;
}

async function stop(running: RunningNode): Promise<void> {
  expect((await running.shutDown({ timeoutMs: 60_000, handsOver: true })).failure).toBeUndefined();
  await running.stop();
}

async function run(line: string): Promise<string> {
  const flags = ["--endpoints", `${addresses["a"]}`, "--timeout", "60s"];
  const { out, err } = await cachectl([...flags, ...line.split(" ")]);
  return out + err;
}

const awaitHealth = () => eventually(async () => expect(await run("health")).toMatch(/^healthy/));

/** Stops the node with one item, and returns its checkpoint. */
async function stopWithItem(running: RunningNode, returnWait: string): Promise<Buffer> {
  await awaitHealth();
  await run(`cluster set return_wait=${returnWait}`);
  await run("set greeting hello");
  await stop(running);
  return readFileSync(checkpointPath());
}

async function expectSetAside(checkpoint: Buffer): Promise<void> {
  const setAside = () => new OldCheckpoints(join(folder, "a")).folders("set-aside");
  await eventually(() => expect(setAside()).toHaveLength(1));
  expect(readFileSync(join(`${setAside()[0]}`, "copies"))).toEqual(checkpoint);
}

it("a node without permission names the file, and leaves it to the next start", async () => {
  await stopWithItem(await start("a"), "10m");
  failOpens("EACCES");
  await expect(start("a")).rejects.toMatchObject({
    problem: "unusable",
    message: expect.stringContaining(checkpointPath()),
  });
  repair();
  await start("a");
  await awaitHealth();
  expect(await run("get greeting")).toContain("hello");
});

it("a node with the last replica votes and retries, even across a restart", async () => {
  await stopWithItem(await start("a"), "10m");
  failOpens("EIO");
  const waiting = await start("a");
  await eventually(() => expect(waiting.node.leader).toBe("a"));
  expect(waiting.node.checkpointProblem).toContain("EIO");
  await stop(waiting);
  const { node } = await start("a");
  await eventually(() => expect(node.leader).toBe("a"));
  expect(node.member).toBeUndefined();
  repair();
  await awaitHealth();
  expect(await run("get greeting")).toContain("hello");
});

it("a node sets the file aside after return_wait, and starts", async () => {
  const checkpoint = await stopWithItem(await start("a"), "1s");
  failOpens("EIO");
  const again = await start("a");
  await eventually(() => expect(again.node.servingShards()).toHaveLength(2));
  await stop(again);
  await expectSetAside(checkpoint);
});

it("a node does not wait for a file whose shards another node serves", async () => {
  const voters = `a@${addresses["a"]},b@${addresses["b"]}`;
  const [a] = [await start("a", { voters }), await start("b", { voters })];
  const checkpoint = await stopWithItem(a, "1h");
  failOpens("EIO");
  await start("a", { voters });
  await expectSetAside(checkpoint);
  await awaitHealth();
  expect(await run("get greeting")).toContain("hello");
});

it("folders of old checkpoints that cannot be used cost neither the unread nor the next one", async () => {
  const checkpoint = await stopWithItem(await start("a"), "1s");
  for (const name of ["retired", "set-aside"]) writeFileSync(join(folder, "a", name), "");
  failOpens("EIO");
  const again = await start("a");
  await eventually(() => expect(again.node.servingShards()).toHaveLength(2));
  await stop(again);
  repair();
  const log = readFileSync(join(folder, "log"), "utf8");
  expect(log).toContain("cannot list the old checkpoints");
  const path = /"path":"([^"]+)"/.exec(log)?.[1] ?? "";
  expect(readFileSync(join(path, "copies"))).toEqual(checkpoint);
  expect((await openCheckpoints(join(folder, "a"))).summary).toBeDefined();
});

it("a single node is not ready until a slow checkpoint is loaded", async () => {
  await stopWithItem(await start("a"), "10m");
  const { open } = files;
  let opens = 0;
  let resume = (): void => undefined;
  const resumed = new Promise<void>((resolve) => {
    resume = resolve;
  });
  vi.spyOn(files, "open").mockImplementation(async (path, ...rest) => {
    // The first read is that of the summary.
    if (path === checkpointPath() && opens++ > 0) await resumed;
    return open(path, ...rest);
  });
  syncBuiltinESMExports();
  const http = `127.0.0.1:${await freePort()}`;
  const { node } = await start("a", { http });
  await eventually(() => expect(node.holdsLease()).toBe(true));
  const early = await fetch(`http://${http}/readyz`);
  expect([early.status, await early.text()]).toEqual([503, expect.stringContaining("checkpoint")]);
  resume();
  await eventually(async () => expect((await fetch(`http://${http}/readyz`)).status).toBe(200));
  expect(await run("get greeting")).toContain("hello");
});

it("a read error after the summary is not reported as damage", async () => {
  await stopWithItem(await start("a"), "10m");
  const { read } = await openCheckpoints(join(folder, "a"));
  failOpens("EIO");
  expect(await new Promise((done) => read(() => true, done))).toMatchObject({ isUnreadable: true });
});

it("a briefly full disk costs neither an old checkpoint nor the next one", async () => {
  const old = join(folder, "a", "set-aside", "checkpoint-1");
  const first = await start("a");
  await stopWithItem(first, "10m");
  mkdirSync(old, { recursive: true });
  writeFileSync(join(old, "copies"), readFileSync(checkpointPath()));
  const second = await start("a");
  await awaitHealth();
  await run("namespace create orders eviction=none durable=true max_bytes=1mb --wait");
  fillDisk();
  await delay(600);
  const stopped = stop(second);
  await delay(600);
  repair();
  await stopped;
  expect(new OldCheckpoints(join(folder, "a")).folders()).toEqual([old]);
  await start("a");
  await awaitHealth();
  expect(await run("get greeting")).toContain("hello");
});

it("a checkpoint that cannot be retired is not overwritten", async () => {
  const first = await start("a");
  await awaitHealth();
  await run("namespace create sessions eviction=none max_bytes=1mb");
  await run("set session:1 hello --namespace sessions");
  await stop(first);
  const checkpoint = readFileSync(checkpointPath());
  const second = await start("a");
  await awaitHealth();
  await second.stop();
  // The file is used up, and the crash has lost its items.
  writeFileSync(checkpointPath(), checkpoint);
  writeFileSync(join(folder, "a", "retired"), "");
  const third = await start("a");
  await awaitHealth();
  await eventually(() =>
    expect(readFileSync(join(folder, "log"), "utf8")).toContain("cannot retain"),
  );
  await stop(third);
  await expectSetAside(checkpoint);
});

it("a checkpoint with a damaged summary is set aside", async () => {
  const damaged = (await stopWithItem(await start("a"), "1s")).subarray(0, -1);
  writeFileSync(checkpointPath(), damaged);
  const again = await start("a");
  await awaitHealth();
  await stop(again);
  await expectSetAside(damaged);
});

it.each(["EROFS", "EMFILE"])("a stop writes its checkpoint once %s has passed", async (code) => {
  const first = await start("a");
  await awaitHealth();
  await run("set greeting hello");
  failOpens(code, ".new");
  const stopped = stop(first);
  const attempts = () =>
    vi.mocked(files.open).mock.calls.filter(([path]) => /new$/.test(`${path}`));
  await eventually(() => expect(attempts().length).toBeGreaterThan(1));
  repair();
  await stopped;
  await start("a");
  await awaitHealth();
  expect(await run("get greeting")).toContain("hello");
});

it("a node whose Raft log is missing keeps its identity until the log is back", async () => {
  await stopWithItem(await start("a"), "10m");
  const [raft, away] = [join(folder, "a", "raft"), join(folder, "raft")];
  renameSync(raft, away);
  await expect(start("a")).rejects.toMatchObject({
    problem: "unusable",
    message: expect.stringContaining(raft),
  });
  renameSync(away, raft);
  await start("a");
  await awaitHealth();
  expect(await run("get greeting")).toContain("hello");
});

it("the deletion of a checkpoint for space is recorded after the next start", async () => {
  const first = await start("a");
  await awaitHealth();
  for (const name of ["sessions", "empty"]) await run(`namespace create ${name} eviction=none`);
  await run("set session:1 hello --namespace sessions");
  await stop(first);
  const old = join(folder, "a", "set-aside", "checkpoint-1");
  mkdirSync(old, { recursive: true });
  writeFileSync(join(old, "copies"), readFileSync(checkpointPath()));
  const checkpoints = new OldCheckpoints(join(folder, "a"));
  await checkpoints.inventoryOf(old);
  await checkpoints.makeRoom({ essential: Number.POSITIVE_INFINITY, wanted: 0 });
  await start("a");
  await eventually(() => expect(checkpoints.markers()).toEqual([]));
  expect(await run("losses")).toContain("a deleted old checkpoints with items of sessions for");
  await eventually(async () => expect(await run("health")).toMatch(/old checkpoint.*sessions/));
});

it("replicas that are set aside while the node runs can be exported", async () => {
  const voters = `a@${addresses["a"]},b@${addresses["b"]}`;
  const { node } = await start("a", { voters });
  await start("b", { voters });
  await awaitHealth();
  await run("namespace create sessions eviction=none write_concern=insync --wait");
  for (const key of ["a", "b", "c"]) await run(`set ${key} hello --namespace sessions`);
  const { state, member = expect.unreachable(), options } = node;
  const shards = state.shards.map((one) => ({ ...one, coldEpoch: (one.epoch + 1) as never }));
  const saver = { self: member, checkpoints: options.ports.checkpoints, wall: Date.now };
  setAsideAbandoned(node.shardDrivers(), { ...state, shards }, saver, options.ports.clock.now());
  const [path] = new OldCheckpoints(join(folder, "a")).folders("set-aside");
  const exported = await run(`export rdb ${join(folder, "saved.rdb")} --from-data ${path}`);
  expect(exported).toMatch(/sessions +3\n/);
  const advice = `export rdb a-${basename(`${path}`)}.rdb --from-data ${path}`;
  await eventually(async () => expect(await run("status")).toContain(advice));
});
