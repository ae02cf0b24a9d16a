// The failure detector counts missed heartbeats only while the leader itself is healthy.
import { describe, expect, it } from "vitest";
import type { Instant } from "../../../../src/base/time.js";
import { FailureDetector } from "../../../../src/core/control/leader/detector.js";
import { incarnation, nodeId } from "../../../../src/model/ids.js";

const member = { node: nodeId("n1"), incarnation: incarnation(3) };
const other = { node: nodeId("n1"), incarnation: incarnation(4) };

class Harness {
  now = 0;
  readonly detector = new FailureDetector({ tickGapMaxMs: 250, roundMaxMs: 500 }, 0 as Instant);

  /** Advances time with punctual ticks and, by default, successful heartbeat rounds. */
  run(milliseconds: number, rounds = true): void {
    for (const end = this.now + milliseconds; this.now < end; ) {
      this.now += 25;
      this.detector.tick(this.now as Instant);
      if (rounds) this.detector.onRoundEnd({ tookMs: 5, ok: true });
    }
  }

  get silence(): number {
    return this.detector.msSinceContact(member);
  }
}

describe("the failure detector", () => {
  it("counts a process's silence from its last heartbeat", () => {
    const bench = new Harness();
    bench.detector.recordContact(member);
    bench.run(600);
    expect(bench.silence).toBe(600);
    bench.detector.recordContact(member);
    expect(bench.silence).toBe(0);
    bench.run(100);
    expect(bench.silence).toBe(100);
  });

  it("extends all deadlines by the delay of a late tick ⚑", () => {
    const bench = new Harness();
    bench.detector.recordContact(member);
    bench.run(600);
    bench.now += 5000;
    bench.run(200);
    expect(bench.silence).toBe(600 + 200 - 25);
  });

  it("does not count time in which its rounds failed ⚑", () => {
    const bench = new Harness();
    bench.detector.recordContact(member);
    bench.run(600);
    bench.run(3000, false);
    expect(bench.silence).toBe(600);
    bench.detector.onRoundEnd({ tookMs: 5, ok: false });
    bench.run(100);
    expect(bench.silence).toBe(700);
  });

  it("does not count the time of a round that took too long ⚑", () => {
    const bench = new Harness();
    bench.detector.recordContact(member);
    bench.run(3000, false);
    bench.detector.onRoundEnd({ tookMs: 2900, ok: true });
    expect(bench.silence).toBe(0);
    bench.run(100);
    expect(bench.silence).toBe(100);
  });

  it("counts a heartbeat received during a period that is later discounted", () => {
    const bench = new Harness();
    bench.run(400, false);
    bench.detector.recordContact(member);
    bench.detector.onRoundEnd({ tookMs: 5, ok: false });
    bench.run(400);
    expect(bench.silence).toBe(0);
    bench.run(1000);
    expect(bench.silence).toBe(1000);
  });

  it("watches processes, not nodes", () => {
    const bench = new Harness();
    bench.detector.recordContact(member);
    bench.run(500);
    expect(bench.detector.isTracking(other)).toBe(false);
    expect(bench.detector.msSinceContact(other)).toBe(0);
    bench.detector.recordContact(other);
    expect(bench.silence).toBe(500);
  });
});
