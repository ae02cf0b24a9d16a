// Parses and checks namespace configs: API names, units, ranges and clear errors (PROTOCOL §C2).
// The command line, the admin API and the control state all use these checks.

import { nearestName } from "../base/spelling.js";
import { limits } from "./limits.js";
import {
  defaultNamespaceConfig,
  isUnevictable,
  type Letters,
  type NamespaceConfig,
  type NamespaceSetting,
  newNamespaceConfig,
  type Quantity,
  settingRows,
  shownSettingRows,
} from "./namespace-config.js";
import { formatDuration, formatSize, parseDuration, parseSize, parseSwitch } from "./quantity.js";
import type { SlotRange } from "./shard-map.js";
import { slotCount } from "./slot.js";

/** The parsed config, or all problems found. Each problem names its field. */
export type NamespaceParseResult =
  | { readonly ok: true; readonly config: NamespaceConfig }
  | { readonly ok: false; readonly problems: readonly string[] };

export const namespaceFieldNames: readonly string[] = shownSettingRows.map(([, { name }]) => name);

const rowsByName = new Map(settingRows.map((row) => [row[1].name, row]));
const namePattern = /^[A-Za-z0-9._-]+$/;

/** The problem with a namespace's name, or undefined. */
export function namespaceNameProblem(name: string): string | undefined {
  if (name.length >= 1 && name.length <= limits.namespaceNameMax && namePattern.test(name)) {
    return undefined;
  }
  const range = `1 to ${limits.namespaceNameMax} characters of A-Z a-z 0-9 . _ -`;
  return `namespace name ${JSON.stringify(name.slice(0, 200))} is not ${range}`;
}

/**
 * Applies assignments such as `eviction=lfu` and `max_bytes=64mb` to `base`. Sizes accept kb, mb,
 * gb, tb (powers of 1024), durations ms, s, m, h, d. `none` means 0, and `ttl.default` is the same
 * as `ttl_default`.
 */
export function parseNamespaceAssignments(
  assignments: readonly string[],
  base: NamespaceConfig,
): NamespaceParseResult {
  const { fields, malformed } = splitAssignments(assignments);
  return parseFields(fields, base, malformed);
}

/**
 * Validates assignments independently of a base config, so conflicts between settings are ignored.
 */
export function assignmentProblems(assignments: readonly string[]): readonly string[] {
  const { fields, malformed } = splitAssignments(assignments);
  const parsed = parseFields(fields, defaultNamespaceConfig, malformed, rangeProblems);
  return parsed.ok ? [] : parsed.problems;
}

function splitAssignments(assignments: readonly string[]) {
  const fields = new Map<string, unknown>();
  const malformed: string[] = [];
  for (const assignment of assignments) {
    const equals = assignment.indexOf("=");
    const name = canonicalName(assignment.slice(0, Math.max(equals, 0)));
    if (equals <= 0) malformed.push(`"${assignment}" is not of the form field=value`);
    else if (fields.has(name)) malformed.push(`${name} is given twice`);
    else fields.set(name, assignment.slice(equals + 1));
  }
  return { fields, malformed };
}

/**
 * Applies an object with API names to `base`. Values are numbers in the base unit (bytes, ms), or
 * text as in {@link parseNamespaceAssignments}.
 */
export function configFromApi(
  fields: Readonly<Record<string, unknown>>,
  base: NamespaceConfig,
): NamespaceParseResult {
  const named = Object.entries(fields).map(
    ([name, value]) => [canonicalName(name), value] as const,
  );
  return parseFields(new Map(named), base, []);
}

/**
 * Adds `max_bytes=auto` to a new namespace's settings that name no size. A namespace that rejects
 * writes when it is full keeps a fixed size, as does one whose size the balancer moves.
 */
export function withDefaultSize(
  settings: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const fields = new Map(
    Object.entries(settings).map(([name, text]) => [canonicalName(name), text]),
  );
  if (fields.has("max_bytes") || fields.has("max_bytes_pct")) return settings;
  const parsed = parseFields(fields, newNamespaceConfig, [], rangeProblems);
  if (!parsed.ok) return settings;
  const { config } = parsed;
  const isFixed =
    isUnevictable(config) || config.writePolicy === "write_behind" || config.balance === "auto";
  return isFixed ? settings : { max_bytes: "auto", ...settings };
}

/** The config with API names: every field, enums as text, sizes in bytes, durations in ms. */
export function configToApi(config: NamespaceConfig): Record<string, string | number | boolean> {
  return Object.fromEntries(settingRows.map(([key, { name }]) => [name, config[key]]));
}

/** The config as on the command line. Parsing the result gives exactly the same values. */
export function configTexts(config: NamespaceConfig): Record<string, string> {
  const texts = Object.fromEntries(
    shownSettingRows.map(([key, row]) => [row.name, valueText(row, config[key])]),
  );
  return config.trustedOutageAuto ? { ...texts, trusted_outage: "auto" } : texts;
}

function valueText(setting: NamespaceSetting, value: string | number | boolean): string {
  if (typeof value !== "number") return String(value);
  if (value === 0 && "noneAllowed" in setting && setting.noneAllowed) return "none";
  if (setting.kind === "ms") return formatDuration(value);
  return setting.kind === "bytes" ? formatSize(value) : String(value);
}

/** The config as in the API's message, with names in camel case. */
export function configToMessage(
  config: NamespaceConfig,
): Record<string, string | number | boolean> {
  // The API reports an unlimited max_step_elements as a missing field.
  const rows = settingRows.filter(([key]) => key !== "maxStepElements" || config[key] !== 0);
  return Object.fromEntries(rows.map(([key, { name }]) => [camelCase(name), config[key]]));
}

/**
 * Reads a config from such a message. A node of the previous release lacks newer settings, which
 * get their defaults.
 */
export function configFromMessage(message: object): NamespaceParseResult {
  const values = message as Readonly<Record<string, unknown>>;
  const fields = settingRows.map(([key, setting]) => {
    const value = values[camelCase(setting.name)];
    const isMissing = value === undefined || value === null || value === "";
    const absent = key === "maxStepElements" ? 0 : setting.default;
    return [setting.name, isMissing ? absent : value];
  });
  return configFromApi(Object.fromEntries(fields), defaultNamespaceConfig);
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** All problems of a config; empty means that it is valid. Each text names its field. */
export function checkNamespaceConfig(config: NamespaceConfig): string[] {
  return findProblems(config);
}

/**
 * The part of a namespace's budget that belongs to a slot range. The shares of any partition of the
 * slots add up to exactly `total`. With a very small budget, a share may be 0, so that nothing fits
 * there.
 */
export function shareOf(total: number, slots: SlotRange): number {
  return shareBelow(total, slots.hi + 1) - shareBelow(total, slots.lo);
}

/** The share of the slots below `end`: floor(total · end / slotCount), without overflow. */
function shareBelow(total: number, end: number): number {
  const rest = total % slotCount;
  return ((total - rest) / slotCount) * end + Math.floor((rest * end) / slotCount);
}

function parseFields(
  fields: ReadonlyMap<string, unknown>,
  base: NamespaceConfig,
  malformed: readonly string[],
  check = findProblems,
): NamespaceParseResult {
  const problems = [...malformed];
  const changes: Partial<Record<keyof NamespaceConfig, unknown>> = {};
  for (const [name, value] of fields) {
    const [key, setting] = rowsByName.get(name) ?? [];
    if (setting === undefined || key === undefined) {
      problems.push(unknownField(name));
      continue;
    }
    if (key === "maxBytes") {
      // An explicitly set size is preserved.
      const isAuto = typeof value === "string" && value.trim().toLowerCase() === "auto";
      if (isAuto || !fields.has("max_bytes_pct")) changes.maxBytesPct = isAuto ? 100 : 0;
      if (isAuto) continue;
    }
    if (key === "trustedOutageMs") {
      const isAuto = typeof value === "string" && value.trim().toLowerCase() === "auto";
      if (isAuto || !fields.has("trusted_outage_auto")) changes.trustedOutageAuto = isAuto;
      if (isAuto) changes.trustedOutageMs = setting.default;
      if (isAuto) continue;
    }
    const read = readValue(setting, value);
    if (read !== undefined) changes[key] = read;
    else problems.push(`${name}: ${quote(value)} is not ${rangeText(setting)}`);
  }
  // An asynchronous write is acknowledged before it is in any journal.
  const becomesDurable = changes.durable === true && !base.durable;
  if (becomesDurable && base.writeConcern === "async") changes.writeConcern ??= "insync";
  const config: NamespaceConfig = { ...base, ...(changes as Partial<NamespaceConfig>) };
  problems.push(...check(config));
  return problems.length === 0 ? { ok: true, config } : { ok: false, problems };
}

function rangeProblems(config: NamespaceConfig): string[] {
  return settingRows.flatMap(([key, setting]) => problemOf(setting, config[key]) ?? []);
}

function findProblems(config: NamespaceConfig): string[] {
  const problems = rangeProblems(config);
  if (config.ttlMaxMs > 0 && config.ttlDefaultMs > config.ttlMaxMs) {
    problems.push(`ttl_default: ${config.ttlDefaultMs} exceeds ttl_max of ${config.ttlMaxMs}`);
  }
  if (config.maxItemBytes > config.maxBytes) {
    const text = `max_item_bytes: ${config.maxItemBytes} exceeds max_bytes of ${config.maxBytes}`;
    problems.push(text);
  }
  if (config.writePolicy === "write_behind") {
    const text = "write_policy: write_behind needs";
    if (config.origin !== "read_through") {
      problems.push(
        `${text} origin=read_through, since an increment starts from the origin's value`,
      );
    }
    if (config.ttlNegativeMs === 0) {
      problems.push(`${text} a ttl_negative, to cache that the origin has no row for a key`);
    }
  }
  if (config.oneSlot && (config.origin !== "none" || config.writePolicy !== "cache")) {
    problems.push("one_slot: true cannot be combined with an origin");
  }
  if (config.durable && config.eviction !== "none") {
    problems.push("durable: true needs eviction=none");
  }
  if (config.durable && (config.origin !== "none" || config.writePolicy !== "cache")) {
    problems.push("durable: true cannot be combined with an origin");
  }
  if (config.originAdaptive && config.originConcurrency === 0) {
    const text = "origin_adaptive: true needs an origin_concurrency as its upper limit";
    problems.push(text);
  }
  return [...problems, ...linkProblems(config)];
}

function linkProblems({ link, ttlMaxMs, eviction, writePolicy }: NamespaceConfig): string[] {
  if (link === "none") return [];
  const risk = "another region could invalidate the only copy of an item";
  const problems = [
    ttlMaxMs === 0 && "needs a ttl_max, which bounds the age of values while a link is down",
    eviction === "none" && `cannot be combined with eviction=none: ${risk}`,
    writePolicy === "write_behind" && `cannot be combined with write_behind: ${risk}`,
  ];
  return problems.flatMap((problem) => (problem ? `link: ${link} ${problem}` : []));
}

function problemOf(setting: NamespaceSetting, value: unknown): string | undefined {
  const { name } = setting;
  if (setting.kind === "toggle") return undefined;
  if (setting.kind !== "choice") {
    const fits =
      setting.kind === "letters" ? hasValidFlags(setting, value) : inRange(setting, value);
    if (fits) return undefined;
    return `${name}: ${quote(value)} is not ${rangeText(setting)}`;
  }
  const { allowed } = setting;
  if (allowed.includes(value as string)) return undefined;
  return `${name}: ${quote(value)} is unknown; use ${allowed.join(", ")}`;
}

/** Converts a value of the API or the command line, or returns undefined when it is malformed. */
function readValue(setting: NamespaceSetting, value: unknown): unknown {
  const text = typeof value === "string" ? value.trim().toLowerCase() : undefined;
  switch (setting.kind) {
    case "choice":
      return text === undefined ? value : canonicalValue(setting.name, text);
    case "letters":
      return text === "" || text === "none" ? "none" : value;
    case "toggle":
      return parseSwitch(text ?? String(value));
    default:
      if (typeof value === "number") return value;
      return text === undefined ? undefined : readQuantity(setting, text);
  }
}

function readQuantity({ kind, noneAllowed }: Quantity, text: string): number | undefined {
  if (text === "none") return noneAllowed ? 0 : undefined;
  switch (kind) {
    case "bytes":
      return parseSize(text);
    case "ms":
      return parseDuration(text);
    case "percent":
      return /^\d{1,3}%?$/.test(text) ? Number.parseInt(text, 10) : undefined;
    case "count":
      return /^\d{1,16}$/.test(text) ? Number(text) : undefined;
  }
}

function hasValidFlags({ letters }: Letters, value: unknown): boolean {
  if (typeof value !== "string" || value.length > letters.length) return false;
  return value === "none" || [...value].every((letter) => letters.includes(letter));
}

function inRange({ min, max, noneAllowed }: Quantity, value: unknown): boolean {
  if (typeof value !== "number" || !Number.isSafeInteger(value)) return false;
  return (value >= min && value <= max) || (noneAllowed && value === 0);
}

/** The allowed values of a setting, as the end of a sentence. */
function rangeText(setting: NamespaceSetting): string {
  if (setting.kind === "toggle") return "true or false";
  if (setting.kind === "choice") return `one of ${setting.allowed.join(", ")}`;
  if (setting.kind === "letters") return `some of the letters ${setting.letters}, or none`;
  const examples = {
    bytes: " bytes, as 64mb",
    ms: " milliseconds, as 10m",
    percent: "",
    count: "",
  };
  const none = setting.noneAllowed ? ", or none" : "";
  return `a whole number from ${setting.min} to ${setting.max}${examples[setting.kind]}${none}`;
}

function unknownField(name: string): string {
  const nearest =
    namespaceFieldNames.find((one) => one.startsWith(`${name}_`)) ??
    nearestName(name, namespaceFieldNames, 3);
  if (nearest !== undefined) return `unknown field ${quote(name)} (did you mean ${nearest}?)`;
  return `unknown field ${quote(name)}; valid fields are ${namespaceFieldNames.join(", ")}`;
}

function quote(value: unknown): string {
  return (JSON.stringify(value) ?? String(value)).slice(0, 100);
}

/** Whether a field is among these names, which may be spelled as on the command line. */
export function includesField(field: string, names: readonly string[]): boolean {
  return names.some((name) => canonicalName(name) === field);
}

/** The API name of a setting that may be spelled as on the command line. */
export function canonicalName(name: string): string {
  return name.trim().toLowerCase().replace(/[.-]/g, "_");
}

/** Finds a choice regardless of case, hyphens and underscores: `in-sync` matches `insync`. */
export function findChoice<T extends string>(choices: readonly T[], text: string): T | undefined {
  const lettersOf = (word: string): string => word.trim().toLowerCase().replace(/[_-]/g, "");
  return choices.find((choice) => lettersOf(choice) === lettersOf(text));
}

/** The API spelling of a setting's value. Any other text is returned unchanged. */
function canonicalValue(name: string, text: string): string {
  const setting = rowsByName.get(name)?.[1];
  if (setting?.kind !== "choice") return text;
  if (name === "write_policy" && findChoice(["cache-aside"], text)) return "cache";
  return findChoice(setting.allowed, text) ?? text;
}
