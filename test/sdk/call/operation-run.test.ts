// An operation whose attempt is refused by the stream before it is sent.
import { expect, it } from "vitest";
import { IdentitySource } from "../../../src/model/identity-source.js";
import { clientId, slot } from "../../../src/model/ids.js";
import type { Attempt } from "../../../src/sdk/call/attempt.js";
import { unsentError } from "../../../src/sdk/call/call-failure.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { OperationRun } from "../../../src/sdk/call/operation-run.js";
import { alwaysReachable } from "../../../src/sdk/call/reachability.js";
import { dataBackoff, RetryBudget } from "../../../src/sdk/call/retry-policy.js";
import { Events } from "../../../src/sdk/events.js";
import { CacheError } from "../../../src/sdk/index.js";
import { Router } from "../../../src/sdk/map/router.js";

it("sends nothing after reporting a refusal to its caller", async () => {
  const contacted: string[] = [];
  const submit = (attempt: Attempt): void => {
    contacted.push(attempt.address);
    const { owner, address } = attempt;
    // The first address is unreachable, and the second has too many queued requests.
    if (contacted.length === 1)
      queueMicrotask(() => owner.onFailure(attempt, unsentError(address, "no")));
    else owner.onFailure(attempt, new CacheError("OVERLOADED", "too many wait"));
  };
  const health = new NodeHealth();
  const parts = {
    router: new Router(["a:1", "b:1", "c:1"], health, { region: "", zone: "" }),
    streams: { submit, cancel: () => undefined },
    identities: new IdentitySource(clientId("c")),
    budget: new RetryBudget(),
    reachability: alwaysReachable,
    events: new Events(),
    backoff: dataBackoff,
    settings: { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 100 },
    now: () => performance.now(),
  };
  const operation = {
    kind: "set",
    slot: slot(1),
    requestSeq: 1,
    anyReplica: false,
    write: () => undefined,
    read: () => undefined,
  } as const;
  const done = new Promise((resolve, reject) => {
    new OperationRun(parts, operation, {}, resolve, reject).begin();
  });
  await expect(done).rejects.toMatchObject({ code: "OVERLOADED", outcome: "refused" });
  expect(contacted).toHaveLength(2);
});
