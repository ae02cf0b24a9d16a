// A short run of the scenario `linked` with real clusters and link workers. The nightly job runs
// all its faults.
import { expect, it } from "vitest";
import { runLinkedSeed } from "../../jepsen-like/linked/run-seed.js";

/** Avoids the ports of other tests' clusters. */
const basePort = 24_000;

it("serves no old page and loses no write after a stall and a client's failover", async () => {
  const lines: string[] = [];
  const faults = ["stall", "failover"];
  const report = await runLinkedSeed({ seed: 1, faults, basePort, log: (one) => lines.push(one) });
  expect(report, lines.join("\n")).toMatchObject({ injected: faults, violation: undefined });
});
