// The near cache part of the sdk benchmark: compares its hits with lru-cache's get.

import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, log, type TimeBudget } from "../../support/command-line.js";
import { median, rounded } from "../../support/samples.js";
import { Subprocess } from "../../support/subprocess.js";
import type { NearApi, NearLoad, NearSubjectKind } from "./near-subject.js";
import { ResourceStack } from "./process.js";

/** A reader, and the result of each of its runs. */
export type NearRow = {
  readonly kind: NearSubjectKind;
  readonly awaited: boolean;
  readonly runs: number[];
};

/** Measures both in turn; the first round warms up and does not count. */
export async function measureNear(
  options: BenchOptions,
  { runs, ms }: { readonly runs: number; readonly ms: number },
  budget: TimeBudget,
): Promise<NearRow[]> {
  log("near: hits beside lru-cache");
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort: options.basePort });
  // A full run outlasts the default near cache TTL of a minute, after which values would be read
  // from the node again.
  const { admin } = cluster.client;
  const { index } = await admin.setNamespace("default", { near_max_ttl_ms: "1h" });
  await admin.waitEffective("default", index);
  await using subjects = new ResourceStack();
  const rows: [Subprocess<NearApi>, NearRow][] = [];
  for (const kind of ["near", "lru-cache"] as const) {
    const program = "test/bench/sdk/near-subject.ts";
    const subject = await Subprocess.start<NearApi>(program, {
      args: [kind, cluster.addresses[0] ?? ""],
    });
    subjects.use(subject);
    for (const awaited of [false, true]) rows.push([subject, { kind, awaited, runs: [] }]);
  }
  for (let round = 0; round <= runs; round++) {
    if (!budget.fits(ms * rows.length)) break;
    for (const [subject, { awaited, runs: results }] of rows) {
      const load: NearLoad = { ms, awaited };
      const { opsPerSecond } = await subject.call("run", load);
      if (round > 0) results.push(opsPerSecond);
    }
  }
  return rows.map(([, row]) => row);
}

/** Near cache throughput relative to lru-cache; null if not measured. */
export function nearRatio(rows: readonly NearRow[], awaited: boolean): number | null {
  const of = (kind: NearSubjectKind): number =>
    median(rows.find((row) => row.kind === kind && row.awaited === awaited)?.runs ?? []);
  const ratio = of("near") / of("lru-cache");
  return Number.isNaN(ratio) ? null : rounded(ratio);
}
