// A Redis port that is in use at startup.
import { afterEach, expect, it, vi } from "vitest";
import { openRedisListeners } from "../../../src/server/node/open-redis-listeners.js";

afterEach(() => vi.useRealTimers());

it("binds the port once it is free, and logs hourly until then", async () => {
  vi.useFakeTimers();
  const lines: string[] = [];
  const log = (text: string) => void lines.push(text);
  const logger = { debug: log, info: log, warn: log, error: log };
  const listen = vi.fn().mockRejectedValue(new Error("EADDRINUSE"));
  const close = await openRedisListeners(
    { listen },
    { redis: "", redisProxy: "127.0.0.1:1" },
    logger,
  );
  await vi.advanceTimersByTimeAsync(3_601_000);
  expect(lines).toEqual(Array(2).fill("cannot bind Redis listener; retrying"));
  listen.mockResolvedValue(undefined);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(lines.slice(2)).toEqual(["Redis listener bound"]);
  close();
});
