// Programs written against the latest release keep working: its SDK, command line, APIs, flags and
// configuration still exist, and nothing new is required. removals.ts lists the exceptions.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { repoRoot } from "../tooling/scratch.js";
import { type ConfigSample, configOf, configOfArgs } from "./configured.js";
import { latestRelease } from "./releases.js";
import { removals } from "./removals.js";
import { breakingChanges, surfaces } from "./surfaces.js";

const readSnapshot = (name: string) =>
  readFileSync(join(import.meta.dirname, "interfaces", name), "utf8");

describe(`code written against ${latestRelease.commit.slice(0, 7)}`, () => {
  for (const [name, linesOf] of Object.entries(surfaces)) {
    it(`finds all of ${name} unchanged, apart from the listed removals`, async () => {
      const old = readSnapshot(name).trimEnd().split("\n");
      const listed = removals
        .flatMap(({ lines }) => lines?.[name] ?? [])
        .map((line) => `gone: ${line}`);
      expect(breakingChanges(old, await linesOf()).sort()).toEqual(listed.sort());
    });
  }

  it("yields the same node configuration", () => {
    const configured: ConfigSample[] = JSON.parse(readSnapshot("configured.json"));
    for (const { file, words, config } of configured) {
      const current = file === undefined ? configOfArgs(words ?? []) : configOf(file);
      expect({ file, words, config: current }).toMatchObject({ file, words, config });
    }
  });

  it.each(removals)("has an upgrade step for $step", ({ step }) => {
    const [, comingRelease = ""] = readFileSync(join(repoRoot, "CHANGELOG.md"), "utf8").split(
      /^## /m,
    );
    expect(comingRelease.split(/^### /m).find((part) => part.startsWith("Upgrade"))).toContain(
      step,
    );
  });
});

describe("a public interface", () => {
  const old = [
    "connect(1?): ConnectOptions",
    "ConnectOptions.near?: string",
    "cachectl get",
    "cachectl get (1) <key>",
  ];
  const brokenByAdding = (...lines: string[]): string[] => breakingChanges(old, [...old, ...lines]);

  it("may grow", () => {
    const lines = ["connect(2?): string", "ConnectOptions.far?: string", "cachectl get --far"];
    expect(brokenByAdding(...lines, "ConnectOptions.near?: number", "farewell(1): string")).toEqual(
      [],
    );
    expect(brokenByAdding("cachectl farewell (1) <name>", "cachectl get (2) [name]")).toEqual([]);
  });

  it("may make an argument optional, but not required", () => {
    const optional = old.map((line) => line.replace("<key>", "[key]"));
    expect(breakingChanges(old, optional)).toEqual([]);
    expect(breakingChanges(optional, old)).toContain("gone: cachectl get (1) [key]");
  });

  it("may replace a named options type with a wider one", () => {
    const named = ["flush(2?): AdminOptions", "AdminOptions.timeoutMs?: number"];
    const wider = ["flush(2?).timeoutMs?: number", "flush(2?).wait?: boolean", named[1] ?? ""];
    expect(breakingChanges(named, wider)).toEqual([]);
    expect(breakingChanges(named, wider.slice(1))).toContain(`gone: ${named[0]}`);
  });

  it("may reorder members, but not change their types", () => {
    const pair = ["Pair: { a: string; b: number; }"];
    expect(breakingChanges(pair, ["Pair: { b: number; a: string; }"])).toEqual([]);
    expect(breakingChanges(pair, ["Pair: { b: string; a: number; }"])).toHaveLength(1);
  });

  it("may not remove anything", () => {
    expect(breakingChanges(old, old.slice(1))).toEqual([`gone: ${old[0]}`]);
  });

  it("may not add required inputs", () => {
    const lines = [
      "connect(2): string",
      "connect(1?).far: string",
      "ConnectOptions.far: string",
      "cachectl get (2) <name>",
      "cachectl get --far <n> (required)",
    ];
    expect(brokenByAdding(...lines)).toEqual(lines.map((line) => `now demanded: ${line}`));
  });
});
