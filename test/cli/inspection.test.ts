// Read-only commands against a real node: `get` of every type, dry runs and watching.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { TraceReader } from "../../cli/load/trace-reader.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { cachectl, type Run, type TerminalOptions } from "./run-cachectl.js";

let node: OneNode;
let client: CacheClient;

function run(line: string, options?: TerminalOptions): Promise<Run> {
  return cachectl([...line.split(" "), "--endpoints", node.address, "--timeout", "60s"], options);
}

async function redis(database: number, line: string): Promise<void> {
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(line.split(" ")),
  };
  const response = await fetch(`http://${node.httpAddress}/db/${database}`, request);
  expect(await response.json()).toHaveProperty("result");
}

beforeAll(async () => {
  node = await startOneNode();
  client = await connect({ endpoints: [node.address], timeoutMs: 60_000 });
  await eventually(() => client.admin.policy.diff({}));
  const settings = { one_slot: true, near_allowed: false, redis_db: 1, max_bytes: 2 ** 24 };
  await client.admin.createNamespace("jobs", settings);
});

afterAll(async () => {
  await client?.close();
  await node?.[Symbol.asyncDispose]();
});

it.each([
  ["hash", "HSET hash name \x1bAda", "name\t\\u001bAda\n", { name: "\x1bAda" }],
  ["list", "RPUSH list b a", "b\na\n", ["b", "a"]],
  ["set", "SADD set a", "a\n", ["a"]],
  ["zset", "ZADD zset 2 a 1.5 b", "b\t1.5\na\t2\n", { b: "1.5", a: "2" }],
  ["stream", "XADD stream 1-1 f v", "1-1\tf\tv\n", [["1-1", "f", "v"]]],
])("prints the elements of a %s", async (type, command, out, value) => {
  for (const [database, name] of ["default", "jobs"].entries()) {
    await redis(database, command);
    expect(await run(`get ${type} -n ${name}`)).toMatchObject({ code: 0, out });
    expect(JSON.parse((await run(`get ${type} -n ${name} --json`)).out)).toMatchObject({
      type,
      value,
    });
  }
});

it("notes when a collection is truncated", async () => {
  await redis(0, `RPUSH long ${Array.from({ length: 3000 }, (_, at) => at).join(" ")}`);
  const { out, err } = await run("get long");
  expect(out).toMatch(/^0\n.*\n999\n$/s);
  expect(err).toContain("list of length 3000; showing the first 1000");
});

it("prints tags, and YAML for results and errors", async () => {
  for (const name of ["default", "jobs"]) {
    await client.namespace(name).set("k", "né", { tags: ["no"] });
    const { out } = await run(`get k -n ${name} -o yaml`);
    expect(parse(out, { version: "1.1" })).toMatchObject({ value: "né", tags: ["no"] });
  }
  expect((await run("get k -n nope -o yaml")).out).toContain("  code: UNKNOWN_NAMESPACE\n");
});

it("ignores trailing blanks in key and trace files", async () => {
  await run("set voilà v");
  expect((await run("get - --key-file", { input: "voilà \t\r\n\r\n" })).out).toBe("v");
  const path = join(node.data, "trace");
  writeFileSync(path, "voilà \n \t\n a b\t");
  await using trace = await TraceReader.open(path);
  const keys = [await trace.next(), await trace.next(), await trace.next()];
  expect(keys).toEqual([Buffer.from("voilà").toString("latin1"), " a b", undefined]);
});

it.each([
  ["namespace set jobs ttl_max=1h30m redis_db=1", "~ namespace jobs\n    ttl_max: none → 90m"],
  ["namespace set jobs redis_db=1", "no changes"],
  ["namespace create new max_bytes=1mb", "+ namespace new\n    max_bytes: 1mb"],
  ["cluster set return_wait=120s followers=2", "~ cluster\n    followers: 1 → 2"],
])("marks what %s would change", async (line, changes) => {
  const before = await client.admin.policy.export();
  expect((await run(`${line} --dry-run`)).out).toBe(`dry run; nothing was changed\n${changes}\n`);
  expect(await client.admin.policy.export()).toEqual(before);
});

it("follows the status and the history until it is interrupted", async () => {
  let interrupt = (): void => {};
  const interruption = new Promise<"SIGINT">((resolve) => {
    interrupt = () => resolve("SIGINT");
  });
  const outputs = ["", ""];
  const runs = ["status --watch -o yaml", "history --follow --limit 1"].map((line, at) => {
    const onOutput = (text: string): void => {
      outputs[at] += text;
    };
    return run(line, { interruption, onOutput });
  });
  const totals = () => parseAllDocuments(outputs[0] ?? "").map((one) => one.toJS().shards.total);
  await eventually(() => expect(outputs).not.toContain(""));
  for (const name of ["a", "b"]) await client.admin.createNamespace(name, { max_bytes: "1mb" });
  await client.admin.splitShard({ shard: 0 });
  await eventually(() => {
    expect(totals().at(-1)).toBe(totals()[0] + 1);
    expect(outputs[1]?.match(/to=[ab] {2}max_bytes=1mb$|\d {2}split /gm)).toHaveLength(3);
  });
  interrupt();
  expect(await Promise.all(runs)).toMatchObject([{ code: 130 }, { code: 130 }]);
});
