// Detects leaks in a soak test: a resource whose lowest use keeps rising. Peaks say little, since
// garbage, catch-ups and checkpoints come and go.

import { demand } from "./violation.js";

/**
 * A rise counts from `step` on. Resident memory creeps by less while new code paths are compiled,
 * and the Raft log grows by less between two compactions.
 */
export const resources = {
  memory: { title: "Resident memory (MiB)", step: 16, isPerProcess: true },
  descriptors: { title: "Open file descriptors", step: 4, isPerProcess: true },
  disk: { title: "Data directory (MiB)", step: 10, isPerProcess: false },
} as const;

export type Resource = keyof typeof resources;
export type ResourceSample = Readonly<Record<Resource | "at" | "pid", number>>;
/** The samples of each node, oldest first. */
export type ResourceSeries = ReadonlyMap<string, readonly ResourceSample[]>;

/** The first window is the warm-up. */
const windows = 5;
export const samplesMin = 3 * windows;

export function checkGrowth(series: ResourceSeries): void {
  for (const [node, samples] of series) {
    if (samples.length < samplesMin) continue;
    const size = samples.length / windows;
    const parts = Array.from({ length: windows - 1 }, (_, at) =>
      samples.slice((at + 1) * size, (at + 2) * size),
    );
    const isOneProcess = samples.every(({ pid }) => pid === samples[0]?.pid);
    for (const [resource, { title, step, isPerProcess }] of Object.entries(resources)) {
      if (isPerProcess && !isOneProcess) continue;
      const lows = parts.map((part) => Math.min(...part.map((one) => one[resource as Resource])));
      const grows = lows.slice(1).every((low, at) => low >= (lows[at] ?? 0) + step);
      demand(!grows, "growth", () => `${node}: ${title} rose ${lows.map(Math.round).join(" → ")}`);
    }
  }
}
