// `npm run demo:hotkey`: one key suddenly gets 90% of all reads. Measures each server's CPU use
// before and after, with and without client-side hot key caching, and on Redis Cluster. Prints a
// table and writes an HTML chart.

import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { table } from "../../../cli/output/table.js";
import type { HotSubject } from "../../bench/hot-key/client.js";
import { HotFleet } from "../../bench/hot-key/fleet.js";
import { log, readFlags, runMain } from "../../support/command-line.js";
import { processCpuUs } from "../../support/machine.js";
import { rounded } from "../../support/samples.js";
import { type Panel, pageOf } from "./page.js";

const names: Readonly<Record<HotSubject, string>> = {
  plain: "Holdfast, clients do not help",
  helping: "Holdfast, clients help",
  redis: "Redis Cluster with ioredis",
};
const perSecond = 16_000;
const baselineMs = 2000;
const hotMs = 6000;
/** The final part of the run, well after hot key detection. */
const settledMs = 3000;
const sampleMs = 250;

/** Samples each process's CPU utilization until it is stopped. */
function watch(pids: readonly number[]): () => readonly (readonly number[])[] {
  const series: number[][] = pids.map(() => []);
  let before = pids.map(processCpuUs);
  let at = performance.now();
  const timer = setInterval(() => {
    const now = performance.now();
    const used = pids.map(processCpuUs);
    for (const [one, us] of used.entries()) {
      series[one]?.push((us - (before[one] ?? 0)) / 1000 / (now - at));
    }
    before = used;
    at = now;
  }, sampleMs);
  return () => {
    clearInterval(timer);
    return series;
  };
}

async function panelOf(fleet: HotFleet, subject: HotSubject, isQuick: boolean): Promise<Panel> {
  const scaled = (ms: number): number => (isQuick ? ms / 10 : ms);
  log(names[subject]);
  const { hot, beside } = await fleet.newKey();
  const stop = watch(fleet.pidsOf(subject));
  await fleet.run({ subject, hot: "", beside, perSecond, ms: scaled(baselineMs) });
  const { detectedMs } = await fleet.run({
    subject,
    hot,
    beside,
    perSecond,
    ms: scaled(hotMs - settledMs),
  });
  const last = await fleet.run({ subject, hot, beside, perSecond, ms: scaled(settledMs) });
  const sum = last.serverUs.reduce((all, one) => all + one, 0);
  return {
    name: names[subject],
    busy: stop(),
    sampleMs,
    hotAtMs: scaled(baselineMs),
    usPerRead: sum / last.reads,
    mostToMean: (Math.max(...last.serverUs) * last.serverUs.length) / sum,
    toldMs: detectedMs,
  };
}

async function main(): Promise<void> {
  const flags = readFlags({ json: false, quick: false, html: "hotkey.html", "base-port": 9701 });
  await using fleet = await HotFleet.start(flags["base-port"]);
  const subjects: readonly HotSubject[] =
    fleet.redis === undefined ? ["plain", "helping"] : ["plain", "helping", "redis"];
  const panels: Panel[] = [];
  for (const subject of subjects) panels.push(await panelOf(fleet, subject, flags.quick));
  const file = resolve(flags.html);
  writeFileSync(file, pageOf(panels, perSecond));
  const right = (head: string) => ({ head, align: "right" }) as const;
  const rows = panels.map((one) => [
    one.name,
    rounded(one.usPerRead),
    rounded(one.mostToMean),
    one.toldMs === null ? "–" : Math.round(one.toldMs),
  ]);
  const heads = ["SERVERS' µs PER READ", "MOST LOADED TO MEAN", "FOUND AFTER, ms"].map(right);
  const text = `${table([{ head: "" }, ...heads], rows)}\n\nthe same as a picture: ${file}\n`;
  process.stdout.write(flags.json ? `${JSON.stringify({ panels, file })}\n` : text);
}

runMain("demo:hotkey", main);
