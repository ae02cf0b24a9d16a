// What the checkers must know about a drill besides its history: the settings that it ran under,
// the use of each key, and the cluster's own reports of losses and evictions.

import type { ReadMode, WriteConcern } from "../../model/namespace-config.js";

/** A loss record of the cluster. Times are those of the drill's own clock. */
export type ReportedLoss = {
  /** `failover` loses only unreplicated writes; `total` may lose any item. */
  readonly extent: "failover" | "total";
  /** First and last slot. */
  readonly slots: readonly [number, number];
  /** No read that ended earlier can show it. */
  readonly from: number;
  /** No write that began later is affected. */
  readonly until: number;
};

export type DrillFacts = {
  readonly writeConcern: WriteConcern;
  readonly readMode: ReadMode;
  readonly maxStalenessMs: number;
  readonly losses: readonly ReportedLoss[];
  /** `unknown` if none was counted, but a counter may have been lost with its node or shard. */
  readonly evictions: "none" | "counted" | "unknown";
};

/**
 * What a drill does with a key, besides reading it:
 * - `set`: overwrites it
 * - `delete`: sets and deletes it in turn
 * - `tag`: sets it, and invalidates its tag
 * - `counter`: increments it
 * - `load`: loads it from an origin. A `set` in the history changes the origin and deletes the key
 * - `unchanged`: writes it once, with `insync`
 */
export const keyUses = ["set", "delete", "tag", "counter", "load", "unchanged"] as const;
export type KeyUse = (typeof keyUses)[number];

/** A key begins with its use: `delete:17`. */
export function useOf(key: string): KeyUse | undefined {
  return keyUses.find((use) => key.startsWith(`${use}:`));
}
