// Seeded simulations of three replicas under loss, duplication, reordering, partitions, failovers,
// handovers, restarts and split brain: every replica equals the replay of its history (I9, I10,
// I21).
import { expect, it } from "vitest";
import { runSeed } from "./random-run.js";

const seeds = Number(process.env["SEEDS"] ?? 120);
const first = Number(process.env["FIRST_SEED"] ?? 1);

it(`preserves acked writes and replica equality in ${seeds} random runs`, () => {
  const totals = new Map<string, number>();
  for (let seed = first; seed < first + seeds; seed++) {
    for (const [name, count] of runSeed(seed)) totals.set(name, (totals.get(name) ?? 0) + count);
  }
  if (process.env["SHOW"] !== undefined) console.log([...totals].sort());
  // Verify that the runs covered the intended cases.
  for (const name of ["rewound", "snapshot-begun", "caught-up", "loss", "acked", "release"]) {
    expect(totals.get(name) ?? 0, `${name} was reached`).toBeGreaterThan(0);
  }
});
