// Lists of keys for `keys`, `invalidate` and `delete`, on a real node.
import { afterAll, beforeAll, expect, it } from "vitest";
import { type CacheClient, connect, type Key } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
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
    const { code, err } = await run(`${verb} --keys-from -`, "a\nb \n");
    expect([code, err]).toEqual([2, expect.stringMatching(/line 2 of stdin .* white space/)]);
    const command = `${verb} --keys-from - --key-format lines`;
    const { out } = await run(command, '\ufeffa\r\n\r\nb \n"c\\n"\rà\na');
    expect(out).toMatch(/^(invalidated|deleted 4 of) 4 keys/);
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

it("refuses a list in --key-file", async () => {
  const refused = { code: 2, err: expect.stringContaining("several lines") };
  expect(await run("invalidate --key-file -", "a\nb\n")).toMatchObject(refused);
  expect((await run("invalidate --key-file -", "a\r\n")).err).toBe("");
});

it("lists every key to a pipe, and reports how many of them existed", async () => {
  await store(Array.from({ length: 1500 }, (_, at) => `draft:${at}`));
  const args = ["--endpoints", node.address, "--timeout", "60s", "keys"];
  const shown = await cachectl(args, { isTerminal: true });
  expect([shown.out.split("\n").length, shown.err]).toEqual([
    1001,
    expect.stringMatching(/at 1000/),
  ]);
  expect(JSON.parse((await run("keys -o json")).out).keys).toHaveLength(1500);
  expect((await run("keys --limit 2")).out).toMatch(/^(.+\n){2}$/);
  const { out: list, err } = await run("keys draft:*");
  expect(err).toBe("");
  const soft = await run("invalidate --soft --keys-from - -o json", "draft:1\nother");
  expect(JSON.parse(soft.out)).toMatchObject({ keyCount: 2, existed: 1 });
  // A request that a stall makes the client repeat finds fewer keys.
  await eventually(async () => {
    await store(list.trim().split("\n"));
    const { out } = await run("invalidate --keys-from -", `${list}other`);
    expect(out).toMatch(/^invalidated 1501 keys in namespace default, of which 1500 existed;/);
  });
  expect((await run("invalidate --keys-from -", list)).out).toContain("of which none existed");
  expect(await run("keys")).toMatchObject({ out: "", err: expect.stringContaining("no keys") });
});

it.each(["invalidate --keys-from -", "del --keys-from -", "del --key-file -"])(
  "%s refuses UTF-16 that is also valid UTF-8",
  async (command) => {
    const { code, err } = await run(command, Buffer.from("a\r\n", "utf16le").toString());
    expect([code, err]).toEqual([2, expect.stringContaining("not in UTF-8")]);
  },
);

it("sends a terminal no control characters from the cluster, and a pipe the exact value", async () => {
  const text = "a\x1b[31mb\x9b2Jc\u202ed\u061ce\rf\x07";
  await store([]);
  await client.namespace("default").set(text, Buffer.from(text), { tags: [text] });
  const commands = [
    ["get", text],
    ["get", text, "-o", "json"],
    ["get", text, "-o", "yaml"],
    ["get", `${text}missing`],
    ["keys"],
    ["keys", "-o", "json"],
    ["memory"],
    ["namespace", "get", text],
    ["invalidate", "--tag", `${text}other`],
  ];
  const base = ["--endpoints", node.address, "--timeout", "60s"];
  for (const command of commands) {
    const { out, err } = await cachectl([...base, ...command], { isTerminal: true });
    // Its own colours remain, but not the one in the text.
    const shown = (out + err).replace(/(?<!a)\p{Cc}\[3\dm/gu, "");
    expect(shown, command.join(" ")).not.toMatch(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u);
    if (command[0] === "get" && command[3] === "json") expect(JSON.parse(out).value).toBe(text);
  }
  expect((await cachectl([...base, "get", text])).out).toBe(text);
  await client.namespace("default").set("binary", Uint8Array.of(0x9b, 0x41));
  expect((await cachectl([...base, "get", "binary"], { isTerminal: true })).out).toBe("\ufffdA\n");
});

it.each([
  ["lists", `cluster: ${"[".repeat(20_000)}${"]".repeat(20_000)}`],
  ["block lists", `cluster:\n  ${"- ".repeat(20_000)}a`],
  [
    "merges",
    `x-0: &m0 {}\n${Array.from({ length: 5000 }, (_, at) => `x-${at + 1}: &m${at + 1} { <<: *m${at} }\n`).join("")}cluster: *m5000`,
  ],
])("names the limit for a policy with deeply nested %s", async (_, policy) => {
  const { code, err } = await run("apply -f -", policy);
  expect([code, err]).toEqual([2, expect.stringMatching(/line \d+: .*limit of 100 levels/)]);
});

it("takes the read mode session only from the calls of a session, as the manual says", async () => {
  await store(["a"]);
  const options = { readMode: "session" } as const;
  await expect(client.namespace("default").get("a", options)).rejects.toThrow("client.session()");
  expect(await client.session().namespace("default").get("a", options)).toBeDefined();
});
