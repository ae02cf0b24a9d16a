// Simulated regions: which node is in which region, and the latency between them.

import type { SettingsChange } from "../../../src/model/cluster-settings.js";

/** The regions of a simulated cluster, and its region settings. */
export type RegionKnobs = {
  /** The regions of n1, n2, …. */
  readonly of: readonly string[];
  /** The region whose nodes only vote. Default: none. */
  readonly witness?: string;
  /** One-way milliseconds between two regions, by their names in alphabetical order: "eu us". */
  readonly distanceMs: Readonly<Record<string, number>>;
  /** Settings of the cluster once it runs. */
  readonly settings: Partial<SettingsChange>;
};

/** How long a message travels between two regions, in addition to the base latency. */
export function distanceMs(knobs: RegionKnobs | undefined, from: string, to: string): number {
  if (knobs === undefined || from === to) return 0;
  return knobs.distanceMs[from < to ? `${from} ${to}` : `${to} ${from}`] ?? 0;
}
