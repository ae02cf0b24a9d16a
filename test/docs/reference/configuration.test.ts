// Generates the tables of docs/reference/configuration.md from the node's flags and the cluster
// settings.
import { expect, it } from "vitest";
import { durationText } from "../../../cli/output/table.js";
import {
  clusterSettingHelp,
  clusterSettingNames,
  parseClusterSettings,
} from "../../../src/model/cluster-settings.js";
import { defaultSettings } from "../../../src/model/settings.js";
import { flagDescription } from "../../../src/server/config/flags.js";
import { nodeFlags } from "../../../src/server/config/node-config.js";
import { flagNameOf, nodeFields } from "../../../src/server/config/node-fields.js";
import { code, expectSection, table } from "../generated.js";

const page = "docs/reference/configuration.md";

it("lists every flag of a node", () => {
  const rows = Object.entries(nodeFlags).map(([flag, spec]) => {
    const usage = spec.value === undefined ? `--${flag}` : `--${flag} ${spec.value}`;
    return [code(usage), flagDescription(spec)];
  });
  expectSection(page, "flags", table(["Flag", "Description"], rows));
});

it("names the flags that have no field in the file", () => {
  const fields = Object.keys(nodeFields).map(flagNameOf);
  const tasks = ["format", "recover-from", "skip-journal", "use-journal", "version", "help"];
  const others = Object.keys(nodeFlags).filter((flag) => !fields.includes(flag));
  expect(others).toEqual(["config", ...tasks]);
});

const defaults: Readonly<Record<(typeof clusterSettingNames)[number], string | number>> = {
  lease: durationText(defaultSettings.leaseMs),
  copies: defaultSettings.copies,
  auto_upgrade: defaultSettings.autoUpgrade ? "on" : "off",
  // A new cluster changes these as it raises its version.
  recovery_timeout: "none",
  auto_voters: "on",
  auto_balance: "on",
  auto_split: "on",
  return_wait: durationText(defaultSettings.returnWaitMs),
  journal: defaultSettings.journal,
  links: defaultSettings.links || "none",
  auto_verify: "on",
  redis_events: defaultSettings.redisEvents,
  home: defaultSettings.home || "none",
  survive: defaultSettings.survive,
  followers: defaultSettings.followers,
  region_patience: durationText(defaultSettings.regionPatienceMs),
  on_home_lost: defaultSettings.onHomeLost,
  next_region: defaultSettings.nextRegion || "none",
  lost_region: defaultSettings.givenUp || "none",
};

/** The parser describes the valid values when it rejects an empty one. */
function valuesOf(name: string): string {
  const result = parseClusterSettings({ [name]: "" });
  const values = "problems" in result ? result.problems[0]?.split(" is not ")[1] : undefined;
  return values ?? expect.fail(`the error for ${name} does not describe its values`);
}

it("lists every cluster setting with its values and default", () => {
  const rows = clusterSettingNames.map((name) => [
    code(name),
    clusterSettingHelp[name],
    valuesOf(name),
    code(defaults[name]),
  ]);
  expectSection(page, "cluster settings", table(["Setting", "Meaning", "Values", "Default"], rows));
});
