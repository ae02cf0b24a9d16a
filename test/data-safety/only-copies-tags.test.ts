// The invalidation of other tags, however many, ends no item that exists only in the cache.

import { expect, it } from "vitest";
import { OnlyCopies } from "./only-copies.js";

it.each([true, false])("unrelated tags, with soft: %s", async (soft) => {
  const site = new OnlyCopies({ shards: 1 });
  const holders = await site.fill("", ["unevictable", "volatile"]);
  const { stage } = site;
  const invalidate = (namespace: string, tags: readonly string[]): void => {
    const { process, invalidation, clock } = stage.running(stage.leader());
    const request = { namespace, keys: [], tags, wholeNamespace: false, soft };
    let isDone = false;
    process.run("client", () => {
      const deadline = (clock.now() + 5000) as never;
      invalidation.invalidate({ ...request, wait: "IN_SYNC", deadline }, () => (isDone = true));
    });
    stage.until("the receipt", () => isDone);
  };
  for (const holder of holders) {
    const { name } = holder;
    for (let batch = 0; batch < 45; batch++) {
      invalidate(
        name,
        Array.from({ length: 100 }, (_, at) => `${batch}-${at}`),
      );
    }
    expect(site.missing(holder)).toEqual([]);
    invalidate(name, ["tag"]);
    expect(site.missing(holder)).toEqual([expect.stringMatching(/^tagged/)]);
  }
});
