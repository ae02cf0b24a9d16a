// Which replication slots a worker drops, without a database.
import { expect, it } from "vitest";
import { sweepSlots } from "../../../../src/workers/origin/cdc/slot.js";
import type { Database } from "../../../../src/workers/postgres/database.js";

it("drops an unused slot, but not while its worker is restarting", async () => {
  let unused = ["brief", "left"];
  const dropped: string[] = [];
  const database = {
    unusedSlots: async () => unused,
    dropSlot: async (name: string) => void dropped.push(name),
  } as unknown as Database;
  const settings = { slot: "holdfast", mappingTexts: [""], publication: "holdfast", tables: [] };
  const sweep = (before: ReadonlySet<string>) =>
    sweepSlots({ database, settings, cacheId: "c" }, "present", before);
  const first = await sweep(new Set());
  expect(dropped).toEqual([]);
  unused = ["left", "new"];
  await sweep(first);
  expect(dropped).toEqual(["left"]);
});
