// Reservations behave alike with and without their index.
import { expect, it } from "vitest";
import { type Handle, none } from "../../../../src/core/cache/eviction/item-access.js";
import { Reservations } from "../../../../src/core/cache/item/reservations.js";

it.each([6, 600])("returns each of %i reservations once, at its current location", (count) => {
  const reservations = new Reservations();
  const handles = (from: number) => Array.from({ length: count }, (_, at) => (from + at) as Handle);
  const [slots, firsts, moved] = [handles(1000), handles(2000), handles(3000)];
  for (const [at, slot] of slots.entries()) {
    reservations.add({ content: at % 3, slot, first: firsts[at] ?? none });
  }
  const updated = slots.map((slot, at) => reservations.onMoved(slot, moved[at] ?? none));
  expect(new Set(updated)).toEqual(new Set([true]));
  const taken = slots.map((_, at) => reservations.take("slot", at % 3));
  expect(taken.map((slot) => slot % 3)).toEqual(slots.map((_, at) => at % 3));
  expect(taken.toSorted()).toEqual(moved);
  expect(reservations.take("slot", 0)).toBe(none);
  expect(reservations.onMoved(3000 as Handle, 4000 as Handle)).toBe(false);
  expect(slots.map((_, at) => reservations.take("first", at % 3)).toSorted()).toEqual(firsts);
});
