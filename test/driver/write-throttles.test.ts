// Which writes wait for a slow backup, for how long, and in which order they resume.
import { expect, it } from "vitest";
import { instant } from "../../src/base/time.js";
import type { ShardCall } from "../../src/driver/shard/shard-call.js";
import { WriteThrottles } from "../../src/driver/shard/write-throttles.js";
import { limits } from "../../src/model/limits.js";
import type { MutationRequest } from "../../src/model/shard-store.js";
import { setRequest } from "../core/cache/requests.js";

const large = (key: string) => setRequest(key, "v".repeat(20_000));

/** A primary whose backup acknowledges nothing, and whose window for large writes is full. */
function throttledPrimary() {
  const throttles = new WriteThrottles();
  const applied: MutationRequest[] = [];
  const backups = { replicated: 0, lag: { isSlow: true, isStalled: false, lagMs: 600 } };
  const primary = {
    replica: { backups, last: () => applied.length, requestAcks: () => undefined } as never,
    execute: (request: MutationRequest, call: ShardCall): boolean => {
      if (!throttles.delays(primary, request, call, false)) applied.push(request);
      return true;
    },
  };
  const respond = () => expect.unreachable("a write was rejected");
  const write = (request: MutationRequest, deadline = 5000) => {
    primary.execute(request, { now: 0, deadline, respond } as never);
    return request;
  };
  throttles.watch(primary, instant(0));
  write(large("first"));
  applied.length = 0;
  return { throttles, applied, write };
}

it("applies a write after half its timeout, behind the earlier ones of its key only", () => {
  const { throttles, applied, write } = throttledPrimary();
  const [other, earlier] = [write(large("a")), write(large("b"))];
  const [shortDeadline, later] = [write(setRequest("b", "1"), 200), write(setRequest("b", "2"))];
  throttles.tick(instant(99));
  expect(applied).toEqual([]);
  throttles.tick(instant(100));
  expect(applied).toEqual([earlier, shortDeadline]);
  throttles.tick(instant(2500));
  expect(applied).toEqual([earlier, shortDeadline, other, later]);
});

it("applies the oldest writes when too many wait", () => {
  const { throttles, applied, write } = throttledPrimary();
  const oldest = write(large("a"));
  for (let count = 0; count < limits.parkedRequestsMax; count++) write(setRequest("a", ""));
  throttles.settle(instant(1));
  expect(applied).toEqual([oldest]);
});

it("never throttles the commit of a long operation, whose keys are unlocked", () => {
  const { applied, write } = throttledPrimary();
  const { key } = write(large("a")) as { key: Uint8Array };
  const commit = write({ kind: "step", key, program: {} } as never);
  expect(applied).toEqual([commit]);
});
