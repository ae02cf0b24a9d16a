// Hot key detection counts the bytes of collection commands, whichever path runs them.
import { expect, it, vi } from "vitest";
import { startRedisNode } from "../redis/redis-node.js";

it("counts the bytes that commands write to a hash and read from it", async () => {
  await using node = await startRedisNode();
  const { hotKeys } = node.running.node;
  // A tick would empty the sampler.
  using _ = vi.spyOn(hotKeys, "tick").mockReturnValue();
  const redis = node.client();
  const bytesOf = async (command: () => Promise<unknown>): Promise<number> => {
    hotKeys.sampler.drain();
    // A key is tracked from its second sample.
    await command();
    await command();
    return hotKeys.sampler.drain().uses.reduce((sum, { bytes }) => sum + bytes, 0) / 2;
  };
  for (const count of [20, 2000]) {
    const key = `hash-${count}`;
    const value = "x".repeat(200_000 / count);
    const fields = Array.from({ length: count }, (_, at) => [`${at}`, value]).flat();
    for (const command of [() => redis.hset(key, ...fields), () => redis.hgetall(key)]) {
      expect(await bytesOf(command), `${command} of ${count}`).toBeGreaterThan(200_000);
    }
  }
  expect(await bytesOf(() => redis.hget("hash-20", "1"))).toBeGreaterThan(10_000);
  expect(await bytesOf(() => redis.hget("hash-2000", "1"))).toBeLessThan(1000);
});
