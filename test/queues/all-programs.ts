// The queue libraries that must behave as on Redis, and the database that they use.

import { setTimeout as delay } from "node:timers/promises";
import type { CacheClient } from "../../src/sdk/index.js";
import { bull, bullmq } from "./bull-programs.js";
import { processPrograms } from "./process-programs.js";
import type { Program } from "./program.js";
import { socketPrograms } from "./socket-programs.js";

export const allPrograms: readonly Program[] = [
  bullmq,
  bull,
  ...processPrograms,
  ...socketPrograms,
];

export const queueDatabase = 1;

/** The same as `cachectl namespace create jobs --queue redis_db=1`. */
export async function createQueueDatabase(
  { admin }: CacheClient,
  overrides: Readonly<Record<string, string>> = {},
): Promise<void> {
  // A new cluster starts at the first version.
  while ("durable" in overrides && (await admin.status()).version < 4) await delay(100);
  await admin.createNamespace("jobs", {
    one_slot: "true",
    eviction: "none",
    write_concern: "insync",
    trusted_outage: "none",
    redis_db: `${queueDatabase}`,
    ...overrides,
  });
}
