// `npm run chaos -- --mutant NAME`: builds the simulator without one rule of the protocol, and
// shows the first run that violates a guarantee because of it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { catalogue } from "../mutants/catalogue.js";
import { MarkedSource } from "../mutants/marked-source.js";
import type { Mutant, ScenarioMutant } from "../mutants/mutant.js";
import { MutantBundler } from "../mutants/mutant-bundler.js";
import { simScenarios } from "../scenarios/registry.js";
import { type Options, UsageError } from "./options.js";

/** The exit code is 1 if the mutant was caught, and 3 if it survived the search. */
export async function mutantCommand(options: Options): Promise<number> {
  const mutant = scenarioMutant(options.mutant);
  const file = new MarkedSource().mutated(mutant);
  process.stderr.write(`${mutant.name}: ${file.path} without ⚑ ${mutant.at} (${mutant.rule})\n`);
  const scenarios = options.scenario === undefined ? mutant.scenarios : [options.scenario];
  const unknown = scenarios.find((name) => !simScenarios().some((one) => one.name === name));
  if (unknown !== undefined) throw new UsageError(`unknown scenario "${unknown}"; see --list`);
  await using bundler = new MutantBundler("jepsen-like/command/mutant-search.ts");
  const built = await bundler.build(file);
  const args = [built, scenarios.join(), ...process.argv.slice(2)];
  const child = spawn(process.execPath, args, { stdio: "inherit" });
  const [code] = (await once(child, "close")) as [number | null];
  return code ?? 130;
}

/** @throws {UsageError} when the mutant is unknown, or no simulated run detects it */
function scenarioMutant(query: string): ScenarioMutant {
  const match = catalogue.find(({ name, at }) => query === name || query === at);
  if (match === undefined) {
    const similar = catalogue.filter(({ name, at }) => `${name} ${at}`.includes(query)).map(nameOf);
    const hint = similar.length === 0 ? "they are in jepsen-like/mutants/" : similar.join(", ");
    throw new UsageError(`no mutant or marker is called "${query}"; ${hint}`);
  }
  if ("test" in match) {
    throw new UsageError(`no simulated run notices ${match.name}, only ${match.test} does`);
  }
  return match;
}

function nameOf({ name }: Mutant): string {
  return name;
}
