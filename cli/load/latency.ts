// Converts between the milliseconds that reports show and the integer microseconds that the HDR
// histograms of `node:perf_hooks` store.

import type { Histogram, RecordableHistogram } from "node:perf_hooks";

export function recordMs(histogram: RecordableHistogram, ms: number): void {
  // `record` throws on 0.
  histogram.record(Math.max(1, Math.round(ms * 1000)));
}

/** The latency that `percent` of the samples do not exceed, within 0.1 %; 0 without samples. */
export function percentileMs(histogram: Histogram, percent: number): number {
  return histogram.count === 0 ? 0 : histogram.percentile(percent) / 1000;
}
