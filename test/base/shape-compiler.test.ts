// Generated codecs behave like the loops that they replace.
import fc from "fast-check";
import { expect, it } from "vitest";
import {
  counter,
  flag,
  intRange,
  joined,
  list,
  message,
  omittable,
  optional,
  since,
  sized,
  sparse,
  sparseField,
  struct,
  text,
  useShapeCompiler,
  usesBeforeCompiling,
} from "../../src/base/schema.js";
import { shapeCompiler } from "../../src/base/shape-compiler.js";

function describeRecord() {
  const rare = sparse({
    tags: sparseField(sized(list(text()), 0, 2), []),
    grace: sparseField(intRange(0, 5), 0),
    isSet: sparseField(flag, false),
    inner: sparseField(omittable(optional(struct({ id: counter() })), undefined), undefined),
  });
  const shape = joined(struct({ 'a "name"': text(), later: since(2, intRange(0, 5), 1) }), rare);
  return { shape, ...message(shape, undefined, 2) };
}

const small = fc.nat(6);
const records = fc.record({
  'a "name"': fc.string(),
  later: small,
  tags: fc.array(fc.string(), { maxLength: 3 }),
  grace: small,
  isSet: fc.boolean(),
  inner: fc.option(fc.record({ id: small }), { nil: undefined }),
});

function outcomeOf(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    return String(error);
  }
}

it("encodes, decodes and rejects the same values and the same damaged bytes", () => {
  const compiled: unknown[] = [];
  const track = <Codec>(codec: Codec): Codec => {
    compiled.push(codec);
    return codec;
  };
  useShapeCompiler({
    struct: (rows) => track(shapeCompiler.struct(rows)),
    sparse: (rows) => track(shapeCompiler.sparse(rows)),
  });
  const hot = describeRecord();
  for (const value of fc.sample(records, { seed: 1, numRuns: 4 * usesBeforeCompiling }))
    hot.encode(value);
  useShapeCompiler(shapeCompiler);
  expect(compiled.filter(Boolean)).toHaveLength(3);
  const property = fc.property(records, fc.nat(), fc.nat(255), (value, at, byte) => {
    const cold = describeRecord();
    const bytes = cold.encode(value);
    expect(hot.encodePooled(value)).toEqual(bytes);
    expect(hot.shape.wrong?.(value)).toBe(cold.shape.wrong?.(value));
    for (const given of [bytes, bytes.with(at % bytes.length, byte)]) {
      expect(outcomeOf(() => hot.decode(given))).toEqual(outcomeOf(() => cold.decode(given)));
    }
  });
  fc.assert(property, { seed: 2, numRuns: 300 });
});
