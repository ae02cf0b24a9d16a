// Lists of keys for `keys`, `invalidate` and `delete`, on a real node.
import { afterAll, beforeAll, expect, it } from "vitest";
import { type CacheClient, connect, type Key } from "../../src/sdk/index.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { cachectl } from "./run-cachectl.js";

let node: OneNode;
let client: CacheClient;

beforeAll(async () => {
  node = await startOneNode();
  client = await connect({ endpoints: [node.address], timeoutMs: 60_000 });
});
afterAll(async () => {
  await client.close();
  await node[Symbol.asyncDispose]();
});

const run = (line: string, input = "") =>
  cachectl(["--endpoints", node.address, "--timeout", "60s", ...line.split(" ")], { input });
const remaining = async () => (await run("keys --key-format lines")).out;

async function store(keys: readonly Key[]): Promise<void> {
  const items = client.namespace("default");
  await items.invalidateAll();
  await Promise.all(keys.map((key) => items.set(key, Buffer.from("v"))));
}

it.each(["invalidate", "del"])(
  "%s reads literal lines, and ignores an empty list",
  async (verb) => {
    await store(["a", "b", "b ", '"c\\n"', "à"]);
    const command = `${verb} --keys-from -`;
    const { out, err } = await run(command, '\ufeffa\r\n\r\nb \n"c\\n"\rà\na');
    expect(out).toMatch(/^(invalidated|deleted 4 of) 4 keys/);
    expect(err).toMatch(/line 3 of stdin .* white space.*\n.*line 4 of stdin looks quoted/);
    for (const empty of ["", "\ufeff\r\n \n"]) expect((await run(command, empty)).code).toBe(0);
    expect(await remaining()).toBe("b\n");
  },
);

it.each(["invalidate", "del"])("passes every key from keys to %s", async (verb) => {
  const odd = ["a\nb", " ", '"\\', "base64:/w==", "\ufeff😀", Uint8Array.of(255)];
  await store([...odd, ...Array.from({ length: 1100 }, (_, at) => `k${at}`)]);
  expect((await run("keys --key-format lines")).err).toContain("use --key-format json");
  expect((await run("keys --key-format json --limit 2")).out).toMatch(/^(.+\n){2}$/);
  const list = await run("keys --key-format json");
  const { out } = await run(`${verb} --keys-from - --key-format json`, list.out);
  expect(out).toMatch(/^(invalidated|deleted 1106 of) 1106 keys/);
  expect((await run("keys")).out).toBe("");
});

it.each(["b", "null", '""', '"\\ud800"', '{"key":"!","encoding":"base64"}'])(
  "changes nothing if a list has the JSON line %s",
  async (line) => {
    await store(["a"]);
    const { code, err } = await run("del --keys-from - --key-format json", `"a"\n${line}`);
    expect([code, err]).toEqual([2, expect.stringContaining("line 2 of stdin")]);
    expect(await remaining()).toBe("a\n");
  },
);

it("requires confirmation before a list deletes rows", async () => {
  await run(
    "namespace create rows origin=read_through write_policy=write_behind max_bytes=4mb --wait",
  );
  const { code, err } = await run("-n rows del --keys-from -", "1\n2\n");
  expect([code, err]).toEqual([2, expect.stringMatching(/2 database rows.*--yes/)]);
  expect((await run("-n rows del --keys-from -")).code).toBe(0);
});

it("warns that --key-file reads several lines as one key", async () => {
  expect((await run("invalidate --key-file -", "a\nb\n")).err).toContain("several lines");
  expect((await run("invalidate --key-file -", "a\r\n")).err).toBe("");
});
