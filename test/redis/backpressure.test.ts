// A pipeline is read more slowly while writes wait for a slow backup.
import { afterEach, expect, it, vi } from "vitest";
import { WriteThrottles } from "../../src/driver/shard/write-throttles.js";
import { eventually } from "../eventually.js";
import { startRedisNode } from "./redis-node.js";

afterEach(() => void vi.restoreAllMocks());

it("executes only part of a pipeline while writes are throttled", async () => {
  await using node = await startRedisNode();
  const [writer, other] = [node.client(), node.client()];
  await Promise.all([writer.set("a", "1"), other.ping()]);
  const held: (() => unknown)[] = [];
  const throttles = WriteThrottles.prototype;
  vi.spyOn(throttles, "isBusy", "get").mockReturnValue(true);
  vi.spyOn(throttles, "has").mockReturnValue(true);
  vi.spyOn(throttles, "delays").mockImplementation((primary, request, call) => {
    const { clock } = node.running.node.options.ports;
    held.push(() => primary.execute(request, { ...call, now: clock.now() }));
    return true;
  });
  const commands = Array.from({ length: 600 }, (_, at) => ["set", `key-${at}`, "v"]);
  const replies = writer.pipeline(commands).exec();
  await eventually(() => expect(held.length).toBeGreaterThan(0));
  for (let turn = 0; turn < 10; turn++) await other.ping();
  expect(held.length).toBeLessThanOrEqual(256);
  vi.restoreAllMocks();
  for (const resume of held) resume();
  expect(await replies).toEqual(commands.map(() => [null, "OK"]));
});
