// One application process of the app benchmark. It is JavaScript, because a TypeScript loader would
// also rewrite the packages that are measured.

import { tsImport } from "tsx/esm/api";
import { holdfast, ioredis } from "./caches.js";
import { Pages } from "./pages.js";

const settings = JSON.parse(process.argv[2]);
const cpuBefore = process.cpuUsage();
const cache = await { holdfast, ioredis }[settings.client](settings);
const { user, system } = process.cpuUsage(cpuBefore);
const pages = new Pages(cache, settings.prefix);

/** A page that starts later than this is charged for the delay. */
const timerResolutionMs = 2;

async function concurrently(count, concurrency, servePage) {
  let left = count;
  const work = async () => {
    while (left-- > 0) await servePage(performance.now());
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}

async function atRate(count, perSecond, servePage) {
  const [startedAt, started] = [performance.now(), []];
  while (started.length < count) {
    const [now, dueAt] = [performance.now(), startedAt + (1000 * started.length) / perSecond];
    if (dueAt <= now + 1) started.push(servePage(Math.min(now, dueAt + timerResolutionMs)));
    else await new Promise((resolve) => setTimeout(resolve, Math.ceil(dueAt - now)));
  }
  await Promise.all(started);
}

async function run({ count, perSecond, concurrency }) {
  const [latencies, loadsBefore] = [[], pages.loads];
  const servePage = async (since) => {
    await pages.serve();
    latencies.push(performance.now() - since);
  };
  if (perSecond === undefined) await concurrently(count, concurrency, servePage);
  else await atRate(count, perSecond, servePage);
  return { latencies, loads: pages.loads - loadsBefore };
}

const { serve } = await tsImport("../../support/subprocess.ts", import.meta.url);
serve({ run, startMs: () => (user + system) / 1000 });
