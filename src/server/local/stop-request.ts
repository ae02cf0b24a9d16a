// `holdfast dev --stop`. The request is a file in the data directory, because Windows has no
// graceful signal, and because a recorded process ID may since belong to another program.

import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { printFailure } from "../config/failure.js";
import { isRunning } from "./parent-watch.js";

const pollMs = 250;
/** The time in which a launcher must take the request. */
const acceptMsMax = 30_000;
/** The time for writing the cache to disk. The launcher kills nodes that exceed their own limit. */
const stopMsMax = 600_000;

const pidFile = (data: string): string => join(data, "dev.pid");
const requestFile = (data: string): string => join(data, "dev.stop");
const failureFile = (data: string): string => join(data, "dev.failed");

/** Records this process as the launcher of `data`, and keeps it alive until it exits itself. */
export function acceptStopRequests(data: string, stop: () => void): void {
  rmSync(requestFile(data), { force: true });
  rmSync(failureFile(data), { force: true });
  writeFileSync(pidFile(data), `${process.pid}\n`);
  process.on("exit", () => {
    if (launcherOf(data) === process.pid) rmSync(pidFile(data), { force: true });
  });
  setInterval(() => {
    // Once its directory is deleted, a detached cluster could never be stopped.
    if (!existsSync(requestFile(data)) && existsSync(data)) return;
    rmSync(requestFile(data), { force: true });
    stop();
  }, pollMs);
}

/** Ends the launcher, and passes any failure on to `--stop`. */
export function exitAfterStop(data: string, failures: readonly string[]): never {
  if (failures.length === 0) process.exit(0);
  for (const failure of failures) printFailure(failure);
  // The disk may be too full for a new file.
  if (launcherOf(data) === process.pid) renameSync(pidFile(data), failureFile(data));
  process.exit(1);
}

/**
 * Stops the cluster in `data`, and waits until it has ended.
 * @throws {CacheError} DEADLINE_EXCEEDED
 */
export async function stopCluster(data: string): Promise<"stopped" | "failed" | "not-running"> {
  const pid = launcherOf(data);
  if (pid === undefined) return "not-running";
  writeFileSync(requestFile(data), "");
  const startedAt = performance.now();
  while (launcherOf(data) === pid) {
    const limitMs = existsSync(requestFile(data)) ? acceptMsMax : stopMsMax;
    if (performance.now() - startedAt > limitMs) {
      throw new CacheError(
        "DEADLINE_EXCEEDED",
        `process ${pid} did not stop within ${limitMs / 1000} s; ` +
          `if it is not a Holdfast cluster, delete ${pidFile(data)}`,
      );
    }
    await delay(pollMs);
  }
  return existsSync(failureFile(data)) ? "failed" : "stopped";
}

/** The recorded process ID, if such a process is running. */
function launcherOf(data: string): number | undefined {
  try {
    const pid = Number(readFileSync(pidFile(data), "utf8"));
    return pid > 0 && isRunning(pid) ? pid : undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
