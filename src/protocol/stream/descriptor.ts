// Writes directly to a TCP socket's file descriptor, since Node.js streams cost several times as
// much as the system call. Hot path: `npm run bench -- mix`.

import { writeSync, writevSync } from "node:fs";
import type { Socket } from "node:net";
import { type HandleOwner, isNode } from "./read-buffer.js";

/** The descriptor of an open, unencrypted socket with no buffered writes; otherwise −1. */
export function idleDescriptor(socket: Socket): number {
  if (!isNode || socket.connecting || "encrypted" in socket) return -1;
  // A closed descriptor's number may have been reused.
  if (!socket.writable || socket.writableLength > 0) return -1;
  return (socket as HandleOwner)._handle?.fd ?? -1;
}

/**
 * Writes as much as the kernel accepts immediately, and returns the byte count. The caller passes
 * the rest to the socket, which waits for space or reports the error.
 */
export function tryWrite(
  descriptor: number,
  bytes: Uint8Array,
  start: number,
  length: number,
): number {
  try {
    return descriptor < 0 ? 0 : writeSync(descriptor, bytes, start, length);
  } catch {
    return 0;
  }
}

export type DirectWrite = typeof tryWritev;

/** Writes several buffers synchronously, if the socket is idle. */
export function tryWritev(socket: Socket, pieces: readonly Uint8Array[]): number {
  const descriptor = idleDescriptor(socket);
  try {
    return descriptor < 0 ? 0 : writevSync(descriptor, pieces);
  } catch {
    return 0;
  }
}
