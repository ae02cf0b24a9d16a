// Result types of the admin API's list of regions.

import type { cache } from "../../gen/messages.js";
import { type RegionSettingsView, regionSettingsOf } from "../map/cluster-view.js";
import { type AsOf, freshnessOf } from "./admin-view.js";

/** A region, its nodes and its replicas. */
export type RegionView = {
  readonly name: string;
  readonly nodes: readonly string[];
  /** The ids of the nodes that currently respond. */
  readonly answering: readonly string[];
  /** The ids of the Raft voters in this region. */
  readonly voters: readonly string[];
  /** The total memory of its active nodes, in bytes. */
  readonly memoryBytes: number;
  /** The number of shards whose primary is in this region. */
  readonly primaries: number;
  /** The number of shards with an in-sync replica in this region. */
  readonly copies: number;
  /** The number of shards with only read replicas in this region. */
  readonly followers: number;
};

/** The multi-region settings and all regions, the home region first. */
export type RegionsView = RegionSettingsView & {
  readonly regions: readonly RegionView[];
  readonly asOf: AsOf | undefined;
};

export function regionsOf(reply: cache.v1.ListRegionsResponse): RegionsView {
  const regions = reply.regions.map((region) => ({
    name: region.name ?? "",
    nodes: region.nodes ?? [],
    answering: region.answering ?? [],
    voters: region.voters ?? [],
    memoryBytes: region.memoryBytes ?? 0,
    primaries: region.primaries ?? 0,
    copies: region.copies ?? 0,
    followers: region.followers ?? 0,
  }));
  return { ...regionSettingsOf(reply.settings), regions, asOf: freshnessOf(reply.asOf) };
}
