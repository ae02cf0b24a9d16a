// Separates the nodes' own work from their waiting for a core, using Linux's scheduler statistics.

import { readdirSync, readFileSync } from "node:fs";

/** Main threads running, main threads waiting for a core, and other threads running. */
export type ThreadTimes = Record<"running" | "waiting" | "helpers", number>;

/** Returns a function that gives the times since this call, in percent and averaged by process. */
export function watchThreads(pids: readonly number[]): () => ThreadTimes {
  const [startedAt, before] = [performance.now(), nanosecondsOf(pids)];
  return () => {
    const [now, percent] = [nanosecondsOf(pids), (performance.now() - startedAt) * 1e4];
    const of = (name: keyof ThreadTimes) =>
      Math.round((now[name] - before[name]) / percent / pids.length);
    return { running: of("running"), waiting: of("waiting"), helpers: of("helpers") };
  };
}

function nanosecondsOf(pids: readonly number[]): ThreadTimes {
  const times = { running: 0, waiting: 0, helpers: 0 };
  for (const pid of process.platform === "linux" ? pids : []) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const text = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8");
      const [running = 0, waiting = 0] = text.split(" ").map(Number);
      if (thread === `${pid}`) {
        times.running += running;
        times.waiting += waiting;
      } else times.helpers += running;
    }
  }
  return times;
}
