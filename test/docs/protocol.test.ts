// Every part of the protocol that code, tests or other docs cite must exist. The manual's
// pages must be short, and links to them must resolve.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { catalogue } from "../../jepsen-like/mutants/catalogue.js";
import { sectionOf } from "../../jepsen-like/mutants/mutant.js";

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

it("marks rules in exactly those sections that have mutants", () => {
  const marked = protocol
    .split(/^## /m)
    .filter((text) => /^C?\d+\. /.test(text) && text.includes("⚑"))
    .map((text) => `§${text.split(".")[0]}`);
  const mutated = catalogue.map((mutant) => sectionOf(mutant)?.split(".")[0] ?? mutant.name);
  expect(new Set(mutated)).toEqual(new Set(marked));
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

const markdownFiles = sources().filter((name) => /^(?!docs\/api\/).*\.md$/.test(name));

it("keeps the manual's pages within 3,500 words, except one reference", () => {
  const exempt = ["docs/reference/redis-compatibility.md"];
  const tooLong = markdownFiles
    .filter((page) => page.startsWith("docs/") && !exempt.includes(page))
    .map((page) => ({ page, words: readFileSync(page, "utf8").trim().split(/\s+/).length }))
    .filter(({ words }) => words > 3500);
  expect(tooLong).toEqual([]);
});

function proseOf(page: string): string {
  return readFileSync(page, "utf8").replace(/```.*?```/gs, "");
}

/** Whether the file exists, and has a heading to which GitHub gives this anchor. */
function resolves(path: string, anchor: string | undefined): boolean {
  if (!existsSync(path)) return false;
  if (anchor === undefined || !path.endsWith(".md")) return true;
  const headings =
    proseOf(path)
      .toLowerCase()
      .match(/(?<=^#+ ).*/gm) ?? [];
  return headings.some((text) => text.replace(/[^\w -]/g, "").replaceAll(" ", "-") === anchor);
}

it("has no broken link between Markdown files", () => {
  const broken = ["README.md", "CHANGELOG.md", ...markdownFiles].flatMap((page) =>
    [...proseOf(page).matchAll(/\]\(([^\s:#)]*)(?:#([^\s)]+))?\)/g)]
      .filter(([, path, anchor]) => !resolves(path ? join(dirname(page), path) : page, anchor))
      .map(([link]) => `${page}: ${link}`),
  );
  expect(broken).toEqual([]);
});

it("has every page that the source and its messages name", () => {
  const shipped = sources().filter((name) => /^(src|cli)\//.test(name));
  const broken = [...shipped, "ops/prometheus/alerts.yml", "ops/helm/values.yaml"].flatMap((name) =>
    [...readFileSync(name, "utf8").matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)]
      .filter(([, path = "", anchor]) => !resolves(path, anchor))
      .map(([link]) => `${name}: ${link}`),
  );
  expect(broken).toEqual([]);
});
