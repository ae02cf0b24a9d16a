// How a node completes its shards' batches from a worker's result.
import { expect, it, vi } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { type Instant, instant } from "../../../src/base/time.js";
import type { ReadyFlush } from "../../../src/driver/shard/shard-flushes.js";
import { type Flushed, flushStages } from "../../../src/model/flush.js";
import { namespaceId, slot } from "../../../src/model/ids.js";
import { Flushes, type FlushesDeps } from "../../../src/service/origin/flushes.js";

/** Sends one batch of two rows. */
function flush(result: Partial<Flushed>, batch: Partial<ReadyFlush> = {}) {
  const [onComplete, raise] = [vi.fn(), vi.fn()];
  const rows = ["a", "b"].map((key) => ({ key: utf8(key), value: utf8("1") }));
  const slots = { lo: slot(0), hi: slot(9) };
  const ready = { namespace: "carts", batch: 1, rows, slots, onComplete, ...batch };
  const takeFlushes = vi.fn().mockReturnValue([]).mockReturnValueOnce([ready]);
  const flushStats = () => [{ namespace: "carts", waiting: 9, refused: 0, oldestMs: 0 }];
  const config = { writePolicy: "write_behind" } as const;
  const namespaces = new Map([["carts", { id: namespaceId(2), config }]]);
  let tick = (_now: Instant): void => undefined;
  new Flushes({
    workers: {
      submit: (_task, _scope, done) =>
        done({ kind: "flushed", outdated: [], refused: [], delayed: [], ...result }),
    },
    clock: { now: () => instant(0) } as FlushesDeps["clock"],
    warnings: { raise },
    shardDrivers: () => [{ takeFlushes, flushStats }],
    areReplicasIdle: () => false,
    namespaces: () => namespaces,
    onTick: (listener) => {
      tick = listener;
    },
  });
  tick(instant(0));
  const registration: unknown = takeFlushes.mock.calls[0]?.[2].get("carts").registration;
  return {
    outcome: onComplete.mock.calls[0]?.[0],
    warning: raise.mock.calls[0]?.[0],
    registration,
  };
}

it("begins the batches again under a new registration", () => {
  expect(flush({ outdated: [0], registration: "new" })).toEqual({
    outcome: { kind: "again" },
    warning: undefined,
    registration: "new",
  });
});

it("warns, and names the command, only if another cluster has taken the origin", () => {
  const { outcome, warning } = flush({ outdated: [0], isTaken: true });
  expect([outcome, warning.kind]).toEqual([{ kind: "taken" }, "origin_taken"]);
  expect(warning.text).toMatch(/namespace carts .*cachectl origin reclaim.*overwrite/);
  expect(flush({ outdated: [0] }).warning).toBeUndefined();
});

it("does not warn in a spare cluster until it gets a write", () => {
  const warningOf = (isAwaited: boolean): unknown =>
    flush({ outdated: [0], isTaken: true }, { rows: [], isAwaited }).warning?.kind;
  expect([warningOf(false), warningOf(true)]).toEqual([undefined, "origin_taken"]);
});

it("tells the shard which rows were rejected, and which were not reached", () => {
  const refused = [{ part: 0, row: 0, message: "no parent" }];
  const delayed = [{ part: 0, row: 1, message: "", stage: flushStages.postponed }];
  expect(flush({ refused, delayed }).outcome).toMatchObject({
    refused: new Map([[0, "no parent"]]),
    postponed: new Map([[1, flushStages.postponed]]),
  });
});
