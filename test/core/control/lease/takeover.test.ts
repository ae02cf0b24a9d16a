// A new primary does not serve while the deposed primary's lease may still be valid.
import { describe, expect, it } from "vitest";
import type { Instant } from "../../../../src/base/time.js";
import { type TakeoverShard, TakeoverWaits } from "../../../../src/core/control/lease/takeover.js";
import { epoch, shardId } from "../../../../src/model/ids.js";
import { maxLeaseDuration, settingsForLease } from "../../../../src/model/settings.js";

const settings = settingsForLease(1000);
const shard = shardId(1);
const start = 5000;

function takeoverOf(
  epochNumber: number,
  ordinal: number,
  takeover: "clean" | "fenced",
): TakeoverShard {
  return { id: shard, epoch: epoch(epochNumber), ordinal, takeover };
}

function isWaitOver(waits: TakeoverWaits, epochNumber: number, now: number): boolean {
  return waits.isOver({ shard, epoch: epoch(epochNumber) }, now as Instant);
}

describe("a takeover", () => {
  it("that is fenced waits a full lease from when the node applied the entry ⚑", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "fenced"), start as Instant);
    expect(maxLeaseDuration(settings)).toBeGreaterThan(1000 * (1.01 / 0.99));
    expect(isWaitOver(waits, 10, start + maxLeaseDuration(settings) - 1)).toBe(false);
    expect(isWaitOver(waits, 10, start + maxLeaseDuration(settings))).toBe(true);
  });

  it("that is clean serves immediately", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "clean"), start as Instant);
    expect(isWaitOver(waits, 10, start)).toBe(true);
  });

  it("waits only the reported remainder, from receipt and allowing for drift ⚑", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "fenced"), start as Instant);
    waits.shorten({ shard, epoch: epoch(10), remainingMs: 100 }, (start + 50) as Instant);
    const until = start + 50 + (100 * 1.01) / 0.99;
    expect(isWaitOver(waits, 10, until - 0.1)).toBe(false);
    expect(isWaitOver(waits, 10, until)).toBe(true);
  });

  it("is never lengthened by a remainder", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "fenced"), start as Instant);
    waits.shorten({ shard, epoch: epoch(10), remainingMs: 5000 }, (start + 10) as Instant);
    expect(isWaitOver(waits, 10, start + maxLeaseDuration(settings))).toBe(true);
  });

  it("ignores a remainder for another epoch", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "fenced"), start as Instant);
    waits.shorten({ shard, epoch: epoch(9), remainingMs: 0 }, start as Instant);
    waits.shorten({ shard, epoch: epoch(11), remainingMs: 0 }, start as Instant);
    expect(isWaitOver(waits, 10, start + 1)).toBe(false);
  });

  it("does not serve at an unknown epoch or after losing the primary role", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "clean"), start as Instant);
    expect(isWaitOver(waits, 11, start)).toBe(false);
    waits.remove(shard);
    expect(isWaitOver(waits, 10, start)).toBe(false);
    expect(waits.until({ shard, epoch: epoch(10) })).toBeUndefined();
  });

  it("by the previous primary continues its existing wait, clean or not ⚑", () => {
    for (const takeover of ["clean", "fenced"] as const) {
      const waits = new TakeoverWaits(settings);
      waits.begin(takeoverOf(10, 1, "fenced"), start as Instant);
      waits.begin(takeoverOf(20, 2, takeover), (start + 500) as Instant);
      expect(isWaitOver(waits, 20, start + maxLeaseDuration(settings) - 1)).toBe(false);
      expect(isWaitOver(waits, 20, start + maxLeaseDuration(settings))).toBe(true);
    }
  });

  it("restarts the wait after an intervening epoch", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "clean"), start as Instant);
    waits.begin(takeoverOf(30, 3, "fenced"), start as Instant);
    expect(isWaitOver(waits, 30, start + maxLeaseDuration(settings) - 1)).toBe(false);
  });

  it("is idempotent", () => {
    const waits = new TakeoverWaits(settings);
    waits.begin(takeoverOf(10, 1, "fenced"), start as Instant);
    waits.begin(takeoverOf(10, 1, "fenced"), (start + 900) as Instant);
    expect(isWaitOver(waits, 10, start + maxLeaseDuration(settings))).toBe(true);
  });

  it("uses the wait of the updated settings", () => {
    const waits = new TakeoverWaits(settings);
    waits.changeSettings(settingsForLease(100));
    waits.begin(takeoverOf(10, 1, "fenced"), start as Instant);
    expect(isWaitOver(waits, 10, start + maxLeaseDuration(settingsForLease(100)))).toBe(true);
  });
});
