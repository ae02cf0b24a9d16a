// The options of `npm run chaos`. An error names the wrong option and the allowed values.

import { type ParseArgsConfig, parseArgs } from "node:util";
import { faultNames } from "../scenarios/redis-clients/faults.js";
import { type World, worlds } from "../scenarios/registry.js";
import { linkedScenario, protocolScenario, seedsPerCycle } from "../scenarios/scenarios.js";
import { workerScenarioOf } from "../workers/scenarios.js";
import { defaultBasePort, portsOfRuns } from "../world/live/live-ports.js";

/** The seeds of `redis-clients` in the default run: two for each of its faults. */
export const redisClientSeeds: number = 2 * faultNames.length;

/** Printed for `--help` and after a wrong option. */
export const usage = `usage: npm run chaos -- [options]      (npm's -s hides its banner)
Without options: 100 simulated seeds of swarm and ${redisClientSeeds} of redis-clients,
then ${seedsPerCycle} seeds of the live scenario protocols.
  --world sim|live    simulated on a virtual clock, or real processes (default sim)
  --scenario NAME     which workload and faults (default swarm, live: register-insync)
  --list              print the scenarios of the world
  --seeds N           how many seeds to run (default 100; protocols and workers: ${seedsPerCycle})
  --first-seed N      where to begin, any 32-bit integer (default 1)
  --seed N            run this one seed
  --faults A,B        protocols and workers: inject these faults instead of the seed's own
  --minutes M         start no seed or mutant after M minutes; in live scenarios other than
                      protocols and workers, the duration of the faults (default 1)
  --base-port PORT    live: first of ${portsOfRuns} ports of all runs (default ${defaultBasePort})
  --history FILE      write the run's history as JSON lines; of many seeds, that of the first
                      that failed, else of the last
  --report FILE.html  write the same run, the file of --check, or the kill table of --mutants
                      as a page
  --mutants           remove each protocol rule in turn, and expect a check to fail;
                      with --scenario, only the rules that this scenario tests
  --part K/N          with --mutants: run only part K of N equal parts of the catalogue
  --results FILE      with --mutants: append results to FILE, and skip the mutants that it
                      lists as killed, so that a run can be resumed
  --mutant NAME       remove one rule and search seeds until a guarantee is violated;
                      NAME is a mutant's or a marker's (⚑ NAME)
  --rules SECTION     list the rules of a protocol section, such as 6.10, with their mutants
  --plan FILE.json    run a plan, as the shrinker prints it
  --check FILE        check a history file, which may come from another tool
  --trace             print every event of the run (one seed)
  --verbose           also print unevaluated guarantees, coverage counters and the longest outage
                      per fault; protocols: the histories of expected failures
  --json              print one JSON object and nothing else
`;

export type Task = "run" | "mutants" | "mutant" | "rules" | "check" | "plan" | "list" | "help";

export type Options = {
  readonly task: Task;
  readonly world: World;
  /** No option selects a run, so `redis-clients` and the protocol scenario follow the swarm. */
  readonly bothWorlds: boolean;
  /** The names given to `--faults`. */
  readonly faults: readonly string[] | undefined;
  /** `undefined`: the world's default. */
  readonly scenario: string | undefined;
  readonly firstSeed: number;
  /** Infinite if only `--minutes` limits the run. */
  readonly seeds: number;
  readonly minutes: number | undefined;
  readonly basePort: number;
  readonly history: string | undefined;
  readonly report: string | undefined;
  /** The name of a mutant or marker; empty if none was given. */
  readonly mutant: string;
  /** The protocol section of `--rules`. */
  readonly section: string;
  /** The part of the mutant catalogue to run; `index` counts from 1. */
  readonly part: { readonly index: number; readonly count: number };
  readonly results: string | undefined;
  /** The file of `--check` or `--plan`. */
  readonly file: string;
  readonly trace: boolean;
  readonly verbose: boolean;
  readonly json: boolean;
};

/** The message names the wrong option and the allowed values. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

const config = {
  world: { type: "string" },
  scenario: { type: "string" },
  faults: { type: "string" },
  list: { type: "boolean", default: false },
  seeds: { type: "string" },
  "first-seed": { type: "string" },
  seed: { type: "string" },
  minutes: { type: "string" },
  "base-port": { type: "string" },
  history: { type: "string" },
  report: { type: "string" },
  mutants: { type: "boolean", default: false },
  mutant: { type: "string" },
  rules: { type: "string" },
  part: { type: "string" },
  results: { type: "string" },
  plan: { type: "string" },
  check: { type: "string" },
  trace: { type: "boolean", default: false },
  verbose: { type: "boolean", default: false },
  json: { type: "boolean", default: false },
  help: { type: "boolean", default: false },
} as const satisfies ParseArgsConfig["options"];

/** @throws {UsageError} when an option is invalid */
export function readOptions(args: readonly string[]): Options {
  const values = parse(args);
  const { history, report, trace, json, scenario } = values;
  const isLinked = values.world === "live" && scenario === linkedScenario.name;
  const hasRounds =
    isLinked || scenario === protocolScenario.name || workerScenarioOf(scenario) !== undefined;
  const bothWorlds = Object.entries(values).every(
    ([name, value]) => !isGiven(value) || ["json", "verbose", "base-port"].includes(name),
  );
  const { world: worldName = hasRounds ? "live" : "sim" } = values;
  const world = worlds.find((name) => name === worldName);
  if (world === undefined) throw invalidOption("world", worlds.join(" or "), worldName);
  for (const [first, second] of conflicts) {
    const both = isGiven(values[first]) && isGiven(values[second]);
    if (both) throw new UsageError(`--${first} and --${second} exclude each other`);
  }
  const single = values.seed !== undefined;
  const firstSeed = seedOf(single ? "seed" : "first-seed", values.seed ?? values["first-seed"]);
  const minutes = values.minutes === undefined ? undefined : minutesOf(values.minutes);
  const defaultSeeds = hasRounds ? seedsPerCycle : 100;
  const unbounded = minutes === undefined ? defaultSeeds : Number.POSITIVE_INFINITY;
  const requested = values.seeds === undefined ? unbounded : countOf(values.seeds);
  const seeds = single || values.plan !== undefined ? 1 : requested;
  if (trace && seeds !== 1 && values.mutant === undefined)
    throw new UsageError("--trace needs one seed: --seed N");
  const many = values.seeds !== undefined && requested > 1 && !hasRounds;
  if (values.faults !== undefined && !hasRounds) {
    throw new UsageError("--faults needs --scenario protocols, or that of a worker");
  }
  if (!values.mutants && (values.part ?? values.results) !== undefined) {
    throw new UsageError("--part and --results need --mutants");
  }
  if (hasRounds && (history !== undefined || report !== undefined)) {
    throw new UsageError(`--history and --report show registers, which ${scenario} does not use`);
  }
  if (world === "live" && (many || values.plan !== undefined)) {
    throw new UsageError("--seeds and --plan need --world sim; a live run has one seed");
  }
  if (world === "live" && values.mutant !== undefined) {
    throw new UsageError("--mutant needs --world sim");
  }
  if (world === "sim" && !bothWorlds && values["base-port"] !== undefined) {
    throw new UsageError("--base-port needs --world live; the simulator opens no port");
  }
  if (report !== undefined && !/\.html?$/.test(report))
    throw invalidOption("report", "a .html file", report);
  return {
    task: taskOf(values),
    world,
    bothWorlds,
    faults: values.faults?.split(","),
    scenario,
    firstSeed,
    seeds,
    minutes,
    basePort: portOf(values["base-port"]),
    history,
    report,
    mutant: values.mutant ?? "",
    section: values.rules ?? "",
    part: partOf(values.part),
    results: values.results,
    file: values.check ?? values.plan ?? "",
    trace,
    json,
    verbose: values.verbose,
  };
}

type Values = ReturnType<typeof parseArgs<{ options: typeof config }>>["values"];

/** Pairs of options that contradict each other. */
const conflicts: readonly (readonly [keyof Values, keyof Values])[] = [
  ["seed", "seeds"],
  ["seed", "first-seed"],
  ["mutants", "check"],
  ["mutants", "plan"],
  ["check", "plan"],
  ["plan", "seed"],
  ["plan", "seeds"],
  ["plan", "scenario"],
  ["mutants", "history"],
  ["mutant", "mutants"],
  ["mutant", "check"],
  ["mutant", "plan"],
];

function isGiven(value: string | boolean | undefined): boolean {
  return value !== undefined && value !== false;
}

function parse(args: readonly string[]): Values {
  try {
    return parseArgs({ options: config, args: joinNegatives(args), strict: true }).values;
  } catch (error) {
    const [reason] = (error instanceof Error ? error.message : String(error)).split(". ");
    const allowed = Object.keys(config).map((name) => `--${name}`);
    throw new UsageError(`${reason}; allowed are ${allowed.join(" ")}`);
  }
}

/** Turns `--first-seed -5` into `--first-seed=-5`, as the parser expects for negative numbers. */
function joinNegatives(args: readonly string[]): string[] {
  const joined: string[] = [];
  for (const arg of args) {
    const before = joined.at(-1);
    const isValue = /^-\d/.test(arg) && before !== undefined && /^--[a-z-]+$/.test(before);
    if (isValue) joined[joined.length - 1] = `${before}=${arg}`;
    else joined.push(arg);
  }
  return joined;
}

function taskOf({ mutants, mutant, rules, check, plan, list, help }: Values): Task {
  if (help) return "help";
  if (list) return "list";
  if (rules !== undefined) return "rules";
  if (mutants) return "mutants";
  if (mutant !== undefined) return "mutant";
  if (check !== undefined) return "check";
  return plan === undefined ? "run" : "plan";
}

const seedMin = -(2 ** 31);
const seedMax = 2 ** 32 - 1;

function seedOf(option: string, text = "1"): number {
  const seed = /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (seed >= seedMin && seed <= seedMax) return seed;
  throw invalidOption(option, `a 32-bit integer, ${seedMin} to ${seedMax}`, text);
}

function countOf(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : 0;
  if (count >= 1 && Number.isSafeInteger(count)) return count;
  throw invalidOption("seeds", "a whole number of at least 1", text);
}

function minutesOf(text: string): number {
  const minutes = /^\d*\.?\d+$/.test(text) ? Number(text) : 0;
  if (minutes > 0) return minutes;
  throw invalidOption("minutes", "a number above 0", text);
}

function partOf(text = "1/1"): Options["part"] {
  const [index = 0, count = 0] = /^\d{1,6}\/\d{1,6}$/.test(text) ? text.split("/").map(Number) : [];
  if (index >= 1 && index <= count) return { index, count };
  throw invalidOption("part", "K/N with K from 1 to N, such as 2/4", text);
}

const basePortMax = 65_536 - portsOfRuns;

function portOf(text = String(defaultBasePort)): number {
  const port = /^\d+$/.test(text) ? Number(text) : 0;
  if (port >= 1024 && port <= basePortMax) return port;
  throw invalidOption("base-port", `a port, 1024 to ${basePortMax}`, text);
}

function invalidOption(option: string, allowed: string, given: string): UsageError {
  return new UsageError(`--${option} must be ${allowed}, not ${JSON.stringify(given)}`);
}

/** `count` consecutive seeds from `first`, wrapping around at 32 bits. */
export function* seedsFrom(first: number, count: number): Generator<number> {
  for (let i = 0; i < count; i++) yield first + i > seedMax ? (first + i) % 2 ** 32 : first + i;
}
