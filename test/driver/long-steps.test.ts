// Requests that wait for the background thread.

import { expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { instant } from "../../src/base/time.js";
import { LongSteps } from "../../src/driver/shard/long-steps.js";
import type { StepRequest } from "../../src/model/data-request.js";
import { IdentitySource } from "../../src/model/identity-source.js";
import { clientId } from "../../src/model/ids.js";
import { nodeTimers } from "../../src/platform/node-timers.js";
import { LogMemory } from "../../src/replication/log-memory.js";
import { loneDriver } from "./lone-primary.js";

it("rejects only the waiting request whose client has left", () => {
  const longSteps = new LongSteps({
    logMemory: new LogMemory(),
    clock: { now: () => instant(0) } as never,
    timers: nodeTimers,
    stepRunner: { start: () => expect.unreachable() },
  });
  const driver = loneDriver({ longSteps });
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
