// Runs the commands of the backup page on a real node, then exports data from its directory after a
// shutdown, a crash, a loss of quorum, corruption and a removal.
import { execFile } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/sdk/index.js";
import { discardIfRemoved, markRemoved } from "../../src/server/node/rejoin.js";
import { RdbFile } from "../../src/workers/importer/rdb-file.js";
import { type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { cachectl } from "../cli/run-cachectl.js";
import { codeBlocks, shellCommands } from "../docs/code-blocks.js";
import { eventually } from "../eventually.js";
import { freePort } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-runbook-"));
const rdbFile = join(folder, "saved.rdb");
let address: string;
let node: CapturedProcess | undefined;

const attempt = (...args: string[]) =>
  cachectl([...args, "--endpoints", address, "--timeout", "60s"]);
async function run(...args: string[]): Promise<string> {
  const { code, out, err } = await attempt(...args);
  expect(code, err + out).toBe(0);
  return out;
}
const expectOutput = (pattern: RegExp, ...args: string[]) =>
  eventually(async () => expect(await run(...args)).toMatch(pattern), 200);
const exportFrom = (data: string, ...more: string[]) =>
  attempt("export", "rdb", rdbFile, "--from-data", join(folder, data), ...more);

async function stop(signal: NodeJS.Signals): Promise<void> {
  if (node?.child.kill(signal)) await once(node.child, "exit");
}

async function start(...args: string[]): Promise<void> {
  await stop("SIGKILL");
  const flags = ["--listen", address, "--shards", "1", "--memory", "128mb", "--lease-ms", "1000"];
  node = launch(programs.node, [...args, ...flags], folder);
  await expectOutput(/1 of 1 serving/, "status");
}

beforeAll(async () => {
  address = `127.0.0.1:${await freePort()}`;
  await start("--id", "n1", "--data", "first");
  await run("namespace", "create", "sessions", "one_slot=true", "max_bytes=4mb", "--wait");
  await run("set", "-n", "sessions", "user", "Ada");
  await run("set", "page", "text");
});
afterAll(async () => {
  await stop("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

it("backs up and restores a cluster as documented", async () => {
  const page = readFileSync(join(repoRoot, "docs/operations/backup-and-recovery.md"), "utf8");
  // The later sections need several nodes: see procedures.test.ts.
  const [sections = ""] = page.split("\n## Volume snapshots\n");
  for (const { line, output } of codeBlocks(sections).flatMap(({ code }) => shellCommands(code))) {
    const [program, ...argv] = line.replace(" …", "").split(" ");
    if (program === "holdfast") {
      await start(...argv);
      await expectOutput(/^healthy/, "health");
      expect((await attempt("export", "rdb", join(folder, "early.rdb"))).err).toMatch(
        /sessions awaits its import/,
      );
      continue;
    }
    const args = [programs.cachectl, ...argv, "--endpoints", address, "--timeout", "60s"];
    expect((await promisify(execFile)(process.execPath, args, { cwd: folder })).stdout).toMatch(
      output,
    );
  }
  expect(await run("get", "page")).toContain("text");
  expect(await run("get", "-n", "sessions", "user")).toContain("Ada");
});

it("exports the journal of a crashed node, and the checkpoint of a stopped one", async () => {
  // The bundled program, which has to load LevelDB for this.
  const args = [programs.cachectl, "export", "rdb", rdbFile, "--from-data", join(folder, "first")];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toMatch(/default +0\n1 +sessions +1\n/);
  const err = expect.stringMatching(/lacks slots of default.*--allow-incomplete/);
  expect(await exportFrom("first", "-n", "default")).toMatchObject({ code: 1, err });
  expect(await exportFrom("first", "-n", "default", "--allow-incomplete")).toMatchObject({
    code: 0,
  });
  expect((await exportFrom("restored")).err).toContain("stop the node");
  await stop("SIGTERM");
  expect((await exportFrom("restored")).out).toMatch(/default +1\n1 +sessions +1\n/);
});

it("refuses to combine the directories of different clusters", async () => {
  const { code, err } = await exportFrom("restored", "--from-data", join(folder, "first"));
  expect([code, err]).toEqual([1, expect.stringContaining("belong to different clusters")]);
});

it("sets a removed node's checkpoint aside", async () => {
  const data = join(folder, "restored");
  markRemoved(data, "removed");
  await discardIfRemoved(data);
  const setAside = join("restored/set-aside", ...readdirSync(join(data, "set-aside")));
  expect((await exportFrom(setAside)).out).toMatch(/default +1\n1 +sessions +1\n/);
});

it("starts no node from an unfinished recovery, and repeats only such a one", async () => {
  const [source, data] = [join(folder, "first"), join(folder, "unfinished")];
  const recover = ["raft", "recover", "--from-snapshot", source, "--data", data, "--id", "n1"];
  // The copying fails at this entry, after the real files.
  const obstacle = join(source, "journal/999999999999.journal");
  mkdirSync(obstacle);
  expect((await attempt(...recover)).code).not.toBe(0);
  rmSync(obstacle, { recursive: true });
  const refused = launch(programs.node, ["--id", "n1", "--data", data, "--listen", address]);
  expect(await exitStatusOf(refused)).not.toBe(0);
  expect(refused.errors()).toContain("has not finished");
  expect(await run(...recover)).toContain("with the durable data");
  expect((await attempt(...recover)).err).toContain("is not empty");
});

it("keeps the durable data of a surviving directory", async () => {
  const paths = ["--from-snapshot", join(folder, "first"), "--data", join(folder, "third")];
  // LevelDB replaces these files whenever it opens a database, which a snapshot would not allow.
  const logFiles = () => readdirSync(join(folder, "first/raft"));
  const before = logFiles();
  mkdirSync(join(folder, "third/lost+found"), { recursive: true });
  await run("raft", "recover", ...paths, "--id", "n1");
  expect((await exportFrom("first")).code).toBe(0);
  expect(logFiles()).toEqual(before);
  await start("--id", "n1", "--data", "third");
  await expectOutput(/Ada/, "get", "-n", "sessions", "user");
});

it("sets a removed node's journal aside, and exports what is intact in it", async () => {
  await run("set", "-n", "sessions", "last", "to be damaged");
  await stop("SIGKILL");
  markRemoved(join(folder, "third"), "removed");
  await start("--id", "n1", "--data", "third", "--rejoin");
  await expectOutput(/--from-data \S+set-aside.*rm -r/s, "status");
  await expectOutput(/^healthy/, "health");
  const setAside = join("third/set-aside", readdirSync(join(folder, "third/set-aside"))[0] ?? "");
  await eventually(async () => expect((await exportFrom(setAside)).out).toMatch(/sessions +2\n/));
  // Other journals are set aside without a Raft log.
  rmSync(join(folder, setAside, "raft"), { recursive: true });
  expect((await exportFrom(setAside)).out).toMatch(/sessions +2\n.*may be outdated/s);
  for (const name of readdirSync(join(folder, setAside))) {
    if (!name.endsWith(".journal")) continue;
    const path = join(folder, setAside, name);
    writeFileSync(path, readFileSync(path, "latin1").replace("to be", "it is"), "latin1");
  }
  expect((await exportFrom(setAside)).err).toMatch(/journal is corrupt at byte \d+/);
  expect((await exportFrom(setAside, "--allow-incomplete")).out).toMatch(/sessions +1\n/);
  await run("import", rdbFile);
  expect(await run("get", "-n", "sessions", "user")).toContain("Ada");
  rmSync(join(folder, setAside), { recursive: true });
  await eventually(async () => expect(await run("status")).not.toContain("set aside"), 200);
});

it("recovers from a backup that went to standard output", async () => {
  const args = [programs.cachectl, "cluster", "backup", "-", "--endpoints", address];
  const { stdout } = await promisify(execFile)(process.execPath, args, { encoding: "buffer" });
  writeFileSync(join(folder, "piped"), stdout);
  const paths = ["--from-snapshot", join(folder, "piped"), "--data", join(folder, "fourth")];
  expect(await run("raft", "recover", ...paths, "--id", "n1")).toContain("sessions");
});

it("recovers from a backup in a pipe", async () => {
  const script = 'cat piped | "$@" raft recover --from-snapshot /dev/stdin --data fifth --id n1';
  const args = ["-c", script, "sh", process.execPath, programs.cachectl];
  expect((await promisify(execFile)("sh", args, { cwd: folder })).stdout).toContain("sessions");
});

it.each([
  ["cluster backup -", 1],
  ["export rdb -", 1],
  ["node list", 0],
  ["no-such-command", 2],
])("ends %s with %i if its reader is gone", async (line, code) => {
  const args = [programs.cachectl, ...line.split(" "), "--endpoints", address];
  const child = execFile(process.execPath, args);
  child.stdout?.destroy();
  expect(await once(child, "exit")).toEqual([code, null]);
});

it("keeps unevictable namespaces closed until they are imported or opened", async () => {
  const [backup, items] = [join(folder, "closed.backup"), join(folder, "closed.rdb")];
  await start("--id", "n1", "--data", "lost");
  await run("namespace", "create", "logins", "eviction=none", "durable=true", "max_bytes=4mb");
  await run("namespace", "create", "carts", "eviction=volatile-lru", "max_bytes=4mb", "--wait");
  await run("set", "-n", "logins", "user", "Ada");
  {
    await using client = await connect({ endpoints: [address] });
    await client.namespace("logins").getOrLoad("loaded", () => Buffer.from("row"));
  }
  await run("cluster", "backup", backup);
  await run("export", "rdb", items);
  const paths = ["--from-snapshot", backup, "--data", join(folder, "closed"), "--id", "n1"];
  expect(await run("raft", "recover", ...paths)).toMatch(/closed until imported +carts, logins/);
  await start("--id", "n1", "--data", "closed");
  await expectOutput(/^healthy.*namespace logins is closed .*namespace recover logins/s, "health");
  await run("set", "page", "text");
  for (const line of ["delete user", "get user", "keys", "invalidate --tag team"]) {
    const flags = ["-n", "logins", "--endpoints", address, "--timeout", "1s"];
    const { code, err } = await cachectl([...line.split(" "), ...flags]);
    expect([line, code, err]).toEqual([line, 1, expect.stringContaining("logins is closed")]);
  }

  const imported = await attempt("import", items, "--namespace", "logins");
  expect(imported).toMatchObject({ code: 0, err: expect.stringContaining("carts stays closed") });
  expect(await run("get", "-n", "logins", "user")).toContain("Ada");
  // The loaded value is still one: only such a value becomes stale after an outage.
  await run("export", "rdb", items, "--namespace", "logins");
  using file = await RdbFile.open(items, {});
  expect(Array.from(file.keys(), ({ state }) => state)).toContain("loaded");
  expect(await run("namespace", "recover", "carts")).toContain("carts is open");
  await run("set", "-n", "carts", "cart", "book");
  expect(await run("health")).not.toContain("closed");
});

it("keeps a client working when a volume snapshot is restored directly", async () => {
  const warnings: string[] = [];
  const onWarning = ({ message }: Error) => warnings.push(message);
  process.on("warning", onWarning);
  onTestFinished(() => void process.off("warning", onWarning));
  await start("--id", "n1", "--data", "volume");
  await run("namespace", "set", "default", "near_allowed=true", "--wait");
  await stop("SIGTERM");
  cpSync(join(folder, "volume"), join(folder, "snapshot"), { recursive: true });
  for (let restart = 0; restart < 3; restart++) await start("--id", "n1", "--data", "volume");
  // A request with the old epoch would fail, since there is no second attempt.
  const options = { timeoutMs: 5000, tryTimeoutMs: 5000, near: { maxBytes: "1mb" } };
  await using cache = await connect({ endpoints: [address], ...options });
  const items = cache.namespace("default");
  const read = async () => Buffer.from((await items.get("key")) ?? []).toString();
  await eventually(() => items.set("key", Buffer.from("old")));
  await eventually(() => read().then(() => expect(cache.near?.hits).toBeGreaterThan(0)));
  const { map } = cache;

  await start("--id", "n1", "--data", "snapshot");
  await eventually(() => read().then(() => expect(warnings.join()).toContain("raft recover")));
  const hits = cache.near?.hits;
  for (const value of ["a", "b"]) {
    await run("set", "key", value);
    expect([await read(), await read()]).toEqual([value, value]);
    for (const readMode of ["any", "bounded"] as const) {
      expect(await items.get("key", { readMode })).toHaveLength(1);
    }
  }
  expect([cache.near?.hits, cache.map]).toEqual([hits, map]);

  await start("--id", "n1", "--data", "volume");
  await run("set", "key", "c");
  await eventually(() => read().then(() => expect(cache.near?.hits).not.toBe(hits)));
  expect(warnings.filter((text) => text.includes("raft recover"))).toHaveLength(1);
});
