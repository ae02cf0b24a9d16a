// The queue libraries that must behave as on Redis, and the database that they use.

import { setTimeout as delay } from "node:timers/promises";
import { namespaceId } from "../../src/model/ids.js";
import { namespaceSlotOf } from "../../src/model/one-slot.js";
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

/** The primary of the queues' shard. */
export async function queuePrimary(client: CacheClient): Promise<string> {
  // The id of a namespace is the version of its first config.
  const slot = namespaceSlotOf(namespaceId((await client.admin.namespace("jobs")).configVersion));
  const records = (await client.admin.shards()).map(({ record }) => record);
  const home = records.find(({ slots }) => slots.lo <= slot && slot <= slots.hi);
  if (home?.primary === undefined) throw new Error(`slot ${slot} has no primary`);
  return home.primary.node;
}
