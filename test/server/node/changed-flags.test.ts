// Real nodes that restart with other flags or disks, and what operators are told.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { readNodeConfig } from "../../../src/server/config/node-config.js";
import { type RunningNode, startNode } from "../../../src/server/node/start-node.js";
import { formerIdWarnings } from "../../../src/server/node/start-warnings.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";

let folder = "";
let addresses: Record<string, string> = {};
const started: RunningNode[] = [];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-flags-"));
  addresses = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
});

afterEach(async () => {
  for (const one of started.splice(0)) await one.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function start(id: string, changed = {}) {
  const flags = { id, data: id, listen: `${addresses[id]}`, http: "none", shards: "2", log: "log" };
  const config = readNodeConfig(new Map(Object.entries({ ...flags, ...changed })), folder);
  const lines: string[] = [];
  const running = await startNode(
    { ...config, print: (line) => lines.push(line) },
    expect.unreachable,
  );
  started.push(running);
  const serves = () => eventually(() => expect(running.node.holdsLease()).toBe(true));
  return { ...running, lines, serves };
}

const ask = (ids: string[], line: string) => {
  const endpoints = ids.map((id) => addresses[id]).join();
  return cachectl(["--endpoints", endpoints, "--timeout", "60s", ...line.split(" ")]);
};

it("a single node serves under any flags, and names those that it ignores", async () => {
  const [first, other] = [await start("a"), await start("b")];
  await Promise.all([first.serves(), other.serves()]);
  expect((await ask(["a"], "user create shop writer *")).code).toBe(0);
  await first.stop();
  await expect(start("a")).rejects.toThrow("this cluster has users, but without TLS");
  const again = await start("a", {
    insecure: "true",
    id: "typo",
    join: addresses["b"],
    shards: "3",
    "lease-ms": "900",
    "one-slot": "",
  });
  await again.serves();
  const [own, foreign] = [first, other].map(({ node }) => node.state.clusterId);
  expect([again.node.self, again.node.state.clusterId]).toEqual(["a", own]);
  const warnings = [
    "--id typo",
    `--join .*${foreign}.*${own}`,
    "--lease-ms 900",
    "--one-slot",
    "--shards 3",
    "has users",
  ];
  await eventually(() =>
    expect(again.lines.toSorted()).toEqual(warnings.map((text) => expect.stringMatching(text))),
  );
  await eventually(async () => {
    expect(await ask(["a", "b"], "health")).toMatchObject({
      code: 1,
      out: expect.stringContaining("different clusters"),
    });
  });
});

it("recovery is advised for a replaced disk, but not for a silent voter", async () => {
  const voters = `a@${addresses["a"]},b@${addresses["b"]}`;
  const [a, b] = [await start("a", { voters }), await start("b", { voters })];
  await Promise.all([a.serves(), b.serves()]);
  await b.stop();
  await expect(start("b", { voters: "c@127.0.0.1:1", id: "c" })).rejects.toThrow(
    "node b, not to c",
  );
  await eventually(() => expect(a.node.leader).toBeUndefined());
  const advice = () =>
    Promise.all(
      ["status", "raft status"].map(async (verb) =>
        /raft recover/.test((await ask(["a"], verb)).out),
      ),
    );
  expect(await advice()).toEqual([false, false]);
  const emptied = await start("b", { voters, data: "new" });
  await eventually(async () => expect(await advice()).toEqual([true, true]));
  await emptied.stop();
  await start("b", { data: "newer" });
  await eventually(async () =>
    expect((await ask(["b"], "health")).out).toMatch(/^unhealthy.*founded a cluster of its own/),
  );
  expect((await ask(["b"], "delete key --timeout 1s")).code).not.toBe(0);
});

it("voters that all return at other addresses find each other through --join", async () => {
  const voters = `a@${addresses["a"]},b@${addresses["b"]}`;
  const before = [await start("a", { voters }), await start("b", { voters })];
  await Promise.all(before.map(({ serves }) => serves()));
  for (const one of before) await one.stop();
  addresses = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
  const [a, b] = [await start("a"), await start("b", { join: addresses["a"] })];
  await Promise.all([a.serves(), b.serves()]);
});

it("health reports a cluster that runs on copies of another's data directories", async () => {
  const first = await start("a");
  await first.serves();
  await first.stop();
  cpSync(join(folder, "a"), join(folder, "b"), { recursive: true });
  const nodes = [await start("b", { id: "a" }), await start("a")];
  await Promise.all(nodes.map(({ serves }) => serves()));
  await eventually(async () => expect((await ask(["a", "a"], "health")).code).toBe(0));
  expect(await ask(["a", "b"], "health")).toMatchObject({
    code: 1,
    out: expect.stringContaining("two clusters with the same ID"),
  });
});

it("a node that an earlier release renamed names the former ID that is still a member", () => {
  const self = { id: "new", storeId: "own", state: "ACTIVE" };
  const records = [
    self,
    { ...self, id: "old" },
    { ...self, id: "removed", state: "GONE" },
    { ...self, id: "peer", storeId: "other" },
  ];
  const nodes = new Map(records.map((one) => [one.id, one]));
  expect(formerIdWarnings(self as never, { nodes } as never)).toEqual([
    expect.stringContaining("`cachectl node remove old`"),
  ]);
});
