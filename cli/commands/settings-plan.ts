// Compares requested cluster settings with the current ones, for results and for `--dry-run`.

import { clusterSettingTexts, parseClusterSettings } from "../../src/model/cluster-settings.js";
import type { PolicyChange, SettingTexts } from "../../src/model/policy.js";
import type { Context } from "../context.js";
import type { ExitCode } from "../exit-code.js";
import { dryRunText } from "../output/changes.js";

/** @param record the command's usual JSON output, which describes the unchanged cluster */
export async function showSettingsPlan(
  context: Context,
  settings: SettingTexts,
  record: object,
): Promise<ExitCode> {
  const change = await plannedChange(context, settings);
  const changes = change.fields.length === 0 ? [] : [change];
  return context.emit({ ...record, dryRun: true, changes }, () =>
    dryRunText(context.colours, changes),
  );
}

export async function plannedChange(
  context: Context,
  settings: SettingTexts,
): Promise<PolicyChange> {
  const current = await context.withProgress("fetching settings", currentSettings(context));
  const parsed = (name: string, text: string): string =>
    JSON.stringify(parseClusterSettings({ [name]: text }));
  const fields = Object.entries(settings)
    .map(([name, to]) => ({ name, from: current[name] ?? "", to }))
    .filter(({ name, from, to }) => parsed(name, from) !== parsed(name, to));
  return { kind: "cluster", name: "", action: "update", fields };
}

async function currentSettings({ client: { admin } }: Context): Promise<SettingTexts> {
  const [cluster, regions] = await Promise.all([admin.cluster(), admin.regions()]);
  return {
    ...clusterSettingTexts({
      autoVerify: true,
      ...cluster,
      ...regions,
      links: cluster.links?.join(",") ?? "",
    }),
    lost_region: regions.lostRegion || "none",
  };
}
