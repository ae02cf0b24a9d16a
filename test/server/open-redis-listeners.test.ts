// A port for Redis clients that is taken at the start.
import { afterEach, expect, it, vi } from "vitest";
import { openRedisListeners } from "../../src/server/node/open-redis-listeners.js";

afterEach(() => vi.useRealTimers());

it("is opened once it is free, and named in the log every hour until then", async () => {
  vi.useFakeTimers();
  const lines: string[] = [];
  const note = (text: string) => void lines.push(text);
  const logger = { debug: note, info: note, warn: note, error: note };
  const listen = vi.fn().mockRejectedValue(new Error("EADDRINUSE"));
  const end = await openRedisListeners(
    { listen },
    { redis: "", redisProxy: "127.0.0.1:1" },
    logger,
  );
  await vi.advanceTimersByTimeAsync(3_601_000);
  expect(lines).toEqual(Array(2).fill("cannot bind Redis listener; retrying"));
  listen.mockResolvedValue(undefined);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(lines.slice(2)).toEqual(["Redis listener bound"]);
  end();
});
