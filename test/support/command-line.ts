// The harness of benchmarks and demos: flags, progress, time limits, output, signals and exit
// codes.

import { rmSync } from "node:fs";
import { constants, loadavg } from "node:os";
import { parseArgs } from "node:util";
import { integerFlag, UsageError } from "../../src/server/config/flags.js";
import { type Machine, machineInfo, machineText } from "./machine.js";
import { rounded } from "./samples.js";

/** The options of the command line. */
export type BenchOptions = {
  readonly quick: boolean;
  readonly json: boolean;
  /** The first of some 200 ports that the benchmark may use on loopback. */
  readonly basePort: number;
  /** The parts to run, or undefined for all. */
  readonly only: ReadonlySet<string> | undefined;
  /** Only for `clients`: the number of clients with near caches. */
  readonly clients: number;
  /** Only for `sdk`: the value for `holdfast --processes`. 1 runs the usual benchmark. */
  readonly processes: number;
  /** Only for `mix`: measure only the cost of this many idle connections. */
  readonly idle: number;
  /** Only for `scale`: simulate complete nodes instead of only the leader. */
  readonly full: boolean;
  /** Only for `reshard`: the megabytes of values to move. With 0, the run length decides. */
  readonly megabytes: number;
  /** Only for `latency`: the number of items. With 0, the run length decides. */
  readonly items: number;
  /** Only for `latency`: the SVG file to write, if not empty. */
  readonly plot: string;
  /** Only for `wide`: the directory for CPU profiles, if not empty. */
  readonly profile: string;
  /** For `failures` and `wide`: the runs of each case. By default, the run length decides. */
  readonly runs: number | undefined;
};

/** The result of a benchmark: text for people and one object for programs. */
export type BenchResult = {
  readonly versions: Readonly<Record<string, string>>;
  readonly text: string;
  readonly record: Readonly<Record<string, unknown>>;
};

/** The time that a benchmark has left. */
export class TimeBudget {
  readonly #endsAt: number;

  constructor(ms: number) {
    this.#endsAt = performance.now() + ms;
  }

  /** Whether another round of about this many milliseconds still fits. */
  fits(ms: number): boolean {
    return performance.now() + ms < this.#endsAt;
  }
}

/** Time budgets, which leave part of a run's limit for the last round and cleanup. */
const fullMs = 13 * 60_000;
const quickMs = 170_000;
const defaultBasePort = 9401;

/**
 * Runs a benchmark as a command of this process.
 * @param parts the valid values of `--only`
 */
export function runBench(
  name: string,
  bench: (request: BenchOptions, budget: TimeBudget) => Promise<BenchResult>,
  parts: readonly string[] = [],
): void {
  runMain(name, () => run(name, benchOptions(parts), bench));
}

/** Runs `main`, then exits: with `process.exitCode`, 2 after a usage error, or 1 after another. */
export function runMain(name: string, main: () => Promise<void>): void {
  for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const) {
    // Nodes exit when their parent does, and exit handlers remove the directories.
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
  Promise.resolve()
    .then(main)
    .then(
      () => process.exit(),
      (error: unknown) => {
        const isUsage = error instanceof UsageError;
        const text = isUsage ? error.message : ((error as Error).stack ?? error);
        process.stderr.write(`${name}: ${text}\n`);
        process.exit(isUsage ? 2 : 1);
      },
    );
}

/** Reads the command line. Each flag has the type of its default. Exits with 2 if it is invalid. */
export function readFlags<Flags extends object>(defaults: Flags): Flags {
  const types = new Map(Object.entries(defaults).map(([name, value]) => [name, typeof value]));
  const options = Object.fromEntries(
    [...types].map(
      ([name, type]) => [name, { type: type === "boolean" ? type : "string" }] as const,
    ),
  );
  try {
    const parsed = Object.entries(parseArgs({ options }).values).map(([name, value]) => [
      name,
      types.get(name) === "number" ? integerFlag(`--${name}`, `${value}`, 0, 1e9) : value,
    ]);
    return { ...defaults, ...Object.fromEntries(parsed) };
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
    process.exit(2);
  }
}

/** Parses `--only`. Returns undefined for all parts. */
export function chosenParts(only: string, parts: readonly string[]): Set<string> | undefined {
  if (only === "") return undefined;
  const unknown = only.split(",").filter((part) => !parts.includes(part));
  if (unknown.length === 0) return new Set(only.split(","));
  const choices = parts.length === 0 ? "it has no parts" : `parts are ${parts.join(", ")}`;
  throw new UsageError(`--only ${unknown.join(",")}: ${choices}`);
}

async function run(
  name: string,
  request: BenchOptions,
  bench: (request: BenchOptions, budget: TimeBudget) => Promise<BenchResult>,
): Promise<void> {
  const machine = machineInfo();
  const startedAt = performance.now();
  const result = await bench(request, new TimeBudget(request.quick ? quickMs : fullMs));
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  const { versions, text, record } = result;
  const named = Object.entries(versions).map(([what, version]) => `${what} ${version}`);
  const loadAfter = rounded(loadavg()[0] ?? 0);
  const lines = [
    `${name}${request.quick ? " --quick" : ""}: ${named.join(", ")}; ${seconds} s`,
    `${machineText(machine)}, ${loadAfter} after`,
    "",
    text,
    "",
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
  if (!request.json) return;
  const report: { machine: Machine } & Record<string, unknown> = {
    machine,
    loadAfter,
    versions,
    quick: request.quick,
    seconds,
    ...record,
  };
  process.stdout.write(`${JSON.stringify(report)}\n`);
}

const folders = new Set<string>();

/** Removes a directory when the process exits. */
export function removeOnExit(folder: string): void {
  if (folders.size === 0) {
    process.once("exit", () => {
      for (const one of folders) rmSync(one, { recursive: true, force: true });
    });
  }
  folders.add(folder);
}

/** Prints a progress line, separately from the results. */
export function log(text: string): void {
  process.stderr.write(`  ${text}\n`);
}

function benchOptions(parts: readonly string[]): BenchOptions {
  const flags = readFlags({
    quick: false,
    json: false,
    clients: "1000",
    "base-port": defaultBasePort,
    only: "",
    full: false,
    processes: "1",
    idle: "0",
    megabytes: "0",
    items: 0,
    plot: "",
    profile: "",
    runs: "",
  });
  return {
    ...flags,
    clients: integerFlag("--clients", flags.clients, 1, 4000),
    processes: integerFlag("--processes", flags.processes, 1, 16),
    idle: integerFlag("--idle", flags.idle, 0, 50_000),
    megabytes: integerFlag("--megabytes", flags.megabytes, 0, 4000),
    runs: flags.runs === "" ? undefined : integerFlag("--runs", flags.runs, 1, 100),
    basePort: flags["base-port"],
    only: chosenParts(flags.only, parts),
  };
}
