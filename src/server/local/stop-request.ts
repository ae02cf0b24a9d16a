// `holdfast dev --stop`. The request is a file in the data directory, because Windows has no
// graceful signal, and because a recorded process ID may since belong to another program.
// A node that was started by hand takes the same request in its own directory.

import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { DataDirectoryError } from "../../platform/data-directory-error.js";
import { requireUnlocked } from "../../platform/level-log-store.js";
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
const markerFile = (data: string): string => join(data, "dev.cluster");

/** Makes the nodes in the subdirectories of `data` accept stop requests. */
export function markLocalCluster(data: string): void {
  writeFileSync(markerFile(data), "");
}

export function isInLocalCluster(nodeDirectory: string): boolean {
  return existsSync(markerFile(dirname(nodeDirectory)));
}

/** Records this process as the owner of `data`, and keeps it alive until it exits itself. */
export function acceptStopRequests(data: string, stop: () => void): void {
  rmSync(requestFile(data), { force: true });
  rmSync(failureFile(data), { force: true });
  writeFileSync(pidFile(data), `${process.pid}\n`);
  process.on("exit", (code) => {
    if (ownerOf(data) !== process.pid) return;
    if (code === 0) rmSync(pidFile(data), { force: true });
    // The disk may be too full for a new file.
    else renameSync(pidFile(data), failureFile(data));
  });
  setInterval(() => {
    // Once its directory is deleted, a detached cluster could never be stopped.
    if (!existsSync(requestFile(data)) && existsSync(data)) return;
    rmSync(requestFile(data), { force: true });
    stop();
  }, pollMs);
}

/** Ends the launcher, and passes any failure on to `--stop`. */
export function exitAfterStop(failures: readonly string[]): never {
  if (failures.length === 0) process.exit(0);
  for (const failure of failures) printFailure(failure);
  process.exit(1);
}

type StopResult = "stopped" | "failed" | "not-running";

/**
 * Stops the launcher and all nodes in `data` together, and waits until they have ended.
 * @throws {CacheError} DEADLINE_EXCEEDED
 */
export async function stopCluster(data: string): Promise<StopResult> {
  const launcher = stopOwner(data);
  const nodes = nodeDirectories(data).map((directory) => stopNode(directory, launcher));
  const results = await Promise.all([launcher, ...nodes]);
  if (results.includes("failed")) return "failed";
  return results.includes("stopped") ? "stopped" : "not-running";
}

/** With `--linked`, the nodes are one level deeper. */
function nodeDirectories(data: string, depth = 2): string[] {
  if (depth === 0 || !existsSync(markerFile(data))) return [];
  return readdirSync(data).flatMap((name) => {
    const path = join(data, name);
    return existsSync(join(path, "raft")) ? path : nodeDirectories(path, depth - 1);
  });
}

async function stopNode(directory: string, launcher: Promise<StopResult>): Promise<StopResult> {
  let deadline: number | undefined;
  while (await isNodeRunning(directory)) {
    if (ownerOf(directory) !== undefined) return stopOwner(directory);
    // It is the launcher's child, or it is still starting.
    await launcher;
    deadline ??= performance.now() + acceptMsMax;
    if (performance.now() > deadline) {
      const text = `the node in ${directory} is still running; stop it where you started it`;
      throw new CacheError("DEADLINE_EXCEEDED", text);
    }
    await delay(pollMs);
  }
  return deadline === undefined ? "not-running" : "stopped";
}

/** Unlike a recorded process ID, the lock of its store ends with the node. */
export async function isNodeRunning(directory: string): Promise<boolean> {
  try {
    await requireUnlocked(directory);
    return false;
  } catch (error) {
    if (error instanceof DataDirectoryError) return error.problem === "locked";
    throw error;
  }
}

/** Forgets a node that was started by hand and killed, since its process ID may be reused. */
export function forgetOwner(directory: string): void {
  rmSync(pidFile(directory), { force: true });
}

async function stopOwner(data: string): Promise<StopResult> {
  const pid = ownerOf(data);
  if (pid === undefined) return "not-running";
  writeFileSync(requestFile(data), "");
  const startedAt = performance.now();
  while (ownerOf(data) === pid) {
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
export function ownerOf(data: string): number | undefined {
  try {
    const pid = Number(readFileSync(pidFile(data), "utf8"));
    return pid > 0 && isRunning(pid) ? pid : undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw error;
  }
}
