// The frame of a benchmark command: its flags, where progress goes, how long it may take, the order
// of table and JSON on stdout, and its end on a signal.

import { rmSync } from "node:fs";
import { loadavg } from "node:os";
import { parseArgs } from "node:util";
import { wholeNumberFlag } from "../../src/server/config/flags.js";
import { type Machine, machineFacts, machineText } from "./machine.js";
import { rounded } from "./samples.js";

/** The options of the command line. */
export type BenchWish = {
  readonly quick: boolean;
  readonly json: boolean;
  /** The first of some 200 ports that the benchmark may use on loopback. */
  readonly basePort: number;
  /** The parts to run; undefined = all. */
  readonly only: ReadonlySet<string> | undefined;
  /** bench:sdk only: measure what TLS costs, and nothing else. */
  readonly tls: boolean;
  /** bench:sdk only: measure `holdfast --processes` with so many; 1 = the usual benchmark. */
  readonly processes: number;
  /** bench:mix only: measure what so many idle connections cost, and nothing else. */
  readonly idle: number;
  /** bench:reshard only: the megabytes of values that move; 0 = by the length of the run. */
  readonly megabytes: number;
};

/** The result of a benchmark: text for people and one object for programs. */
export type BenchResult = {
  readonly versions: Readonly<Record<string, string>>;
  readonly text: string;
  readonly record: Readonly<Record<string, unknown>>;
};

/** How a benchmark spends its time. */
export class TimeBudget {
  readonly #endsAt: number;

  constructor(ms: number) {
    this.#endsAt = performance.now() + ms;
  }

  /** Whether another round of about so many milliseconds still fits. */
  fits(ms: number): boolean {
    return performance.now() + ms < this.#endsAt;
  }
}

/** Milliseconds that a run may use: a part of its limit is left for the last round and the end. */
const fullMs = 13 * 60_000;
const quickMs = 170_000;
const defaultBasePort = 9401;

/**
 * Runs a benchmark as a command of this process.
 * @param parts what `--only` may name
 */
export function runBench(
  name: string,
  bench: (wish: BenchWish, budget: TimeBudget) => Promise<BenchResult>,
  parts: readonly string[] = [],
): void {
  const wish = wishOrExit(name, parts);
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    // The nodes notice that their parent is gone; directories are removed on the way out.
    process.once(signal, () => process.exit(signal === "SIGINT" ? 130 : 143));
  }
  run(name, wish, bench).then(
    () => process.exit(0),
    (error: unknown) => {
      process.stderr.write(`${name}: ${error instanceof Error ? error.stack : String(error)}\n`);
      process.exit(1);
    },
  );
}

async function run(
  name: string,
  wish: BenchWish,
  bench: (wish: BenchWish, budget: TimeBudget) => Promise<BenchResult>,
): Promise<void> {
  const machine = machineFacts();
  const startedAt = performance.now();
  const result = await bench(wish, new TimeBudget(wish.quick ? quickMs : fullMs));
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  const { versions, text, record } = result;
  const named = Object.entries(versions).map(([what, version]) => `${what} ${version}`);
  const loadAfter = rounded(loadavg()[0] ?? 0);
  const lines = [
    `${name}${wish.quick ? " --quick" : ""}: ${named.join(", ")}; ${seconds} s`,
    `${machineText(machine)}, ${loadAfter} after`,
    "",
    text,
    "",
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
  if (!wish.json) return;
  const whole: { machine: Machine } & Record<string, unknown> = {
    machine,
    loadAfter,
    versions,
    quick: wish.quick,
    seconds,
    ...record,
  };
  process.stdout.write(`${JSON.stringify(whole)}\n`);
}

const folders = new Set<string>();

/** Removes a directory when the process ends, however it ends. */
export function removeOnExit(folder: string): void {
  if (folders.size === 0) {
    process.once("exit", () => {
      for (const one of folders) rmSync(one, { recursive: true, force: true });
    });
  }
  folders.add(folder);
}

/** One line about what goes on, beside the results. */
export function say(text: string): void {
  process.stderr.write(`  ${text}\n`);
}

/** Reads the command line; ends the process and says why if it is wrong. */
function wishOrExit(name: string, parts: readonly string[]): BenchWish {
  try {
    const wish = wishOf(process.argv.slice(2));
    const unknown = [...(wish.only ?? [])].filter((part) => !parts.includes(part));
    if (unknown.length === 0) return wish;
    const choices = parts.length === 0 ? "it has no parts" : `parts are ${parts.join(", ")}`;
    throw new Error(`--only ${unknown.join(",")}: ${choices}`);
  } catch (error) {
    process.stderr.write(`${name}: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(2);
  }
}

function wishOf(words: readonly string[]): BenchWish {
  const { values } = parseArgs({
    args: [...words],
    options: {
      quick: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
      "base-port": { type: "string", default: String(defaultBasePort) },
      only: { type: "string" },
      tls: { type: "boolean", default: false },
      processes: { type: "string", default: "1" },
      idle: { type: "string", default: "0" },
      megabytes: { type: "string", default: "0" },
    },
  });
  const processes = wholeNumberFlag("--processes", values.processes, 1, 16);
  return {
    processes,
    idle: wholeNumberFlag("--idle", values.idle, 0, 50_000),
    megabytes: wholeNumberFlag("--megabytes", values.megabytes, 0, 4000),
    quick: values.quick,
    json: values.json,
    tls: values.tls,
    basePort: Number(values["base-port"]),
    only: values.only === undefined ? undefined : new Set(values.only.split(",")),
  };
}
