// `cachectl export rdb`: writes the items of a cluster or of a data directory to an RDB file.

import type { Command } from "commander";
import { slotCount } from "../../src/model/slot.js";
import type { ExportReport, RdbExport } from "../../src/workers/exporter/rdb-export.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes, UsageError } from "../exit-code.js";
import { bytesText, countText, table } from "../output/table.js";
import { argument, type Call, choiceOption, type RegisterVerb } from "../verb.js";

type Options = {
  readonly fromData?: readonly string[];
  readonly dialect?: "redis" | "valkey";
  readonly legacyStreams?: boolean;
  readonly allowIncomplete?: boolean;
};

export function addExportRdb(parent: Command, register: RegisterVerb): void {
  const rdb = parent
    .command("rdb")
    .description("write items to an RDB file; repeat --namespace to choose some (default: all)")
    .argument("<file>", "output file, or - for stdout")
    .option(
      "--from-data <dir>",
      "read a stopped node's directory, or data that was set aside; repeat for each node",
      (directory: string, earlier: readonly string[] = []) => [...earlier, directory],
    )
    .option("--allow-incomplete", "accept missing slots and namespaces, and damaged data")
    .option("--legacy-streams", "encode streams for servers such as Redis 7.2 and Valkey 9.0")
    .option(
      "--dialect <server>",
      "encoding of hash field TTLs: redis (default) or valkey",
      choiceOption(["redis", "valkey"]),
    );
  register<Options>(rdb, exportRdb, { namespace: true });
}

async function exportRdb(context: Context, call: Call<Options>): Promise<ExitCode> {
  const { options } = call;
  const file = argument(call, 0);
  if (file === "") throw new UsageError("the export needs the path of a file");
  const stream = file === "-" ? context.binaryOutput() : undefined;
  // The other commands should not have to load the cache engine.
  const exporter = await import("../../src/workers/exporter/rdb-export.js");
  const interruption = new AbortController();
  using progress = context.progress({ what: "exporting slots", total: slotCount });
  using target = new exporter.RdbExport(stream ?? file, {
    namespaces: context.options.namespaces,
    dialect: options.dialect === "valkey" ? "Valkey" : "Redis",
    legacyStreams: options.legacyStreams,
    signal: interruption.signal,
    drained: context.terminal.drained,
    onProgress: (slots, keys) => progress.update(Math.floor(slots), `${keys} keys`),
  });
  const work = exportItems(context, target, options).then(() => target.finish());
  const report = await context
    .stoppable(() => interruption.abort(), work)
    .catch((error: unknown) => {
      if (!interruption.signal.aborted) throw error;
    });
  progress[Symbol.dispose]();
  if (report === undefined) {
    const outcome = stream ? "the output is incomplete" : `${file} was not written`;
    context.note(`cachectl: interrupted; ${outcome}`);
    return exitCodes.failed;
  }
  const name = stream ? "to standard output" : file;
  const code = context.emit({ file, ...report }, () => reportText(name, report));
  if (options.allowIncomplete || report.gaps.length === 0) return code;
  for (const gap of report.gaps)
    context.note(`cachectl: the export lacks ${gap}, or pass --allow-incomplete`);
  return exitCodes.failed;
}

async function exportItems(context: Context, target: RdbExport, options: Options): Promise<void> {
  if (options.fromData === undefined) {
    const { exportCluster } = await import("../../src/workers/exporter/from-cluster.js");
    return exportCluster(await context.connected(), target);
  }
  const { DataExport } = await import("../../src/workers/exporter/from-data.js");
  return new DataExport(options.fromData, target, options.allowIncomplete === true).run();
}

function reportText(file: string, { namespaces, bytes, warnings }: ExportReport): string {
  const rows = namespaces
    .toSorted((a, b) => a.database - b.database)
    .map(({ database, name, keys }) => [database, name, keys]);
  const notices = namespaces.flatMap(({ name, locks, damagedKeys, unflushed }) => [
    ...(unflushed > 0 ? [`${name}: includes ${countText(unflushed, "unflushed change")}`] : []),
    ...(locks > 0 ? [`${name}: left out ${locks} locks and rate limits`] : []),
    ...damagedKeys.map((key) => `${name}: left out the damaged collection ${key}`),
  ]);
  return [
    `wrote ${file} (${bytesText(bytes)})`,
    table([{ head: "DB" }, { head: "NAMESPACE" }, { head: "KEYS", align: "right" }], rows),
    ...notices,
    ...warnings.map((warning) => `warning: ${warning}`),
  ].join("\n");
}
