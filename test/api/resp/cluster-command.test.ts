// The replies that Redis clients and tools get to their probes of a server.
import { Redis } from "ioredis";
import { expect, it, onTestFinished, vi } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { slotOf } from "../../../src/model/slot.js";
import { startRedisNode } from "../../redis/redis-node.js";

it("counts the keys of a slot, and takes a probe for Sentinel for no incompatibility", async () => {
  await using node = await startRedisNode();
  const client = new Redis(node.cluster, "127.0.0.1");
  onTestFinished(() => client.disconnect());
  const keys = Array.from({ length: 3000 }, (_, at) => (at % 2 ? `{a}${at}` : `k${at}`));
  await Promise.all(keys.map((key) => client.set(key, "v")));
  for (const slot of [slotOf(utf8("a")), slotOf(utf8("k0")), 0]) {
    const expected = keys.filter((key) => slotOf(utf8(key)) === slot).length;
    expect(await client.cluster("COUNTKEYSINSLOT", slot)).toBe(expected);
  }
  await expect(client.cluster("COUNTKEYSINSLOT", 16_384)).rejects.toThrow("Invalid slot");

  const count = vi.spyOn(node.running.node.options.ports.metrics, "count");
  const rejections = () => count.mock.calls.filter(([name]) => name.includes("rejections"));
  await expect(client.call("SENTINEL", "MASTERS")).rejects.toThrow("unknown command");
  expect(rejections()).toEqual([]);
  await expect(client.call("JSON.GET", "k")).rejects.toThrow("unknown command");
  expect(rejections()).toHaveLength(1);
});
