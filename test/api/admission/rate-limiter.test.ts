// Per-client and per-user rate limits: refusals, retry delays, and their handling in the SDK.
import { expect, it } from "vitest";
import { RateLimiters } from "../../../src/api/admission/rate-limiter.js";
import { instant } from "../../../src/base/time.js";
import { connect, text } from "../../../src/sdk/index.js";
import { startOneNode } from "../../server/one-node.js";

function createLimiters(perClient: number | undefined, perUser: number | undefined) {
  const time = { now: 0 };
  const clock = { now: () => instant(time.now), wall: () => time.now };
  return { time, all: new RateLimiters({ perClient, perUser }, clock) };
}

it("limits each client separately and returns a retry delay", () => {
  const { time, all } = createLimiters(10, undefined);
  const [one, other] = [all.open("ada"), all.open("ada")];
  for (let request = 0; request < 10; request++) one?.take();
  const details = { retryAfterMs: 100 };
  expect(() => one?.take()).toThrow(expect.objectContaining({ code: "OVERLOADED", details }));
  other?.take(25);
  expect(() => other?.take()).toThrow(expect.objectContaining({ details: { retryAfterMs: 1600 } }));
  time.now = 100;
  one?.take();
  expect(() => one?.take()).toThrow("rate limit exceeded");
});

it("counts all clients of a user together, and unary callers by their address", () => {
  const { all } = createLimiters(undefined, 5);
  all.open("ada")?.take(3);
  all.forAddress("ipv4:1", "ada")?.take(2);
  expect(() => all.open("ada")?.take()).toThrow("rate limit exceeded");
  all.open("bob")?.take();
  expect(all.open(undefined)).toBeUndefined();
});

it("is obeyed by the client library, so that every operation succeeds in time", async () => {
  await using node = await startOneNode({ flags: { "client-rate": "40" } });
  await using client = await connect({ endpoints: [node.address], timeoutMs: 30_000 });
  const items = client.namespace("default", { codec: text });
  let refused = 0;
  client.on("retry", ({ error }) => {
    if (error.code === "OVERLOADED") refused++;
  });
  const sets = Array.from({ length: 80 }, (_, at) => items.set(`${at}`, "v"));
  await Promise.all(sets);
  expect(refused).toBeGreaterThan(0);
  const get = { namespace: "default", key: Buffer.from("1") };
  const calls = Array.from({ length: 400 }, () => node.call("CacheService.Get", get));
  const outcomes = await Promise.allSettled(calls);
  expect(outcomes.some(({ status }) => status === "rejected")).toBe(true);
});
