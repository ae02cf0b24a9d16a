// The rounds in which a leader asks candidates for the positions of their replicas.
import { expect, it } from "vitest";
import { after, instant } from "../../../../src/base/time.js";
import { PlanTime } from "../../../../src/core/control/leader/plan-time.js";
import { PositionRounds } from "../../../../src/core/control/leader/positions.js";
import type { Sequence, Term } from "../../../../src/model/ids.js";
import { threeNodes } from "../machine.js";

const term = 3 as Term;
const machine = threeNodes().serve(0, "n1", "n2", "n3");
const [near, far] = [machine.member("n2"), machine.member("n3")];

/** Runs rounds until one reaches the distant candidate, whose latency is constant. */
function roundsUntilResponse(farMs: number): number {
  const rounds = new PositionRounds(term);
  const shard = machine.shard(0);
  let now = instant(1000);
  for (let count = 1; count < 20; count++) {
    const queries = rounds.begin([{ shard, candidates: [near, far] }], now);
    const round = queries[0]?.message.round ?? 0;
    const response = { kind: "position-answer", term, round } as const;
    const report = { shard: shard.id, epoch: shard.epoch, tailEpoch: shard.epoch, staged: false };
    const answers = [{ ...report, position: 5 as Sequence }];
    const receive = ({ node, incarnation }: typeof near) =>
      rounds.onResponse(node, { ...response, incarnation, answers });
    receive(near);
    const respondsAt = after(now, farMs);
    while (!rounds.isRoundOver(new PlanTime(now), true)) {
      now = after(now, 10);
      if (now >= respondsAt) receive(far);
    }
    if (rounds.finish().get(shard.id)?.length === 2) return count;
    rounds.waitLonger();
  }
  return Number.POSITIVE_INFINITY;
}

it("extends the timeout for a distant candidate that alone may have the latest writes", () => {
  expect(roundsUntilResponse(40)).toBe(1);
  expect(roundsUntilResponse(150)).toBe(3);
  expect(roundsUntilResponse(700)).toBe(5);
});
