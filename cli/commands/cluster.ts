// `cachectl cluster get|set|upgrade|backup`: cluster-wide settings, the cluster version, and
// backups of the control plane's state.

import { realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import type { Command } from "commander";
import {
  clusterSettingHelp,
  clusterSettingNames,
  parseClusterSettings,
} from "../../src/model/cluster-settings.js";
import { canonicalName } from "../../src/model/namespace-schema.js";
import { unitProblems } from "../../src/model/setting-units.js";
import type { ClusterSettingsView, VersionView } from "../../src/sdk/index.js";
import { withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { type ExitCode, UsageError } from "../exit-code.js";
import { committedText } from "../output/changes.js";
import { helpSection } from "../output/help.js";
import { bytesText, durationText, propertyTable } from "../output/table.js";
import { OutputError } from "../terminal.js";
import { argument, type RegisterVerb } from "../verb.js";
import { changeSettings, regionTexts } from "./region.js";
import { plannedChange, showSettingsPlan } from "./settings-plan.js";

export function addCluster(program: Command, register: RegisterVerb): void {
  const cluster = program
    .command("cluster")
    .description("manage cluster settings, version and backups");
  const get = cluster.command("get").description("show all cluster settings, or one");
  register(get.argument("[setting]", clusterSettingNames.join(", ")), async (context, call) => {
    const [name] = call.args.map(canonicalName);
    const view = await fetchSettings(context);
    if (name === undefined) return show(context, view);
    const record: Readonly<Record<string, unknown>> = settingsRecord(view);
    if (!Object.hasOwn(record, name)) {
      const names = clusterSettingNames.join(", ");
      throw new UsageError(`unknown setting "${name}"; valid settings: ${names}`);
    }
    const value = settingTexts(view).find(([setting]) => setting === name)?.[1] ?? "none";
    return context.emit({ [name]: record[name] }, () => String(value));
  });
  addSet(cluster, register);
  addUpgrade(cluster, register);
  addBackup(cluster, register);
}

function addSet(cluster: Command, register: RegisterVerb): void {
  const set = cluster
    .command("set")
    .description("change cluster settings online, e.g. `set lease=2s copies=3`")
    .argument("<setting=value...>", "settings to change")
    .addHelpText("after", () => helpSection("Settings:", Object.entries(clusterSettingHelp)))
    .option("--dry-run", "show the changes without applying them");
  register<YesOption & { readonly dryRun?: boolean }>(withYesOption(set), async (context, call) => {
    const settings = parseAssignments(call.args);
    const { dryRun } = call.options;
    const showsChange = !dryRun && context.options.output === "table";
    const change = showsChange ? await plannedChange(context, settings) : undefined;
    await changeSettings(context, settings, { what: "changing settings", ...call.options });
    const view = await fetchSettings(context);
    if (dryRun) return showSettingsPlan(context, settings, clusterRecord(view));
    return context.emit(clusterRecord(view), () => (change ? committedText(change) : ""));
  });
}

function addUpgrade(cluster: Command, register: RegisterVerb): void {
  const upgrade = cluster
    .command("upgrade")
    .description("raise the cluster version now; older releases can then no longer join");
  register(upgrade, async (context) => {
    const before = await fetchSettings(context);
    if (before.nextVersion === null) {
      const text = `The cluster is at version ${before.version}, the newest its nodes support.`;
      return context.emit(clusterRecord(before), () => text);
    }
    await context.change("raising the version", context.client.admin.upgradeCluster());
    const after = await fetchSettings(context);
    return context.emit(
      clusterRecord(after),
      () => `The cluster is now at version ${after.version}.`,
    );
  });
}

function addBackup(cluster: Command, register: RegisterVerb): void {
  const backup = cluster
    .command("backup")
    .description("back up settings and epochs (not items) for `raft recover`");
  register(backup.argument("<file>", "output file, or - for stdout"), async (context, call) => {
    const file = argument(call, 0);
    const stream = file === "-" ? context.binaryOutput() : undefined;
    const content = await context.query("the control plane state", (admin, callOptions) => {
      return admin.backUpCluster(callOptions);
    });
    if (stream === undefined) writeAtomically(file, content);
    else stream(content);
    const name = stream === undefined ? file : "standard output";
    const bytes = content.length;
    return context.emit(
      { file, bytes },
      () => `wrote ${bytesText(bytes)} to ${name}; the backup contains no cached items`,
    );
  });
}

/** Describes what blocks the next cluster version; undefined if there is nothing to report. */
export function upgradeText(view: VersionView): string | undefined {
  const { nextVersion, nextVersionWaitsFor: blockers } = view;
  if (nextVersion === null) return undefined;
  return blockers.length === 0
    ? `version ${nextVersion} will be enabled within seconds`
    : `version ${nextVersion} is blocked: ${blockers.join(", ")}`;
}

function fetchSettings(context: Context): Promise<ClusterSettingsView> {
  return context.query("settings", (admin, callOptions) => admin.cluster(callOptions));
}

function show(context: Context, view: ClusterSettingsView): ExitCode {
  return context.emit(clusterRecord(view), () => {
    const next = upgradeText(view);
    const version = next === undefined ? `${view.version}` : `${view.version}; ${next}`;
    return propertyTable([["version", version], ...settingTexts(view)]);
  });
}

/** The settings as documented for `--output json`. */
function clusterRecord(view: ClusterSettingsView) {
  const { version, nextVersion, nextVersionWaitsFor, regions } = view;
  const all = settingsRecord(view);
  const { lease, copies, auto_upgrade, auto_voters, auto_balance, auto_split, return_wait } = all;
  const automatic = { auto_upgrade, auto_voters, auto_balance, auto_split };
  const durability = { journal: all.journal, recovery_timeout: all.recovery_timeout };
  const general = {
    lease,
    copies,
    ...automatic,
    auto_verify: all.auto_verify,
    return_wait,
    ...durability,
    links: all.links,
    redis_events: all.redis_events,
  };
  // The others have no effect without a home region.
  const settings = regions === null ? general : all;
  return { version, nextVersion, nextVersionWaitsFor, settings };
}

function settingsRecord({ regions, ...view }: ClusterSettingsView) {
  const { leaseMs, copies, autoUpgrade, autoVoters, returnWaitMs } = view;
  const settings = { lease: leaseMs, copies, auto_upgrade: autoUpgrade, auto_voters: autoVoters };
  return {
    ...settings,
    auto_balance: view.autoBalance,
    auto_split: view.autoSplit,
    auto_verify: view.autoVerify !== false,
    return_wait: returnWaitMs,
    journal: view.journal,
    recovery_timeout: view.recoveryTimeoutMs,
    links: view.links?.join(",") ?? null,
    redis_events: view.redisEvents ?? "cluster",
    home: regions?.home ?? null,
    survive: regions?.survive ?? null,
    followers: regions?.followers ?? null,
    region_patience: regions?.regionPatienceMs ?? null,
    on_home_lost: regions?.onHomeLost ?? null,
    next_region: regions?.nextRegion ?? null,
    lost_region: regions?.lostRegion ?? null,
  };
}

function settingTexts({ regions, ...view }: ClusterSettingsView): [string, string][] {
  const { leaseMs, copies, autoUpgrade, autoVoters, returnWaitMs } = view;
  const general: [string, string][] = [
    ["lease", durationText(leaseMs)],
    ["copies", `${copies}`],
    ["auto_upgrade", autoUpgrade ? "on" : "off"],
    ["auto_voters", autoVoters ? "on" : "off"],
    ["auto_balance", view.autoBalance ? "on" : "off"],
    ["auto_split", view.autoSplit ? "on" : "off"],
    ["auto_verify", view.autoVerify === false ? "off" : "on"],
    ["return_wait", durationText(returnWaitMs)],
    ["journal", view.journal],
    ["recovery_timeout", view.recoveryTimeoutMs ? durationText(view.recoveryTimeoutMs) : "none"],
    ["links", view.links?.join(",") ?? "none"],
    ["redis_events", view.redisEvents ?? "cluster"],
  ];
  return regions === null ? general : [...general, ...regionTexts(regions)];
}

/** @throws {UsageError} listing all invalid assignments, before anything is sent */
function parseAssignments(args: readonly string[]): Readonly<Record<string, string>> {
  const settings: Record<string, string> = {};
  for (const arg of args) {
    const equals = arg.indexOf("=");
    const name = canonicalName(arg.slice(0, equals));
    if (equals <= 0) throw new UsageError(`"${arg}" is not of the form setting=value`);
    if (Object.hasOwn(settings, name)) throw new UsageError(`${name} is specified twice`);
    settings[name] = arg.slice(equals + 1);
  }
  const parsed = parseClusterSettings(settings);
  const problems = [...unitProblems(settings), ...("problems" in parsed ? parsed.problems : [])];
  if (problems.length > 0) throw new UsageError(problems.join("; "));
  return settings;
}

/**
 * Replaces a file atomically. A symlink is followed, and a pipe or device is written to, since
 * replacing it would destroy it.
 * @throws {OutputError} when it cannot be written
 */
function writeAtomically(file: string, content: Uint8Array): void {
  const existing = statSync(file, { throwIfNoEntry: false });
  try {
    if (existing === undefined) replaceAtomically(file, content);
    else if (existing.isFile()) replaceAtomically(realpathSync(file), content);
    else writeFileSync(file, content);
  } catch (error) {
    throw new OutputError(error, file);
  }
}

function replaceAtomically(file: string, content: Uint8Array): void {
  const tempFile = `${file}.new`;
  try {
    writeFileSync(tempFile, content, { flush: true, mode: 0o600 });
    renameSync(tempFile, file);
  } catch (error) {
    rmSync(tempFile, { force: true });
    throw error;
  }
}
