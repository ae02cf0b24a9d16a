// `npm run chaos -- --mutant NAME`: one run of the program without one rule of the protocol, with
// the same options as any run of one seed. So people can see what the rule is there for.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { Plugin } from "esbuild";
import { catalogue } from "../mutants/catalogue.js";
import { MarkedSource, type MutatedFile, root } from "../mutants/marked-source.js";
import type { Mutant, ScenarioMutant } from "../mutants/mutant.js";
import { builtProgram } from "../pool/worker-program.js";
import { type Options, UsageError } from "./options.js";

const program = fileURLToPath(new URL("../run.ts", import.meta.url));

/** The exit code is that of the run: 1 if the missing rule was noticed. */
export async function mutantCommand(options: Options): Promise<number> {
  const mutant = scenarioMutant(options.mutant);
  const file = new MarkedSource().mutated(mutant);
  process.stderr.write(`${mutant.name}: ${file.path} without ⚑ ${mutant.at} (${mutant.rule})\n`);
  const scenario = options.scenario ?? mutant.scenarios[0] ?? "swarm";
  const args = ["--scenario", scenario, "--seed", `${options.firstSeed}`];
  if (options.trace) args.push("--trace");
  if (options.json) args.push("--json");
  if (options.history !== undefined) args.push("--history", options.history);
  if (options.report !== undefined) args.push("--report", options.report);
  const built = await builtProgram(program, [inPlaceOf(file)]);
  const child = spawn(process.execPath, [built, ...args], { stdio: "inherit" });
  const [code] = (await once(child, "close")) as [number | null];
  return code ?? 130;
}

/** @throws {UsageError} when there is none, or no simulated run notices it */
function scenarioMutant(asked: string): ScenarioMutant {
  const match = catalogue.find(({ name, at }) => asked === name || asked === at);
  if (match === undefined) {
    const near = catalogue.filter(({ name, at }) => `${name} ${at}`.includes(asked)).map(nameOf);
    const hint = near.length === 0 ? "they are in jepsen-like/mutants/" : near.join(", ");
    throw new UsageError(`no mutant or marker is called "${asked}"; ${hint}`);
  }
  if ("test" in match) {
    throw new UsageError(`no simulated run notices ${match.name}, only ${match.test} does`);
  }
  return match;
}

function nameOf({ name }: Mutant): string {
  return name;
}

/** Lets the bundler read the changed text instead of the file. */
function inPlaceOf({ path, text }: MutatedFile): Plugin {
  const changed = resolve(root, path);
  return {
    name: "mutant",
    setup: (build) => {
      build.onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
        return { contents: file === changed ? text : readFileSync(file, "utf8"), loader: "ts" };
      });
    },
  };
}
