// `holdfast dev --detach`: starts the launcher in the background, and returns once its cluster is
// ready. Until then, the cluster stops if this process fails or is interrupted.

import { once } from "node:events";
import { closeSync, fstatSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { onTerminationSignal } from "../../platform/end-signals.js";
import { makeDirectory } from "../../platform/make-directory.js";
import { printFailure } from "../config/failure.js";
import { UsageError } from "../config/flags.js";
import { backgroundHint } from "./banner.js";
import { awaitReady, notifyChild, startChild } from "./launcher-process.js";

const readyMsMax = 300_000;

/** Returns the exit code. @throws {UsageError} if the data directory is not writable */
export async function runDetached(args: readonly string[], data: string): Promise<number> {
  const log = join(data, "dev.log");
  const output = openLog(data, log);
  const earlierBytes = fstatSync(output).size;
  const child = startChild(["dev", ...args], output);
  closeSync(output);
  const abandon = (reason: string): void => {
    printFailure(`${reason}, so it is being stopped; see ${log}`);
    process.exit(1);
  };
  onTerminationSignal(() => abandon("interrupted before the cluster was ready"));
  const timeout = `the cluster was not ready within ${readyMsMax / 1000} s`;
  setTimeout(() => abandon(timeout), readyMsMax).unref();
  const disconnected = once(child, "disconnect");
  const banner = await awaitReady(child);
  process.stderr.write(readFileSync(log).subarray(earlierBytes));
  if (banner === undefined) return child.exitCode || 1;
  notifyChild(child, "detach");
  await disconnected;
  child.unref();
  process.stdout.write(banner + backgroundHint(data));
  return 0;
}

/** Appends, since the file may belong to a cluster that is already running. */
function openLog(data: string, log: string): number {
  try {
    makeDirectory(data);
    return openSync(log, "a");
  } catch (error) {
    throw new UsageError(`cannot create ${log}: ${(error as Error).message}`);
  }
}
