// Generates the table of docs/reference/namespaces.md from src/model/namespace-config.ts.
import { it } from "vitest";
import { durationText, sizeText } from "../../../cli/output/table.js";
import {
  type NamespaceSetting,
  newNamespaceConfig,
  shownSettingRows,
} from "../../../src/model/namespace-config.js";
import { configTexts } from "../../../src/model/namespace-schema.js";
import { code, expectSection, table } from "../generated.js";

const kinds = { bytes: "a size", ms: "a duration", percent: "0 to 100", count: "a number" };

function acceptedValues(setting: NamespaceSetting): string {
  if (setting.name === "max_bytes") return "a size or `auto`";
  if (setting.name === "trusted_outage") return "a duration, `auto` or `none`";
  if (setting.kind === "toggle") return "`true`, `false`";
  if (setting.kind === "choice") return setting.allowed.map((choice) => `\`${choice}\``).join(", ");
  if (setting.kind === "letters") return `letters of \`${setting.letters}\` or \`none\``;
  return `${kinds[setting.kind]}${setting.noneAllowed ? " or `none`" : ""}`;
}

function defaultText(setting: NamespaceSetting): string {
  if (setting.name === "trusted_outage")
    return code(configTexts(newNamespaceConfig)[setting.name] ?? "");
  const { kind } = setting;
  const value = setting.newDefault ?? setting.default;
  if (value === 0 && "noneAllowed" in setting && setting.noneAllowed) return "`none`";
  if (setting.name === "max_bytes")
    return `\`auto\`; [in some cases](../concepts/eviction.md) \`${sizeText(Number(value))}\``;
  if (kind === "bytes") return `\`${sizeText(Number(value))}\``;
  return `\`${kind === "ms" ? durationText(Number(value)) : value}\``;
}

it("lists every namespace setting with its values and default", () => {
  const rows = shownSettingRows.map(([, setting]) => {
    return [code(setting.name), setting.help, acceptedValues(setting), defaultText(setting)];
  });
  const headers = ["Setting", "Meaning", "Values", "Default"];
  expectSection("docs/reference/namespaces.md", "settings", table(headers, rows));
});
