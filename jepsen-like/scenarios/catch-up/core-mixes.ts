// The faults and data that a seed of the core fuzzer uses. Most seeds concentrate on one mechanism,
// since the others get in its way: a short log prevents rewinds, and a flush empties scans.

import type { Random } from "../../../src/base/random.js";
import { behind, drawNamespaces, locks, someOf } from "../data/namespaces.js";

const starters = ["depose", "deposeAndRestart", "crash", "restart", "cutOff", "missSplit"] as const;
const disturbances = [
  "reset",
  "delay",
  "rejoin",
  "handOver",
  "split",
  "merge",
  "config",
  "burst",
] as const;
export type Action = (typeof starters)[number] | (typeof disturbances)[number];

export type Mix = {
  /** The actions that begin an episode, and those that interrupt its catch-up. */
  readonly first: readonly Action[];
  readonly later: readonly Action[];
  readonly namespaces: readonly string[];
  readonly delayMs: number;
};

const focuses: readonly Partial<Mix>[] = [
  {},
  {},
  {},
  // A round trip exceeds the resend timer, so that every report gets several responses.
  { first: ["crash"], later: ["reset", "rejoin"], delayMs: 160 },
  { first: ["missSplit", "restart"], later: ["split", "handOver", "reset", "depose"] },
  { first: ["depose", "deposeAndRestart"], later: ["reset", "burst"], delayMs: 15 },
  { first: ["depose"], later: ["reset"], namespaces: [behind], delayMs: 15 },
  { first: ["split", "merge"] },
  { first: ["config"], namespaces: [locks], delayMs: 15 },
];

export function drawMix(random: Random): Mix {
  const first = someOf(random, starters, 0.4);
  return {
    first,
    later: someOf(random, [...disturbances, ...first], 0.4),
    namespaces: drawNamespaces(random),
    delayMs: random.pick([15, 15, 30, 120]),
    ...random.pick(focuses),
  };
}
