// `cachectl region list|home|survive`: shard placement in a multi-region cluster, and which
// failures acknowledged writes survive.

import type { Command } from "commander";
import { liveRegionText } from "../../src/model/item-loss.js";
import type { ChangeView, RegionSettingsView, RegionsView } from "../../src/sdk/index.js";
import { mayHoldOnlyCopies, sendAccepting, withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { type ExitCode, UsageError } from "../exit-code.js";
import { durationText, propertyTable, sizeText, table } from "../output/table.js";
import { argument, type RegisterVerb } from "../verb.js";
import { showSettingsPlan } from "./settings-plan.js";

type ChangeFlags = YesOption & { readonly dryRun?: boolean | undefined };

export function addRegion(program: Command, register: RegisterVerb): void {
  const region = program
    .command("region")
    .description("manage multi-region placement and failover");
  const list = region.command("list").description("list regions with their nodes and replicas");
  register(list, async (context) => show(context, await fetchRegions(context)));
  addHome(region, register);
  addSurvive(region, register);
}

function addHome(region: Command, register: RegisterVerb): void {
  const home = region
    .command("home")
    .description("move primaries and backups to a region; other regions get read replicas")
    .argument("<region>", "region name, or `none` to spread replicas over all regions")
    .option("--lost", "declare the current home permanently lost; promote the read replicas")
    .option("--dry-run", "show the changes without applying them");
  register<ChangeFlags & { readonly lost?: boolean }>(
    withYesOption(home),
    async (context, call) => {
      const { lost = false } = call.options;
      const target = argument(call, 0);
      const settings: Record<string, string> = { home: target };
      if (lost) {
        const { home: current } = await fetchRegions(context);
        if (current === null || current === target) {
          throw new UsageError(
            `--lost requires a region other than the current home (${current ?? "none"})`,
          );
        }
        settings["lost_region"] = current;
      }
      return applySettings(context, settings, call.options);
    },
  );
}

function addSurvive(region: Command, register: RegisterVerb): void {
  const survive = region
    .command("survive")
    .description("set the failure domain to survive; `region` keeps a backup in another region")
    .argument("<zone|region>")
    .option("--in <region>", "region of that backup (default: the one with most memory)")
    .option("--dry-run", "show the changes without applying them");
  register<{ readonly in?: string; readonly dryRun?: boolean }>(survive, async (context, call) => {
    const target = argument(call, 0);
    if (target !== "zone" && target !== "region") {
      throw new UsageError(`invalid failure domain "${target}": expected zone or region`);
    }
    const { home } = await fetchRegions(context);
    if (home === null)
      throw new UsageError("set a home region first: `cachectl region home <region>`");
    const next = call.options.in === undefined ? {} : { next_region: call.options.in };
    return applySettings(context, { survive: target, ...next }, call.options);
  });
}

async function applySettings(
  context: Context,
  settings: Readonly<Record<string, string>>,
  { dryRun, yes }: ChangeFlags,
): Promise<ExitCode> {
  await changeSettings(context, settings, { what: "changing region settings", dryRun, yes });
  const view = await fetchRegions(context);
  if (dryRun) return showSettingsPlan(context, settings, { ...view, asOf: undefined });
  const assignments = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
  return show(context, view, `set ${assignments.join(" ")}; replicas move in the background`);
}

/** Only `lost_region` can lose data. */
export function changeSettings(
  context: Context,
  settings: Readonly<Record<string, string>>,
  { what, dryRun, yes }: ChangeFlags & { readonly what: string },
): Promise<ChangeView> {
  const send = (acceptLoss: boolean): Promise<ChangeView> =>
    context.change(what, context.client.admin.setCluster(settings, { dryRun, acceptLoss }));
  const lost = settings["lost_region"];
  if (lost === undefined) return send(false);
  const estimate = async (): Promise<string | undefined> => {
    const { regions } = await fetchRegions(context);
    const live = regions.find(({ name }) => name === lost)?.answering ?? [];
    const isAtRisk = live.length > 0 && (await mayHoldOnlyCopies(context));
    return isAtRisk ? liveRegionText(lost, live) : undefined;
  };
  return sendAccepting(context, { yes: yes || dryRun, send, estimate });
}

function fetchRegions(context: Context): Promise<RegionsView> {
  return context.query("regions", (admin, options) => admin.regions(options));
}

function show(context: Context, view: RegionsView, result?: string): ExitCode {
  const { regions, asOf: _, ...settings } = view;
  return context.emit({ ...settings, regions }, () => {
    const rows = table(
      [
        { head: "REGION" },
        { head: "NODES" },
        { head: "VOTERS" },
        { head: "MEMORY", align: "right" },
        { head: "PRIMARIES", align: "right" },
        { head: "REPLICAS", align: "right" },
        { head: "READ REPLICAS", align: "right" },
      ],
      regions.map((region) => [
        region.name === view.home ? `${region.name} (home)` : region.name || "–",
        nodesText(context, region),
        region.voters.join(" ") || "–",
        sizeText(region.memoryBytes),
        region.primaries,
        region.copies,
        region.followers,
      ]),
    );
    const head = view.home === null ? undefined : propertyTable(regionTexts(view));
    return [result, head, rows].filter(Boolean).join("\n\n");
  });
}

function nodesText({ colours }: Context, region: RegionsView["regions"][number]): string {
  const { nodes, answering } = region;
  return nodes
    .map((id) => (answering.includes(id) ? id : colours.red(`${id} (unreachable)`)))
    .join(" ");
}

/** Formats the settings as table rows. */
export function regionTexts(settings: RegionSettingsView): [string, string][] {
  const { home, survive, followers, regionPatienceMs, onHomeLost } = settings;
  const { nextRegion, lostRegion, leftOut } = settings;
  const texts: [string, string][] = [
    ["home", home ?? "none"],
    ["survive", survive],
    ["followers", `${followers}`],
    ["region_patience", durationText(regionPatienceMs)],
    ["on_home_lost", onHomeLost],
  ];
  if (nextRegion !== null) texts.push(["next_region", nextRegion]);
  if (lostRegion !== null) texts.push(["lost_region", lostRegion]);
  if (leftOut.length > 0)
    texts.push(["out of sync", `${leftOut.join(", ")}, until it has caught up`]);
  return texts;
}
