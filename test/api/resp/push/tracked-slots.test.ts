// The slots of tracked keys decide which shards a node follows.
import { expect, it } from "vitest";
import { TrackedSlots } from "../../../../src/api/resp/push/tracked-slots.js";
import type { Slot } from "../../../../src/model/ids.js";
import { slotOfText } from "../../../../src/model/slot.js";
import { SingleSlotNamespaces } from "../../../../src/service/single-slot-namespaces.js";

it("reports a database that is created with a single slot after a miss was cached", () => {
  let namespaces = new Map();
  const slots = new SingleSlotNamespaces(() => namespaces);
  const tracked = new TrackedSlots(slots);
  const has = (slot: Slot): boolean => tracked.hasAny({ lo: slot, hi: slot });
  const item = { namespace: "db", key: "k" };
  tracked.add("name", item);
  tracked.add("name", item);
  expect([has(slotOfText("k")), tracked.takeRemapped()]).toEqual([true, []]);
  namespaces = new Map([["db", { id: 7, config: { oneSlot: true } }]]);
  expect(tracked.takeRemapped()).toEqual(["db"]);
  tracked.add("name", item);
  const home = slots.homeOf("db")?.slot as Slot;
  expect([has(slotOfText("k")), has(home)]).toEqual([false, true]);
  tracked.delete("name");
  expect(has(home)).toBe(false);
});
