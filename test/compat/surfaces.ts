// A release's public interfaces: SDK, APIs, command line and configuration. Each is a list of
// lines.
import { repoRoot } from "../tooling/scratch.js";
import { linesOfCachectl } from "./surfaces/cachectl.js";
import { linesOfJson } from "./surfaces/json.js";
import { linesOfProto } from "./surfaces/proto.js";
import { linesOfLibrary } from "./surfaces/sdk.js";
import { linesOfPrograms } from "./surfaces/server.js";

/** Lazily generated lines, by file name. */
export const surfaces: Readonly<Record<string, () => string[] | Promise<string[]>>> = {
  "sdk.txt": () => linesOfLibrary(repoRoot),
  "proto.txt": () => linesOfProto(repoRoot),
  "cachectl.txt": linesOfCachectl,
  "json.txt": linesOfJson,
  "programs.txt": () => linesOfPrograms(repoRoot),
};

/** The breaking changes: removed lines and new requirements. */
export function breakingChanges(old: readonly string[], now: readonly string[]): string[] {
  const before = new Set(old);
  const after = new Set(now.map(sortMembers));
  const exists = (line: string): boolean => {
    // A flag's placeholder is only documentation, and may change.
    const flag = /^(?:holdfast|npm start) --\S+ /.exec(line)?.[0];
    // A line without a kind or value may have one now.
    const hasKind = now.some((one) => one.startsWith(flag ?? `${line} `));
    return (
      after.has(sortMembers(line)) ||
      after.has(widenRecordType(line)) ||
      after.has(withOptionalArgument(line)) ||
      hasKind ||
      acceptsAllOf(line, old, now)
    );
  };
  const removed = old.filter((line) => !exists(line)).map((line) => `gone: ${line}`);
  const required = now
    .filter((line) => !before.has(line))
    .filter((line) => isNewRequirement(line, old))
    .map((line) => `now demanded: ${line}`);
  return [...removed, ...required];
}

/** The compiler prints a mapped type's members in the order in which it first met their names. */
function sortMembers(line: string): string {
  return line.replace(/(?<=\{ )[^{}]+(?=; \})/g, (members) =>
    members.split("; ").sort().join("; "),
  );
}

/** A command line that gives a required argument still works once that is optional. */
function withOptionalArgument(line: string): string {
  return line.replace(/^(cachectl .* \(\d\)) <(.+)>$/, "$1 [$2]");
}

/** A parameter that took a record of strings may also accept numbers and booleans. */
function widenRecordType(line: string): string {
  const others = "number | boolean | undefined";
  return line.replace(/(?<=\(\d\): )Readonly<Record<string, string(?=>>$)/, `$& | ${others}`);
}

/** Whether a parameter's named type was replaced by one that accepts all the old values. */
function acceptsAllOf(line: string, old: readonly string[], now: readonly string[]): boolean {
  const { what, type } = /^(?<what>.+\(\d+\??\)): (?<type>\w+)$/.exec(line)?.groups ?? {};
  const membersOf = (lines: readonly string[], name: string | undefined): string[] =>
    lines.filter((one) => one.startsWith(`${name}.`)).map((one) => one.slice(`${name}`.length));
  const wanted = membersOf(old, type);
  if (what === undefined || wanted.length === 0) return false;
  const named = now.filter((one) => one.startsWith(`${what}: `)).map((one) => one.split(": ")[1]);
  return [what, ...named].some((name) => {
    const members = membersOf(now, name);
    const isAdded = (member: string): boolean => !wanted.includes(member);
    const isOptional = (member: string): boolean => /^\.\w+\?/.test(member);
    return (
      wanted.every((one) => members.includes(one)) && members.filter(isAdded).every(isOptional)
    );
  });
}

/** Match a required parameter, option, argument or flag (`what`) and its owner (`of`). */
const requirementPatterns = [
  /^(?<what>(?<of>.+)\(\d+\))(?::|\.)/,
  /^(?<what>(?<of>.+\(\d+\??\)|\w+Options)\.\w+):/,
  /^(?<what>(?<of>cachectl.*) \(\d+\)) </,
  /^(?<what>(?<of>cachectl.*) -.*) \(required\)$/,
];

/** Whether the line adds a requirement to an existing API. */
function isNewRequirement(line: string, old: readonly string[]): boolean {
  return requirementPatterns.some((pattern) => {
    const { of, what } = pattern.exec(line)?.groups ?? {};
    if (of === undefined || what === undefined) return false;
    const isOld = old.some((one) => one.startsWith(of) && !/^\w/.test(one.slice(of.length)));
    return isOld && !old.some((one) => one.startsWith(what));
  });
}
