// Keeps connections from using up the file descriptors, which the checkpoint, journals and Raft log
// need too. It also logs the shortage, since clients then fail while the node looks healthy.

import { closeSync, openSync, readFileSync } from "node:fs";
import type { Logger } from "../ports/logger.js";
import { idleDescriptor } from "../protocol/stream/descriptor.js";
import type { OnSocket } from "./tls-listener.js";

/** Milliseconds between checks. Each opens a file. */
const intervalMs = 2000;
/** The descriptors that no accepted connection gets: a share of the limit, up to a maximum. */
const reservedShare = 1 / 8;
const reservedMax = 1024;

/** The lowest reserved descriptor. Like the limit, it applies to all nodes of the process. */
let reservedFrom = Number.POSITIVE_INFINITY;
let refusals = 0;

/**
 * Wraps a connection listener, and closes the connections that got a reserved descriptor. The
 * system assigns the lowest free one, so all others are then in use.
 */
export function sparingDescriptors(accept: OnSocket): OnSocket {
  return (socket) => {
    if (idleDescriptor(socket) < reservedFrom) accept(socket);
    else {
      refusals++;
      socket.destroy();
    }
  };
}

/**
 * Follows the limit, which can change at run time. Logs when descriptors run out, and when some are
 * free again. Returns a function that stops it.
 */
export function watchDescriptors(logger: Logger): () => void {
  let isExhausted = false;
  let knownRefusals = refusals;
  updateReserve();
  const timer = setInterval(() => {
    updateReserve();
    const wasExhausted = isExhausted;
    isExhausted = refusals > knownRefusals || !hasUnreserved();
    knownRefusals = refusals;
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

function updateReserve(): void {
  const files = openFilesMax();
  if (files !== undefined) reservedFrom = files - Math.min(reservedMax, files * reservedShare);
}

function hasUnreserved(): boolean {
  try {
    const descriptor = openSync("/dev/null", "r");
    closeSync(descriptor);
    return descriptor < reservedFrom;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code !== "EMFILE" && code !== "ENFILE";
  }
}
