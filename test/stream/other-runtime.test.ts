// Under Bun and Deno, sockets go without the short cuts that rely on the insides of Node.js.
import { afterAll, expect, it, vi } from "vitest";
import { connect } from "../../src/sdk/index.js";
import { isNode } from "../../src/stream/lent-bytes.js";
import { startOneNode } from "../server/one-node.js";

vi.hoisted(() => Object.assign(process.versions, { bun: "1.3.0" }));
afterAll(() => void Reflect.deleteProperty(process.versions, "bun"));

it("writes and reads small and large values with plain sockets", async () => {
  expect(isNode).toBe(false);
  await using node = await startOneNode();
  await using client = await connect({ endpoints: [node.address] });
  const items = client.namespace("default");
  for (const size of [1, 70_000, 900_000]) {
    const value = Buffer.alloc(size, `${size} `);
    await items.set("key", value);
    expect(value.equals((await items.get("key")) ?? Buffer.alloc(0))).toBe(true);
  }
});
