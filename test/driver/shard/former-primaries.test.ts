// Tracking each slot's recent primaries from shard map changes.
import { expect, it } from "vitest";
import type { Instant } from "../../../src/base/time.js";
import { FormerPrimaries } from "../../../src/driver/shard/former-primaries.js";
import type { Slot } from "../../../src/model/ids.js";
import type { Shard } from "../../../src/model/shard-map.js";

/** Shards from `[node, lo, hi]`, with their indexes as ids. */
const map = (...shards: [string | undefined, number, number][]) =>
  shards.map(
    ([node, lo, hi], id) => ({ id, slots: { lo, hi }, primary: node && { node } }) as Shard,
  );

function trackMaps(...maps: Shard[][]) {
  const tracker = new FormerPrimaries();
  for (const [at, next] of maps.entries()) {
    tracker.reconfigure(next, maps[at - 1] ?? [], (100 * at) as Instant);
  }
  return (slot: number, now = 0) => [...tracker.nodesFor(slot as Slot, now as Instant)];
}

it("tracks each successive primary, only for the slots that it owned", () => {
  const chain = ["a", "b", undefined, "c", "d"].map((node) => map([node, 0, 9], ["z", 10, 19]));
  const primariesOf = trackMaps(...chain);
  expect(primariesOf(0)).toEqual(["a", "b", "c"]);
  expect(primariesOf(9)).toEqual(["a", "b", "c"]);
  expect(primariesOf(10)).toEqual([]);
});

it("tracks slots through a merge that reassigns their shard id", () => {
  const primariesOf = trackMaps(
    map(["a", 0, 9], ["b", 10, 19], ["b", 20, 29]),
    map(["a", 0, 19], ["b", 20, 29]),
  );
  expect(primariesOf(15)).toEqual(["b"]);
});

it("expires each entry after its retention time", () => {
  const primariesOf = trackMaps(...["a", "b", "c"].map((node) => map([node, 0, 9])));
  expect(primariesOf(5, 99)).toEqual(["a", "b"]);
  expect(primariesOf(5, 100)).toEqual(["b"]);
  expect(primariesOf(5, 200)).toEqual([]);
});

it("evicts the oldest entry when full", () => {
  const flapping = Array.from({ length: 33_000 }, (_, at) => map([at % 2 ? "b" : "c", 0, 9]));
  expect(trackMaps(map(["a", 0, 9]), ...flapping)(5).sort()).toEqual(["b", "c"]);
});
