// The queue of tag stamp changes, compared with a plain array.
import { expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { type TagChange, TagChanges } from "../../../../src/core/cache/tags/tag-changes.js";
import { sequence } from "../../../../src/model/ids.js";

it("returns entries from both ends as it grows and shrinks", () => {
  const random = new Random(3);
  const changes = new TagChanges();
  const expected: TagChange[] = [];
  let next = 2 ** 40;
  for (let step = 0; step < 20_000; step++) {
    // Alternate between growing and shrinking the queue.
    if (random.chance(step % 4000 < 2000 ? 0.8 : 0.2)) {
      const change = {
        sequence: sequence(next++),
        number: random.between(1, 2 ** 20),
        before: sequence(random.between(0, next)),
        after: sequence(next),
      };
      changes.push(change);
      expected.push(change);
    } else if (random.chance(0.7)) expect(changes.shift()).toEqual(expected.shift());
    else expect(changes.pop()).toEqual(expected.pop());
    if (step % 500 === 0) expect([...changes]).toEqual(expected);
  }
  expect(changes.length).toBe(expected.length);
  changes.clear();
  expect([changes.length, changes.at(0), changes.pop()]).toEqual([0, undefined, undefined]);
});
