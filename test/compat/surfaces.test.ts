// Programs written against a release keep working: its SDK, command line, APIs, flags and
// configuration still exist, and nothing new is required.
import { describe, expect, it } from "vitest";
import { defaultShardCount } from "../../src/model/first-shards.js";
import { type ConfigSample, configOf, configOfArgs } from "./configured.js";
import { readFixture, releases } from "./releases.js";
import { breakingChanges, surfaces } from "./surfaces.js";

const currentLines = new Map<string, readonly string[]>();
/** The current release's lines, computed once for all comparisons. */
async function linesOf(name: string): Promise<readonly string[]> {
  const lines = currentLines.get(name) ?? (await surfaces[name]?.()) ?? [];
  currentLines.set(name, lines);
  return lines;
}

for (const release of releases) {
  describe(`code written against ${release.commit.slice(0, 7)}`, () => {
    for (const name of Object.keys(surfaces)) {
      it(`finds all of ${name} unchanged`, async () => {
        const old = readFixture(release, name).trimEnd().split("\n");
        expect(breakingChanges(old, await linesOf(name))).toEqual([]);
      });
    }

    it("yields the same node configuration", () => {
      const configured: ConfigSample[] = JSON.parse(readFixture(release, "configured.json"));
      for (const { file, words, config } of configured) {
        const current = file === undefined ? configOfArgs(words ?? []) : configOf(file);
        // The shard count applies only to a new cluster, which splits its shards as it grows.
        const setsShards = JSON.stringify([file, words]).includes("shards");
        const expected = setsShards
          ? config
          : { ...config, shards: defaultShardCount(Number(current["nodes"])) };
        // The default stop timeout grows with the memory, and never shrinks.
        const hasLongerStop =
          !/stop-?timeout/i.test(JSON.stringify([file, words])) &&
          Number(current["stopMsMax"]) > Number(config["stopMsMax"]);
        const actual = hasLongerStop ? { ...current, stopMsMax: config["stopMsMax"] } : current;
        expect({ file, words, config: actual }).toMatchObject({ file, words, config: expected });
      }
    });
  });
}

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
