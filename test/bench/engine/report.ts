// Tables of the engine benchmark, each figure beside its target.

import { type Column, table } from "../../../cli/output/table.js";
import { rounded } from "../../support/samples.js";
import type { Pause } from "./lateness.js";
import type { MemoryResult, MemoryStats } from "./memory.js";
import type { PauseResult, SurgeStats } from "./pause.js";
import type { Rates, SpeedResult } from "./speed.js";

/** The project's own targets. */
const targets = {
  bytesPerItem: 128,
  /** Relative to the get throughput of a Map. */
  getsOfMap: 1.5,
  /** The p99.9 limit: absolute, or as a multiple of the control's. */
  p999Ms: 10,
  p999OfControl: 1.5,
  /** The limit on the longest pause: absolute, or as a margin over the control's. */
  maxMs: 30,
  marginMs: 30,
  reclaimedMs: 5000,
  surgePauseMs: 10,
  /** For every 100,000 items. */
  switchPauseMs: 1,
} as const;

const rightAligned = (head: string): Column => ({ head, align: "right" });
const yesOrNo = (met: boolean) => (met ? "yes" : "NO");

/** Formats the memory use of every implementation. */
export function memoryText(result: MemoryResult): string[] {
  const { holdfast, redis, memcached, map, lruCache } = result;
  const row = (name: string, figures: MemoryStats | undefined, target = "", met = "") => {
    if (figures === undefined) return [name, "not installed: skipped", "", "", target, met];
    const min = Math.min(...figures.byCount.map((one) => one.bytesPerItem));
    return [name, figures.bytesPerItem, figures.atItems, min, target, met];
  };
  const met = yesOrNo(holdfast.bytesPerItem <= targets.bytesPerItem);
  return [
    "Resident bytes for an item of 16 B key, 64 B value and TTL, at the worst of several counts",
    table(
      [
        { head: "HOLDER" },
        ...["BYTES", "AT ITEMS", "LEAST", "TARGET"].map(rightAligned),
        { head: "MET" },
      ],
      [
        row("holdfast, 64 shards", holdfast, `${targets.bytesPerItem}`, met),
        row("redis-server", redis),
        row("memcached", memcached),
        row("Map<string, Buffer>, no TTL", map),
        row("lru-cache, when full", lruCache),
      ],
    ),
    "",
  ];
}

/** Gets and sets per second. */
export function speedText({ items, runs, gets, sets }: SpeedResult): string[] {
  const ratioToMap = (rates: Rates, rate: number) => (rate / rates.map).toFixed(2);
  const row = (name: string, at: keyof Rates) => [
    name,
    ...[gets[at], ratioToMap(gets, gets[at]), sets[at], ratioToMap(sets, sets[at])],
  ];
  const isMet = gets.holdfast / gets.map >= targets.getsOfMap;
  return [
    `Random requests a second, ${items} items: medians of ${runs} alternating runs`,
    table(
      [{ head: "HOLDER" }, ...["GETS", "OF MAP", "SETS", "OF MAP"].map(rightAligned)],
      [
        row("holdfast, 64 shards, keys as bytes", "holdfast"),
        row("Map, the very strings it holds", "map"),
        row("Map, keys as bytes, values copied", "mapFromBytes"),
        row("lru-cache, the very strings it holds", "lruCache"),
        row("lru-cache, keys as bytes, values copied", "lruCacheFromBytes"),
      ],
    ),
    `Target: ${targets.getsOfMap} × Map's gets. Met: ${yesOrNo(isMet)}`,
    "",
  ];
}

const pauseHeads = ["P50 MS", "P99 MS", "P99.9 MS", "MAX MS"].map(rightAligned);

function pauseCells({ p50, p99, p999, max }: Pause): number[] {
  return [p50, p99, p999, max];
}

/** Pauses under mixed load. */
export function pauseText(result: PauseResult): string[] {
  const { runs, runMs, pause, controlPause, mixed } = result;
  const last = mixed.at(-1);
  const sum = (metric: (run: (typeof mixed)[number]) => number) =>
    mixed.reduce((total, run) => total + metric(run), 0);
  const seconds = (runs * runMs) / 1000;
  const rate = (metric: (run: (typeof mixed)[number]) => number) =>
    Math.round(sum(metric) / seconds);
  const isMet =
    pause.p999 <= Math.max(targets.p999Ms, targets.p999OfControl * controlPause.p999) &&
    pause.max <= Math.max(targets.maxMs, controlPause.max + targets.marginMs);
  return [
    `Pauses of the event loop, ${last?.items} items: medians of ${runs} runs of ${runMs / 1000} s`,
    table(
      [{ head: "PROCESS" }, ...pauseHeads],
      [
        ["a node's cache, full, mixed load", ...pauseCells(pause)],
        ["control, no work", ...pauseCells(controlPause)],
      ],
    ),
    `Target: p99.9 ${targets.p999Ms} ms or ${targets.p999OfControl} × control, ` +
      `max ${targets.maxMs} ms or control + ${targets.marginMs} ms. Met: ${yesOrNo(isMet)}`,
    `A second: ${rate((run) => run.served)} requests, ${rate((run) => run.evictions)} evictions, ` +
      `${rate((run) => run.expirations)} expirations. Over budget: ` +
      `${sum((run) => run.overBudget)} times. ` +
      `Resident: ${rounded(last?.residentPerFootprint ?? Number.NaN)} × Σ footprint`,
    "",
  ];
}

/** Formats the results of mass expiry and of a policy change. */
export function surgeText({ expiry, policySwitch }: SurgeStats): string[] {
  const { items, reclaimedMs } = expiry;
  const reclaimed = reclaimedMs === null ? "not all" : `${Math.round(reclaimedMs)} ms`;
  const isMet = (ms: number, pause: Pause, control: Pause) =>
    yesOrNo(pause.max <= Math.max(ms, control.max + ms));
  const switchTarget = (targets.switchPauseMs * policySwitch.items) / 100_000;
  return [
    "What happens at once, in the same node",
    table(
      [{ head: "WHAT" }, ...pauseHeads, rightAligned("TARGET"), { head: "MET" }],
      [
        [
          `${items} items expire; freed after: ${reclaimed}`,
          ...pauseCells(expiry.pause),
          `max ${targets.surgePauseMs}, ${targets.reclaimedMs} ms`,
          (reclaimedMs ?? Number.POSITIVE_INFINITY) > targets.reclaimedMs
            ? yesOrNo(false)
            : isMet(targets.surgePauseMs, expiry.pause, expiry.controlPause),
        ],
        ["control, no work", ...pauseCells(expiry.controlPause), "", ""],
        [
          `another policy for ${policySwitch.items} items; lost: ${policySwitch.lost}`,
          ...pauseCells(policySwitch.pause),
          `max ${rounded(switchTarget)}`,
          isMet(switchTarget, policySwitch.pause, policySwitch.controlPause),
        ],
        ["control, no work", ...pauseCells(policySwitch.controlPause), "", ""],
      ],
    ),
    "",
  ];
}
