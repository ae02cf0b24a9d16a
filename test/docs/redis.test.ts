// The lists of commands in docs/reference/redis-compatibility.md follow from the tables. To write
// them anew after a change: UPDATE_DOCS=1 npx vitest run test/docs/redis.test.ts
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { allCommands, unserved } from "../../src/api/resp/all-commands.js";

const page = "docs/reference/redis-compatibility.md";

/** The part of the page between the marks of this name must be this text. */
function holds(name: string, text: string): void {
  const whole = readFileSync(page, "utf8");
  const from = whole.indexOf(`<!-- ${name} -->\n`) + `<!-- ${name} -->\n`.length;
  const to = whole.indexOf(`<!-- end of ${name} -->`);
  if (process.env["UPDATE_DOCS"] !== undefined) {
    writeFileSync(page, whole.slice(0, from) + text + whole.slice(to));
  } else expect(whole.slice(from, to)).toBe(text);
}

const shown = (names: readonly string[]): string =>
  names.map((name) => `\`${name.toUpperCase()}\``).join(", ");

it("lists every command that is served, by family", () => {
  const groups = [...new Set(allCommands.map(({ group }) => group))];
  const rows = groups.map((group) => {
    const names = allCommands.filter((one) => one.group === group).map(({ name }) => name);
    return `| ${group} | ${shown(names)} |\n`;
  });
  holds("commands", `| family | commands |\n|---|---|\n${rows.join("")}`);
});

it("lists every command that is not served, with what to use instead", () => {
  const rows = unserved.map(([advice, names]) => `| ${shown(names.split(/\s+/))} | ${advice} |\n`);
  holds("unserved", `| commands | instead |\n|---|---|\n${rows.join("")}`);
});
