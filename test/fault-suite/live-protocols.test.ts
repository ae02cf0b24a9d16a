// Runs the reproducer of every expected failure on real processes: each must still occur, and
// nothing else may. Real timing varies, so a verdict of either kind must hold in several rounds.
import { it } from "vitest";
import { failuresOf } from "../../jepsen-like/command/protocol-failures.js";
import { expectedFailures } from "../../jepsen-like/expected-failures.js";
import { type FaultName, protocolPlanOf } from "../../jepsen-like/scenarios/live/protocols/plan.js";
import { runProtocols } from "../../jepsen-like/scenarios/live/protocols/protocol-run.js";
import { WitnessTally } from "./witness-tally.js";

/** No round starts later, so that the last one ends within the time limit of a test. */
const startMsMax = 400_000;
/** On a busy machine, even the setup of a cluster can time out. */
const clustersMax = 3;
/** Avoids the ports of other tests' clusters. */
const basePort = 22_000;

/** Reproducers of fixed bugs, which run for one round each. */
const regressions = new Map<number, readonly FaultName[]>([
  [24, ["flipped-bit"]],
  [1761, ["hung-disk"]],
]);

const witnessSeeds = expectedFailures.map(({ witness: [seed] }) => seed);
const seeds = [...new Set([...regressions.keys(), ...witnessSeeds])];

it.concurrent.for(seeds)("finds exactly the expected failures in seed %i", async (seed, test) => {
  const tally = new WitnessTally(expectedFailures.filter(({ witness }) => witness[0] === seed));
  const fixed = regressions.get(seed) ?? [];
  const plan = protocolPlanOf(seed, [...fixed, ...tally.undecided()]);
  const deadline = performance.now() + startMsMax;
  function* faults(): Generator<FaultName> {
    while (tally.rounds < fixed.length && performance.now() < deadline) {
      yield* fixed.slice(tally.rounds, tally.rounds + 1);
    }
    while (tally.undecided().length > 0 && performance.now() < deadline) {
      yield* tally.undecided().slice(0, 1);
    }
  }
  const lines = [`seed ${seed}`];
  const receive = (line: string): number => lines.push(line);
  for (let clusters = 1; ; clusters++) {
    try {
      for await (const round of runProtocols(
        { ...plan, faults: faults() },
        { basePort, log: receive },
      )) {
        const failures = failuresOf(round);
        receive(
          `        ${failures.map(({ check, status }) => `${check} (${status})`).join(", ")}`,
        );
        if (round.isComplete) tally.add(round.fault, failures);
      }
      break;
    } catch (error) {
      if (clusters === clustersMax) throw error;
      receive(String(error));
    }
  }
  console.info(`${lines.join("\n")}\nundecided: ${tally.undecided().join() || "nothing"}`);
  test.expect(tally.problems()).toEqual([]);
  test.expect(tally.rounds).toBeGreaterThan(0);
});
