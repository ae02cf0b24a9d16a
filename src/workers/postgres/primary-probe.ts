// Detects that a database URL leads to a new primary. If the former one keeps running, open
// connections continue to work, and merely see no more changes.

import { setTimeout as delay } from "node:timers/promises";
import { connectionConfig } from "./database.js";
import { loadPg } from "./packages.js";
import { sqlStateOf } from "./server-errors.js";
import type { ServerRole } from "./server-role.js";

export const probeEveryMs = 5000;
/** How long probes continue after a use, since the name may lag behind a failover. */
const afterUseMs = 60_000;
/** How PostgreSQL and PgBouncer refuse a connection beyond their limits. */
const fullStates: readonly unknown[] = ["53300", "08P01"];
/** How long a flush waits for a probe, and how long none waits after that was in vain. */
const flushWaitMs = { probe: 1000, pause: 30_000 };

/** Probes until the signal is aborted, but not when idle: a serverless database may suspend. */
export function probeWhileUsed(
  url: string,
  role: ServerRole,
  uses: () => number,
  signal: AbortSignal,
): void {
  let last = { uses: 0, until: 0 };
  const timer = setInterval(() => {
    if (uses() !== last.uses) last = { uses: uses(), until: performance.now() + afterUseMs };
    const isNeeded = performance.now() < last.until || role.isAlternating;
    if (isNeeded) probePrimary(url, role).catch(() => undefined);
  }, probeEveryMs);
  signal.addEventListener("abort", () => clearInterval(timer));
}

/**
 * Returns a function after which the pools of `role` use only the primary that the URL leads to
 * now. It rejects if the URL leads nowhere. A full server or pooler must not stall the connections
 * that it already has, so it is left to the periodic probes.
 */
export function primaryFinder(url: string, role: ServerRole): () => Promise<void> {
  let pausedUntil = 0;
  const find = async (): Promise<"found" | "full"> => {
    try {
      const server = await probePrimary(url, role);
      if (server !== undefined) role.leaveOthers(server);
      return "found";
    } catch (error) {
      if (fullStates.includes(sqlStateOf(error))) return "full";
      throw error;
    }
  };
  return shared(async () => {
    if (performance.now() < pausedUntil) return;
    const outcome = await Promise.race([find(), delay(flushWaitMs.probe, "slow", { ref: false })]);
    if (outcome === "slow") pausedUntil = performance.now() + flushWaitMs.pause;
  });
}

/** Concurrent calls share one run, but never one that began before them. */
export function shared(run: () => Promise<void>): () => Promise<void> {
  let previous: Promise<unknown> = Promise.resolve();
  let next: Promise<void> | undefined;
  return () => {
    next ??= previous.then(() => {
      next = undefined;
      return run();
    });
    previous = next.catch(() => undefined);
    return next;
  };
}

/** Opens a connection. If it reaches a primary, reports that to `role` and returns it. */
export async function probePrimary(url: string, role: ServerRole): Promise<string | undefined> {
  const pg = await loadPg();
  const client = new pg.Client({ ...connectionConfig(url), query_timeout: probeEveryMs });
  client.on("error", () => undefined);
  try {
    await client.connect();
    const reached = await role.inspect(client);
    if (reached.isReplica || role.isDemoted(reached)) return undefined;
    role.admit(reached);
    return reached.server;
  } finally {
    // A silent server would never confirm the end.
    void client.end().catch(() => undefined);
  }
}
