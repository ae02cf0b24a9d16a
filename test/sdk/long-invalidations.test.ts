// The timeout of an invalidation that is sent in many parts, in virtual time.
import { expect, it, vi } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { limits } from "../../src/model/limits.js";
import { NodeHealth } from "../../src/sdk/call/node-health.js";
import { ClusterReachability } from "../../src/sdk/call/reachability.js";
import { slowBackoff } from "../../src/sdk/call/retry-policy.js";
import type { CallPool } from "../../src/sdk/call/unary-call.js";
import { Invalidator } from "../../src/sdk/invalidator.js";
import { Router } from "../../src/sdk/map/router.js";

const timeoutMs = 5000;
const partMs = 400;

it("invalidates a list that takes longer than the timeout, if each part is timely", async () => {
  let time = 0;
  let invalidated = 0;
  const now = (): number => time;
  const makeUnaryRequest = (...args: unknown[]) => {
    const { keys } = args[3] as cache.v1.InvalidateRequest;
    const { deadline } = args[5] as { deadline: number };
    const respond = args[6] as (error: object | null, reply?: object) => void;
    const isLate = deadline - calledAt < partMs;
    time += partMs;
    if (!isLate) invalidated += keys.length;
    const error = isLate ? { code: 4, details: "Deadline exceeded" } : null;
    queueMicrotask(() => respond(error, new cache.v1.InvalidateResponse()));
    return {};
  };
  const calledAt = Date.now();
  using _frozen = vi.spyOn(Date, "now").mockReturnValue(calledAt);
  const noop = (): void => undefined;
  const pool = { channel: () => ({ makeUnaryRequest }), trackCall: noop, untrackCall: noop };
  const health = new NodeHealth();
  const router = new Router(["a:1"], health, { region: "", zone: "" });
  const pings = { pingAny: async () => undefined, ping: async () => true };
  const invalidator = new Invalidator({
    pool: pool as unknown as CallPool,
    streams: { submit: noop, cancel: noop },
    reachability: new ClusterReachability({ health, now, nodes: router, ...pings }),
    settings: { timeoutMs, attemptsMax: 100 },
    backoff: { ...slowBackoff, random: () => 0.5 },
    sleep: async () => undefined,
    router,
    now,
  });
  const count = 20 * limits.invalidateTargetsMax;
  const keys = Array.from({ length: count }, (_, at) => Buffer.from(`k${at}`));
  await invalidator.run("default", { keys, tags: [] }, {});
  expect(invalidated).toBe(count);
  expect(time).toBeGreaterThan(timeoutMs);
});
