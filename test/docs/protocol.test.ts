// Every part of the protocol that code, tests or other docs cite must exist.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const protocol = [
  "docs/internals/protocol.md",
  ...readdirSync("docs/internals/protocol").map((name) => `docs/internals/protocol/${name}`),
  "docs/reference/invariants.md",
]
  .map((page) => readFileSync(page, "utf8"))
  .join("\n");

/** Valid citation targets: sections, numbered rules, Raft and split rules, and invariants. */
const sections = new Set([
  ...[...protocol.matchAll(/^## (C?\d+)\. /gm)].map(([, section]) => `§${section}`),
  ...[...protocol.matchAll(/^- \*\*(\d+\.\d+)\*\*/gm)].map(([, rule]) => `§${rule}`),
  ...[...protocol.matchAll(/^\| \**([RI]\d+)\b/gm)].map(([, rule]) => `${rule}`),
]);

/** Files whose section numbers refer to papers. */
const citesPapers = /^(src\/core\/raft|test\/core\/raft|src\/core\/cache\/eviction)\//;

function sources(): string[] {
  return ["src", "cli", "test", "jepsen-like", "docs"].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((name) => !name.includes("node_modules"))
      .map((name) => join(folder, name).replaceAll("\\", "/"))
      .filter((name) => /\.(ts|md)$/.test(name) && !name.startsWith("src/gen")),
  );
}

it("defines its sections, the Raft rules and all invariants", () => {
  for (const name of ["§1", "§11", "§C4", "§6.8", "R1", "R9", "I1", "I23"]) {
    expect(sections).toContain(name);
  }
});

it("contains everything that other files cite", () => {
  const missing = sources().flatMap((name) => {
    const text = readFileSync(name, "utf8");
    const cited = [...text.matchAll(/\b[RI]\d{1,2}\b(?=[),:;. ])/g)].map(([rule]) => rule);
    if (!citesPapers.test(name)) {
      for (const [, section] of text.matchAll(/§+(C?\d+(?:\.\d+)?)/g)) cited.push(`§${section}`);
    }
    return cited.filter((rule) => !sections.has(rule)).map((rule) => `${name}: ${rule}`);
  });
  expect(missing).toEqual([]);
});

it("has only valid ADR links, as do all other files", () => {
  const numbers = new Set(
    readdirSync("docs/internals/adr").map((name) => Number(name.slice(0, 4))),
  );
  const missing = sources().flatMap((name) => {
    const cited = [...readFileSync(name, "utf8").matchAll(/\bADR (\d+)\b/g)].map(([, at]) => at);
    return cited.filter((number) => !numbers.has(Number(number))).map((at) => `${name}: ADR ${at}`);
  });
  expect(missing).toEqual([]);
});
