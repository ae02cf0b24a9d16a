// The near cache's decoder agrees with the generated code.
import fc from "fast-check";
import { expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { decodeResponse } from "../../src/sdk/near/response-decoder.js";

const { SubscribeResponse } = cache.v1;
const number = fc.oneof(fc.nat(2), fc.maxSafeNat());
const common = {
  namespace: fc.constantFrom("", "users", "pages", "users2"),
  sequence: number,
  soft: fc.boolean(),
  gap: fc.boolean(),
};
const event = fc.oneof(
  fc.record({ ...common, key: fc.uint8Array({ minLength: 1, maxLength: 200 }) }),
  fc.record({ ...common, tag: fc.string({ unit: "grapheme" }) }),
  fc.record({ ...common, wholeNamespace: fc.constant(true) }),
  fc.record({ ...common, lostAfter: number }),
);
const update = fc.record({
  shard: fc.nat(),
  epoch: number,
  sequence: number,
  events: fc.array(event),
  gap: fc.boolean(),
  slots: fc.option(fc.record({ lo: fc.nat(16_383), hi: fc.nat(16_383) })),
  ended: fc.boolean(),
});
const response = fc.record({
  shards: fc.array(update, { maxLength: 3 }),
  answers: number,
  mark: number,
  following: number,
});
const encode = (message: object) => Buffer.from(SubscribeResponse.encode(message).finish());

it("preserves every field, and rejects a truncated message", () => {
  fc.assert(
    fc.property(response, (message) => {
      const bytes = encode(message);
      expect(encode(decodeResponse(bytes))).toEqual(bytes);
      if (bytes.length > 0) expect(() => decodeResponse(bytes.subarray(0, -1))).toThrow();
    }),
    { seed: 1, numRuns: 300 },
  );
});
