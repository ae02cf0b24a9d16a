// A short run of the engine fuzzer. `npm run fuzz -- engine` runs it for longer.
import { expect, it } from "vitest";
import { Episode } from "../../fuzz/engine/episode.js";

const seeds = Array.from({ length: 12 }, (_, at) => 1000 + at);

it.each(seeds)("every replica matches the model after random operations, seed %i", (seed) => {
  const failure = new Episode(seed).run(2000, 500);
  expect(failure?.error.stack).toBeUndefined();
});

it("a replica with dead items stays within a reduced budget (seed 930005)", () => {
  expect(new Episode(930_005).run(29_900, 29_900)?.error?.stack).toBeUndefined();
});

it("the fast path stores nothing in a shard without a share of max_items (seed 208181000)", () => {
  expect(new Episode(208_181_000).run(151_898, 151_898)?.error?.stack).toBeUndefined();
});

it("a backup's surplus is bounded while its sweep catches up (seed 208181013)", () => {
  expect(new Episode(208_181_013).run(20_000, 20_000)?.error?.stack).toBeUndefined();
});
