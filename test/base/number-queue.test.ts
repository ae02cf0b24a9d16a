// NumberQueue under interleaved insertions and removals.
import fc from "fast-check";
import { expect, it } from "vitest";
import { NumberQueue } from "../../src/base/number-queue.js";

it("returns numbers in FIFO order as it grows and shrinks", () => {
  const steps = fc.array(fc.record({ pushed: fc.nat(40), dropped: fc.nat(50) }), {
    maxLength: 200,
  });
  fc.assert(
    fc.property(steps, (run) => {
      const queue = new NumberQueue();
      const expected: number[] = [];
      let next = 0;
      for (const { pushed, dropped } of run) {
        for (let i = 0; i < pushed; i++) {
          // Covers integers and fractions, small and large.
          next += 2 ** 31 + 0.5;
          queue.push(next);
          expected.push(next);
        }
        queue.drop(dropped);
        expected.splice(0, dropped);
        const contents = Array.from({ length: queue.length }, (_, at) => queue.at(at));
        expect(contents).toEqual(expected);
      }
      expect(queue.at(queue.length)).toBe(0);
    }),
  );
});
