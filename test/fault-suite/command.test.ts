// The fault suite's command line: options, error messages, JSON output and exit codes.

import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { readPlan } from "../../jepsen-like/command/files.js";
import { selectMutants } from "../../jepsen-like/command/mutants-command.js";
import { readOptions, seedsFrom } from "../../jepsen-like/command/options.js";
import { rulesText } from "../../jepsen-like/command/rules-text.js";
import { Totals } from "../../jepsen-like/command/totals.js";
import { catalogue } from "../../jepsen-like/mutants/catalogue.js";
import { noAvailability } from "../../jepsen-like/scenarios/availability.js";
import { noCoverage } from "../../jepsen-like/scenarios/coverage.js";
import { allFaultNames, faultNames } from "../../jepsen-like/scenarios/faults.js";
import type { SeedReport } from "../../jepsen-like/scenarios/seed-report.js";
import { importTypeScript, optimizeLate } from "../support/node-options.js";

const folder = mkdtempSync(join(tmpdir(), "chaos-"));
afterAll(() => rmSync(folder, { recursive: true }));

type Exit = { readonly code: number; readonly stdout: string; readonly stderr: string };

/** Runs the program of `npm run chaos`. */
function chaos(...args: readonly string[]): Promise<Exit> {
  const program = [optimizeLate, ...importTypeScript, "jepsen-like/run.ts", ...args];
  return new Promise((resolve) => {
    execFile(process.execPath, program, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr });
    });
  });
}

describe("the options", () => {
  it("have defaults for everything", () => {
    expect(readOptions([])).toMatchObject({
      task: "run",
      world: "sim",
      scenario: undefined,
      firstSeed: 1,
      seeds: 100,
      minutes: undefined,
      json: false,
    });
  });

  it("select both worlds unless one of them selects a run", () => {
    expect(readOptions([]).bothWorlds).toBe(true);
    expect(readOptions(["--json", "--base-port", "13000"]).bothWorlds).toBe(true);
    expect(readOptions(["--seeds", "100"]).bothWorlds).toBe(false);
    expect(readOptions(["--world", "sim"]).bothWorlds).toBe(false);
    expect(readOptions(["--scenario", "protocols"])).toMatchObject({ world: "live", seeds: 8 });
  });

  it("take any 32-bit integer as a seed", () => {
    const first = (...args: string[]): number => readOptions(args).firstSeed;
    expect(first("--first-seed", "-2147483648")).toBe(-(2 ** 31));
    expect(first("--first-seed", "4294967295")).toBe(2 ** 32 - 1);
    expect(first("--first-seed=-5")).toBe(-5);
    expect(readOptions(["--seed", "-7"])).toMatchObject({ firstSeed: -7, seeds: 1 });
    expect([...seedsFrom(2 ** 32 - 1, 3)]).toEqual([2 ** 32 - 1, 0, 1]);
    expect([...seedsFrom(-2, 3)]).toEqual([-2, -1, 0]);
  });

  it("divide the mutant catalogue without gaps or overlaps", () => {
    const part = (index: number) => selectMutants(readOptions(["--mutants", `--part=${index}/7`]));
    expect([1, 2, 3, 4, 5, 6, 7].flatMap(part)).toEqual(catalogue);
  });

  it("move the ports of a live run", () => {
    expect(readOptions(["--world", "live"]).basePort).toBe(12_000);
    expect(readOptions(["--world", "live", "--base-port", "20000"]).basePort).toBe(20_000);
  });

  it("need no seed count when a duration is given", () => {
    expect(readOptions(["--minutes", "0.5"])).toMatchObject({
      minutes: 0.5,
      seeds: Number.POSITIVE_INFINITY,
    });
    expect(readOptions(["--minutes", "2", "--seeds", "5"])).toMatchObject({ seeds: 5 });
  });

  it.each([
    [["--world", "mars"], '--world must be sim or live, not "mars"'],
    [["--seeds", "0"], '--seeds must be a whole number of at least 1, not "0"'],
    [["--seeds", "ten"], '--seeds must be a whole number of at least 1, not "ten"'],
    [["--minutes", "0"], '--minutes must be a number above 0, not "0"'],
    [["--first-seed", "4294967296"], "--first-seed must be a 32-bit integer, -2147483648 to 4294"],
    [["--seed", "1.5"], "--seed must be a 32-bit integer"],
    [["--seed", "1", "--seeds", "2"], "--seed and --seeds exclude each other"],
    [["--mutants", "--check", "x"], "--mutants and --check exclude each other"],
    [
      ["--world", "live", "--base-port", "80"],
      '--base-port must be a port, 1024 to 64536, not "80"',
    ],
    [["--seeds", "5", "--base-port", "13000"], "--base-port needs --world live"],
    [["--part", "1/2"], "--part and --results need --mutants"],
    [["--mutants", "--part", "3/2"], "--part must be K/N"],
    [["--faults", "kill"], "--faults needs --scenario protocols"],
    [["--scenario", "protocols", "--history", "x"], "--history and --report show registers"],
    [["--trace"], "--trace needs one seed: --seed N"],
    [["--report", "page.pdf"], '--report must be a .html file, not "page.pdf"'],
    [["--world", "live", "--seeds", "5"], "a live run has one seed"],
    [["--sceds", "3"], "'--sceds'; allowed are --world --scenario"],
    [["--world"], "'--world"],
    [["swarm"], "'swarm'"],
  ])("explain the error in %j", (args, message) => {
    expect(() => readOptions(args)).toThrow(message);
  });
});

describe("the coverage gate", () => {
  const fullCoverage = Object.fromEntries(Object.keys(noCoverage).map((key) => [key, 1]));
  const report = {
    seed: 1,
    failure: undefined,
    traceHash: "",
    virtualMs: 1,
    steps: 1,
    operations: 1,
    faults: Object.fromEntries(faultNames.map((name) => [name, 1])),
    coverage: fullCoverage,
    availability: noAvailability,
    lastEvents: [],
    milliseconds: 1,
  } as unknown as SeedReport & { milliseconds: number };

  function totalsOf(scenario: string, seeds: number, one: Partial<SeedReport>): Totals {
    const totals = new Totals(scenario, (seed) => `again ${seed}`);
    for (let i = 0; i < seeds; i++) totals.add({ ...report, ...one });
    return totals;
  }

  it("names coverage keys and faults that stayed at 0 in 150 seeds of the swarm", () => {
    const withGaps = {
      coverage: { ...fullCoverage, rewind: 0 } as never,
      faults: { ...report.faults, kill: 0 },
    };
    expect(totalsOf("swarm", 150, {}).missing()).toEqual([]);
    expect(totalsOf("swarm", 150, withGaps).missing()).toEqual(["rewind", "kill"]);
    expect(totalsOf("swarm", 149, withGaps).missing()).toEqual([]);
    expect(totalsOf("counter", 150, withGaps).missing()).toEqual([]);
  });
});

describe("the command", () => {
  it("searches seeds until a mutant is caught, names the guarantee and writes the page", async () => {
    const page = join(folder, "mutant.html");
    const { code, stdout, stderr } = await chaos("--mutant", "lease-last", "--report", page);
    expect(stderr).toMatch(/without ⚑ lease-last.*was caught in run/s);
    expect(stdout).toMatch(/VIOLATED +[\d,]+ {2}at most one node serves a key as primary/);
    expect(stdout).toMatch(/npm run chaos -- --mutant lease-last --scenario \S+ --seed \d+/);
    expect(readFileSync(page, "utf8")).toContain("I7");
    expect(code).toBe(1);
  });

  it("lists a section's rules, including those of its parts", () => {
    expect(rulesText("4")).toMatch(
      /^§4 check the lease last\n {2}⚑ lease-last; mutant \S+; fails/m,
    );
    expect(rulesText("§6")).toContain("§6.10 evictions are noted");
    expect(rulesText("6.1")).not.toContain("§6.10");
    expect(() => rulesText("99")).toThrow("has no rules");
  });

  it("resumes the mutant catalogue, and retries its survivors", async () => {
    const path = join(folder, "kills.jsonl");
    const survivor = "vote-twice-in-a-term";
    const earlier = catalogue.map(({ name }) => ({ name, killed: name !== survivor }));
    const text = earlier.map((result) => `${JSON.stringify(result)}\n`).join("");
    writeFileSync(path, text);
    const { code, stderr } = await chaos("--mutants", "--results", path, "--json");
    expect(stderr).toContain("Mutants: 1 to run");
    const added = JSON.parse(readFileSync(path, "utf8").slice(text.length));
    expect(added).toMatchObject({ name: survivor, killed: true });
    expect(code).toBe(0);
  });

  it.each([
    ["0", "ok", /2 lines skipped because "process" is not a number\nFailed: no operations checked/],
    [0, "info", /Failed: no operation succeeded/],
  ])("fails a history with nothing to check (process %j, %s)", async (process, end, message) => {
    const path = join(folder, "vacuous.jsonl");
    const lines = ["invoke", end].map((type, time) => {
      return JSON.stringify({ process, type, time, f: "write", key: "x", value: 1 });
    });
    writeFileSync(path, lines.join("\n"));
    const { code, stdout } = await chaos("--check", path);
    expect(stdout).toMatch(message);
    expect(code).toBe(2);
  });

  it("suggests similar mutants for an unknown name", async () => {
    const { code, stderr } = await chaos("--mutant", "lease-la");
    expect(stderr).toContain('no mutant or marker is called "lease-la"; lease-checked-before');
    expect(code).toBe(2);
  });

  it("prints exactly one object in JSON mode", async () => {
    const { code, stdout } = await chaos("--seeds", "2", "--first-seed", "-1", "--json");
    expect(stdout.trimEnd().split("\n")).toHaveLength(1);
    const summary = JSON.parse(stdout) as Record<string, unknown>;
    expect(summary).toMatchObject({ world: "sim", scenario: "swarm", seeds: 2, failures: [] });
    expect(Object.keys(summary)).toEqual(
      expect.arrayContaining(["seedsPerMinute", "faults", "coverage", "slowestSeed"]),
    );
    expect(summary["checks"]).toMatchObject({ I1: expect.any(Number), I7: expect.any(Number) });
    expect(summary["seedsPerMinute"]).toBeGreaterThan(0);
    expect(code).toBe(0);
  });

  it("writes a history that passes its own check, and rejects a forged one", async () => {
    const path = join(folder, "run.jsonl");
    const page = join(folder, "run.html");
    const args = ["--scenario", "register-insync", "--seed", "2", "--history", path];
    const run = await chaos(...args, "--report", page);
    expect(run.code).toBe(0);
    expect(run.stdout).toMatch(/Faults injected: [1-9].*held +[1-9][\d,]* {2}the history of each/s);
    expect(run.stdout).not.toContain("Coverage counters");
    expect(readFileSync(page, "utf8")).toMatch(/^<!doctype html>/);
    expect(await chaos("--check", path)).toMatchObject({ code: 0 });
    const forged = readFileSync(path, "utf8").replace(
      /("type":"ok","f":"get".*"value":)"v:\d+"/,
      '$1"v:999999"',
    );
    writeFileSync(path, forged);
    const { code, stdout } = await chaos("--check", path, "--json");
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ failures: [{ checker: "phantom" }] });
  });

  it("exits with 2 and the reason on a usage error", async () => {
    const { code, stdout, stderr } = await chaos("--scenario", "nothing", "--json");
    expect(code).toBe(2);
    expect(stdout).toBe("");
    expect(stderr).toContain("--scenario must be one of swarm, register-insync");
    expect(await chaos("--check", join(folder, "nowhere.jsonl"))).toMatchObject({ code: 2 });
  });
});

describe("a saved plan", () => {
  function saved(names: readonly string[]) {
    const path = join(folder, "saved.plan.json");
    const faults = names.map((name) => ({ name }));
    writeFileSync(path, JSON.stringify({ seed: 1, knobs: {}, workload: {}, faults }));
    return path;
  }

  it("may contain every fault of the simulator", () => {
    expect(readPlan(saved(allFaultNames)).faults.map(({ name }) => name)).toEqual(allFaultNames);
  });

  it("is rejected if it contains an unknown fault", () => {
    expect(() => readPlan(saved(["flood"]))).toThrow("unknown fault flood");
  });
});
