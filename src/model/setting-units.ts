// Requires a unit in the durations that people type as namespace or cluster settings. The admin API
// itself takes a bare number as milliseconds, which is how programs send one.

import { settingRows } from "./namespace-config.js";
import { canonicalName } from "./namespace-schema.js";
import { durationProblem, parseDuration, parseDurationWithUnit } from "./quantity.js";

/** A name that ends in `_ms` states the unit itself. */
const durationNames: ReadonlySet<string> = new Set([
  ...settingRows.flatMap(([, { kind, name }]) =>
    kind === "ms" && !name.endsWith("_ms") ? name : [],
  ),
  "lease",
  "return_wait",
  "recovery_timeout",
  "region_patience",
]);

/** One problem for each duration string without a clear unit. Numbers are milliseconds. */
export function unitProblems(settings: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(settings).flatMap(([field, text]) => {
    const name = canonicalName(field);
    if (typeof text !== "string" || !durationNames.has(name)) return [];
    const isUnclear = parseDuration(text) !== parseDurationWithUnit(text);
    return isUnclear ? `${name}: ${durationProblem(text)}` : [];
  });
}
