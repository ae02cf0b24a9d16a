// Checks what an operator is told. The expectations come from the injected faults.

import { setTimeout as delay } from "node:timers/promises";
import type { LiveCluster } from "../../world/live/live-cluster.js";

export type Cell = { readonly name: string; readonly warning: RegExp };

/** The time within which a warning must appear, and disappear. */
const promisedMs = 45_000;
const pollMs = 500;

export class Observer {
  readonly failures: string[] = [];
  readonly log: (line: string) => void;

  constructor(log: (line: string) => void) {
    this.log = log;
  }

  check(name: string, isMet: boolean, details: string): void {
    this.log(`${isMet ? "ok    " : "FAILED"} ${name}: ${details}`);
    if (!isMet) this.failures.push(name);
  }

  /** Call it right after the fault has begun. */
  async expectWarnings(cluster: LiveCluster, state: string, cells: readonly Cell[]): Promise<void> {
    const start = performance.now();
    const missing = new Set(cells);
    let warnings: readonly string[] = [];
    for (; missing.size > 0 && performance.now() - start < promisedMs; await delay(pollMs)) {
      warnings = (await warningsOf(cluster)) ?? [];
      for (const cell of missing) {
        const text = warnings.find((one) => cell.warning.test(one));
        if (text === undefined) continue;
        missing.delete(cell);
        this.check(`${cell.name}, ${state}`, true, `after ${secondsSince(start)} s: ${text}`);
      }
    }
    for (const { name } of missing) this.check(`${name}, ${state}`, false, warnings.join("\n"));
    const counted = await warningsInMetrics(cluster);
    this.check(`metrics, ${state}`, counted.length > 0, counted.join(", "));
  }

  /** Warnings change neither the exit code of `health` nor the readiness of nodes. */
  async expectHealthy(cluster: LiveCluster, state: string): Promise<void> {
    const { code } = await cluster.operator.cachectl("health");
    const replies = await Promise.all(pagesOf(cluster, "/readyz"));
    const ready = replies.filter(({ ok }) => ok).length;
    const details = `health exits with ${code}, and ${ready} nodes are ready`;
    this.check(`probes, ${state}`, code === 0 && ready === cluster.nodes.size, details);
  }

  async expectNoWarning(cluster: LiveCluster, state: string): Promise<void> {
    const start = performance.now();
    for (; ; await delay(pollMs)) {
      const warnings = (await warningsOf(cluster)) ?? ["no status"];
      const left = [...warnings, ...(await warningsInMetrics(cluster))];
      if (left.length > 0 && performance.now() - start < promisedMs) continue;
      const details = left.join("\n") || `no warning after ${secondsSince(start)} s`;
      this.check(state, left.length === 0, details);
      return;
    }
  }
}

/** Asks all nodes, since one may be cut off from another. Undefined if none responds. */
export async function warningsOf({ operator, nodes }: LiveCluster): Promise<string[] | undefined> {
  const replies = Array.from(nodes.keys(), (id) => operator.statusOf(id).catch(() => []));
  const statuses = (await Promise.all(replies)).flat();
  const texts = statuses.flatMap((one) => [...(one.warnings ?? []), ...(one.linkProblems ?? [])]);
  return statuses.length === 0 ? undefined : [...new Set(texts)];
}

/** The kinds that any running node counts. */
async function warningsInMetrics(cluster: LiveCluster): Promise<string[]> {
  const texts = pagesOf(cluster, "/metrics?always").map((page) =>
    page.then(
      (reply) => reply.text(),
      () => "",
    ),
  );
  const rows = (await Promise.all(texts)).join("\n");
  const raised = rows.matchAll(/^holdfast_health_warnings\{kind="(\w+)"\} [1-9]/gm);
  return [...new Set(Array.from(raised, ([, kind = ""]) => kind))];
}

function pagesOf({ nodes }: LiveCluster, path: string): Promise<Response>[] {
  return Array.from(nodes.values(), ({ httpAddress }) =>
    fetch(`http://${httpAddress}${path}`, { signal: AbortSignal.timeout(5000) }),
  );
}

function secondsSince(start: number): number {
  return Math.round((performance.now() - start) / 1000);
}
