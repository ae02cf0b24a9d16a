// Requests that wait for the background thread.

import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { LogMemory } from "../../../src/core/replication/log-memory.js";
import { LongSteps } from "../../../src/driver/shard/long-steps.js";
import type { StepProgram } from "../../../src/model/atomic-operation.js";
import type { StepRequest } from "../../../src/model/data-request.js";
import { IdentitySource } from "../../../src/model/identity-source.js";
import { clientId, shardId } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { nodeTimers } from "../../../src/platform/node-timers.js";
import { backup, rethrow, self, shard, standaloneDriver, state } from "./single-primary.js";

it("rejects only the waiting request whose client has disconnected", () => {
  const longSteps = new LongSteps({
    errors: rethrow,
    logMemory: new LogMemory(),
    clock: { now: () => instant(0) } as never,
    timers: nodeTimers,
    stepRunner: { start: () => expect.unreachable() },
  });
  const driver = standaloneDriver({ longSteps });
  const identities = new IdentitySource(clientId("c"));
  const [staying, leaving] = [identities.next(), identities.next()];
  const responses: unknown[] = [];
  for (const identity of [staying, leaving]) {
    const request: StepRequest = {
      kind: "step",
      namespace: "n",
      key: utf8("k"),
      call: utf8(""),
      isRead: false,
      writeConcern: undefined,
      identity,
    };
    longSteps.add(driver, request, {
      now: instant(0),
      deadline: instant(30_000),
      respond: ({ ok }) => responses.push({ identity, ok }),
    });
  }
  driver.endWait(leaving);
  expect(responses).toEqual([{ identity: leaving, ok: false }]);
  longSteps.abort(driver);
});

it("holds a large reply until the lease that lapsed during its commit is renewed", () => {
  let hasLease = true;
  const steps: StepProgram = (_call, items) => {
    items.set(items.key, utf8("v"), { ttl: "none", tags: [] });
    hasLease = false;
    return new Uint8Array(limits.stepResultBytesMax + 1);
  };
  const engine = createCacheEngine({ steps });
  const driver = standaloneDriver({ store: engine.open(shardId(0)), hasLease: () => hasLease });
  driver.configure(shard(5, [self, backup]), state, instant(0));
  const responses: boolean[] = [];
  const rest = { isRead: false, writeConcern: "async", identity: undefined } as const;
  driver.execute(
    { kind: "step", namespace: "loose", key: utf8("k"), call: utf8(""), ...rest },
    { now: instant(0), deadline: instant(30_000), respond: ({ ok }) => responses.push(ok) },
  );
  driver.settleReplies();
  expect(responses).toEqual([]);
  hasLease = true;
  driver.settleReplies();
  expect(responses).toEqual([true]);
});
