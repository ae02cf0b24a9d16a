// `cachectl region list|home|survive`: where shards stand in a cluster that spans regions, and what
// survives the loss of one.

import type { Command } from "commander";
import type { RegionSettingsView, RegionsView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, UsageError } from "../exit-code.js";
import { durationText, facts, sizeText, table } from "../output/table.js";
import { argument, type RegisterVerb } from "../verb.js";

export function addRegion(program: Command, register: RegisterVerb): void {
  const region = program
    .command("region")
    .description("where shards stand, and what survives the loss of a region");
  const list = region.command("list").description("all regions, with what each has");
  register(list, async (context) => show(context, await regionsOf(context)));
  addHome(region, register);
  addSurvive(region, register);
}

function addHome(region: Command, register: RegisterVerb): void {
  const home = region
    .command("home")
    .description("moves primaries and their copies to a region; the others follow them")
    .argument("<region>", "its name, or none: copies are spread over all regions")
    .option("--lost", "the present home is gone for good: go on with what followers have")
    .option("--dry-run", "check only");
  register<{ readonly lost?: boolean; readonly dryRun?: boolean }>(home, async (context, call) => {
    const { lost = false, dryRun } = call.options;
    const wanted = argument(call, 0);
    const settings: Record<string, string> = { home: wanted };
    if (lost) {
      const { home: present, regions } = await regionsOf(context);
      if (present === null || present === wanted) {
        throw new UsageError(`--lost needs another home than the present one (${present})`);
      }
      const there = regions.find(({ name }) => name === present)?.answering ?? [];
      if (there.length > 0 && !dryRun) {
        const still = there.length === 1 ? "still answers" : "still answer";
        const text = `${present} is not lost: ${there.join(", ")} ${still}`;
        await context.confirmed(`${text}. Give up what only ${present} has?`);
      }
      settings["lost_region"] = present;
    }
    return change(context, settings, dryRun);
  });
}

function addSurvive(region: Command, register: RegisterVerb): void {
  const survive = region
    .command("survive")
    .description("what acknowledged writes survive; region = one copy stands in another region")
    .argument("<zone|region>")
    .option("--in <region>", "where the other copy stands (default: where most memory is)")
    .option("--dry-run", "check only");
  register<{ readonly in?: string; readonly dryRun?: boolean }>(survive, async (context, call) => {
    const wanted = argument(call, 0);
    if (wanted !== "zone" && wanted !== "region") {
      throw new UsageError(`"${wanted}" is neither zone nor region`);
    }
    const { home } = await regionsOf(context);
    if (home === null) throw new UsageError("set a home first: `cachectl region home <region>`");
    const next = call.options.in === undefined ? {} : { next_region: call.options.in };
    return change(context, { survive: wanted, ...next }, call.options.dryRun);
  });
}

async function change(
  context: Context,
  settings: Readonly<Record<string, string>>,
  dryRun: boolean | undefined,
): Promise<ExitCode> {
  const work = context.client.admin.setCluster(settings, { dryRun });
  await context.change("changing the regions", work);
  return show(context, await regionsOf(context));
}

function regionsOf(context: Context): Promise<RegionsView> {
  return context.ask("for the regions", (admin, how) => admin.regions(how));
}

function show(context: Context, view: RegionsView): ExitCode {
  const { regions, asOf: _, ...settings } = view;
  return context.emit({ ...settings, regions }, () => {
    const rows = table(
      [
        { head: "REGION" },
        { head: "NODES" },
        { head: "VOTERS" },
        { head: "MEMORY", align: "right" },
        { head: "PRIMARIES", align: "right" },
        { head: "COPIES", align: "right" },
        { head: "FOLLOWED", align: "right" },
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
    return view.home === null ? rows : `${facts(regionTexts(view))}\n\n${rows}`;
  });
}

function nodesText({ colours }: Context, region: RegionsView["regions"][number]): string {
  const { nodes, answering } = region;
  return nodes.map((id) => (answering.includes(id) ? id : colours.red(id))).join(" ");
}

/** The settings as lines of a table. */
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
  if (leftOut.length > 0) texts.push(["left out", `${leftOut.join(", ")}, until it has caught up`]);
  return texts;
}
