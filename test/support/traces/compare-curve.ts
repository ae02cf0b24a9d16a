// The curve that a node estimates while it serves a trace, compared with the actual one: the same
// trace through real stores of each size.

import { plainFootprint } from "../../../src/core/cache/footprint.js";
import type { EvictionPolicy } from "../../../src/model/namespace-config.js";
import { currentScaleIndex, curveScales } from "../../../src/model/statistics/miss-curve.js";
import { PrimaryShards } from "../../core/cache/primary-shards.js";
import type { Trace } from "./trace.js";

export type Setting = {
  readonly policy: EvictionPolicy;
  /** The items that fit at the current size. */
  readonly items: number;
  readonly shards: number;
  /** Requests per second. The more there are, the smaller the sample becomes. */
  readonly rate: number;
};

export type Comparison = {
  /** Hit ratios at each of the scales. */
  readonly estimated: readonly number[];
  readonly real: readonly number[];
  /** The largest difference, in points. */
  readonly error: number;
  /** The fraction of the reads that was sampled. */
  readonly sampled: number;
  readonly tableBytes: number;
};

const keyLength = 8;
const value = new Uint8Array(16);
const itemBytes = plainFootprint(keyLength + value.length);

export function replay(trace: Trace, setting: Setting, curves: boolean): PrimaryShards {
  const { policy: eviction, items, shards, rate } = setting;
  const maxBytes = Math.round(items * itemBytes);
  const node = new PrimaryShards({ config: { eviction, maxBytes }, shards, curves });
  for (const key of trace.requests) {
    node.getOrLoad(String(key).padStart(keyLength, "0"), value);
    node.wait(1000 / rate);
  }
  return node;
}

/** @param truth the real hit ratios, if they are known from another rate */
export function compare(trace: Trace, setting: Setting, truth?: readonly number[]): Comparison {
  const node = replay(trace, setting, true);
  const estimated = node.curve();
  const real =
    truth ??
    curveScales.map((scale, at) => {
      const items = setting.items * scale;
      const { hits, reads } =
        at === currentScaleIndex ? node : replay(trace, { ...setting, items }, false);
      return hits / reads;
    });
  const error = 100 * Math.max(...real.map((one, at) => Math.abs(one - (estimated[at] ?? 0))));
  const [counts] = node.engine.curves.counts().values();
  const sampled = (counts?.sampledReads ?? 0) / node.reads;
  return { estimated, real, error, sampled, tableBytes: node.engine.curves.tableBytes };
}
