// Event loop delays in the health report.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { slowNodeProblems } from "../../../src/model/slow-nodes.js";
import { DelayMeter } from "../../../src/service/admin/delay-meter.js";

/** The problems after ten seconds. Each function returns how late a node's timers are. */
function problemsOf(...nodes: ((second: number, meter: DelayMeter) => number)[]): string[] {
  const delays = nodes.map((lateMs, at) => {
    const meter = new DelayMeter();
    for (let second = 0; second < 10; second++) {
      meter.tick(instant(second * 1000), lateMs(second, meter), 0);
    }
    return { node: `n${at + 1}`, ...meter.report() };
  });
  return slowNodeProblems(delays).map(({ text }) => text);
}

const onTime = (): number => 2;
const slow = (): number => 80;

it("reports a node that stays slower than its peers, but not one pause or a busy machine", () => {
  expect(problemsOf(onTime, slow, onTime)).toEqual([
    "n2 is slow: its event loop lags 80 ms, its peers' 2 ms",
  ]);
  expect(problemsOf(onTime, (second) => (second === 8 ? 5000 : 2))).toEqual([]);
  expect(problemsOf(slow, slow, slow)).toEqual([]);
});

it("reports sustained queueing, but not a burst", () => {
  const queuesFrom = (first: number) => (second: number, meter: DelayMeter) => {
    if (second >= first) meter.recordQueueTime(1500);
    return 0;
  };
  expect(problemsOf(queuesFrom(7), queuesFrom(8))).toEqual([
    "n1 or its link is overloaded: requests queue for 1500 ms",
  ]);
});
