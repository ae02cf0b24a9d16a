// A HyperLogLog edited in its stored encoding has the same bytes as a re-encoded one.
import { expect, it } from "vitest";
import { bytesEqual, utf8 } from "../../../src/base/bytes.js";
import { Sketch, withElements } from "../../../src/redis/types/hyperloglog.js";

it("edits sparse and dense sketches", () => {
  const sketch = new Sketch();
  let value = sketch.encode();
  for (let n = 0; n < 30_000; n++) {
    const element = utf8(`visitor:${n}`);
    const next = withElements(value, [element]);
    const isCompared = n < 1500 || n % 2000 === 0;
    const isCorrect = sketch.add(element) === (next !== value);
    if (!isCorrect || (isCompared && !bytesEqual(next, sketch.encode())))
      expect.fail(`element ${n}`);
    value = next;
  }
  expect(value).toEqual(sketch.encode());
});
