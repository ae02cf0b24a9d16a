// What `cachectl` says about the usual mistakes of a new user, on a real node.
import { afterAll, beforeAll, expect, it } from "vitest";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { cachectl } from "./run-cachectl.js";

let node: OneNode;
beforeAll(async () => {
  node = await startOneNode();
});
afterAll(() => node[Symbol.asyncDispose]());

async function run(line: string, input = ""): Promise<string> {
  const { out, err } = await cachectl(["--endpoints", node.address, ...line.split(" ")], { input });
  return err + out;
}

it.each([
  ["namespace set default ttl=60s", /\(did you mean ttl_default\?\)\n$/],
  ["namespace set default --eviction lfu", /write settings as eviction=lfu/],
  ["set k v EX 60 NX", /did you mean --ttl 60s --if-absent\?/],
  ["namespace get a b", /usage: cachectl namespace get \[options\] <name>/],
  ["set k v --tag a,b", /repeat --tag.*\nstored/],
  ["invalidate -", /--keys-from -\ninvalidated key "-"/],
  [
    "namespace create f",
    /^created namespace f\n +max_bytes: auto\n +eviction: adaptive \(default\)\n$/,
  ],
  ["namespace create a max_bytes=1mb", /max_bytes: 1mb\n +eviction: adaptive \(default\)/],
  ["namespace create b max_bytes=1mb max_items=19", /one_slot=true\ncreated/],
  ["namespace create c max_bytes=1mb max_items=5 one_slot=true", /^created/],
  ["namespace create d max_bytes=1mb max_items=1000", /^created/],
])("explains `%s`", async (line, expected) => {
  expect(await run(line)).toMatch(expected);
});

it("warns of a small item limit in a policy file", async () => {
  const policy = "namespaces: { e: { max_bytes: 1mb, max_items: 5 } }";
  expect(await run("apply --dry-run -f -", policy)).toContain("one_slot=true");
});
