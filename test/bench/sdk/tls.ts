// `npm run bench -- sdk --tls`: compares reads from a node with TLS and credentials and from one
// without. They are measured alternately, each with its own client process.

import { table } from "../../../cli/output/table.js";
import { ProcessCluster } from "../../support/cluster.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion, processCpuUs } from "../../support/machine.js";
import { median, rounded } from "../../support/samples.js";
import { ResourceStack, type SubjectProcess, startSubject } from "./process.js";
import type { Load } from "./subject.js";

/** TLS may cost at most a quarter of the get throughput with 512 in flight. */
const target = 0.75;
const depths = [1, 64, 512] as const;
/** The port offset of the TLS cluster. */
const secureOffset = 20;
const warmUpMs = 2000;
/** Long enough not to expire on a busy machine. It does not affect read performance. */
const leaseMs = 10_000;

/** A client and the node that it reads from. */
type Subject = { readonly client: SubjectProcess; readonly pids: readonly number[] };
type Measurement = { readonly ops: number; readonly cpuUs: number };

/** Generates load, and returns the throughput and the CPU time per operation on both sides. */
async function measure({ client, pids }: Subject, load: Load): Promise<Measurement> {
  const before = pids.map((pid) => processCpuUs(pid) ?? 0);
  const { opsPerSecond: ops } = await client.call("run", load);
  const spent = pids.map((pid, at) => (processCpuUs(pid) ?? 0) - (before[at] ?? 0));
  const operations = (ops * load.ms) / 1000;
  return { ops, cpuUs: spent.reduce((sum, one) => sum + one, 0) / operations };
}

export async function benchTls(
  options: BenchOptions,
  { runs, ms }: { readonly runs: number; readonly ms: number },
  budget: TimeBudget,
): Promise<BenchResult> {
  log("gets: one node with TLS, one without");
  await using all = new ResourceStack();
  const start = async (secure: boolean): Promise<Subject> => {
    const basePort = options.basePort + (secure ? secureOffset : 0);
    const cluster = all.use(await ProcessCluster.start({ nodes: 1, basePort, secure, leaseMs }));
    const env = secure ? await cluster.environment() : {};
    const [address = ""] = cluster.addresses;
    const client = all.use(await startSubject("holdfast", address, env));
    return { client, pids: [client.pid, cluster.program("n1").pid ?? 0] };
  };
  const [plain, secure] = [await start(false), await start(true)];
  const rows = depths.map((inFlight) => {
    return { inFlight, plain: [] as Measurement[], secure: [] as Measurement[] };
  });
  for (let round = 0; round <= runs && budget.fits(2 * ms * rows.length); round++) {
    for (const { inFlight, ...row } of rows) {
      const load: Load = { operation: "get", inFlight, ms: round === 0 ? warmUpMs : ms };
      // Alternate the order to avoid bias.
      const order = round % 2 === 0 ? [plain, secure] : [secure, plain];
      for (const one of order) {
        const measurement = await measure(one, load);
        if (round > 0) (one === plain ? row.plain : row.secure).push(measurement);
      }
    }
  }
  if (rows.some((row) => row.secure.length === 0)) {
    const versions = { holdfast: holdfastVersion() };
    return { versions, text: "not measured: no round had time", record: { target, rows } };
  }
  const ratios = rows.map((row) => {
    return rounded(median(row.secure.map(({ ops }, at) => ops / (row.plain[at]?.ops ?? 0))));
  });
  const opsOf = (measurements: readonly Measurement[]): number =>
    Math.round(median(measurements.map((one) => one.ops)));
  const cpuOf = (measurements: readonly Measurement[]): string =>
    median(measurements.map((one) => one.cpuUs)).toFixed(1);
  const right = (head: string) => ({ head, align: "right" as const });
  const text = table(
    ["IN FLIGHT", "GETS/S", "WITH TLS", "RATIO", "CPU µs/GET", "WITH TLS", "RUNS"].map(right),
    rows.map((row, at) => [
      row.inFlight,
      opsOf(row.plain),
      opsOf(row.secure),
      ratios[at] ?? 0,
      cpuOf(row.plain),
      cpuOf(row.secure),
      row.secure.length,
    ]),
  );
  const met = (ratios.at(-1) ?? 0) >= target ? "met" : "NOT met";
  return {
    versions: { holdfast: holdfastVersion() },
    text: `${text}\n\nat 512 in flight ≥ ${target}: ${met}`,
    record: { target, rows },
  };
}
