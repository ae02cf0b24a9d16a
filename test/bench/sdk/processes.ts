// `npm run bench -- sdk --processes N`: get throughput of `holdfast --processes N` and of a single
// node, measured alternately with N applications each. Shows the speedup on a machine with enough
// cores.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../../cli/output/table.js";
import { connect } from "../../../src/sdk/index.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  removeOnExit,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion, repoRoot } from "../../support/machine.js";
import { median, rounded } from "../../support/samples.js";
import { ResourceStack, type SubjectProcess, startSubject } from "./process.js";
import type { Load } from "./subject.js";

const inFlight = 512;
const warmUpMs = 2000;
/** The port offset of the multi-process server. */
const otherOffset = 30;
const readyMsMax = 180_000;

/** The nodes that one `holdfast` runs on this machine, and the applications that read from them. */
class Deployment implements AsyncDisposable {
  readonly applications: SubjectProcess[] = [];
  readonly #program: ChildProcess;

  private constructor(program: ChildProcess) {
    this.#program = program;
  }

  static async start(processes: number, applications: number, port: number): Promise<Deployment> {
    const data = mkdtempSync(join(tmpdir(), "holdfast-processes-"));
    removeOnExit(data);
    const [address, http] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 100}`];
    // Long leases, so that a busy machine does not let them expire.
    const args = ["--id", "n1", "--data", data, "--listen", address, "--http", http];
    const more = ["--memory", "512mb", "--lease-ms", "10000", "--processes", `${processes}`];
    const main = join(repoRoot, "dist/src/server/main.js");
    const program = spawn(process.execPath, [main, ...args, ...more, "--log", join(data, "log")], {
      stdio: ["ignore", "ignore", "inherit"],
    });
    process.once("exit", () => program.kill("SIGKILL"));
    const side = new Deployment(program);
    await untilHealthy(address, processes);
    for (let at = 0; at < applications; at++) {
      side.applications.push(await startSubject("holdfast", address));
    }
    return side;
  }

  /** Operations per second of all applications together. */
  async run(load: Load): Promise<number> {
    const results = await Promise.all(this.applications.map((one) => one.call("run", load)));
    return results.reduce((sum, { opsPerSecond }) => sum + opsPerSecond, 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.applications) await one[Symbol.asyncDispose]();
    const ended = once(this.#program, "exit");
    this.#program.kill("SIGTERM");
    await ended;
  }
}

async function untilHealthy(address: string, processes: number): Promise<void> {
  const client = await connect({ endpoints: [address], timeoutMs: readyMsMax });
  try {
    for (const deadline = performance.now() + readyMsMax; ; await delay(50)) {
      const { nodes, shards } = await client.admin.status();
      const { total, serving, underReplicated } = shards;
      const isHealthy =
        total > 0 && serving === total && (processes === 1 || underReplicated === 0);
      if (isHealthy && nodes.length === processes) return;
      if (performance.now() > deadline) throw new Error(`${processes} nodes are not whole`);
    }
  } finally {
    await client.close();
  }
}

export async function benchProcesses(
  options: BenchOptions,
  { runs, ms }: { readonly runs: number; readonly ms: number },
  budget: TimeBudget,
): Promise<BenchResult> {
  const { processes, basePort } = options;
  log(`gets: ${processes} processes, and one`);
  await using all = new ResourceStack();
  const one = all.use(await Deployment.start(1, processes, basePort));
  const several = all.use(await Deployment.start(processes, processes, basePort + otherOffset));
  const rates = { one: [] as number[], several: [] as number[] };
  for (let round = 0; round <= runs && budget.fits(2 * ms); round++) {
    const load: Load = { operation: "get", inFlight, ms: round === 0 ? warmUpMs : ms };
    // Alternate the order to avoid bias.
    const order = round % 2 === 0 ? (["one", "several"] as const) : (["several", "one"] as const);
    for (const side of order) {
      const ops = await (side === "one" ? one : several).run(load);
      if (round > 0) rates[side].push(ops);
    }
  }
  if (rates.several.length === 0) {
    const versions = { holdfast: holdfastVersion() };
    const record = { processes, ratio: null, ...rates };
    return { versions, text: "not measured: no round had time", record };
  }
  const ratio = rounded(median(rates.several.map((ops, at) => ops / (rates.one[at] ?? 0))));
  const right = (head: string) => ({ head, align: "right" as const });
  const text = table(["PROCESSES", "GETS/S", "RATIO", "RUNS"].map(right), [
    [1, Math.round(median(rates.one)), 1, rates.one.length],
    [processes, Math.round(median(rates.several)), ratio, rates.several.length],
  ]);
  return {
    versions: { holdfast: holdfastVersion() },
    text: `${text}\n\n${processes} applications, each with ${inFlight} gets in flight`,
    record: { processes, ratio, ...rates },
  };
}
