// Adaptive leases grow while the leader is starved of CPU, and shrink afterwards.
import { describe, expect, it } from "vitest";
import type { Instant } from "../../../../src/base/time.js";
import { LagMonitor } from "../../../../src/core/control/lease/lag-monitor.js";
import { defaultSettings } from "../../../../src/model/settings.js";
import { threeNodes } from "../machine.js";

/** A process with the given timer delay in each successive second. */
function withDelays(...lateMs: number[]) {
  const slowness = new LagMonitor();
  lateMs.forEach((late, second) => {
    for (let at = 0; at < 1000; at += 50) {
      slowness.record(at === 500 ? late : 3, (second * 1000 + at) as Instant);
    }
  });
  return { slowness, now: (lateMs.length * 1000) as Instant };
}

const longer = { ...defaultSettings, leaseMs: 4000, leaseWaitMs: 4000, leaseUsualMs: 1000 };

describe("the lease that the leader's delays require", () => {
  it("is unchanged on a fast machine and after a single pause", () => {
    const { slowness, now } = withDelays(60, 90, 2000, 50, 100);
    expect(slowness.targetLease(defaultSettings, now)).toBeUndefined();
  });

  it("covers a slow machine's delays, up to eight times the default", () => {
    const slow = withDelays(300, 20, 320);
    const wanted = { leaseMs: 4000, leaseUsualMs: 1000 };
    expect(slow.slowness.targetLease(defaultSettings, slow.now)).toEqual(wanted);
    const stuck = withDelays(5000, 5000, 5000);
    const max = { leaseMs: 8000, leaseUsualMs: 1000 };
    expect(stuck.slowness.targetLease(defaultSettings, stuck.now)).toEqual(max);
    expect(stuck.slowness.targetLease({ ...longer, leaseGoalMs: 4000 }, stuck.now)).toBeUndefined();
  });

  it("returns to the default after a quiet minute", () => {
    const quiet = Array.from({ length: 59 }, () => 10);
    const early = withDelays(300, 300, ...quiet.slice(5));
    expect(early.slowness.targetLease(longer, early.now)).toBeUndefined();
    const late = withDelays(300, 300, ...quiet, 10, 10);
    const usual = { leaseMs: 1000, leaseUsualMs: undefined };
    expect(late.slowness.targetLease(longer, late.now)).toEqual(usual);
  });
});

describe("a lease that a slow machine lengthened", () => {
  const change = (leaseMs: number, leaseUsualMs?: number) => {
    const fields = { leaseMs, leaseUsualMs, copies: undefined, autoUpgrade: undefined };
    return { kind: "change-settings", change: fields } as const;
  };

  it("scales replica timeouts until it returns to normal or an operator sets one", () => {
    const machine = threeNodes();
    for (const to of [2, 3]) machine.must({ kind: "raise-version", to, reason: "test" });
    const leaseSettings = () => {
      const { inSyncTimeoutMs, leaseGoalMs, leaseUsualMs } = machine.state.settings;
      return [leaseGoalMs, leaseUsualMs, inSyncTimeoutMs];
    };
    machine.must(change(4000, 1000));
    expect(leaseSettings()).toEqual([4000, 1000, 2000]);
    machine.must(change(8000, 1000));
    expect(leaseSettings()).toEqual([8000, 1000, 4000]);
    machine.must(change(3000));
    expect(leaseSettings()).toEqual([3000, undefined, 500]);
  });

  it("survives region changes, and then returns to the regions' required length", () => {
    const machine = threeNodes(4, { copies: 1 });
    machine.register("n1", { region: "eu" });
    for (const to of [2, 3]) machine.must({ kind: "raise-version", to, reason: "test" });
    const leaseSettings = () => {
      const {
        inSyncTimeoutMs,
        leaseMs,
        leaseGoalMs = leaseMs,
        leaseUsualMs,
      } = machine.state.settings;
      return [leaseGoalMs, leaseUsualMs, inSyncTimeoutMs];
    };
    const home = (region: string) => {
      const fields = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
      return { kind: "change-settings", change: { ...fields, home: region } } as const;
    };
    machine.must(change(4000, 1000));
    machine.must(home("eu"));
    expect(leaseSettings()).toEqual([4000, 3000, (500 * 4000) / 3000]);
    machine.must(change(3000));
    expect(leaseSettings()).toEqual([3000, undefined, 500]);
    machine.must(change(6000, 3000));
    machine.must(home(""));
    expect(leaseSettings()).toEqual([6000, 1000, 3000]);
    machine.must(change(1000));
    expect(leaseSettings()).toEqual([1000, undefined, 500]);
  });
});
