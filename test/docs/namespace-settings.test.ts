// The page on namespace settings follows from their table. To write it anew after a change:
// UPDATE_DOCS=1 npx vitest run test/docs/namespace-settings.test.ts
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { durationText, sizeText } from "../../cli/output/table.js";
import { type NamespaceSetting, settingRows } from "../../src/model/namespace-config.js";

const page = "docs/reference/namespaces.md";
const marks = ["<!-- settings -->\n", "<!-- end of settings -->"] as const;

const kinds = { bytes: "a size", ms: "a duration", percent: "0 to 100", count: "a number" };

function takes(setting: NamespaceSetting): string {
  if (setting.name === "max_bytes") return "a size or `auto`";
  if (setting.kind === "toggle") return "`true`, `false`";
  if (setting.kind === "choice") return setting.allowed.map((word) => `\`${word}\``).join(", ");
  if (setting.kind === "letters") return `letters of \`${setting.letters}\` or \`none\``;
  return `${kinds[setting.kind]}${setting.noneAllowed ? " or `none`" : ""}`;
}

function standard(setting: NamespaceSetting): string {
  const { kind, default: value } = setting;
  if (value === 0 && "noneAllowed" in setting && setting.noneAllowed) return "`none`";
  if (setting.name === "max_bytes")
    return `\`${sizeText(Number(value))}\`; \`auto\` in \`default\``;
  if (kind === "bytes") return `\`${sizeText(value)}\``;
  return `\`${kind === "ms" ? durationText(value) : value}\``;
}

it("lists every setting with what it takes, its default and what it is for", () => {
  const rows = settingRows.map(([, setting]) => {
    const { name, help } = setting;
    return `| \`${name}\` | ${help} | ${takes(setting)} | ${standard(setting)} |\n`;
  });
  const table = `| setting | meaning | values | default |\n|---|---|---|---|\n${rows.join("")}`;
  const text = readFileSync(page, "utf8");
  const from = text.indexOf(marks[0]) + marks[0].length;
  const to = text.indexOf(marks[1]);
  if (process.env["UPDATE_DOCS"] !== undefined) {
    writeFileSync(page, text.slice(0, from) + table + text.slice(to));
  } else expect(text.slice(from, to)).toBe(table);
});
