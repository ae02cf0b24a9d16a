// Converts the settings that callers pass to the admin client into the strings of the API.

import { invalid } from "../../model/cache-error.js";
import { unitProblems } from "../../model/setting-units.js";

/** Settings by name, such as `{ max_bytes: "64mb", min_in_sync: 2 }`. Numbers are bytes or ms. */
export type SettingValues = Readonly<Record<string, string | number | boolean | undefined>>;

/** @throws {CacheError} INVALID_ARGUMENT naming a setting that has another type or lacks a unit */
export function settingStrings(settings: SettingValues = {}): Record<string, string> {
  const given = Object.entries({ ...settings }).filter(([, value]) => value !== undefined);
  for (const [name, value] of given) {
    if (["string", "number", "boolean"].includes(typeof value)) continue;
    throw invalid(`${name} must be a string, a number or a boolean`);
  }
  const [problem] = unitProblems(settings ?? {});
  if (problem !== undefined) throw invalid(problem);
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
}
