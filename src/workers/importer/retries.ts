// Retries the requests of a one-time import while either side is briefly unavailable.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { messageOf } from "./connection.js";
import { isTransient } from "./key-writer.js";

/** How long to keep retrying after a failure on either side. */
const timeoutMs = 20_000;

/** @throws {CacheError} ORIGIN_FAILED when a failure persists; other errors pass through */
export async function withRetries<T>(work: () => Promise<T>): Promise<T> {
  let until: number | undefined;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!isTransient(error)) throw error;
      until ??= performance.now() + timeoutMs;
      const text = `the import stopped and can safely be run again: ${messageOf(error)}`;
      if (performance.now() > until) throw new CacheError("ORIGIN_FAILED", text);
      await delay(250);
    }
  }
}
