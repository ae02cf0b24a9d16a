// The transport interface of a Redis connection, implemented by sockets and by the HTTP and import
// adapters, with helpers to authenticate and close it.

import type { AccessGuard, Caller } from "../admission/guard.js";
import { certificateOf } from "../admission/presented-credentials.js";
import type { RateLimiter } from "../admission/rate-limiter.js";

export type Transport = {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly destroyed: boolean;
  /** Bytes written but not yet sent. */
  readonly writableLength: number;
  on(event: "data", listener: (chunk: Buffer) => void): unknown;
  /** "end" means that the client has stopped sending, but may still read. */
  on(event: "drain" | "end", listener: () => void): unknown;
  /** Replaces "data": the first `length` bytes of the buffer are valid only during the call. */
  borrow?(listener: (bytes: Buffer, length: number) => void): void;
  /** Writes as much as possible synchronously, without buffering. Returns the bytes written. */
  writeNow?(bytes: Uint8Array, start: number, length: number): number;
  once(event: "close", listener: () => void): unknown;
  /** Returns false if the caller should wait for `drain`. Importers get only complete replies. */
  write(bytes: Uint8Array): boolean;
  end(done: () => void): unknown;
  destroy(): unknown;
  pause(): unknown;
  resume(): unknown;
};

/** A client that another listener (HTTP or import) has already authenticated. */
export type TunneledClient = {
  readonly caller: Caller;
  /** The client's rate limit; undefined if unlimited. */
  readonly rateLimiter: RateLimiter | undefined;
  /** Whether the connection lasts for one request only. */
  readonly isOneShot: boolean;
  /** The initial database and its namespace. Default: database 0. */
  readonly database?: number;
  readonly namespace?: string;
  /**
   * Whether the client accesses the cluster's own items while an import's source is authoritative.
   */
  readonly isImporter?: boolean;
  /** Whether it belongs to a live migration or a one-time import. */
  readonly copiesKeys?: boolean;
  /** Whether its requests and transactions may overtake each other. Replies keep their order. */
  readonly isUnordered?: boolean;
};

/** The read-ahead limit for a blocked client. */
const readAheadMax = { chunks: 4096, bytes: 1024 * 1024 };

export function canReadAhead(backlog: readonly Uint8Array[]): boolean {
  const bytes = backlog.reduce((sum, { length }) => sum + length, 0);
  return backlog.length < readAheadMax.chunks && bytes < readAheadMax.bytes;
}

/** The time for a client to read its last replies, and then to disconnect. */
const lastReplyMs = 10_000;
const lingerMs = 1000;

/** Closes a connection gracefully, or forcibly if the client does not close its side. */
export function closeGracefully(socket: Transport): void {
  const destroyAfter = (ms: number) => setTimeout(() => socket.destroy(), ms);
  let timer = destroyAfter(lastReplyMs);
  socket.end(() => {
    clearTimeout(timer);
    if (!socket.destroyed) timer = destroyAfter(lingerMs);
  });
  // Later requests are read and dropped: with unread bytes, the last reply could be lost.
  socket.resume();
  socket.once("close", () => clearTimeout(timer));
}

/**
 * Authenticates by client certificate, or anonymously if allowed; undefined if AUTH is required.
 */
export function authenticateSocket(socket: Transport, guard: AccessGuard): Caller | undefined {
  try {
    const certificate = certificateOf(socket);
    return guard.authenticate({ address: socket.remoteAddress ?? "", certificate });
  } catch {
    return undefined;
  }
}
