// `npm run bench -- failures`: the same pauses, cuts and crashes on Holdfast and Redis Cluster.
// `--only` names faults, systems or both, and `--runs` is the number of runs of each pair. Needs
// Linux, root, `ip`, `nft`, util-linux and Redis 7 or later.

import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { table } from "../../../cli/output/table.js";
import { UsageError } from "../../../src/server/config/flags.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  removeOnExit,
  runBench,
} from "../../support/command-line.js";
import { firstLineOf, holdfastVersion } from "../../support/machine.js";
import { newestRedis } from "../../support/redis-server.js";
import { median } from "../../support/samples.js";
import { Subprocess } from "../../support/subprocess.js";
import { type FaultName, faults } from "./faults.js";
import type { TrialPlan, TrialProgram, TrialResult } from "./trial.js";

const faultNames = Object.keys(faults) as FaultName[];
const systemNames = ["holdfast", "redis"] as const;
type SystemName = (typeof systemNames)[number];

/** The medians of one fault on one system. Stale reads are summed, so that none is hidden. */
type Row = Pick<TrialResult, "keptPercent" | "staleReads" | "errorSeconds" | "failedRequests"> & {
  readonly fault: FaultName;
  readonly system: SystemName;
  readonly runs: readonly TrialResult[];
};

/** The required programs, and their Debian packages. */
const tools = {
  ip: "iproute2",
  nft: "nftables",
  unshare: "util-linux",
  nsenter: "util-linux",
  setpriv: "util-linux",
};

async function bench({ only, quick, runs }: BenchOptions): Promise<BenchResult> {
  const systems = chosen(systemNames, only);
  const redis = systems.includes("redis") ? newestRedis() : undefined;
  checkRequirements(systems.includes("redis") && (redis?.major ?? 0) < 7);
  const runCount = runs ?? (quick ? 1 : 3);
  const defaultFaults: readonly FaultName[] = quick ? ["kill", "pause-then-kill"] : faultNames;
  const rows: Row[] = [];
  for (const fault of chosen(faultNames, only, defaultFaults)) {
    const results = new Map(systems.map((system) => [system, [] as TrialResult[]]));
    for (let run = 1; run <= runCount; run++) {
      for (const [system, own] of results) {
        const result = await trial(fault, system === "redis" ? redis?.program : undefined);
        const { keptPercent, staleReads, errorSeconds } = result;
        const figures = `${keptPercent}% kept, ${staleReads} stale, ${errorSeconds} s with errors`;
        log(`${fault}, ${system}, run ${run} of ${runCount}: ${figures}`);
        own.push(result);
      }
    }
    for (const [system, own] of results) rows.push(rowOf(fault, system, own));
  }
  return {
    versions: { holdfast: holdfastVersion(), ...(redis && { peer: redis.name }) },
    text: `Medians of ${runCount} runs; stale reads are their total\n${tableOf(rows)}`,
    record: { runs: runCount, results: rows },
  };
}

/** The names that `--only` lists, or `otherwise` if it lists none of them. */
function chosen<Name extends string>(
  names: readonly Name[],
  only: ReadonlySet<string> | undefined,
  otherwise: readonly Name[] = names,
): readonly Name[] {
  const listed = names.filter((name) => only?.has(name));
  return listed.length > 0 ? listed : otherwise;
}

/** @throws {UsageError} with everything that is missing */
function checkRequirements(lacksRedis: boolean): void {
  const missing = Object.entries(tools)
    .filter(([program]) => firstLineOf(program, ["-V"]) === undefined)
    .map(([program, from]) => `${program} in PATH (package ${from})`);
  if (missing.length === 0 && firstLineOf("unshare", ["--net", "true"]) === undefined) {
    missing.push("root, to create network namespaces");
  }
  if (lacksRedis) missing.push("redis-server 7 or later in PATH (or pass --only holdfast)");
  if (missing.length > 0) throw new UsageError(`this benchmark needs ${missing.join("; ")}`);
}

async function trial(
  fault: FaultName,
  redisProgram: TrialPlan["redisProgram"],
): Promise<TrialResult> {
  await using program = await Subprocess.start<TrialProgram>("test/bench/failures/trial.ts", {
    launcher: ["unshare", "--net"],
  });
  // Registered after the subprocess, so that an exit ends the servers before removing their files.
  const folder = mkdtempSync(join(tmpdir(), "holdfast-failures-"));
  removeOnExit(folder);
  return await program.call("measure", { fault, redisProgram, folder });
}

function rowOf(fault: FaultName, system: SystemName, runs: readonly TrialResult[]): Row {
  return {
    fault,
    system,
    keptPercent: median(runs.map(({ keptPercent }) => keptPercent)),
    staleReads: runs.reduce((sum, { staleReads }) => sum + staleReads, 0),
    errorSeconds: median(runs.map(({ errorSeconds }) => errorSeconds)),
    failedRequests: median(runs.map(({ failedRequests }) => failedRequests)),
    runs,
  };
}

function tableOf(rows: readonly Row[]): string {
  const figures = ["KEPT %", "STALE READS", "SECONDS WITH ERRORS", "FAILED REQUESTS"];
  const columns = [
    { head: "FAULT" },
    { head: "SYSTEM" },
    ...figures.map((head) => ({ head, align: "right" as const })),
    { head: "NOTES" },
  ];
  const cells = rows.map((row) => [
    row.fault,
    row.system,
    row.keptPercent,
    row.staleReads,
    row.errorSeconds,
    row.failedRequests,
    notesOf(row).join("; "),
  ]);
  return table(columns, cells);
}

function notesOf({ runs }: Row): string[] {
  const counts = {
    "did not recover": runs.filter(({ hasRecovered }) => !hasRecovered).length,
    "lease extended": runs.filter(({ wasLeaseExtended }) => wasLeaseExtended).length,
  };
  return Object.entries(counts).flatMap(([note, count]) =>
    count === 0 ? [] : `${note} in ${count} of ${runs.length}`,
  );
}

runBench("bench failures", bench, [...faultNames, ...systemNames]);
