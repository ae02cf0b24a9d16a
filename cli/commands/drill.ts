// `cachectl drill`: runs a checked workload in a scratch namespace while the operator breaks the
// cluster, and reports whether the guarantees held.

import { existsSync } from "node:fs";
import { open, rm, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import type { Command } from "commander";
import { historyText } from "../../src/drill/history/history-file.js";
import { eventsPathOf, eventsText } from "../../src/drill/history/run-events.js";
import { drillKeys } from "../../src/drill/keys.js";
import {
  type DrillRecord,
  type DrillResult,
  drillResult,
  runEventsOf,
} from "../../src/drill/report/drill-result.js";
import {
  drillPage,
  drillVerdict,
  relianceText,
  summaryRows,
  timelineRows,
} from "../../src/drill/report/drill-summary.js";
import { type DrillPlan, runDrill } from "../../src/drill/run-drill.js";
import { defaultNamespaceName } from "../../src/model/namespace-config.js";
import { CacheClient, CacheError } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes, UsageError } from "../exit-code.js";
import { bytesFor, scratchTarget } from "../load/load-target.js";
import { countText, durationText, propertyTable } from "../output/table.js";
import { OutputError } from "../terminal.js";
import { durationOption, integerOption, type RegisterVerb } from "../verb.js";

type Flags = {
  readonly duration?: number;
  readonly rate: number;
  readonly like?: string;
  readonly report?: string;
  readonly history?: string;
};

type Drill = { readonly record: DrillRecord; readonly isLeft: boolean };

const defaultDurationMs = 120_000;
const durationMsMax = 86_400_000;
const clientCount = 4;
const valueBytes = 32;
const exitCodeOfVerdict = {
  passed: exitCodes.ok,
  failed: exitCodes.failed,
  inconclusive: exitCodes.indeterminate,
} as const;

export function addDrill(program: Command, register: RegisterVerb): void {
  const drill = program
    .command("drill")
    .description(
      "check the guarantees in a scratch namespace while you kill, pause or upgrade nodes",
    )
    .option("--duration <duration>", "how long the workload runs (default 2m)", durationOption)
    .option("--rate <n>", "operations per second, at most", integerOption(10, 10_000), 500)
    .option("--like <namespace>", "copy its consistency and eviction policy (default `default`)")
    .option("--report <file>", "write an HTML report with a timeline")
    .option("--history <file>", "write every operation as JSON lines");
  register<Flags>(
    drill,
    async (context, { options }): Promise<ExitCode> => {
      if ((options.duration ?? 0) > durationMsMax) {
        throw new UsageError("--duration must be at most 24h");
      }
      await checkFiles(options);
      await context.connected();
      const stop = new AbortController();
      const work = runInScratch(context, options, stop.signal).catch(explainDenial);
      const { record, isLeft } = await context.stoppable(() => stop.abort(), work);
      const result = drillResult(record);
      const isSaved = await saveFiles(context, options, record, result);
      const leftNamespace = isLeft ? record.namespace : null;
      const output = { ...result, interrupted: context.isInterrupted, leftNamespace };
      context.emit(output, () => resultText(context, result));
      const isUnsaved = !isSaved && result.verdict === "passed";
      return isUnsaved ? exitCodes.indeterminate : exitCodeOfVerdict[result.verdict];
    },
    { failureCode: exitCodes.indeterminate },
  );
}

async function runInScratch(context: Context, flags: Flags, signal: AbortSignal): Promise<Drill> {
  const { admin, map } = context.client;
  // A user who may not read the history must learn that before anything is created.
  await admin.history(1);
  const { config: model } = await admin.namespace(flags.like ?? defaultNamespaceName);
  const keys = drillKeys(map);
  const bytes = bytesFor(keys.length, valueBytes);
  // Items that become stale in an outage could not be told from lost ones.
  const settings = { min_in_sync: String(model.minInSync), trusted_outage: "none" };
  const sizes = { neededBytes: bytes, wantedBytes: bytes };
  const target = await scratchTarget(context, { verb: "drill", model, settings, ...sizes });
  let record: DrillRecord;
  try {
    const plan = { namespace: target.name, keys, rate: flags.rate, signal };
    record = await runWithProgress(context, plan, flags.duration ?? defaultDurationMs);
  } finally {
    await target[Symbol.asyncDispose]();
  }
  return { record, isLeft: target.isLeft };
}

async function runWithProgress(
  context: Context,
  plan: Pick<DrillPlan, "namespace" | "keys" | "rate" | "signal">,
  durationMs: number,
): Promise<DrillRecord> {
  const newClient = (): CacheClient =>
    new CacheClient({ ...context.clientOptions, clientId: "cachectl-drill", hotKeys: false });
  const clients = [newClient(), ...Array.from({ length: clientCount - 1 }, newClient)] as const;
  try {
    await Promise.all(clients.map((client) => client.start()));
    context.note(`cachectl: running for ${durationText(durationMs)}; inject your faults now`);
    using progress = context.progress({ what: "drill", total: durationMs });
    return await runDrill({
      ...plan,
      clients,
      durationMs,
      waitMs: context.waitMs,
      onProgress: ({ phase, elapsedMs, operations, errors }) => {
        const counts = `${countText(operations, "operation")}, ${countText(errors, "error")}`;
        progress.update(elapsedMs, `${phase}: ${counts}`);
      },
    });
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

/** The cluster names only the first role that is missing. */
function explainDenial(error: unknown): never {
  if (!(error instanceof CacheError) || error.code !== "PERMISSION_DENIED") throw error;
  const roles = "a drill needs the roles operator on * and writer on drill-*";
  throw new CacheError(error.code, `${roles}: ${error.message}`);
}

/** A mistyped path must not cost the operator a whole drill. */
async function checkFiles({ report, history }: Flags): Promise<void> {
  const paths = [report, history, history && eventsPathOf(history)].filter(
    (path) => path !== undefined,
  );
  if (new Set(paths.map((path) => resolve(path))).size < paths.length) {
    throw new UsageError("--report and --history must name different files");
  }
  for (const path of paths) {
    try {
      const isNew = !existsSync(path);
      await (await open(path, "a")).close();
      if (isNew) await rm(path);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new UsageError(`cannot write ${path}: ${code ?? message}`);
    }
  }
}

/** Returns whether all were written. A full disk must not hide the verdict. */
async function saveFiles(
  context: Context,
  { report, history }: Flags,
  record: DrillRecord,
  result: DrillResult,
): Promise<boolean> {
  const files = new Map<string, () => string>();
  if (report !== undefined) files.set(report, () => drillPage(record, result));
  if (history !== undefined) {
    files.set(history, () => historyText(record.history));
    files.set(eventsPathOf(history), () => eventsText(runEventsOf(record)));
  }
  let isSaved = true;
  for (const [path, textOf] of files) {
    try {
      await writeFile(path, textOf());
      context.note(`cachectl: wrote ${path}`);
    } catch (error) {
      context.note(`cachectl: ${new OutputError(error, path).message}`);
      isSaved = false;
    }
  }
  return isSaved;
}

function resultText({ colours, isInterrupted }: Context, result: DrillResult): string {
  const colour = { passed: colours.green, failed: colours.red, inconclusive: colours.yellow };
  const violations = result.violations.map(({ by, message }) => `${by}: ${message.split("\n")[0]}`);
  const omitted = result.violatedKeys - violations.length;
  return [
    propertyTable(timelineRows(result)),
    propertyTable(summaryRows(result)),
    [...violations, ...(omitted > 0 ? [`and ${omitted} more`] : [])].join("\n"),
    [
      relianceText(result),
      ...(isInterrupted ? ["The drill was interrupted."] : []),
      colour[result.verdict](drillVerdict(result)),
    ].join("\n"),
  ]
    .filter((part) => part !== "")
    .join("\n\n");
}
