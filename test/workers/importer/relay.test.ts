// The relay must not start a request that may have timed out while the importer was paused.
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { RedisServer } from "../../../src/workers/importer/redis-server.js";
import { Relay } from "../../../src/workers/importer/relay.js";

describe("a relay", () => {
  const call = vi.fn(async () => 1);
  let relay: Relay;
  const remove = async () =>
    (await relay.execute({ kind: "delete", keys: [Buffer.from("k")] }, 5000)).kind;
  /** Advances the clock without running timers. */
  const stall = () => vi.setSystemTime(Date.now() + 7000);

  beforeEach(() => {
    vi.useFakeTimers();
    vi.spyOn(performance, "now").mockImplementation(() => Date.now());
    call.mockClear();
    relay = new Relay({
      sourceServer: { call } as unknown as RedisServer,
      onWritten: () => undefined,
      beginWrite: () => () => undefined,
      catchUp: async () => undefined,
      ttls: () => ({ ttlDefaultMs: 0, ttlNegativeMs: 0 }),
    });
  });
  afterEach(() => {
    relay.close("the test has ended");
    vi.restoreAllMocks();
    vi.useRealTimers();
  });

  it("returns the backlog of a stall to the node, and then resumes", async () => {
    relay.open("old");
    stall();
    expect([await remove(), await remove()]).toEqual(["again", "again"]);
    expect(call).not.toHaveBeenCalled();
    vi.advanceTimersByTime(500);
    expect(await remove()).toBe("replies");
  });

  it("does not start a held request after its deadline", async () => {
    const held = remove();
    stall();
    relay.open("old");
    expect(await held).toBe("again");
    expect(call).not.toHaveBeenCalled();
  });

  it("does not mistake idle time for a stall", async () => {
    relay.open("old");
    vi.advanceTimersByTime(60_000);
    expect(await remove()).toBe("replies");
  });
});
