// A short run of the origin scenarios, with real workers and a real database. The nightly job runs
// all their faults.
import { it } from "vitest";
import { originScenarios } from "../../jepsen-like/workers/origin/scenarios.js";
import { runWorkerSeed } from "../../jepsen-like/workers/run-seed.js";
import { postgresBinDir } from "../workers/origin/own-postgres.js";

/** Avoids the ports of other tests' clusters. */
const basePort = 24_000;

const faultsOf: Readonly<Record<string, readonly string[]>> = {
  "origin-write-behind": ["freeze", "rival-cluster"],
  "origin-write-through": ["kill", "restart-server", "lose-shard"],
};

it.skipIf(postgresBinDir() === undefined).concurrent.for(originScenarios)(
  "passes $name",
  async (scenario, { expect, onTestFailed }) => {
    const lines: string[] = [];
    onTestFailed(() => console.log(lines.join("\n")));
    const faults = faultsOf[scenario.name] ?? [];
    const log = (line: string): number => lines.push(line);
    const report = await runWorkerSeed(scenario, { seed: 1, faults, basePort, log });
    expect(report).toMatchObject({ injected: faults, violation: undefined });
    expect(report.requests).toBeGreaterThan(20);
  },
);
