// Measures shard unavailability as clients saw it in a simulated run: the longest gap during each
// fault, and the duration of failovers and handovers, in virtual time.

import { utf8 } from "../../src/base/bytes.js";
import type { Operation } from "../../src/drill/history/history.js";
import { aftermathMs, type Gap, gapsOf } from "../../src/drill/report/gaps.js";
import { defaultSettings } from "../../src/model/settings.js";
import { slotOf } from "../../src/model/slot.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";

/** The interval in which a fault was active, in virtual milliseconds. */
export type FaultSpan = { readonly name: string; readonly from: number; until: number };

/** The results of one seed, or of many together; milliseconds. */
export type SeedAvailability = {
  /** The longest time from a blocked call to the next success on its shard. */
  readonly longestGapMs: number;
  /** The same, by the nemeses that were active when the gap began. */
  readonly longestGapMsByFault: Readonly<Record<string, number>>;
  /** The times from the first blocked call to the first success after a failover. */
  readonly failoverMs: readonly number[];
  /** Those during which one killed process was the only fault, with the default lease. */
  readonly crashFailoverMs: readonly number[];
  /** The same for epochs that a planned handover began. */
  readonly handOverMs: readonly number[];
  /** Refusals that sent a client to another node. */
  readonly redirects: number;
};

/** The value for no runs. */
export const noAvailability: SeedAvailability = {
  longestGapMs: 0,
  longestGapMsByFault: {},
  failoverMs: [],
  crashFailoverMs: [],
  handOverMs: [],
  redirects: 0,
};

/** Computes the results of a finished run. */
export function availabilityOf(cluster: SimCluster, spans: readonly FaultSpan[]): SeedAvailability {
  const takeovers = takeoverKinds(cluster);
  const failoverMs: number[] = [];
  const crashFailoverMs: number[] = [];
  const hasDefaultLease = cluster.control.newest.settings.leaseMs === defaultSettings.leaseMs;
  const handOverMs: number[] = [];
  const byFault: Record<string, number> = {};
  let longestGapMs = 0;
  for (const [shard, operations] of byShard(cluster)) {
    for (const gap of gapsOf(operations)) {
      longestGapMs = Math.max(longestGapMs, gap.ms);
      for (const { name, from, until } of spans) {
        if (gap.from < from || gap.from > until + aftermathMs) continue;
        byFault[name] = Math.max(byFault[name] ?? 0, gap.ms);
      }
      const kind = takeovers.get(`${shard} ${gap.epoch}`);
      if (kind === "failover") failoverMs.push(gap.ms);
      else if (kind === "hand-over") handOverMs.push(gap.ms);
      if (kind === "failover" && hasDefaultLease && isSingleCrash(gap, spans)) {
        crashFailoverMs.push(gap.ms);
      }
    }
  }
  const { redirects } = cluster.facts;
  return {
    longestGapMs,
    longestGapMsByFault: byFault,
    failoverMs,
    crashFailoverMs,
    handOverMs,
    redirects,
  };
}

function isSingleCrash(gap: Gap, spans: readonly FaultSpan[]): boolean {
  const active = spans.filter(
    ({ from, until }) => from <= gap.from + gap.ms && gap.from <= until + aftermathMs,
  );
  return active.length === 1 && /^kill(?:-primary|-leader)?$/.test(active[0]?.name ?? "");
}

/** Combines the results of two runs. */
export function addAvailability(a: SeedAvailability, b: SeedAvailability): SeedAvailability {
  const byFault = { ...a.longestGapMsByFault };
  for (const [name, ms] of Object.entries(b.longestGapMsByFault)) {
    byFault[name] = Math.max(byFault[name] ?? 0, ms);
  }
  return {
    longestGapMs: Math.max(a.longestGapMs, b.longestGapMs),
    longestGapMsByFault: byFault,
    failoverMs: [...a.failoverMs, ...b.failoverMs],
    crashFailoverMs: [...a.crashFailoverMs, ...b.crashFailoverMs],
    handOverMs: [...a.handOverMs, ...b.handOverMs],
    redirects: a.redirects + b.redirects,
  };
}

/** Maps `shard epoch` to the kind of Raft entry that began the epoch. */
function takeoverKinds(cluster: SimCluster): ReadonlyMap<string, string> {
  const kinds = new Map<string, string>();
  for (const { kind, index, shards } of cluster.control.newest.history) {
    for (const shard of shards) kinds.set(`${shard} ${index}`, kind);
  }
  return kinds;
}

/** The operations on each shard, in the order in which they began. */
function byShard(cluster: SimCluster): ReadonlyMap<number, readonly Operation[]> {
  const { shards } = cluster.control.newest;
  const owners = new Map<string, number>();
  const byShard = new Map<number, Operation[]>();
  for (const operation of cluster.history.operations) {
    const { key, linearizable } = operation;
    if (key === "" || !linearizable) continue;
    let owner = owners.get(key);
    if (owner === undefined) {
      const slot = slotOf(utf8(key));
      owner = shards.findIndex(({ slots }) => slots.lo <= slot && slot <= slots.hi);
      owners.set(key, owner);
    }
    const ours = byShard.get(owner);
    if (ours === undefined) byShard.set(owner, [operation]);
    else ours.push(operation);
  }
  return byShard;
}
