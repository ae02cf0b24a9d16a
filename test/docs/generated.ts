// Keeps the generated sections of the manual equal to the code. A section lies between
// `<!-- NAME -->` and `<!-- end of NAME -->`. To rewrite them all:
// UPDATE_DOCS=1 npx vitest run test/docs/reference
import { readFileSync, writeFileSync } from "node:fs";
import { expect } from "vitest";

/** Fails unless the page's section is `text`. With UPDATE_DOCS set, rewrites the section. */
export function expectSection(page: string, name: string, text: string): void {
  const content = readFileSync(page, "utf8");
  const opening = `<!-- ${name} -->\n`;
  const start = content.indexOf(opening);
  const to = content.indexOf(`<!-- end of ${name} -->`);
  if (start < 0 || to < start) throw new Error(`${page} has no section marked "${name}"`);
  const from = start + opening.length;
  if (process.env["UPDATE_DOCS"] !== undefined) {
    writeFileSync(page, content.slice(0, from) + text + content.slice(to));
    return;
  }
  const hint = `${page} is out of date; run this test with UPDATE_DOCS=1`;
  expect(content.slice(from, to), hint).toBe(text);
}

export function table(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |\n`;
  return `${line(headers)}|${"---|".repeat(headers.length)}\n${rows.map(line).join("")}`;
}

export function code(text: string | number | boolean): string {
  return `\`${text}\``;
}
