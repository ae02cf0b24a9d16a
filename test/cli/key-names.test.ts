// Any key that one command prints, the next accepts: random keys pass through each pair.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { afterAll, beforeAll, expect, it } from "vitest";
import { keyName, namedKey, namedPrefix, shortKeyName } from "../../src/model/key-name.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { cachectl } from "./run-cachectl.js";

const pieces = [
  ...[...'ab-"\\ \t\r\n\0*{}=…é😀\u00a0\u0085\u202e\u2028\ufeff\ufffd\u200b\u0301?['],
  ...["base64:", "base64:/w==", "base64:YQ==", "YmFzZTY0Oi93PT0=", '{"keys":[],"complete":true}'],
  '{"key":"a","encoding":"utf8"}',
];
const anyKey = fc.oneof(
  fc.uint8Array({ minLength: 1, maxLength: 12 }).map((bytes) => Buffer.from(bytes)),
  ...[1, 2, 6].map((maxLength) =>
    fc
      .array(fc.constantFrom(...pieces), { minLength: 1, maxLength })
      .map((parts) => Buffer.from(parts.join(""))),
  ),
);
const hexOf = (key: string | Uint8Array): string => Buffer.from(key).toString("hex");

function sample(seed: number, numRuns: number): Buffer[] {
  const keys = fc.sample(anyKey, { seed, numRuns });
  return [...new Map(keys.map((key) => [hexOf(key), key])).values()];
}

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

const run = (args: readonly string[], input = "", isTerminal = false) =>
  cachectl(["--endpoints", node.address, "--timeout", "60s", ...args], { input, isTerminal });

/** Each key's value is its own hexadecimal form. */
async function store(keys: readonly Buffer[]): Promise<void> {
  const items = client.namespace("default");
  await items.invalidateAll();
  await Promise.all(keys.map((key) => items.set(key, hexOf(key))));
}

it("names every key uniquely, and finds a long one by its short name", () => {
  const property = fc.property(anyKey, fc.integer({ min: 1, max: 20 }), (key, bytesMax) => {
    expect(hexOf(namedKey(keyName(key)))).toBe(hexOf(key));
    expect(hexOf(key).startsWith(hexOf(namedPrefix(shortKeyName(key, bytesMax))))).toBe(true);
  });
  fc.assert(property, { seed: 1, numRuns: 3000 });
  for (const plain of ['q:{"page":1}', "App\\Models\\User:7", "base64:YQ==", "a b", "é"]) {
    expect(keyName(Buffer.from(plain))).toBe(plain);
  }
});

const producers = [
  { list: [], isTerminal: false, format: [] },
  { list: [], isTerminal: true, format: [] },
  { list: ["--key-format", "json"], isTerminal: false, format: ["--key-format", "json"] },
  { list: ["--output", "json"], isTerminal: false, format: ["--key-format", "json"] },
];

it.each(producers.flatMap((one) => ["invalidate", "delete"].map((verb) => ({ ...one, verb }))))(
  "$verb takes every key of keys $list, on a terminal: $isTerminal",
  async ({ list, isTerminal, format, verb }) => {
    const keys = sample(list.length + verb.length, 200);
    await store(keys);
    const { out } = await run(["keys", ...list], "", isTerminal);
    if (format.length > 0) {
      const { code, err } = await run([verb, "--keys-from", "-"], out);
      expect([code, err]).toEqual([2, expect.stringMatching(/line 1 .* --key-format json/)]);
    }
    const removal = await run([verb, "--keys-from", "-", ...format], out);
    expect(removal.out).toContain(`${keys.length} keys`);
    expect((await run(["keys"])).out).toBe("");
  },
);

it.each([false, true])("item commands take a listed name, from a file: %s", async (isFile) => {
  const keys = sample(Number(isFile), 12);
  await store(keys);
  const seen: string[] = [];
  for (const [at, name] of (await run(["keys"])).out.split("\n").slice(0, -1).entries()) {
    const on = (verb: string[], ...rest: string[]) =>
      isFile
        ? run([...verb, "--key-file", "-", ...rest], `${name}\n`)
        : run([...verb, "--", name, ...rest]);
    const { key, value } = JSON.parse((await on(["get", "--json"])).out);
    expect(key).toBe(name);
    seen.push(value);
    expect((await run(["keys", `--prefix=${name}`])).out.split("\n")).toContain(name);
    expect((await on(["ttl"], "1h")).code).toBe(0);
    expect((await on(["set", "--if-present"], "new")).code).toBe(0);
    await on([at % 2 === 0 ? "delete" : "invalidate"]);
  }
  expect(seen.sort()).toEqual(keys.map(hexOf).sort());
  expect((await run(["keys"])).out).toBe("");
});

it("finds every key in the console by the name that it shows", async () => {
  const long = ["é", "\0", "*["].flatMap((text) =>
    ["a", "b"].map((end) => Buffer.from(text.repeat(300) + end)),
  );
  await store([...sample(2, 40), ...long]);
  const search = async (prefix: string): Promise<{ id: string; text: string }[]> => {
    const query = new URLSearchParams({ namespace: "default", prefix });
    const response = await fetch(`http://${node.httpAddress}/console/keys?${query}`);
    return ((await response.json()) as { keys: [] }).keys;
  };
  const shown = await search("");
  expect(shown.length).toBeGreaterThan(20);
  for (const one of shown) expect((await search(one.text))[0]?.id).toBe(one.id);
});

it("reads a binary key file byte for byte", async () => {
  const keys = ["00000007", "0000000a", "aced0005", "01020320"].map((hex) =>
    Buffer.from(hex, "hex"),
  );
  await store(keys);
  for (const key of keys) {
    const file = join(node.data, "key");
    writeFileSync(file, key);
    expect((await run(["get", "--key-file", file])).out).toBe(hexOf(key));
  }
});

it("gives different short names to keys that look alike", () => {
  const long = "é".repeat(200);
  const keys = [
    "ab",
    "a\u200bb",
    "a\u00adb",
    "a b",
    "a\u2009b",
    "\u00e9",
    "e\u0301",
    `${long}a`,
    `${long}b`,
  ];
  const names = keys.map((key) => shortKeyName(Buffer.from(key), 61));
  const appearances = names.map((name) => name.normalize("NFKC").replace(/\p{Cf}/gu, ""));
  expect(new Set(appearances).size).toBe(keys.length);
  expect(names.at(-1)).toMatch(/^é{30}…#[\da-f]{8}$/);
});
