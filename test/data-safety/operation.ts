// What the matrix needs to know about an operation, and the clients that it may use.
import type { Redis } from "ioredis";
import type { FetchCache } from "../../src/sdk/fetch.js";
import type { CacheClient, NamespaceClient } from "../../src/sdk/index.js";

export type Clients = {
  readonly namespace: string;
  readonly endpoint: string;
  readonly cache: CacheClient;
  readonly items: NamespaceClient<string>;
  readonly http: FetchCache;
  /** Has the namespace's database selected. */
  readonly redis: Redis;
};

/**
 * - `read` changes no data, although it may store or drop copies.
 * - `invalidate` may remove items from the cache, but never changes a row.
 * - `change` has the effect that it has in a plain cache, or none if it rejects.
 */
type Intent = "read" | "invalidate" | "change";

export type Operation = {
  /** The public method, command or verb, optionally followed by ": variant". */
  readonly name: string;
  readonly intent: Intent;
  /** Whether it concerns more than its key, and so must run alone. */
  readonly isWide?: boolean;
  readonly run: (clients: Clients, key: string) => Promise<unknown>;
};

export function operations(intent: Intent, runs: Record<string, Operation["run"]>): Operation[] {
  return Object.entries(runs).map(([name, run]) => ({ name, intent, run }));
}

export function wideOperations(
  intent: Intent,
  runs: Record<string, Operation["run"]>,
): Operation[] {
  return operations(intent, runs).map((operation) => ({ ...operation, isWide: true }));
}

export const itemBytesMax = 2048;
export const oversized = "9".repeat(2 * itemBytesMax);

/** What loaders return. It differs from every row, as a default or a derived value does. */
export const loaded = "7";
