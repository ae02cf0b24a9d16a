// What tables keep when they are full or merged. A new cluster never gets there.
import { expect, it } from "vitest";
import { Random } from "../../src/base/random.js";
import { distantPast, type Instant } from "../../src/base/time.js";
import { DedupeTable } from "../../src/core/cache/dedupe.js";
import { mergedLockWait } from "../../src/core/control/commands/lock-waits.js";
import { FailedKeys } from "../../src/core/control/origin/failed-keys.js";
import { mergedGaps } from "../../src/core/control/state/recovery-gaps.js";
import { type ClientId, sequence, shardTime } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import type { Shard } from "../../src/model/shard-map.js";

const shardWith = (fields: object) => fields as Shard;

it("keeps eight recovery gaps that cover all earlier ones", () => {
  const random = new Random(1);
  const gaps = Array.from({ length: 40 }, (_, epoch) => {
    const lo = random.u32() % 16_000;
    const after = random.u32();
    return { epoch, slots: { lo, hi: lo + 100 }, after, before: after + 100 };
  });
  const kept = mergedGaps(gaps.toReversed().map((gap) => shardWith({ gaps: [gap] }))) ?? [];
  expect(kept.slice(1)).toEqual(gaps.slice(-7));
  const merged = gaps.slice(0, -7);
  const starts = merged.map(({ slots }) => slots.lo);
  const sequences = merged.map(({ after }) => after);
  expect(kept[0]).toEqual({
    epoch: 32,
    slots: { lo: Math.min(...starts), hi: Math.max(...starts) + 100 },
    after: Math.min(...sequences),
    before: Math.max(...sequences) + 100,
  });
});

it("makes a merged shard wait for the longest lock of each namespace, from the latest loss", () => {
  const wait = (since: number, ...ttls: number[]) => ({
    since,
    namespaces: ttls.map((ttlMs, id) => ({ id, ttlMs })),
  });
  const parts = [wait(9, 100, 900), undefined, wait(4, 500, 200, 50)];
  const merged = mergedLockWait(parts.map((lockWait) => shardWith({ lockWait })));
  expect(merged).toEqual(wait(9, 500, 900, 50));
});

it("forgets the backoff of the key that failed longest ago", () => {
  const failed = new FailedKeys(new Random(1));
  const fail = (key: number) => failed.recordFailure(key as never, 1000, 0 as Instant);
  for (let key = 0; key < limits.backoffKeysMax; key++) fail(key);
  fail(0);
  fail(limits.backoffKeysMax);
  const isKept = (key: number) => failed.backoffUntil(key as never) !== distantPast;
  expect([0, 1, 2, limits.backoffKeysMax].map(isKept)).toEqual([true, false, true, true]);
});

it("rejects late retries of the clients whose sessions expired last", () => {
  const table = new DedupeTable({ clientsMax: 2, rowsPerClientMax: 4, sessionMs: 10 });
  const requests = ["a", "b", "c"].map((id) => ({
    clientId: id as ClientId,
    requestSeq: 1,
    ackedUpTo: 0,
  }));
  for (const [at, request] of requests.entries()) {
    table.record({ ...request, outcome: { kind: "stored" } } as never, sequence(at + 1), false);
    for (const time of [1, 50]) table.advance(shardTime(100 * at + time));
  }
  expect(requests.map((one) => table.lookup(one).kind)).toEqual(["new", "expired", "expired"]);
});
