// `npm run bench -- engine`: memory, speed and pauses of the cache engine alone, compared with Map,
// lru-cache, Redis and memcached. `--only memory,speed,pause,surge`.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  type BenchOptions,
  type BenchResult,
  runBench,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion, repoRoot } from "../../support/machine.js";
import { peerVersion } from "./cache-peers.js";
import { type MemoryResult, measureMemory } from "./memory.js";
import { measurePauses, measureSurge, type PauseResult } from "./pause.js";
import { memoryText, pauseText, speedText, surgeText } from "./report.js";
import { measureSpeed, type SpeedResult } from "./speed.js";

const million = 1_000_000;
const full = {
  memoryItems: 4 * million,
  speed: { items: 2 * million, runs: 7, requests: million },
  pause: { items: 10 * million, runs: 5, runMs: 20_000 },
  surgeItems: million,
};
const quick = {
  memoryItems: million,
  speed: { items: million / 2, runs: 5, requests: million / 5 },
  pause: { items: million, runs: 5, runMs: 2000 },
  surgeItems: million / 4,
};

async function bench(options: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  const {
    memoryItems,
    speed: speedOptions,
    pause: pauseOptions,
    surgeItems,
  } = options.quick ? quick : full;
  const isSelected = (part: string) => options.only === undefined || options.only.has(part);
  const memory = isSelected("memory")
    ? await measureMemory(memoryItems, options.basePort)
    : undefined;
  const speed = isSelected("speed") ? await measureSpeed(speedOptions, budget) : undefined;
  const pause = isSelected("pause") ? await measurePauses(pauseOptions, budget) : undefined;
  const surge = isSelected("surge") ? await measureSurge(surgeItems) : undefined;
  const notInstalled = "not installed: skipped";
  return {
    versions: {
      holdfast: holdfastVersion(),
      redis: peerVersion("redis") ?? notInstalled,
      memcached: peerVersion("memcached") ?? notInstalled,
      "lru-cache": lruCacheVersion(),
    },
    text: [
      ...(memory === undefined ? [] : memoryText(memory)),
      ...(speed === undefined ? [] : speedText(speed)),
      ...(pause === undefined ? [] : pauseText(pause)),
      ...(surge === undefined ? [] : surgeText(surge)),
    ].join("\n"),
    record: {
      ...(memory === undefined ? {} : memoryRecord(memory)),
      ...(speed === undefined ? {} : speedRecord(speed)),
      ...(pause === undefined ? {} : pauseRecord(pause)),
      ...surge,
    },
  };
}

function memoryRecord(memory: MemoryResult): Record<string, unknown> {
  const { items: memoryItems, holdfast, redis, memcached, map, lruCache } = memory;
  return {
    memoryItems,
    bytesPerItem: {
      holdfast: holdfast.bytesPerItem,
      redis: redis?.bytesPerItem ?? null,
      memcached: memcached?.bytesPerItem ?? null,
      map: map.bytesPerItem,
      lruCache: lruCache.bytesPerItem,
    },
    bytesPerItemByCount: { holdfast, redis, memcached, map, lruCache },
  };
}

function speedRecord(speed: SpeedResult): Record<string, unknown> {
  const { items: speedItems, runs: speedRuns, gets, sets } = speed;
  return { speedItems, speedRuns, getsPerSecond: gets, setsPerSecond: sets };
}

function pauseRecord(result: PauseResult): Record<string, unknown> {
  const { pause: pauseMs, controlPause: controlPauseMs, mixed, runs: pauseRuns } = result;
  return { pauseMs, controlPauseMs, pauseRuns, mixed };
}

function lruCacheVersion(): string {
  const file = join(repoRoot, "node_modules/lru-cache/package.json");
  return (JSON.parse(readFileSync(file, "utf8")) as { version: string }).version;
}

runBench("bench engine", bench, ["memory", "speed", "pause", "surge"]);
