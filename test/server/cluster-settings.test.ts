// Cluster-wide settings, version and backup, using a real node and `cachectl`.
import { execFile, execFileSync, spawnSync } from "node:child_process";
import {
  existsSync,
  lstatSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { nodeId } from "../../src/model/ids.js";
import { recoverStore } from "../../src/server/node/recover-store.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "./one-node.js";

let node: OneNode;
let baseArgs: readonly string[];
const folder = mkdtempSync(join(tmpdir(), "holdfast-backup-"));
beforeAll(async () => {
  node = await startOneNode({ leaseMs: 1000 });
  baseArgs = ["--endpoints", node.address, "cluster"];
});
afterAll(async () => {
  await node[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const settings = () => node.running.node.state.settings;

describe("cachectl cluster", () => {
  it("gets all settings and the value of one", async () => {
    // A new cluster upgrades to the latest version shortly after startup.
    await eventually(async () => {
      const { json } = await cachectlJson([...baseArgs, "get"]);
      expect(json).toEqual({
        version: supportedVersions.newest,
        nextVersion: null,
        nextVersionWaitsFor: [],
        settings: {
          lease: 1000,
          copies: 2,
          auto_upgrade: true,
          auto_voters: true,
          auto_balance: true,
          auto_split: true,
          return_wait: 120_000,
          journal: "written",
          recovery_timeout: 0,
          links: null,
          auto_verify: true,
          redis_events: "cluster",
        },
      });
    });
    expect((await cachectl([...baseArgs, "get", "lease"])).out).toBe("1s\n");
    expect(await cachectl([...baseArgs, "get", "lese"])).toMatchObject({ code: 2, out: "" });
  });

  it("sets some of them, and checks all before anything changes", async () => {
    const { json } = await cachectlJson([...baseArgs, "set", "lease=2s", "copies=1"]);
    expect(json).toMatchObject({ settings: { lease: 2000, copies: 1, auto_upgrade: true } });
    await eventually(() => expect(settings().leaseMs).toBe(2000));
    const wrong = await cachectl([...baseArgs, "set", "lease=1s", "copies=none", "size=3"]);
    expect(wrong.code).toBe(2);
    expect(wrong.err).toMatch(/copies: "none" is not a whole number.*unknown setting "size"/);
    expect((await cachectl([...baseArgs, "set", "lease=1s", "--dry-run"])).code).toBe(0);
    expect(settings().leaseGoalMs ?? settings().leaseMs).toBe(2000);
  });

  it("reports that no upgrade is available", async () => {
    const { code, out } = await cachectl([...baseArgs, "upgrade"]);
    expect([code, out]).toEqual([
      0,
      `The cluster is at version ${supportedVersions.newest}, the newest its nodes support.\n`,
    ]);
  });
});

describe("a backup", () => {
  it("restores a new cluster with the old one's policies and higher epochs", async () => {
    await node.call("AdminService.CreateNamespace", {
      name: "users",
      config: { max_bytes: "1mb" },
      request_id: "r",
    });
    const file = join(folder, "backup");
    writeFileSync(file, "an older one");
    const { code, json } = await cachectlJson([...baseArgs, "backup", file]);
    expect([code, json]).toEqual([0, { file, bytes: statSync(file).size }]);
    expect(existsSync(`${file}.new`)).toBe(false);
    const recovered = await recoverStore(file, join(folder, "new"), nodeId("n1"));
    expect(recovered).toMatchObject({ shards: 8, namespaces: ["default", "users"], nodes: ["n1"] });
    expect(recovered.index).toBeGreaterThan(2 ** 32);
  });

  it("preserves symlinks and pipes, and reports write errors", async ({ skip }) => {
    skip(spawnSync("mkfifo").error !== undefined || process.platform === "win32", "needs mkfifo");
    const [file, link, pipe] = [join(folder, "target"), join(folder, "link"), join(folder, "pipe")];
    writeFileSync(file, "an older one");
    symlinkSync(file, link);
    expect((await cachectl([...baseArgs, "backup", link])).code).toBe(0);
    expect(lstatSync(link).isSymbolicLink()).toBe(true);
    execFileSync("mkfifo", [pipe]);
    const reader = promisify(execFile)("cat", [pipe], { encoding: "buffer", timeout: 30_000 });
    expect((await cachectl([...baseArgs, "backup", pipe])).code).toBe(0);
    const piped = (await reader).stdout;
    // On a busy machine the leader may change the lease between two backups, so only their
    // beginnings are definitely equal.
    expect(piped.subarray(0, 8)).toEqual(readFileSync(file).subarray(0, 8));
    writeFileSync(file, piped);
    await recoverStore(file, join(folder, "from-the-pipe"), nodeId("n1"));
    expect(lstatSync(pipe).isFIFO()).toBe(true);
    const { code, err } = await cachectl([...baseArgs, "backup", join(folder, "nowhere", "file")]);
    expect([code, err]).toEqual([1, expect.stringMatching(/cannot write .*nowhere\/file: ENOENT/)]);
  });

  it("is distinguished from unrelated and corrupt files", async () => {
    const [file, broken] = [join(folder, "backup"), join(folder, "broken")];
    const bytes = readFileSync(file);
    bytes[bytes.length - 9] = (bytes[bytes.length - 9] ?? 0) ^ 1;
    writeFileSync(broken, bytes);
    writeFileSync(join(folder, "text"), "some other file");
    const recover = (from: string) => recoverStore(from, join(folder, "never"), nodeId("n1"));
    await expect(recover(broken)).rejects.toThrow("the backup is damaged");
    await expect(recover(join(folder, "text"))).rejects.toThrow("not a backup of a cluster");
  });

  it("can be restored into the target of a failed recovery", async () => {
    const recover = (from: string) => recoverStore(from, join(folder, "retried"), nodeId("n1"));
    await expect(recover(folder)).rejects.toThrow("no bootstrapped cluster");
    expect((await recover(join(folder, "backup"))).namespaces).toEqual(["default", "users"]);
  });
});
