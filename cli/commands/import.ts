// `cachectl import`: migrates keys from Redis or Valkey, either as a one-time copy of a server or
// RDB file, or as a live migration with cutover and rollback.

import { existsSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { type Command, InvalidArgumentError } from "commander";
import { redactUrl } from "../../src/base/redaction.js";
import { importLossProblem, slotsText } from "../../src/model/import-losses.js";
import {
  clusterOf,
  type DatabaseReport,
  durabilityWarning,
  evictionWarnings,
  Importer,
  type ImportOptions,
  type ImportStatus,
  type ImportView,
  importFile,
  importServer,
  listImports,
  slotWarning,
} from "../../src/workers/importer/index.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes, UsageError } from "../exit-code.js";
import type { ProgressBar } from "../output/progress.js";
import { countText, table } from "../output/table.js";
import { argument, type RegisterVerb } from "../verb.js";
import { addImportPhases, warnOfEviction } from "./import-phases.js";
import { openNamespace } from "./namespace-recover.js";

type FromOptions = Pick<ImportOptions, "databases" | "ca" | "cert" | "key"> & {
  readonly follow?: boolean;
  readonly replace?: boolean;
  readonly keepExisting?: boolean;
  readonly includeOrigins?: boolean;
  readonly includeStale?: boolean;
  readonly allowIncomplete?: boolean;
  readonly skipCount?: boolean;
};

const inNamespace = { namespace: true };
/** How often progress output repeats a state in which only the numbers have changed. */
const repeatMs = 10_000;
const examplesMax = 5;

export function addImport(program: Command, register: RegisterVerb): void {
  const group = program
    .command("import")
    .description("migrate keys from Redis or Valkey: `import redis://…`, `import dump.rdb`");
  const from = group
    .command("from", { isDefault: true })
    .description("import from a server or an RDB file (`from` is optional)")
    .argument("<source>", "redis://user:password@host:6379, rediss://…, or a file path")
    .option("--follow", "live migration: keep both sides in sync until `import finish`")
    .option("--databases <numbers>", "e.g. 0,2 (default: from the URL, or all)", databaseList)
    .option("--replace", "overwrite keys that already exist in the cluster")
    .option("--keep-existing", "keep existing keys even where they conflict with an imported queue")
    .option("--include-stale", "restore cached copies even if they are older than trusted_outage")
    .option("--include-origins", "restore namespaces with an origin; this may change the database")
    .option("--allow-incomplete", "accept an AOF base file, and keys evicted during the import")
    .option("--skip-count", "do not compare the scan with the source server's key count")
    .option("--ca <file>", "CA certificate for verifying the source server")
    .option("--cert <file>", "client certificate for the source server (mTLS)")
    .option("--key <file>", "private key for --cert");
  register<FromOptions>(
    from,
    (context, call) => run(context, argument(call, 0), call.options),
    inNamespace,
  );
  const status = group.command("status").description("show the progress of each migration");
  register(status, showStatus, inNamespace);
  addImportPhases(group, register);
}

function databaseList(text: string): readonly number[] {
  if (/^\d{1,4}(?:,\d{1,4})*$/.test(text)) return [...new Set(text.split(",").map(Number))];
  throw new InvalidArgumentError("Expected comma-separated database numbers, such as 0,2.");
}

async function run(context: Context, source: string, flags: FromOptions): Promise<ExitCode> {
  const { follow = false, replace = false, keepExisting = false, ...rest } = flags;
  const isServer = source.includes("://");
  if (follow && !isServer) throw new UsageError("--follow requires a redis:// URL, not a file");
  if (!isServer && redactUrl(source) !== source && !existsSync(source)) {
    throw new UsageError(`"${source}" is neither a file nor a URL such as redis://host:6379`);
  }
  if (keepExisting && (follow || replace)) {
    throw new UsageError(
      `--keep-existing cannot be combined with --${follow ? "follow" : "replace"}`,
    );
  }
  if (isServer && (flags.includeOrigins || flags.includeStale)) {
    throw new UsageError("--include-origins and --include-stale require a file, not a server");
  }
  if (follow && replace) throw new UsageError("--replace cannot be combined with --follow");
  if (follow && flags.allowIncomplete) {
    throw new UsageError("--allow-incomplete cannot be combined with --follow");
  }
  if (flags.skipCount && (follow || !isServer)) {
    throw new UsageError("--skip-count is for a one-time import from a server, or `import switch`");
  }
  const password = context.terminal.env["REDISCLI_AUTH"] || undefined;
  const options = { ...rest, url: source, password, namespace: context.options.namespace };
  const cluster = clusterOf(await context.connected());
  const warning = isServer ? await slotWarning(context.client, options) : undefined;
  if (warning !== undefined) context.note(`warning: ${warning}`);
  if (follow) {
    const importer = await Importer.start(options, { ...cluster, isExplicit: true });
    const warned = warnOfWeakerTargets(context, options, importer.namespaces);
    const [code] = await Promise.all([followUntilEnd(context, importer), warned]);
    return code;
  }
  let progress: ProgressBar | undefined;
  const onBegin = (total: number) => {
    const backgroundWork = "interrupted; keys imported so far remain, and the command can be rerun";
    const update = (done: number): void => {
      progress ??= context.progress({ what: "importing", total, backgroundWork });
      progress.update(Math.min(done, total));
    };
    update(0);
    return update;
  };
  const existing = replace ? "replace" : keepExisting ? "keep" : "check";
  const onWarning = (text: string): void => {
    // The next update starts a new bar below the warning.
    progress?.[Symbol.dispose]();
    progress = undefined;
    context.note(`warning: ${text}`);
  };
  const parts = { ...cluster, existing, onBegin, onWarning } as const;
  const { namespaces } = context.options;
  const work = isServer
    ? importServer(options, parts)
    : importFile(source, { ...options, namespaces }, parts);
  const reports = await work.finally(() => progress?.[Symbol.dispose]());
  context.emit(reports, () => reportText(reports));
  const targets = reports.map(({ namespace }) => namespace);
  if (isServer) await warnOfWeakerTargets(context, options, targets);
  await openRestored(context, reports, flags.allowIncomplete === true);
  if (!flags.allowIncomplete && reports.some(({ missing }) => missing > 0)) {
    context.note("cachectl: imported keys were evicted; use --allow-incomplete to accept that");
    return exitCodes.failed;
  }
  return reports.some(({ skipped }) => skipped > 0) ? exitCodes.failed : exitCodes.ok;
}

/** Opens the namespaces that a recovery has closed, unless their import may have to be repeated. */
async function openRestored(
  context: Context,
  reports: readonly DatabaseReport[],
  allowsMissing: boolean,
): Promise<void> {
  for (const { name, awaitsImport } of await context.client.admin.namespaces()) {
    if (!awaitsImport) continue;
    const own = reports.filter(({ namespace }) => namespace === name);
    const isComplete = own.every(
      ({ skipped, missing }) => skipped === 0 && (allowsMissing || missing === 0),
    );
    if (own.length > 0 && isComplete) {
      await context.change(`opening ${name}`, openNamespace(context, name));
      context.note(`namespace ${name} is restored, and serves requests again`);
    } else {
      const remedy = `import its ${own.length > 0 ? "remaining " : ""}items`;
      const command = `cachectl namespace recover ${name}`;
      context.note(`warning: namespace ${name} stays closed: ${remedy}, or run \`${command}\``);
    }
  }
}

async function warnOfWeakerTargets(
  context: Context,
  source: ImportOptions,
  targets: readonly string[],
): Promise<void> {
  const warnings = [
    ...(await evictionWarnings(context.client, source, targets)),
    await durabilityWarning(context.client, source, targets),
  ];
  for (const warning of warnings) if (warning !== undefined) context.note(`warning: ${warning}`);
}

function reportText(reports: readonly DatabaseReport[]): string {
  if (reports.length === 0) return "there are no keys to import";
  const counts = ["copied", "kept", "expired", "skipped"] as const;
  const heads = counts.map((name) => ({ head: name.toUpperCase(), align: "right" }) as const);
  const rows = reports.map((report) => [
    report.database,
    report.namespace,
    ...counts.map((name) => report[name]),
  ]);
  const notices = reports.flatMap(({ namespace, kept, evicted, missing, skippedKeys }) => [
    ...skippedKeys.map((example) => `${namespace}: skipped ${example}`),
    ...(kept > 0
      ? [`${namespace}: ${countText(kept, "existing key")} kept; --replace overwrites them`]
      : []),
    ...(evicted > 0 ? [`${namespace}: evicted ${evicted} items; increase its max_bytes`] : []),
    ...(missing > 0 ? [`${namespace}: ${missing} source keys are not in the cluster`] : []),
  ]);
  const total = (name: "copied" | "skipped"): number =>
    reports.reduce((sum, report) => sum + report[name], 0);
  const skipped = total("skipped") === 0 ? "" : `, skipped ${total("skipped")}`;
  return [
    `imported ${countText(total("copied"), "key")}${skipped}`,
    table([{ head: "DB" }, { head: "NAMESPACE" }, ...heads], rows),
    ...notices,
    ...reports.flatMap((report) => [...restoreNotices(report)]),
  ].join("\n");
}

function* restoreNotices({ namespace, omitted, unflushed }: DatabaseReport): Iterable<string> {
  if (omitted.origin > 0) {
    yield `${namespace}: omitted ${countText(omitted.origin, "key")}, since it has an origin; ` +
      "--include-origins restores them, which may change the database";
  }
  if (omitted.stale > 0) {
    yield `${namespace}: omitted ${countText(omitted.stale, "key")} older than trusted_outage; ` +
      "--include-stale restores them";
  }
  for (const [noun, keys] of [
    ["set", unflushed.sets],
    ["delete", unflushed.deletes],
  ] as const) {
    if (keys.length === 0) continue;
    const more = keys.length > examplesMax ? ", … (--json lists all)" : "";
    yield `${namespace}: the origin may lack ${countText(keys.length, `unflushed ${noun}`)}: ` +
      `${keys.slice(0, examplesMax).join(", ")}${more}`;
  }
}

/** Reports progress on stderr, until the import is finished or the user interrupts the command. */
async function followUntilEnd(context: Context, importer: Importer): Promise<ExitCode> {
  let hasEnded = false;
  const ended = importer.ended.then(() => {
    hasEnded = true;
  });
  const shown = new Map<string, { readonly text: string; readonly at: number }>();
  const reportProgress = async (): Promise<void> => {
    while (!hasEnded) {
      await Promise.race([ended, delay(500)]);
      const statuses = importer.statuses();
      for (const namespace of hasEnded ? [] : importer.namespaces) {
        const status = statuses.find((report) => report.namespace === namespace);
        const text = status ? statusLines(status).join("\n  ") : `${namespace}: passive`;
        const last = shown.get(namespace) ?? { text: "", at: 0 };
        const isNew = stripVolatile(last.text) !== stripVolatile(text);
        if (!isNew && (last.text === text || performance.now() - last.at < repeatMs)) continue;
        shown.set(namespace, { text, at: performance.now() });
        context.note(text);
      }
    }
  };
  await context.stoppable(() => void importer.close(), reportProgress());
  await importer.close();
  const isFinished = !context.isInterrupted;
  return context.emit({ namespaces: importer.namespaces, isFinished }, () =>
    isFinished
      ? "migration finished"
      : "migration still active: restart the importer; until the cutover, requests fail without it",
  );
}

/** Strips the volatile parts of a status: numbers, and the examples after a colon. */
function stripVolatile(text: string): string {
  return text.replace(/\d+|(?<=\n.*): .*/g, "");
}

function statusLines(status: ImportStatus): string[] {
  const { namespace, source, phase, isComplete, scanned, keys, pending, oldClients } = status;
  const since = status.switchedAt === null ? "" : ` since ${status.switchedAt}`;
  const exception = status.lostSlots ? `, except in ${slotsText(status.lostSlots)}` : "";
  const sync = status.stop ? "" : `, and is kept in sync${exception}`;
  const role = phase === "following" ? "is authoritative" : `is no longer read${since}${sync}`;
  const copy = isComplete
    ? `all ${keys} keys are copied${exception}`
    : `copied ${scanned} of about ${keys} keys`;
  const isReady =
    phase === "following" && isComplete && oldClients?.length === 0 && !status.trouble;
  return [
    `${namespace}: ${source} ${role}`,
    `${copy}; ${pending} changes pending; ${status.relayed} requests forwarded`,
    `${status.different} of ${status.compared} compared keys differed`,
    ...status.differentKeys.map((key) => `differed: ${key}`),
    ...(status.skipped > 0 ? [`${status.skipped} keys cannot be copied`] : []),
    ...status.skippedKeys.map((example) => `skipped ${example}`),
    ...(oldClients?.length ? [`clients still on the source server: ${oldClients.join(", ")}`] : []),
    ...(status.deafness
      ? [`the cutover will recopy all keys because change tracking failed: ${status.deafness}`]
      : []),
    ...sourceNotices(status),
    ...(status.trouble ? [`error: ${status.trouble}`] : []),
    ...(isReady
      ? ["no other client uses the source server: ready for `cachectl import switch`"]
      : []),
  ];
}

function* sourceNotices({
  sourceOnly,
  mayKeepDeletedKeys,
  fencingError,
}: ImportStatus): Iterable<string> {
  if (sourceOnly) yield `the source keeps ${countText(sourceOnly, "key")} that Holdfast never had`;
  if (mayKeepDeletedKeys)
    yield "keys that are deleted during an interruption may stay in the source";
  if (fencingError)
    yield `the connections of a replaced importer cannot be closed: ${fencingError}`;
}

async function showStatus(context: Context): Promise<ExitCode> {
  const views = await listImports(await context.connected(), context.options.namespace);
  const viewText = ({ namespace, phase, status }: ImportView): string => {
    if (status !== null) return statusLines(status).join("\n  ");
    const effect = phase === "switched" ? "the source server is falling behind" : "requests fail";
    return `${namespace}: ${phase}, but no importer is running, so ${effect}`;
  };
  const lossText = ({ namespace, lostSlots }: ImportView): string =>
    lostSlots ? `\n  ${importLossProblem(namespace, lostSlots)}` : "";
  const text = views.map((view) => viewText(view) + lossText(view)).join("\n");
  context.emit(views, () => text || "no migration in progress");
  warnOfEviction(context, views);
  return views.some(({ status, stop }) => status === null || stop)
    ? exitCodes.failed
    : exitCodes.ok;
}
