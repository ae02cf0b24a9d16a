// Runs the mutation tests: applies every mutant to a copy of the compiled program and runs its
// scenarios or its unit test until one fails. The unchanged program must pass the same runs.

import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { CompiledTree, judgeProgram } from "./compiled-tree.js";
import type { Trial, Verdict } from "./judge.js";
import { MarkedSource, type MutatedFile, root } from "./marked-source.js";
import { directedSeeds, type Mutant, type ScenarioMutant, swarm } from "./mutant.js";
import type { FailedTest, TestRun } from "./test-judge.js";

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
};

export type MutantsReport = {
  readonly mutants: readonly MutantResult[];
  /** Failures of the unmodified program; normally empty. */
  readonly baseline: readonly string[];
};

/** The timeout for one mutant. */
const wallLimitMs = 300_000;

/**
 * Runs the mutation tests; `onResult` is called for every mutant as it ends, in no particular
 * order.
 * @throws {Error} when a mutant does not fit its marker
 */
export async function runMutants(
  { mutants, workers = availableParallelism() }: MutantOptions,
  onResult: (killed: MutantResult) => void = () => undefined,
): Promise<MutantsReport> {
  const source = new MarkedSource();
  const tree = new CompiledTree();
  try {
    const mutated = mutants.map((mutant) => ({ mutant, file: source.mutated(mutant) }));
    const killed = new Map<string, MutantResult>();
    await inParallel(mutated, workers, async ({ mutant, file }) => {
      const startedAt = performance.now();
      const outcome = await ("test" in mutant
        ? killByTest(mutant.test, file)
        : kill(mutant, file, tree));
      const milliseconds = Math.round(performance.now() - startedAt);
      const result = { name: mutant.name, rule: mutant.rule, ...outcome, milliseconds };
      killed.set(mutant.name, result);
      onResult(result);
    });
    const inOrder = mutants.flatMap(({ name }) => killed.get(name) ?? []);
    const baseline = await runBaseline(tree.original, mutants, inOrder, workers);
    return { mutants: inOrder, baseline };
  } finally {
    tree.dispose();
  }
}

/** Whether every mutant was killed and the unmodified program passed. */
export function isClean({ mutants, baseline }: MutantsReport): boolean {
  return baseline.length === 0 && mutants.every(({ killed }) => killed);
}

type Outcome = Omit<MutantResult, "name" | "rule" | "milliseconds">;

const noVerdict = { killed: false, seeds: 0, by: "", where: "" };

async function kill(
  mutant: ScenarioMutant,
  file: MutatedFile,
  tree: CompiledTree,
): Promise<Outcome> {
  const copy = tree.mutated(file);
  const verdict = await runTrialsIn(copy, trialsOf(mutant));
  tree.remove(copy);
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
  const failed = await runTests({ tests: [test], file });
  if (typeof failed === "string") return { ...noVerdict, message: failed };
  const killer = failed.find(({ by }) => by === "AssertionError");
  const message = (killer ?? failed[0])?.message ?? "";
  if (killer === undefined) return { ...noVerdict, seeds: 1, message };
  return { killed: true, seeds: 1, by: "unit test", where: killer.name, message };
}

/** Every directed scenario at every seed, and the swarm's seeds up to the last that killed. */
async function runBaseline(
  tree: string,
  mutants: readonly Mutant[],
  killed: readonly MutantResult[],
  workers: number,
): Promise<string[]> {
  const names = new Set(mutants.flatMap((one) => ("test" in one ? [] : one.scenarios)));
  names.delete(swarm);
  const swarmSeeds = killed.flatMap(({ where }) => {
    const [scenario, seed] = where.split(" ");
    return scenario === swarm ? [Number(seed)] : [];
  });
  const trials = [
    ...[...names].flatMap((scenario) => seedsOf(scenario, directedSeeds)),
    ...seedsOf(swarm, Math.max(0, ...swarmSeeds)),
  ];
  const shares = Array.from({ length: workers }, (_, worker) =>
    trials.filter((_trial, at) => at % workers === worker),
  );
  const failures: string[] = [];
  await inParallel(shares, workers, async (share) => {
    const verdict = await runTrialsIn(tree, share);
    if (typeof verdict === "string") failures.push(verdict);
    else {
      failures.push(...verdict.void);
      const { killer } = verdict;
      if (killer !== undefined) {
        failures.push(`${killer.scenario} ${killer.seed}: ${killer.message}`);
      }
    }
  });
  const tests = [...new Set(mutants.flatMap((one) => ("test" in one ? [one.test] : [])))];
  const failed = tests.length === 0 ? [] : await runTests({ tests });
  if (typeof failed === "string") failures.push(failed);
  else failures.push(...failed.map(({ name, message }) => `${name}: ${message}`));
  return failures;
}

function trialsOf({ scenarios, seedsMax }: ScenarioMutant): Trial[] {
  const trials: Trial[] = [];
  for (const scenario of scenarios) {
    const left = seedsMax - trials.length;
    trials.push(...seedsOf(scenario, scenario === swarm ? left : Math.min(directedSeeds, left)));
  }
  return trials;
}

function seedsOf(scenario: string, count: number): Trial[] {
  return Array.from({ length: count }, (_, at) => ({ scenario, seed: at + 1 }));
}

/** Runs trials in a separate process. Returns an error message if there is no verdict. */
function runTrialsIn(tree: string, trials: readonly Trial[]): Promise<Verdict | string> {
  return runChild([join(tree, judgeProgram)], trials);
}

/** Runs unit tests in a separate process. Returns an error message if there is no verdict. */
function runTests(run: TestRun): Promise<readonly FailedTest[] | string> {
  return runChild(["--import", "tsx", join(root, "jepsen-like/mutants/test-judge.ts")], run);
}

/** Runs a Node.js program with this input and returns its output. */
function runChild<Reply>(program: readonly string[], request: unknown): Promise<Reply | string> {
  const child = spawn(process.execPath, program, { cwd: root, stdio: ["pipe", "pipe", "pipe"] });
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
      if (code === 0) resolve(JSON.parse(output) as Reply);
      else resolve(signal === "SIGKILL" ? `no end within ${wallLimitMs} ms` : errors);
    });
  });
}

/** Processes items with bounded concurrency. */
async function inParallel<T>(
  items: readonly T[],
  workers: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const queue = [...items];
  const worker = async (): Promise<void> => {
    for (let item = queue.shift(); item !== undefined; item = queue.shift()) await work(item);
  };
  await Promise.all(Array.from({ length: workers }, worker));
}
