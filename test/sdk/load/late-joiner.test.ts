// A caller that arrives after a change must not share a read that was already in flight.
import { setTimeout as delay } from "node:timers/promises";
import { expect, it } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { IdentitySource } from "../../../src/model/identity-source.js";
import { clientId, epoch, shardId, slot } from "../../../src/model/ids.js";
import { FrameReader } from "../../../src/protocol/wire/frame-reader.js";
import { FrameWriter } from "../../../src/protocol/wire/frame-writer.js";
import { ResultFrame } from "../../../src/protocol/wire/reply-frames.js";
import type { Attempt } from "../../../src/sdk/call/attempt.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { alwaysReachable } from "../../../src/sdk/call/reachability.js";
import { dataBackoff, RetryBudget } from "../../../src/sdk/call/retry-policy.js";
import { Events } from "../../../src/sdk/events.js";
import { FakeStore } from "../../../src/sdk/fake-store.js";
import { text } from "../../../src/sdk/index.js";
import type { Invalidator } from "../../../src/sdk/invalidator.js";
import { Fallback } from "../../../src/sdk/load/fallback.js";
import { Router } from "../../../src/sdk/map/router.js";
import { NamespaceClient } from "../../../src/sdk/namespace-client.js";

it("does not give a caller a value read before an earlier invalidation", async () => {
  const store = new FakeStore(["default"]);
  /** Delays responses in transit. */
  let transit: Promise<void> = Promise.resolve();
  const submit = (attempt: Attempt): void => {
    const request = new FrameWriter();
    attempt.operation.write(request, { tag: 0, deadlineMs: 1, epoch: 0, ackedUpTo: 0 });
    const [sent] = cache.v1.SessionRequest.decode(request.written).operations;
    if (sent === undefined) throw new Error("nothing was sent");
    // The node responds immediately, but the response arrives later.
    const response = cache.v1.SessionResult.encode(store.execute(sent)).finish();
    void transit.then(() => {
      if (attempt.owner.isDone) return;
      const [reader, result] = [new FrameReader(), new ResultFrame()];
      reader.open(Buffer.from(response));
      result.read(reader, response.length);
      attempt.owner.onResponse(attempt, attempt.operation.read(reader, result, "n1"));
    });
  };
  const run: Invalidator["run"] = async (name, targets) => {
    const sequence = store.invalidate(name, targets);
    const slots = { lo: slot(0), hi: slot(16_383) };
    const position = { shard: shardId(0), epoch: epoch(1), sequence, achieved: 1, missing: [] };
    return {
      id: "",
      shards: [{ ...position, slots, outcome: "DONE" }],
      appliedMs: {},
      mapVersion: 1,
    };
  };
  const items = new NamespaceClient("default", text, {
    router: new Router(["n1"], new NodeHealth(), { region: "", zone: "" }),
    streams: { submit, cancel: () => undefined },
    identities: new IdentitySource(clientId("c")),
    budget: new RetryBudget(),
    reachability: alwaysReachable,
    backoff: dataBackoff,
    fallback: new Fallback(),
    settings: { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 1 },
    now: () => store.now,
    events: new Events(),
    invalidator: { run },
    keys: { page: () => Promise.resolve({ keys: [], cursor: 0 }) },
  });
  await items.set("k", "old", { ttl: 10, grace: 60_000 });
  store.now += 10;
  let arrive: () => void = () => undefined;
  transit = new Promise((resolve) => {
    arrive = resolve;
  });
  const before = items.getOrLoad("k", () => "new");
  await delay(5);
  transit = Promise.resolve();
  // The row changes, and a hard invalidation of its key is acknowledged.
  await items.invalidateKeys(["k"]);
  const after = items.getOrLoad("k", () => "new");
  await delay(5);
  arrive();
  expect(await before).toBe("old");
  expect(await after).toBe("new");
});
