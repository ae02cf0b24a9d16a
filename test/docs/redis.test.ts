// Generates the command lists of docs/reference/redis-compatibility.md from the command tables.
// To update them: UPDATE_DOCS=1 npx vitest run test/docs/redis.test.ts
import { it } from "vitest";
import { allCommands, unsupported } from "../../src/api/resp/all-commands.js";
import { code, expectSection, table } from "./generated.js";

const page = "docs/reference/redis-compatibility.md";

const formatNames = (names: readonly string[]): string =>
  names.map((name) => code(name.toUpperCase())).join(", ");

it("lists every supported command, by group", () => {
  const groups = [...new Set(allCommands.map(({ group }) => group))];
  const rows = groups.map((group) => {
    const names = allCommands.filter((one) => one.group === group).map(({ name }) => name);
    return [group, formatNames(names)];
  });
  expectSection(page, "commands", table(["Group", "Commands"], rows));
});

it("lists every unsupported command, with an alternative", () => {
  const rows = unsupported.map(([advice, names]) => [formatNames(names.split(/\s+/)), advice]);
  expectSection(page, "unserved", table(["Commands", "Alternative"], rows));
});
