// Validates and applies changes to the multi-region settings (PROTOCOL §13).

import type { Duration } from "../../../base/time.js";
import { introducedIn } from "../../../model/feature-versions.js";
import { defaultSettings, type Settings } from "../../../model/settings.js";
import { withLeaseGoal } from "../lease/length.js";
import type { Draft } from "../state/draft.js";
import { sitesOf } from "../state/sites.js";
import { settingsRefusal } from "./budget.js";
import type { ChangeSettings, CommandResult, LeaveRegionsOut } from "./command.js";
import { conflict, done, type Refusal, refused } from "./outcome.js";

type RegionSettings = Pick<
  Settings,
  | "home"
  | "survive"
  | "followers"
  | "regionPatienceMs"
  | "onHomeLost"
  | "nextRegion"
  | "givenUp"
  | "leftOut"
>;

/**
 * Cross-region timeouts in milliseconds. An election starts after at least 0.3 of a lease, or ten
 * 90 ms round trips. A remote in-sync replica may be unresponsive for four round trips of 375 ms.
 */
const crossRegion = { leaseMs: 3000, inSyncTimeoutMs: 1500 } as const;

/**
 * Adjusts timeouts for cross-region latency. Leases extended for a home region return to their
 * usual duration when it is unset. Leases extended for a slow machine are left for the leader to
 * shorten.
 */
export function withRegionTimeouts(settings: Settings, before: Settings): Settings {
  const { home, survive, leaseMs, leaseGoalMs = leaseMs, leaseUsualMs } = settings;
  const baseMs = baseLease(home, before, leaseUsualMs ?? leaseGoalMs);
  const goal = leaseUsualMs === undefined ? baseMs : Math.max(leaseGoalMs, baseMs);
  const timeoutMs =
    home !== "" && survive === "region"
      ? crossRegion.inSyncTimeoutMs
      : defaultSettings.inSyncTimeoutMs;
  const adjusted = {
    ...settings,
    inSyncTimeoutMs: timeoutMs * (goal / baseMs),
    leaseUsualMs: goal === baseMs ? undefined : baseMs,
  };
  return goal === leaseGoalMs ? adjusted : withLeaseGoal(adjusted, goal);
}

/** @param current the current base lease duration */
function baseLease(home: string, before: Settings, current: Duration): Duration {
  if (home !== "") return Math.max(current, crossRegion.leaseMs);
  const isMultiRegion = before.home !== "" && current === crossRegion.leaseMs;
  return isMultiRegion ? defaultSettings.leaseMs : current;
}

type RegionChange = Pick<ChangeSettings["change"], Exclude<keyof RegionSettings, "leftOut">>;

/** Returns the changed settings with a description of each change, or a rejection. */
export function regionChange(
  draft: Draft,
  change: RegionChange,
): { readonly settings: RegionSettings; readonly changes: readonly string[] } | Refusal {
  const { settings: before } = draft;
  const settings: RegionSettings = {
    home: change.home ?? before.home,
    survive: change.survive ?? before.survive,
    followers: change.followers ?? before.followers,
    regionPatienceMs: change.regionPatienceMs ?? before.regionPatienceMs,
    onHomeLost: change.onHomeLost ?? before.onHomeLost,
    nextRegion: change.nextRegion ?? before.nextRegion,
    // Changing the home region cancels the request to continue without the old one.
    givenUp: change.givenUp ?? (change.home === undefined ? before.givenUp : ""),
    leftOut: excludedAfter(draft, change),
  };
  const named = [change.home, change.nextRegion].filter((region) => region);
  const refusal = named.map((region = "") => unknownRegionRefusal(draft, region)).find(Boolean);
  if (refusal !== undefined) return refusal;
  const changes = [
    change.home === undefined ? [] : [`home ${before.home || "none"} → ${change.home || "none"}`],
    change.survive === undefined ? [] : [`survive ${before.survive} → ${change.survive}`],
    change.followers === undefined ? [] : [`followers ${before.followers} → ${change.followers}`],
    change.regionPatienceMs === undefined
      ? []
      : [`region_patience ${before.regionPatienceMs} → ${change.regionPatienceMs} ms`],
    change.onHomeLost === undefined ? [] : [`on_home_lost ${change.onHomeLost}`],
    change.nextRegion === undefined ? [] : [`next_region ${change.nextRegion || "none"}`],
    change.givenUp === undefined ? [] : [`region ${change.givenUp || "none"} is given up`],
  ];
  return { settings, changes: changes.flat() };
}

/** The regions that in-sync writes do not wait for after a change of settings. */
function excludedAfter({ settings, clusterVersion }: Draft, change: RegionChange): string {
  const { home = settings.home, survive = settings.survive, givenUp = "" } = change;
  const isDeclaredLost = givenUp !== "" && home !== "" && survive === "region";
  // ⚑ lost-region-is-not-awaited
  if (isDeclaredLost && clusterVersion >= introducedIn.lostRegions) return givenUp;
  // Changing `home` or `survive` ends degraded mode.
  return change.home === undefined && change.survive === undefined ? settings.leftOut : "";
}

/**
 * Explains why the regions cannot meet the changed settings. A region that takes over from lost
 * ones may have less capacity.
 */
export function placementRefusal(draft: Draft, before: Settings): Refusal | undefined {
  const { settings } = draft;
  const { home, survive, copies, givenUp } = settings;
  const isMoved =
    home !== before.home ||
    survive !== before.survive ||
    settings.nextRegion !== before.nextRegion ||
    copies > before.copies;
  if (!isMoved || givenUp !== "") return undefined;
  if (survive === "region" && copies < 2) {
    return conflict("survive=region needs at least 2 copies, one of them in another region");
  }
  const sites = sitesOf(draft);
  if (survive === "region" && sites.length < 2) {
    return conflict(`survive=region needs nodes in another region than ${home}`);
  }
  const undersized = sites.find((site) => site.replicaCount < site.wanted);
  if (undersized !== undefined) {
    const { region, replicaCount: nodes, wanted } = undersized;
    const current = nodes === 1 ? "1 node" : `${nodes} nodes`;
    return conflict(`${region} has ${current} for ${wanted} copies of each shard`);
  }
  return settingsRefusal(draft, settings, `home=${home}, survive=${survive}`);
}

/** Suspends or restores the requirement that in-sync writes reach the unreachable regions. */
export function applyLeaveRegionsOut(draft: Draft, command: LeaveRegionsOut): CommandResult {
  const { settings } = draft;
  const { regions: leftOut, reason } = command;
  const needsRegions = settings.home !== "" && settings.survive === "region";
  if (leftOut !== "" && !needsRegions) {
    return refused(draft, "CONFLICT", "writes need no other region");
  }
  if (settings.leftOut === leftOut) return done(draft);
  draft.changeSettings({ ...settings, leftOut });
  draft.record({ kind: "regions", from: settings.leftOut, to: leftOut, reason });
  return done(draft);
}

function unknownRegionRefusal({ nodes }: Draft, region: string): Refusal | undefined {
  const current = [...nodes.values()].filter(({ state }) => state !== "GONE");
  const regions = [...new Set(current.map((node) => node.region))].sort();
  if (regions.includes(region)) return undefined;
  return conflict(`no node is in region "${region}"; there are nodes in ${regions.join(", ")}`);
}
