// Samples the memory, file descriptors and disk use of every node, and of the suite itself, from
// Linux's /proc.

import { readdirSync, readFileSync } from "node:fs";
import type { ResourceSample } from "../../../src/drill/checkers/growth.js";
import type { LiveCluster } from "./live-cluster.js";

const mib = 2 ** 20;
/** The interval grows with the run, which bounds the samples. */
const samplesMax = 600;
const intervalMsMin = 2000;

export class ResourceSampler implements Disposable {
  readonly series = new Map<string, ResourceSample[]>();
  readonly #startedAt = performance.now();
  readonly #timer: NodeJS.Timeout;

  constructor(cluster: LiveCluster, runMs: number) {
    const sampleAll = (): void => {
      for (const node of cluster.nodes.values()) {
        if (node.pid !== undefined) this.#sample(node.id, node.pid, () => node.diskBytes());
      }
      this.#sample("suite", process.pid, () => 0);
    };
    this.#timer = setInterval(sampleAll, Math.max(intervalMsMin, runMs / samplesMax));
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(name: string, pid: number, diskBytes: () => number): void {
    try {
      const kib = /^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
      if (kib === undefined) return;
      const sample = {
        at: performance.now() - this.#startedAt,
        pid,
        memory: Number(kib) / 1024,
        descriptors: readdirSync(`/proc/${pid}/fd`).length,
        disk: diskBytes() / mib,
      };
      if (this.series.get(name)?.push(sample) === undefined) this.series.set(name, [sample]);
    } catch (error) {
      // The process has just exited, or has deleted a file.
      const { code = "" } = error as NodeJS.ErrnoException;
      if (!["ENOENT", "ESRCH", "EACCES"].includes(code)) throw error;
    }
  }
}
