// `cachectl namespace list|get|create|set|flush|delete|stats`: manages namespaces. Settings are
// given as `field=value` and validated locally; `--wait` returns once every shard has applied the
// change.

import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { deletionRisk, flushRisk, settingsRisk } from "../../src/model/item-loss.js";
import {
  type NamespaceConfig,
  type NamespaceSetting,
  newNamespaceConfig,
  type settingRows,
  shownSettingRows,
} from "../../src/model/namespace-config.js";
import {
  assignmentProblems,
  canonicalName,
  configTexts,
  configToApi,
  namespaceNameProblem,
  parseNamespaceAssignments,
  withDefaultSize,
} from "../../src/model/namespace-schema.js";
import { fieldChanges, type PolicyChange } from "../../src/model/policy.js";
import { unitProblems } from "../../src/model/setting-units.js";
import { CacheError, type ChangeView, type NamespaceView } from "../../src/sdk/index.js";
import { estimateLoss, sendAccepting, withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { type ExitCode, UsageError } from "../exit-code.js";
import { committedText, dryRunText } from "../output/changes.js";
import { helpSection } from "../output/help.js";
import { durationText, propertyTable, sizeText, table } from "../output/table.js";
import { argument, type RegisterVerb } from "../verb.js";
import { warnOfFewItems } from "./few-items-warning.js";
import { addNamespaceRecover } from "./namespace-recover.js";
import { addNamespaceStats } from "./namespace-stats.js";
import { queueSettings, withQueueSettings } from "./queue-preset.js";

type SettingRow = (typeof settingRows)[number];
type WaitOption = { wait?: boolean };
type ChangeOption = WaitOption & { dryRun?: boolean };
type CreateOption = ChangeOption & { queue?: boolean };

export function addNamespace(program: Command, register: RegisterVerb): void {
  const namespace = program
    .command("namespace")
    .alias("ns")
    .description("manage namespaces and their settings");
  register(namespace.command("list").description("list namespaces"), async (context) => {
    const namespaces = await context.query("namespaces", (admin, options) =>
      admin.namespaces(options),
    );
    return context.emit(namespaces.map(namespaceRecord), () => namespaceTable(namespaces));
  });
  const get = namespace
    .command("get")
    .alias("describe")
    .description("show a namespace's settings")
    .argument("<name>");
  register(get, async (context, call) => {
    const name = checkedName(argument(call, 0));
    return show(
      context,
      await context.query(`namespace ${name}`, (admin, options) => admin.namespace(name, options)),
    );
  });
  addCreate(namespace, register);
  addSet(namespace, register);
  addFlush(namespace, register);
  addDelete(namespace, register);
  addNamespaceRecover(namespace, register);
  addNamespaceStats(namespace, register);
}

function addCreate(namespace: Command, register: RegisterVerb): void {
  const create = namespace
    .command("create")
    .description("create a namespace, e.g. `create users eviction=lfu max_bytes=64mb`")
    .argument("<name>")
    .argument("[field=value...]", "settings that differ from the defaults")
    .addHelpText("after", settingsHelp)
    .option("--wait", "wait until every shard has applied the change")
    .option("--queue", `preset for job queues (add redis_db=N): ${queueSettings.join(" ")}`)
    .option("--dry-run", "show the changes without applying them");
  register<CreateOption>(create, async (context, call) => {
    const name = checkedName(argument(call, 0));
    const args = call.args.slice(1);
    const assignments = call.options.queue ? withQueueSettings(context, args) : args;
    const isAutomatic = withDefaultSize(parseFields(assignments))["max_bytes"] === "auto";
    const base = { ...newNamespaceConfig, maxBytesPct: isAutomatic ? 100 : 0 };
    const config = checkedConfig(assignments, base);
    const { dryRun } = call.options;
    const { admin } = context.client;
    const work = admin.createNamespace(name, parseFields(assignments), { dryRun });
    const change = await context.change(`creating ${name}`, work);
    await warnOfFewItems(context, name, config);
    if (dryRun) return showPlan(context, name, config);
    return showCommitted(context, { name, change, wait: call.options.wait ?? false });
  });
}

function addSet(namespace: Command, register: RegisterVerb): void {
  const set = namespace
    .command("set")
    .description("update namespace settings")
    .argument("<name>")
    .argument("<field=value...>", "settings to change")
    .addHelpText("after", settingsHelp)
    .option("--wait", "wait until every shard has applied the change")
    .option("--dry-run", "show the changes without applying them");
  register<ChangeOption & YesOption>(withYesOption(set), async (context, call) => {
    const name = checkedName(argument(call, 0));
    const assignments = call.args.slice(1);
    const problems = assignmentProblems(assignments);
    if (problems.length > 0) throw new UsageError(problems.join("; "));
    const { admin } = context.client;
    const before = await admin.namespace(name);
    const config = checkedConfig(assignments, before.config);
    const { dryRun } = call.options;
    const change = await sendAccepting(context, {
      ...call.options,
      send: (acceptLoss) => {
        const work = admin.setNamespace(name, parseFields(assignments), { dryRun, acceptLoss });
        return context.change(`changing ${name}`, work);
      },
      estimate: () => estimateLoss(context, name, (current) => settingsRisk(current, config)),
    });
    await warnOfFewItems(context, name, config);
    if (dryRun) return showPlan(context, name, config, before.config);
    return showCommitted(context, {
      name,
      change,
      before: before.config,
      wait: call.options.wait ?? false,
    });
  });
}

function addFlush(namespace: Command, register: RegisterVerb): void {
  const flush = namespace
    .command("flush")
    .description("remove all items from a namespace; waits for every shard")
    .argument("<name>")
    .option("--wait", "has no effect: a flush always waits");
  register<YesOption>(withYesOption(flush), async (context, call) => {
    const name = checkedName(argument(call, 0));
    const change = await startFlush(context, name, call.options);
    await awaitEffective(context, name, change);
    const flushed = await awaitApplied(context, name, change);
    return context.emit(namespaceRecord(flushed), () => `flushed namespace ${name}`);
  });
}

/** Resolves once the flush is committed. */
export function startFlush(
  context: Context,
  name: string,
  { yes }: YesOption,
): Promise<ChangeView> {
  return sendAccepting(context, {
    yes,
    send: (acceptLoss) => {
      const work = context.client.admin.flushNamespace(name, { wait: false, acceptLoss });
      return context.change(`flushing ${name}`, work);
    },
    estimate: () => estimateLoss(context, name, flushRisk),
  });
}

function addDelete(namespace: Command, register: RegisterVerb): void {
  const remove = namespace
    .command("delete")
    .description("delete a namespace and its items")
    .argument("<name>")
    .option("--wait", "wait until every shard has applied the change");
  register<WaitOption & YesOption>(withYesOption(remove), async (context, call) => {
    const name = checkedName(argument(call, 0));
    const { admin } = context.client;
    const change = await sendAccepting(context, {
      yes: call.options.yes,
      send: (acceptLoss) =>
        context.change(`deleting ${name}`, admin.deleteNamespace(name, { acceptLoss })),
      estimate: () => estimateLoss(context, name, deletionRisk),
    });
    if (call.options.wait) await awaitEffective(context, name, change);
    return context.emit(
      { name, deleted: true, index: change.index },
      () => `deleted namespace ${name}`,
    );
  });
}

type CommittedChange = {
  readonly name: string;
  readonly change: ChangeView;
  readonly wait: boolean;
  /** Undefined for a new namespace. */
  readonly before?: NamespaceConfig;
};

/** Waits if requested, then shows what changed. JSON output has all settings. */
async function showCommitted(
  context: Context,
  { name, change, wait, before }: CommittedChange,
): Promise<ExitCode> {
  if (wait) await awaitEffective(context, name, change);
  const namespace = await awaitApplied(context, name, change);
  return context.emit(namespaceRecord(namespace), () => {
    warnOfInactiveReadMode(context, namespace);
    const committed = changeOf(name, namespace.config, before);
    return committedText(before ? committed : withLimits(committed, namespace.config));
  });
}

/** Adds the defaults that decide which items a new namespace keeps. */
function withLimits(change: PolicyChange, config: NamespaceConfig): PolicyChange {
  const defaults = Object.entries({
    max_bytes: sizeText(config.maxBytes),
    eviction: config.eviction,
  })
    .filter(([name]) => !change.fields.some((field) => field.name.startsWith(name)))
    .map(([name, value]) => ({ name, from: "", to: `${value} (default)` }));
  return { ...change, fields: [...change.fields, ...defaults] };
}

function warnOfInactiveReadMode(context: Context, { readModeWaits }: NamespaceView): void {
  if (!readModeWaits) return;
  context.note("read_mode was set before the cluster supported it; set it again to apply it");
}

async function awaitEffective(context: Context, name: string, change: ChangeView): Promise<void> {
  const { admin } = context.client;
  await context.withProgress(
    `waiting for every shard to apply change ${change.index} to namespace ${name}`,
    admin.waitEffective(name, change.index, { timeoutMs: context.waitMs }),
    `the change to namespace ${name} is committed; the remaining shards will apply it shortly`,
  );
}

/** Returns the namespace once the responding node has applied the change. */
async function awaitApplied(
  context: Context,
  name: string,
  change: ChangeView,
): Promise<NamespaceView> {
  const deadline = performance.now() + (context.options.timeout ?? 5000);
  for (;;) {
    try {
      const namespace = await context.client.admin.namespace(name);
      if (namespace.configVersion >= change.index || performance.now() > deadline) return namespace;
    } catch (error) {
      const absent = error instanceof CacheError && error.code === "UNKNOWN_NAMESPACE";
      if (!absent || performance.now() > deadline) throw error;
    }
    await delay(20);
  }
}

function checkedName(name: string): string {
  const problem = namespaceNameProblem(name);
  if (problem !== undefined) throw new UsageError(problem);
  return name;
}

/** Applies the assignments to `base`. */
function checkedConfig(assignments: readonly string[], base: NamespaceConfig): NamespaceConfig {
  const parsed = parseNamespaceAssignments(assignments, base);
  const problems = parsed.ok ? unitProblems(parseFields(assignments)) : parsed.problems;
  if (parsed.ok && problems.length === 0) return parsed.config;
  throw new UsageError(problems.join("; "));
}

function parseFields(assignments: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    assignments.map((assignment) => {
      const equals = assignment.indexOf("=");
      return [canonicalName(assignment.slice(0, equals)), assignment.slice(equals + 1)];
    }),
  );
}

/** A namespace as documented for `--output json`. */
function namespaceRecord(namespace: NamespaceView) {
  const { name, configVersion, generation, config } = namespace;
  return { name, configVersion, generation, config: configToApi(config) };
}

/** @param before undefined means the namespace would be created */
function showPlan(
  context: Context,
  name: string,
  config: NamespaceConfig,
  before?: NamespaceConfig,
): ExitCode {
  const change = changeOf(name, config, before);
  const changes = before && change.fields.length === 0 ? [] : [change];
  const record = { dryRun: true, name, config: configToApi(config), changes };
  return context.emit(record, () => dryRunText(context.colours, changes));
}

/** A new namespace is compared with the defaults. */
function changeOf(name: string, config: NamespaceConfig, before?: NamespaceConfig): PolicyChange {
  const isNewAuto = before === undefined && config.maxBytesPct === 100;
  const after = {
    ...configTexts(config),
    ...(isNewAuto && { max_bytes: "auto", max_bytes_pct: "none" }),
  };
  const differing = fieldChanges(configTexts(before ?? newNamespaceConfig), after);
  const fields = before ? differing : differing.map((field) => ({ ...field, from: "" }));
  return { kind: "namespace", name, action: before ? "update" : "create", fields };
}

function show(context: Context, namespace: NamespaceView): ExitCode {
  return context.emit(namespaceRecord(namespace), () => {
    const { configVersion, effectiveVersion, generation } = namespace;
    warnOfInactiveReadMode(context, namespace);
    const behind = effectiveVersion < configVersion ? " (not yet applied by every shard)" : "";
    const head = propertyTable([
      ["namespace", namespace.name],
      ["version", `${configVersion}${behind}`],
      ["generation", generation],
    ]);
    return `${head}\n\n${configText(namespace.config)}`;
  });
}

function configText(config: NamespaceConfig): string {
  return propertyTable(shownSettingRows.map((row) => [row[1].name, settingText(row, config)]));
}

function settingText([key, setting]: SettingRow, config: NamespaceConfig): string {
  const isAuto = key === "trustedOutageMs" && config.trustedOutageAuto;
  return isAuto ? "auto" : valueText(setting, config[key]);
}

function valueText(setting: NamespaceSetting, value: string | number | boolean): string {
  if (typeof value !== "number") return String(value);
  if (value === 0 && "noneAllowed" in setting && setting.noneAllowed) return "none";
  if (setting.kind === "ms") return durationText(value);
  return setting.kind === "bytes" ? sizeText(value) : `${value}`;
}

/** All settings with their ranges and defaults, for --help. */
function settingsHelp(): string {
  const rows = shownSettingRows.map((row) => {
    const [, { name, help }] = row;
    return [name, `${help} (${settingText(row, newNamespaceConfig)})`] as const;
  });
  return helpSection("Settings (defaults in parentheses):", rows);
}

function namespaceTable(namespaces: readonly NamespaceView[]): string {
  return table(
    [
      { head: "NAMESPACE" },
      { head: "EVICTION" },
      { head: "MAX BYTES", align: "right" },
      { head: "MAX ITEMS", align: "right" },
      { head: "TTL", align: "right" },
      { head: "WRITE CONCERN" },
      { head: "VERSION", align: "right" },
      { head: "GENERATION", align: "right" },
    ],
    namespaces.map(({ name, config, configVersion, generation }) => [
      name,
      config.eviction,
      `${sizeText(config.maxBytes)}${config.maxBytesPct > 0 ? " (auto)" : ""}`,
      config.maxItems === 0 ? "–" : config.maxItems,
      config.ttlDefaultMs === 0 ? "–" : durationText(config.ttlDefaultMs),
      config.writeConcern,
      configVersion,
      generation,
    ]),
  );
}
