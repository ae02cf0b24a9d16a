// Runs the mutation tests: each mutant's scenarios or unit tests run until one fails. The kill
// counts only if the unmodified program passes the same run.

import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { importTypeScript } from "../../test/support/node-options.js";
import { engineOptions } from "../pool/seed-pool.js";
import { outputFor } from "../pool/worker-program.js";
import { restartScenario } from "../scenarios/restarts/plan.js";
import type { Trial, Verdict } from "./judge.js";
import { MarkedSource, type MutatedFile, root } from "./marked-source.js";
import { directedSeeds, type Mutant, type ScenarioMutant, swarm } from "./mutant.js";
import { MutantBundler } from "./mutant-bundler.js";
import type { FailedTest } from "./test-judge.js";

/** The result of one mutant. */
export type MutantResult = {
  readonly name: string;
  readonly rule: string;
  readonly killed: boolean;
  /** The number of runs until the kill, or in total if the mutant survived. */
  readonly seeds: number;
  /** The invariant or checker that killed it; empty if it survived. */
  readonly by: string;
  /** The scenario and seed that killed it; empty if it survived. */
  readonly where: string;
  /** The checker's message, or why there is no verdict. */
  readonly message: string;
  readonly milliseconds: number;
};

export type MutantOptions = {
  readonly mutants: readonly Mutant[];
  /** Mutants run concurrently; default: the number of cores. */
  readonly workers?: number;
  /** No mutant starts after this time of `performance.now()`. */
  readonly deadline?: number;
  /** Called for every mutant as it ends, in no particular order. */
  readonly onResult?: (result: MutantResult) => void;
  /** Called with results once the unmodified program has passed the runs that killed them. */
  readonly onConfirmed?: (results: readonly MutantResult[]) => void;
};

export type MutantsReport = {
  readonly mutants: readonly MutantResult[];
  /** Failures of the unmodified program; normally empty. */
  readonly baseline: readonly string[];
  /** How many mutants did not start before the deadline. */
  readonly remaining: number;
};

/** The timeout for one mutant. The data safety matrix takes minutes on a busy machine. */
const wallLimitMs = 900_000;
/** Kills are confirmed in batches, which share one process. An interruption loses only a batch. */
const batchSize = 16;

type Finished = { readonly mutant: Mutant; readonly result: MutantResult };

export async function runMutants(options: MutantOptions): Promise<MutantsReport> {
  const {
    mutants,
    workers = availableParallelism(),
    deadline = Number.POSITIVE_INFINITY,
  } = options;
  const source = new MarkedSource();
  const queue = [...mutants];
  const results = new Map<string, MutantResult>();
  const unconfirmed: Finished[] = [];
  const passed = new Set<string>();
  const baseline: string[] = [];
  const confirm = async (bundler: MutantBundler): Promise<void> => {
    const batch = unconfirmed.splice(0);
    const failures = await runBaseline(bundler, batch, passed);
    baseline.push(...failures);
    if (failures.length === 0) options.onConfirmed?.(batch.map(({ result }) => result));
  };
  const work = async (): Promise<void> => {
    await using bundler = new MutantBundler("jepsen-like/mutants/judge-process.ts");
    while (performance.now() < deadline) {
      const mutant = queue.shift();
      if (mutant === undefined) break;
      const result = await runMutant(mutant, source, bundler);
      results.set(mutant.name, result);
      options.onResult?.(result);
      if (unconfirmed.push({ mutant, result }) >= batchSize) await confirm(bundler);
    }
    await confirm(bundler);
  };
  await Promise.all(Array.from({ length: Math.min(workers, mutants.length) }, work));
  const inOrder = mutants.flatMap(({ name }) => results.get(name) ?? []);
  return { mutants: inOrder, baseline, remaining: queue.length };
}

/** Whether every mutant was killed and the unmodified program passed. */
export function isClean({ mutants, baseline, remaining }: MutantsReport): boolean {
  return baseline.length + remaining === 0 && mutants.every(({ killed }) => killed);
}

type Outcome = Omit<MutantResult, "name" | "rule" | "milliseconds">;

const noVerdict = { killed: false, seeds: 0, by: "", where: "" };

async function runMutant(
  mutant: Mutant,
  source: MarkedSource,
  bundler: MutantBundler,
): Promise<MutantResult> {
  const startedAt = performance.now();
  let outcome: Outcome;
  try {
    const file = source.mutated(mutant);
    if ("test" in mutant) outcome = await killByTest(mutant.test, file);
    else outcome = await killByScenario(mutant, await bundler.build(file));
  } catch (error) {
    // A mutant that no longer fits its code must not discard the results of the others.
    outcome = { ...noVerdict, message: String(error) };
  }
  const milliseconds = Math.round(performance.now() - startedAt);
  return { name: mutant.name, rule: mutant.rule, ...outcome, milliseconds };
}

async function killByScenario(mutant: ScenarioMutant, bundle: string): Promise<Outcome> {
  const verdict = await runTrialsIn(bundle, trialsOf(mutant));
  if (typeof verdict === "string") return { ...noVerdict, message: verdict };
  const { runs: seeds, killer } = verdict;
  return {
    killed: killer !== undefined,
    seeds,
    by: killer?.by ?? "",
    where: killer === undefined ? "" : `${killer.scenario} ${killer.seed}`,
    message: killer?.message ?? verdict.void.join("; "),
  };
}

/** A program that merely crashes proves nothing: an assertion of the test must fail. */
async function killByTest(test: string, file: MutatedFile): Promise<Outcome> {
  const copy = outputFor(file.path);
  writeFileSync(copy, file.text);
  const failed = await runTests([test], {
    MUTANT_TARGET: join(root, file.path),
    MUTANT_SOURCE: copy,
  });
  if (typeof failed === "string") return { ...noVerdict, message: failed };
  const killer = failed.find(({ by }) => by === "AssertionError");
  const message = (killer ?? failed[0])?.message ?? "";
  if (killer === undefined) return { ...noVerdict, seeds: 1, message };
  return { killed: true, seeds: 1, by: "unit test", where: killer.name, message };
}

/**
 * Repeats the runs that killed these mutants on the unmodified program, and returns the failures.
 * @param passed the runs that need no repetition; new ones are added
 */
async function runBaseline(
  bundler: MutantBundler,
  batch: readonly Finished[],
  passed: Set<string>,
): Promise<string[]> {
  const [tests, runs] = [new Set<string>(), new Set<string>()];
  for (const { mutant, result } of batch) {
    const [set, name] = "test" in mutant ? [tests, mutant.test] : [runs, result.where];
    if (result.killed && !passed.has(name)) set.add(name);
  }
  const failures: string[] = [];
  if (runs.size > 0) {
    const trials = [...runs].map((where) => {
      const [scenario = "", seed] = where.split(" ");
      return { scenario, seed: Number(seed) };
    });
    const verdict = await runTrialsIn(await bundler.build(), trials);
    if (typeof verdict === "string") failures.push(verdict);
    else {
      const { killer } = verdict;
      failures.push(...verdict.void);
      if (killer) failures.push(`${killer.scenario} ${killer.seed}: ${killer.message}`);
    }
  }
  // One process per file, since a few slow files together could exceed the time limit.
  for (const test of tests) {
    const failed = await runTests([test]);
    if (typeof failed === "string") failures.push(failed);
    else failures.push(...failed.map(({ name, message }) => `${name}: ${message}`));
  }
  if (failures.length === 0) for (const name of [...tests, ...runs]) passed.add(name);
  return failures;
}

function trialsOf({ scenarios, seedsMax }: ScenarioMutant): Trial[] {
  const trials: Trial[] = [];
  for (const scenario of scenarios) {
    const left = seedsMax - trials.length;
    const isRandom = scenario === swarm || scenario === restartScenario.name;
    const takesRest = isRandom || scenario === scenarios.at(-1);
    trials.push(...seedsOf(scenario, takesRest ? left : Math.min(directedSeeds, left)));
  }
  return trials;
}

function seedsOf(scenario: string, count: number): Trial[] {
  return Array.from({ length: count }, (_, at) => ({ scenario, seed: at + 1 }));
}

/** Runs trials in a separate process. Returns an error message if there is no verdict. */
function runTrialsIn(bundle: string, trials: readonly Trial[]): Promise<Verdict | string> {
  // Each bundle runs only once, so caching its code would be wasted.
  return runChild([...engineOptions, bundle], trials, { NODE_COMPILE_CACHE: undefined });
}

/** Runs unit tests in a separate process. Returns an error message if there is no verdict. */
function runTests(
  tests: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<readonly FailedTest[] | string> {
  return runChild(
    [...importTypeScript, join(root, "jepsen-like/mutants/test-judge.ts")],
    tests,
    // With CI set, `eventually` outlasts the test's time limit, and a timeout is not a kill.
    { ...env, CI: undefined, THOROUGH: "1" },
  );
}

/** Runs a Node.js program with this input and returns its output. */
function runChild<Reply>(
  program: readonly string[],
  request: unknown,
  env: NodeJS.ProcessEnv,
): Promise<Reply | string> {
  const child = spawn(process.execPath, program, { cwd: root, env: { ...process.env, ...env } });
  let output = "";
  let errors = "";
  const limit = setTimeout(() => child.kill("SIGKILL"), wallLimitMs);
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    errors = (errors + text).slice(-4000);
  });
  child.stdin.end(JSON.stringify(request));
  return new Promise((resolve) => {
    child.on("close", (code, signal) => {
      clearTimeout(limit);
      // Tests may print before the reply, which is the last line.
      const reply = output.slice(output.lastIndexOf("\n") + 1);
      if (code === 0 && reply !== "") resolve(JSON.parse(reply) as Reply);
      else resolve(signal === "SIGKILL" ? `timed out after ${wallLimitMs} ms` : errors);
    });
  });
}
