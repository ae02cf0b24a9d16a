// Engine throughput compared with Map and lru-cache. Each holds the same items in its own process,
// and they alternate so that machine noise affects all equally.

import { log, type TimeBudget } from "../../support/command-line.js";
import { median } from "../../support/samples.js";
import { startSubject } from "./subject.js";

/** Requests per second; medians of alternating runs. */
export type Rates = {
  readonly holdfast: number;
  /** The best case: keys are the same string instances that the map holds. */
  readonly map: number;
  readonly lruCache: number;
  /** With the keys as they come from a socket. For sets: with a copy of the value. */
  readonly mapFromBytes: number;
  readonly lruCacheFromBytes: number;
};

export type SpeedResult = {
  readonly items: number;
  readonly runs: number;
  readonly gets: Rates;
  readonly sets: Rates;
};

export type SpeedOptions = {
  readonly items: number;
  readonly runs: number;
  /** Requests of one kind in one run. */
  readonly requests: number;
};

/** Runs the implementations alternately, for as many rounds as time allows. */
export async function measureSpeed(
  options: SpeedOptions,
  budget: TimeBudget,
): Promise<SpeedResult> {
  const { items, runs, requests } = options;
  log(`speed: filling three holders with ${items} items`);
  await using holdfast = await startSubject("speed", "holdfast", String(items));
  await using map = await startSubject("speed", "map", String(items));
  await using lruCache = await startSubject("speed", "lru-cache", String(items));
  const round = async (withStrings: string, fromBytes: string) => ({
    holdfast: await holdfast.call(withStrings, requests),
    map: await map.call(withStrings, requests),
    lruCache: await lruCache.call(withStrings, requests),
    mapFromBytes: await map.call(fromBytes, requests),
    lruCacheFromBytes: await lruCache.call(fromBytes, requests),
  });
  const gets: Rates[] = [];
  const sets: Rates[] = [];
  // The first round only warms up.
  let longestMs = 0;
  for (let run = 0; run <= runs && (run < 2 || budget.fits(longestMs)); run++) {
    const begin = performance.now();
    log(`speed: run ${run} of ${runs}`);
    const getRates = await round("gets", "getsFromBytes");
    const setRates = await round("sets", "setsOfCopies");
    longestMs = Math.max(longestMs, performance.now() - begin);
    if (run === 0) continue;
    gets.push(getRates);
    sets.push(setRates);
  }
  return { items, runs: gets.length, gets: mediansOf(gets), sets: mediansOf(sets) };
}

function mediansOf(rounds: readonly Rates[]): Rates {
  const medianOf = (name: keyof Rates) => Math.round(median(rounds.map((round) => round[name])));
  return {
    holdfast: medianOf("holdfast"),
    map: medianOf("map"),
    lruCache: medianOf("lruCache"),
    mapFromBytes: medianOf("mapFromBytes"),
    lruCacheFromBytes: medianOf("lruCacheFromBytes"),
  };
}
