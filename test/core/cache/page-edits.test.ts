// Edits of pages against plain arrays. Only applying a record changes a stored page.

import { expect, it } from "vitest";
import { concatBytes, utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import type { StepPages } from "../../../src/model/atomic-operation.js";
import type { StepRequest } from "../../../src/model/data-request.js";
import { isPageKey, pageNumberIn } from "../../../src/model/page-key.js";
import { SingleShard, type SingleShardOptions } from "./single-shard.js";

const key = utf8("k");
const request: StepRequest = {
  ...{ kind: "step", namespace: "n", key, call: key },
  ...{ isRead: false, writeConcern: undefined, identity: undefined },
};
const hex = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString("hex");

/** A shard, and a function that evaluates a change of one item's pages without applying it. */
function pageFixture(options: SingleShardOptions = {}) {
  let change: (pages: StepPages) => void;
  const shard = new SingleShard({
    ...options,
    steps(_call, items) {
      const pages = items.pages(key) ?? items.newPages();
      change(pages);
      items.set(key, key, { ttl: "none", tags: [], pages });
      return key;
    },
  });
  const evaluate = (given: typeof change) => {
    change = given;
    const evaluation = shard.evaluate(request);
    if (evaluation.kind !== "apply" || !evaluation.records[0]) throw new Error("no record");
    return evaluation.records[0];
  };
  return { shard, evaluate };
}

function storedPages({ store }: SingleShard) {
  return [...store.walkAll(0, Number.POSITIVE_INFINITY).items]
    .filter((item) => isPageKey(item.key))
    .sort((a, b) => pageNumberIn(a.key) - pageNumberIn(b.key))
    .map(({ value }) => hex(value));
}

it.each([1, 2, 3])("edits give equal pages in place and in new memory, seed %i", (seed) => {
  const random = new Random(seed);
  const noise = (length: number) => Uint8Array.from({ length }, () => random.between(0, 255));
  const { shard, evaluate } = pageFixture();
  // Its slots are too small for most pages, so it rewrites them.
  const replica = new SingleShard({ memory: { pageBytes: 1024 } });
  // Neighbours in one size class, and both sides of the lengths at which the layout changes.
  let model: Uint8Array[] = [200, 200, 505, 512, 515, 2000, 2000, 16_350].map(noise);
  const first = evaluate((pages) => {
    for (const [number, bytes] of model.entries()) pages.write(number, bytes.slice());
  });
  for (const one of [shard, replica]) one.log(first);
  for (let round = 0; round < 300; round++) {
    const number = random.between(0, model.length - 1);
    let page = model[number] as Uint8Array;
    const record = evaluate((pages) => {
      for (let left = random.between(1, random.chance(0.1) ? 80 : 6); left > 0; left--) {
        const isCount = random.chance(0.6) && page.length >= 12;
        const at = isCount ? 2 * random.between(0, 4) : random.between(0, page.length);
        const removed = isCount ? 4 : Math.min(random.between(0, 20), page.length - at);
        const added = noise(isCount ? 4 : random.between(1, 20));
        pages.edit(number, at, removed, added);
        page = concatBytes([page.subarray(0, at), added, page.subarray(at + removed)]);
        expect(pages.length(number)).toBe(page.length);
        if (random.chance(0.2)) expect(hex(pages.get(number))).toBe(hex(page));
      }
    });
    expect(storedPages(shard)).toEqual(model.map(hex));
    if (random.chance(0.1)) continue;
    model = model.with(number, page);
    for (const one of [shard, replica]) one.log(record);
    expect(shard.digest()).toBe(replica.digest());
  }
  expect(storedPages(replica)).toEqual(model.map(hex));
});

it("a replica edits no page if the rest of the record does not fit", () => {
  const { shard, evaluate } = pageFixture();
  const replica = new SingleShard({ memory: { pageBytes: 4096, bytesMax: 64 * 1024 } });
  const first = evaluate((pages) => pages.write(0, new Uint8Array(100)));
  for (const one of [shard, replica]) one.log(first);
  const second = evaluate((pages) => {
    pages.edit(0, 0, 1, Uint8Array.of(1));
    pages.write(1, new Uint8Array(100_000));
  });
  expect(() => replica.log(second)).toThrow("out of memory");
  expect(storedPages(replica)).toEqual([hex(new Uint8Array(100))]);
});
