// Under Bun and Deno, sockets avoid optimizations that rely on Node.js internals.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { startOneNode } from "../../server/one-node.js";
import { repoRoot } from "../../tooling/scratch.js";

const application = `
  process.versions.bun = "1.3.0";
  const { isNode } = await import("./dist/src/protocol/stream/read-buffer.js");
  const { connect } = await import("./dist/src/sdk/index.js");
  const client = await connect({ endpoints: [process.argv[1]], timeoutMs: 20_000 });
  const items = client.namespace("default");
  const same = [];
  for (const size of [1, 70_000, 900_000]) {
    const value = Buffer.alloc(size, size + " ");
    await items.set("key", value);
    same.push(value.equals(await items.get("key")));
  }
  await client.close();
  console.log(JSON.stringify({ isNode, same }));
`;

it("lets a client write and read small and large values with plain sockets", async () => {
  await using node = await startOneNode();
  const args = ["--input-type=module", "--eval", application, node.address];
  const options = { cwd: repoRoot, timeout: 60_000 };
  const { stdout } = await promisify(execFile)(process.execPath, args, options);
  expect(JSON.parse(stdout)).toEqual({ isNode: false, same: [true, true, true] });
});
