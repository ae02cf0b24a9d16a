// When query caching may start for a new table.
import { expect, it } from "vitest";
import { NewTables } from "../../../../src/workers/origin/cdc/new-tables.js";

async function settled(tables: NewTables, names: string[], oldest: bigint, next: bigint) {
  return [...(await tables.filterCacheable(names, { snapshot: async () => ({ oldest, next }) }))];
}

it("waits only for the transactions that were open at a table's discovery", async () => {
  const tables = new NewTables();
  expect(await settled(tables, ["a"], 1n, 5n)).toEqual(["a"]);
  expect(await settled(tables, ["a", "b"], 1n, 5n)).toEqual(["a"]);
  expect(await settled(tables, ["a", "b"], 4n, 9n)).toEqual(["a"]);
  expect(await settled(tables, ["a", "b"], 5n, 9n)).toEqual(["a", "b"]);
  expect(tables.isEmpty).toBe(true);
});

it.each([1n, 5n])("waits again for a table that is dropped and recreated (%#)", async (oldest) => {
  const tables = new NewTables();
  await settled(tables, [], 1n, 1n);
  await settled(tables, ["a"], oldest, 5n);
  await settled(tables, [], 6n, 7n);
  expect(tables.isEmpty).toBe(true);
  expect(await settled(tables, ["a"], 6n, 9n)).toEqual([]);
});
