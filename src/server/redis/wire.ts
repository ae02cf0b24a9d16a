// What a session needs of its connection: a socket, or whatever another door puts in its place.

import type { ClientBound } from "../client-bounds.js";
import type { Caller } from "../security/guard.js";

export type Wire = {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly destroyed: boolean;
  /** Bytes that were written and have not left. */
  readonly writableLength: number;
  on(event: "data", listener: (chunk: Buffer) => void): unknown;
  on(event: "drain", listener: () => void): unknown;
  once(event: "close", listener: () => void): unknown;
  /** Takes whole replies. Returns false when more should wait for `drain`. */
  write(bytes: Uint8Array): boolean;
  end(done: () => void): unknown;
  destroy(): unknown;
  pause(): unknown;
  resume(): unknown;
};

/** A client that its door has signed in. */
export type Visitor = {
  readonly caller: Caller;
  /** How many requests it may send; undefined = any number. */
  readonly bound: ClientBound | undefined;
  /** Whether the connection lasts for one request only. */
  readonly isBrief: boolean;
  /** The namespace that it begins in. Default: that of database 0. */
  readonly namespace?: string;
  /** Whether it reaches the cluster's own items while the old Redis of an import decides. */
  readonly isImporter?: boolean;
};
