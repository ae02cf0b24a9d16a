// Reads changes of the lease duration from a cluster's history.

import type { cache } from "../../../src/gen/messages.js";
import { parseDuration } from "../../../src/model/quantity.js";

export type LeaseChange = {
  readonly index: number;
  /** Unix time in milliseconds. */
  readonly time: number;
  readonly fromMs: number;
  readonly toMs: number;
};

export function leaseChangeOf(row: cache.v1.HistoryRow.$Shape): LeaseChange | undefined {
  const [, from, to] = /\blease ([\w.]+) → ([\w.]+)/.exec(row.reason ?? "") ?? [];
  if (row.kind !== "settings" || from === undefined || to === undefined) return undefined;
  const [fromMs, toMs] = [Number(parseDuration(from)), Number(parseDuration(to))];
  return { index: Number(row.index), time: Number(row.time), fromMs, toMs };
}
