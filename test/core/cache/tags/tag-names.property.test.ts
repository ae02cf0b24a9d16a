// Tag interning against a plain Map: each tag has one id for as long as it is referenced.
import fc from "fast-check";
import { expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import { TagNames } from "../../../../src/core/cache/tags/tag-names.js";
import { namespaceId } from "../../../../src/model/ids.js";

const owners = [7, 8, 7 + 2 ** 32].map((id, seed) => ({ id: namespaceId(id), seed: seed % 2 }));

it("assigns each tag one id and frees it with the last reference", () => {
  const step = fc.record({
    owner: fc.nat(owners.length - 1),
    // Enough tags for the tables to grow, and some long ones to trigger compaction of their text.
    tag: fc.nat(150).map((at) => (at % 10 === 0 ? `${at}`.repeat(60) : `tag-${at}-ü`)),
    releases: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 700, size: "max" }), (steps) => {
      const names = new TagNames();
      const model = new Map<string, { number: number; uses: number }>();
      for (const { owner: at, tag, releases } of steps) {
        const owner = owners[at] ?? owners[0];
        if (owner === undefined) throw new Error("there are owners");
        const name = `${at} ${tag}`;
        const existing = model.get(name);
        expect(names.find(owner, utf8(tag))).toBe(existing?.number ?? 0);
        if (!releases) {
          const number = names.use(owner, utf8(tag));
          expect(number).toBe(existing?.number ?? number);
          model.set(name, { number, uses: (existing?.uses ?? 0) + 1 });
          expect([names.ownerOf(number), fromUtf8(names.textOf(number))]).toEqual([owner.id, tag]);
        } else if (existing !== undefined) {
          names.release(existing.number);
          if (--existing.uses === 0) model.delete(name);
        }
      }
      names.checkInvariants();
      expect(names.size).toBe(model.size);
      const numbers = new Set([...model.values()].map(({ number }) => number));
      expect(numbers.size).toBe(model.size);
      for (const { number, uses } of model.values()) {
        for (let use = 0; use < uses; use++) names.release(number);
      }
      expect(names.bytes).toBe(0);
    }),
    { numRuns: 15 },
  );
});
