// Freeing a collection's pages costs one step for each, however old the collection is.
import { expect, it } from "vitest";
import type { Namespace } from "../../../src/core/cache/namespace.js";
import { PageGroups } from "../../../src/core/cache/page-groups.js";
import { sequence, slot } from "../../../src/model/ids.js";
import { pageKey, pageNumberIn, pagesId } from "../../../src/model/page-key.js";

it("frees pages whose numbers have wrapped around", () => {
  const groups = new PageGroups();
  const id = pagesId(slot(0), sequence(1), 0);
  const stored = new Set([2 ** 31, 2 ** 32 - 1, 0]);
  for (const number of stored) groups.addPage({} as Namespace, pageKey(id, number), 100);
  groups.settle(sequence(2));
  const free = () =>
    groups.free(sequence(2), 2, (_, key) => {
      if (stored.delete(pageNumberIn(key))) groups.removePage(key, 100);
    });
  expect([free(), free(), groups.size]).toEqual([2, 1, 0]);
});
