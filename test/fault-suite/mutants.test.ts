// The mutation testing gate: a few sample mutants, and its handling of invalid ones.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { catalogue } from "../../jepsen-like/mutants/catalogue.js";
import { alwaysTrue, followedBy, replaced, without } from "../../jepsen-like/mutants/change.js";
import { killTable, mutantsJson } from "../../jepsen-like/mutants/kill-table.js";
import { MarkedSource, root } from "../../jepsen-like/mutants/marked-source.js";
import { directedSeeds, type Mutant, swarm } from "../../jepsen-like/mutants/mutant.js";
import { isClean, runMutants } from "../../jepsen-like/mutants/run-mutants.js";
import { directedScenarios } from "../../jepsen-like/scenarios/directed/all.js";
import { redisClientScenarios } from "../../jepsen-like/scenarios/redis-clients/faults.js";
import { restartScenario } from "../../jepsen-like/scenarios/restarts/plan.js";

function mutantOf(name: string): Mutant {
  const match = catalogue.find((mutant) => mutant.name === name);
  if (match === undefined) throw new Error(`there is no mutant ${name}`);
  return match;
}

/** A mutant that changes nothing. */
const harmless: Mutant = {
  name: "harmless",
  rule: "none",
  at: "epoch-begins-higher",
  change: followedBy(";"),
  scenarios: ["lease-silent-primary"],
  seedsMax: 2,
};

describe("catalogue", () => {
  it("names at least 25 mutants, each once", () => {
    const names = catalogue.map(({ name }) => name);
    expect(names.length).toBeGreaterThanOrEqual(25);
    expect(new Set(names).size).toBe(names.length);
  });

  it("names only test files that exist", () => {
    const files = catalogue.flatMap((mutant) => ("test" in mutant ? mutant.test : []));
    expect(files.filter((file) => !existsSync(join(root, file)))).toEqual([]);
  });

  it("tries every mutant with a directed scenario first, and names no unknown scenario", () => {
    const scenarioNames = new Set([
      swarm,
      restartScenario.name,
      ...[...directedScenarios, ...redisClientScenarios].map(({ name }) => name),
    ]);
    for (const mutant of catalogue) {
      if ("test" in mutant) continue;
      const { name, scenarios, seedsMax } = mutant;
      expect(scenarios[0], name).not.toBe(swarm);
      for (const scenario of scenarios) expect(scenarioNames, name).toContain(scenario);
      expect(seedsMax, name).toBeGreaterThan(0);
    }
  });
});

describe("gate", () => {
  it("has a mutant for every marker, and a marker for every mutant", () => {
    const source = new MarkedSource();
    const markers = source.names();
    expect(markers.filter((name, at) => markers.indexOf(name) !== at)).toEqual([]);
    expect(new Set(markers)).toEqual(new Set(catalogue.map(({ at }) => at)));
    for (const mutant of catalogue) {
      const { path, text } = source.mutated(mutant);
      expect(text, mutant.name).not.toBe(readFileSync(join(root, path), "utf8"));
    }
  });

  it("kills mutants with their rule's checker, and lets harmless ones survive", async () => {
    // A crash does not count as a kill, because no checker detected the mutant.
    const change = followedBy("throw new TypeError('no rule');");
    const crash = { ...harmless, name: "crash", change };
    const mutants = [mutantOf("vote-twice-in-a-term"), mutantOf("no-lease-check"), harmless, crash];
    const report = await runMutants({ mutants });
    expect(report.baseline).toEqual([]);
    expect(mutantsJson(report).mutants).toEqual([
      expect.objectContaining({ killed: true, seeds: 1, by: "assertion I5" }),
      expect.objectContaining({ killed: true, seeds: 1, by: "I7" }),
      expect.objectContaining({ name: "harmless", killed: false, seeds: 2, by: "" }),
      expect.objectContaining({ name: "crash", killed: false, seeds: 2, by: "" }),
    ]);
    const text = killTable(report);
    expect(text).toContain("2 of 4 mutants killed");
    expect(text).toContain("harmless survived");
    expect(isClean(report)).toBe(false);
    expect(isClean({ ...report, mutants: report.mutants.slice(0, 2) })).toBe(true);
    expect(
      isClean({ ...report, mutants: report.mutants.slice(0, 2), baseline: ["it fails"] }),
    ).toBe(false);
  });

  it("gives a mutant's last scenario all the remaining runs", async () => {
    const seedsMax = directedSeeds + 1;
    expect(await runMutants({ mutants: [{ ...harmless, seedsMax }] })).toMatchObject({
      mutants: [{ killed: false, seeds: seedsMax }],
    });
  });

  it("kills a mutant with a unit test, which passes without it", async () => {
    const test = "test/core/replication/lineage.test.ts";
    const mutants = catalogue.filter((one) => "test" in one && one.test === test).slice(0, 1);
    expect(await runMutants({ mutants })).toMatchObject({
      mutants: [{ killed: true, by: "unit test" }],
      baseline: [],
    });
  });

  it("refuses a mutant whose marker is not there, or marks something else", () => {
    const source = new MarkedSource();
    const make = (changed: Partial<Mutant>) => () => source.mutated({ ...harmless, ...changed });
    expect(make({ at: "no-such-rule" })).toThrow(/mutant harmless: .*no-such-rule occurs 0 times/);
    expect(make({ at: "lease-to-serve", change: without(1, { of: 3 }) })).toThrow(
      /mutant harmless at ⚑ lease-to-serve: there are 2 operands, not 3/,
    );
    expect(make({ change: without(1, { of: 2 }) })).toThrow(/found 0 matches for a chain/);
    expect(make({ change: replaced("nothing like that", "") })).toThrow(/occurs 0 times in it/);
    expect(make({ at: "freeze", change: alwaysTrue })).toThrow(/no expression to replace/);
  });
});
