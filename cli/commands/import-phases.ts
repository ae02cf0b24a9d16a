// The verbs of `cachectl import` that decide which side of a live migration has the data: `switch`,
// `back`, `resume` and `finish`.

import type { Command } from "commander";
import { CacheError } from "../../src/model/cache-error.js";
import { importLossProblem, slotsText } from "../../src/model/import-losses.js";
import { missedFlushProblem } from "../../src/model/links.js";
import type { NamespaceView } from "../../src/sdk/admin/admin-view.js";
import {
  changeImportPhase,
  evictionHint,
  finishImport,
  type ImportStatus,
  type ImportView,
  listImports,
  notCutOverError,
  type Overrides,
  resumeCopy,
} from "../../src/workers/importer/index.js";
import { withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { type ExitCode, NotFoundError, UsageError } from "../exit-code.js";
import { durationOption, type RegisterVerb } from "../verb.js";

type ForceOption = { readonly force?: boolean };
type PhaseOptions = ForceOption &
  Overrides & { readonly maxPause?: number; readonly acceptLoss?: boolean };

const inNamespace = { namespace: true };

export function addImportPhases(group: Command, register: RegisterVerb): void {
  const cutover = group
    .command("switch")
    .description("cut over to Holdfast; keep replicating to the source server")
    .option("--ignore-clients", "proceed even if clients use the source, or cannot be listed")
    .option("--force", "the same as --ignore-clients")
    .option("--allow-eviction", "let evictions delete keys that the source would keep")
    .option("--allow-incomplete", "leave behind the keys and databases that cannot be copied")
    .option("--skip-count", "do not compare the scan with the source's key count")
    .option("--ignore-scripts", "proceed even if a forwarded script would fail in Holdfast")
    .option("--keep-copy", "if copying has stopped: continue with Holdfast's copy");
  const rollback = group
    .command("back")
    .description("roll back: make the source server authoritative again")
    .option("--force", "keep the source's data where Holdfast has lost data or copying has stopped")
    .option("--accept-loss", "also overwrite the source where Holdfast has lost data")
    .option("--ignore-clients", "proceed even if the source's clients cannot be listed")
    .option("--allow-eviction", "proceed even if the source does not report its evictions")
    .option("--allow-incomplete", "proceed even if the source is missing changes");
  for (const [turn, command] of [
    ["switch", cutover],
    ["back", rollback],
  ] as const) {
    command.option(
      "--max-pause <duration>",
      "how long requests may wait for the final changes (default: 3s)",
      durationOption,
    );
    register<PhaseOptions>(
      command,
      (context, { options }) => setAllPhases(context, turn, options),
      inNamespace,
    );
  }
  const resume = group
    .command("resume")
    .description("if copying has stopped: let the authoritative side overwrite the other again");
  register<YesOption>(
    withYesOption(resume),
    (context, { options }) => resumeAll(context, options),
    inNamespace,
  );
  const finish = group
    .command("finish")
    .description("stop replicating to the source server after the cutover; irreversible")
    .option("--force", "before the cutover: abort the migration and empty the namespace");
  register<ForceOption & YesOption>(
    withYesOption(finish),
    (context, { options }) => finishAll(context, options),
    inNamespace,
  );
}

export function warnOfEviction(context: Context, views: readonly ImportView[]): void {
  for (const { evictionWarning } of views) {
    if (evictionWarning !== undefined) context.note(`warning: ${evictionWarning}`);
  }
}

/**
 * After the cutover, an eviction also deletes the key from the source. The importer refuses that
 * too, but only when it reaches the database. Returns whether the user has accepted it.
 */
async function confirmEviction(context: Context): Promise<boolean> {
  const views = await listImports(context.client, context.options.namespace);
  const warnings = views.flatMap(({ phase, evictionWarning }) =>
    phase === "following" ? (evictionWarning ?? []) : [],
  );
  if (warnings.length === 0) return false;
  const loss = warnings.join(".\n");
  if (context.terminal.ask === undefined)
    throw new CacheError("LOSS_NOT_ACCEPTED", loss + evictionHint);
  await context.confirmLoss(loss);
  return true;
}

/** @throws {NotFoundError} if no migration is in progress */
async function namespacesInProgress(context: Context): Promise<string[]> {
  const views = await listImports(await context.connected(), context.options.namespace);
  if (views.length === 0) throw new NotFoundError("no migration in progress");
  return views.map(({ namespace }) => namespace);
}

async function acceptLostSlots(context: Context, namespace: NamespaceView): Promise<void> {
  if (namespace.lostSlots === undefined) return;
  const where = `${slotsText(namespace.lostSlots)} of ${namespace.name}`;
  await context.confirm(`Delete the source's keys that Holdfast has lost in ${where}?`);
  await context.change("accepting the loss", context.client.admin.acceptImportLoss(namespace));
}

async function setAllPhases(
  context: Context,
  turn: "switch" | "back",
  { force = false, maxPause, acceptLoss = false, ...overrides }: PhaseOptions,
) {
  if (force && acceptLoss) {
    throw new UsageError(
      "--force keeps the source's data and --accept-loss replaces it; choose one",
    );
  }
  const namespaces = await namespacesInProgress(context);
  const allowEviction =
    overrides.allowEviction || (turn === "switch" && (await confirmEviction(context)));
  const outcome =
    turn === "switch" ? "Holdfast is authoritative" : "the source server is authoritative again";
  for (const [index, namespace] of namespaces.entries()) {
    const before = await context.client.admin.namespace(namespace);
    if (acceptLoss) await acceptLostSlots(context, before);
    const backgroundWork =
      "interrupted; `cachectl import status` shows which side is authoritative";
    using progress = context.progress({
      what: `preparing ${namespace}`,
      total: undefined,
      backgroundWork,
    });
    const onStatus = ({ scanned, keys, trouble }: ImportStatus) =>
      progress.update(0, trouble ?? `${scanned} of about ${keys} keys`);
    await changeImportPhase(context.client, namespace, {
      turn,
      isForced: force,
      overrides: { ...overrides, allowEviction },
      maxPauseMs: maxPause,
      onStatus,
    }).catch((error: unknown) => {
      if (index > 0)
        context.note(`cachectl: in ${namespaces.slice(0, index).join(", ")} ${outcome}`);
      throw error;
    });
    if (turn === "back" && force && before.lostSlots) {
      const where = `${slotsText(before.lostSlots)} of ${namespace}`;
      context.note(`warning: Holdfast had lost data in ${where}; the source's may be outdated`);
    }
    const { hasMissedFlush } = await context.client.admin.namespace(namespace);
    if (hasMissedFlush) context.note(`cachectl: warning: ${missedFlushProblem(namespace)}`);
    // A database may have joined the migration meanwhile.
    const current = await namespacesInProgress(context);
    namespaces.push(...current.filter((name) => !namespaces.includes(name)));
  }
  const phase = turn === "switch" ? "switched" : "following";
  return context.emit({ namespaces, phase }, () => `${namespaces.join(", ")}: ${outcome}`);
}

/** Names the side that a stop of the copy protects. */
function dataAtRisk({ namespace, phase, stop }: ImportView): string {
  const side = phase === "following" ? "Holdfast's copy" : "the source's data";
  return `${side} of ${namespace}, although ${stop?.reason}`;
}

async function resumeAll(context: Context, { yes }: YesOption): Promise<ExitCode> {
  await namespacesInProgress(context);
  const views = await listImports(context.client, context.options.namespace);
  const stopped = views.flatMap(({ stop, ...view }) => (stop ? { ...view, stop } : []));
  const losses = stopped.map((view) => `resuming would overwrite ${dataAtRisk(view)}`);
  if (losses.length > 0 && !yes) await context.confirmLoss(losses.join("; "));
  for (const { namespace, stop } of stopped)
    await context.withProgress("resuming", resumeCopy(context.client, namespace, stop));
  const namespaces = stopped.map(({ namespace }) => namespace);
  return context.emit({ namespaces }, () =>
    namespaces.length > 0 ? `${namespaces.join(", ")}: copying resumes` : "copying has not stopped",
  );
}

async function finishAll(
  context: Context,
  { force = false, yes }: ForceOption & YesOption,
): Promise<ExitCode> {
  const namespaces = await namespacesInProgress(context);
  // Finishing cannot be undone, so a refusal must come before the first namespace is changed.
  const views = await listImports(context.client, context.options.namespace);
  const aborted = views.flatMap(({ namespace, phase }) => (phase === "following" ? namespace : []));
  if (aborted[0] !== undefined && !force) throw notCutOverError(aborted[0]);
  for (const { namespace, lostSlots } of views) {
    if (lostSlots) context.note(`warning: ${importLossProblem(namespace, lostSlots)}`);
  }
  const loss = aborted.length > 0 ? `, and empty ${aborted.join(", ")}` : "";
  const incomplete = views.flatMap(({ namespace, lostSlots }) => (lostSlots ? namespace : []));
  const stopped = views.find(({ stop }) => stop !== undefined);
  if (stopped !== undefined && !yes) {
    await context.confirmLoss(`finishing would give up ${dataAtRisk(stopped)}`);
  } else if (incomplete.length > 0 && !yes && !force) {
    await context.confirmLoss(
      `finishing would give up the keys of ${incomplete.join(", ")} that only the source still has`,
    );
  } else if (!yes) {
    await context.confirm(
      `Permanently stop replicating ${namespaces.join(", ")} to the source server${loss}?`,
    );
  }
  const lines: string[] = [];
  for (const namespace of namespaces) {
    const work = finishImport(context.client, namespace, force);
    const outcome = await context.change("finishing the import", work);
    const effect =
      outcome === "aborted"
        ? "the namespace was emptied, so keep the source server"
        : "the source server is no longer needed";
    lines.push(`${namespace}: migration ${outcome}; ${effect}`);
  }
  return context.emit({ namespaces, phase: "finished" }, () => lines.join("\n"));
}
