// Runs a drill in an existing namespace: stores the unchanged items, runs the workload, and reads
// every key once more. It injects no faults; the operator does.

import { randomInt } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { Random } from "../base/random.js";
import type { CacheClient } from "../sdk/index.js";
import { ClusterObserver } from "./cluster-observer.js";
import { useOf } from "./history/drill-facts.js";
import { runPaced } from "./pacer.js";
import type { DrillRecord } from "./report/drill-result.js";
import { Workload } from "./workload.js";

export type DrillPlan = {
  /** Connected, and without near caches or replays, which would answer or act for the cluster. */
  readonly clients: readonly [CacheClient, ...CacheClient[]];
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly durationMs: number;
  /** Operations per second. */
  readonly rate: number;
  /** How long the last reads are retried while their shards are unavailable. */
  readonly waitMs: number;
  /** Ends the workload early. */
  readonly signal: AbortSignal;
  readonly onProgress: (progress: DrillProgress) => void;
};

export type DrillProgress = {
  readonly phase: "preparing" | "running" | "verifying";
  /** Of the workload. */
  readonly elapsedMs: number;
  readonly operations: number;
  readonly errors: number;
};

/** A longer drill runs more slowly, so that its history and report fit into memory. */
const operationsMax = 200_000;
/** How long the last reads may take after an interrupt. */
const interruptedWaitMs = 5000;
const progressMs = 200;
const retryMs = 500;
/** The drill may end during an election. */
const electionMs = 5000;

/** @throws {CacheError} if the cluster is unavailable before the workload begins */
export async function runDrill(plan: DrillPlan): Promise<DrillRecord> {
  const { clients, namespace, keys, durationMs, signal } = plan;
  const { config } = await clients[0].admin.namespace(namespace);
  const [startedAt, origin] = [Date.now(), performance.now()];
  const now = (): number => performance.now() - origin;
  const observer = new ClusterObserver(clients[0], now);
  await observer.start(namespace);
  const random = new Random(randomInt(2 ** 31));
  const workload = new Workload({ clients, namespace, config, keys, random, now });
  const { history } = workload;
  const count = (): number => history.operations.length;
  let phase: DrillProgress["phase"] = "preparing";
  let runningSince = Number.POSITIVE_INFINITY;
  const timer = setInterval(() => {
    const elapsedMs = Math.max(0, Math.min(durationMs, now() - runningSince));
    plan.onProgress({ phase, elapsedMs, operations: count(), errors: workload.errors });
  }, progressMs);
  try {
    const unchanged = keys.filter((key) => useOf(key) === "unchanged");
    await forEachKey(unchanged, plan.rate, workload, {
      visit: (key) => workload.store(key),
      isOver: () => signal.aborted,
    });
    phase = "running";
    runningSince = now();
    await runPaced({
      perSecond: Math.min(plan.rate, (operationsMax * 1000) / durationMs),
      count,
      next: () => workload.step(),
      isOver: () => signal.aborted || now() - runningSince >= durationMs,
    });
    phase = "verifying";
    const unreadKeys = await verifyKeys(plan, workload);
    const mustEnd = unreadKeys > 0 || signal.aborted;
    const { hasAllRecords, ...reported } = await observer.finish(mustEnd ? 0 : electionMs);
    const { writeConcern, readMode, maxStalenessMs, minInSync, eviction } = config;
    const { events, epochs, leaseMs } = observer;
    const facts = { writeConcern, readMode, maxStalenessMs, ...reported };
    const run = { namespace, startedAt, durationMs: now(), history, unreadKeys };
    return { ...run, minInSync, eviction, facts, hasAllRecords, events, epochs, leaseMs };
  } finally {
    clearInterval(timer);
    await observer.stop();
  }
}

/** Returns the number of keys that could not be read in time. */
async function verifyKeys(plan: DrillPlan, workload: Workload): Promise<number> {
  const { keys, rate, waitMs, signal } = plan;
  const unread = new Set(keys);
  const since = performance.now();
  const countMax = workload.history.operations.length + keys.length + operationsMax / 4;
  const isOver = (): boolean => {
    const allowedMs = signal.aborted ? interruptedWaitMs : (keys.length * 1000) / rate + waitMs;
    return performance.now() - since > allowedMs || workload.history.operations.length > countMax;
  };
  const visit = async (key: string): Promise<void> => {
    if (await workload.verify(key)) unread.delete(key);
  };
  while (unread.size > 0 && !isOver()) {
    await forEachKey([...unread], rate, workload, { visit, isOver });
    // Requests to an unavailable cluster fail at once.
    if (unread.size > 0) await delay(retryMs);
  }
  return unread.size;
}

function forEachKey(
  keys: readonly string[],
  perSecond: number,
  { history }: Workload,
  work: { readonly visit: (key: string) => Promise<void>; readonly isOver: () => boolean },
): Promise<void> {
  const pending = keys.values();
  const next = (): Promise<void> | undefined => {
    const { value: key } = pending.next();
    return key === undefined ? undefined : work.visit(key);
  };
  return runPaced({ perSecond, count: () => history.operations.length, next, isOver: work.isOver });
}
