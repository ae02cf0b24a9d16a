// Restarts the nodes and workers of a healthy site in turn, and counts the warnings that appear.

import { setTimeout as delay } from "node:timers/promises";
import { heal } from "../../scenarios/live/healing.js";
import { HarnessFailure } from "../../scenarios/live/live-report.js";
import { workerKinds } from "./kinds.js";
import { type Observer, warningsOf } from "./observer.js";
import type { Site } from "./site.js";

const stopMsMax = 60_000;
/** How long a process stays down, and the pause before the next one stops. */
const downMs = 3000;
const pauseMs = 5000;
/** The clients stop for longer than any warning takes, since an idle database must raise none. */
const idleMs = 45_000;

export async function runRestarts(site: Site, observer: Observer, minutes: number): Promise<void> {
  const { cluster } = site;
  const seen = new Set<string>();
  let [isRunning, polls, restarts] = [true, 0, 0];
  const polling = (async () => {
    for (; isRunning; await delay(500)) {
      const warnings = await warningsOf(cluster);
      if (warnings !== undefined) polls++;
      for (const text of warnings ?? []) {
        if (!seen.has(text)) observer.log(`warning: ${text}`);
        seen.add(text);
      }
    }
  })();
  try {
    const endsAt = performance.now() + minutes * 60_000;
    for (const restart of restartsOf(site, observer)) {
      if (performance.now() >= endsAt) break;
      await restart();
      restarts++;
      await delay(pauseMs);
    }
    await site.stopLoad();
    await delay(idleMs);
  } finally {
    isRunning = false;
    await polling;
  }
  const totals = `${polls} polls, ${restarts} restarts and ${site.requests} requests`;
  observer.check("restarts", seen.size === 0 && polls > 0, `${seen.size} warnings in ${totals}`);
}

function* restartsOf(site: Site, { log }: Observer): Iterable<() => Promise<void>> {
  for (;;) {
    for (const node of site.cluster.nodes.values()) {
      yield async () => {
        log(`restarting ${node.id}`);
        node.terminate();
        if (!(await node.ended(stopMsMax))) throw new HarnessFailure(`${node.id} did not stop`);
        await delay(downMs);
        await heal(site.cluster, `the restart of ${node.id}`, log);
      };
    }
    for (const kind of workerKinds) {
      yield async () => {
        log(`restarting the worker of ${kind.name}`);
        await site.worker(kind).terminate();
        await delay(downMs);
        await site.startWorker(kind);
        await site.untilReady(kind);
      };
    }
  }
}
