// What a lane delivers from a backlog, and how fast, in simulated time.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { Lane } from "../../../src/core/changes/link/lane.js";
import type { Batch } from "../../../src/core/changes/link/name-set.js";

const [keyCount, keyBytes, roundTripMs, timeoutMs] = [30_000, 200, 280, 5000];

it.each([
  [100_000_000, 10_000],
  [200_000, 900],
])("at %i bytes a second, delivers %i keys a second without a timeout", (bandwidth, minRate) => {
  const lane = new Lane({ replicas: 0, isSelf: false });
  const names = Array.from({ length: keyCount }, (_, at) => `${at}`.padEnd(keyBytes, "x"));
  lane.add({ namespace: "pages", kind: "keys", soft: false, names }, instant(0));
  const responses: { readonly at: number; readonly batch: Batch }[] = [];
  let [now, busyUntil] = [0, 0];
  for (; lane.size > 0; now += 2) {
    for (const task of lane.ready(instant(now))) {
      if (task.kind !== "send") continue;
      busyUntil =
        Math.max(now, busyUntil) + (1000 * keyBytes * task.batch.names.length) / bandwidth;
      responses.push({ at: busyUntil + roundTripMs, batch: task.batch });
      expect(busyUntil + roundTripMs - now).toBeLessThan(timeoutMs / 2);
    }
    const due = responses.splice(0, responses.findLastIndex(({ at }) => at <= now) + 1);
    for (const { batch } of due) lane.onSent(batch, true, instant(now));
  }
  expect((1000 * keyCount) / now).toBeGreaterThan(minRate);
});

// A target that is importing ignores flushes, so only the names remove its stale keys.
it.each(["whole", "gap"] as const)("delivers the keys around a pending %s flush", (kind) => {
  const lane = new Lane({ replicas: 0, isSelf: false });
  const scope = { namespace: "pages", soft: false };
  lane.add({ ...scope, kind: "keys", names: ["before"] }, instant(0));
  lane.add({ ...scope, kind, names: [] }, instant(0));
  lane.add({ ...scope, kind: "keys", names: ["after"] }, instant(0));
  const delivered: string[] = [];
  for (let now = 0; now < 100; now++) {
    for (const task of lane.ready(instant(now))) {
      if (task.kind !== "send") continue;
      delivered.push(...(task.batch.kind === kind ? ["flush"] : task.batch.names));
      lane.onSent(task.batch, true, instant(now));
    }
  }
  expect(delivered.toSorted()).toEqual(["after", "before", "flush"]);
});
