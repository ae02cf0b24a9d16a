// Detects when the process has run out of file descriptors. The system then closes new connections
// without notifying the server, so clients fail although the node looks healthy.

import { closeSync, openSync, readFileSync } from "node:fs";
import type { Logger } from "../ports/logger.js";

/** Milliseconds between checks. Each opens a file. */
const intervalMs = 2000;

/**
 * Logs when descriptors run out, and when some are free again. Returns a function that stops it.
 */
export function watchDescriptors(logger: Logger): () => void {
  let isExhausted = false;
  const timer = setInterval(() => {
    const wasExhausted = isExhausted;
    isExhausted = !canOpen();
    if (isExhausted && !wasExhausted) {
      const hint = "raise the limit of open files (ulimit -n, LimitNOFILE)";
      logger.error("out of file descriptors; new connections fail", { hint });
    }
    if (wasExhausted && !isExhausted) logger.info("file descriptors are available again");
  }, intervalMs);
  timer.unref();
  return () => clearInterval(timer);
}

/** The process's open file limit; undefined if the platform does not report it. */
export function openFilesMax(): number | undefined {
  try {
    const line = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"));
    return line === null ? undefined : Number(line[1]);
  } catch {
    return undefined;
  }
}

function canOpen(): boolean {
  try {
    closeSync(openSync("/dev/null", "r"));
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code !== "EMFILE" && code !== "ENFILE";
  }
}
