// An application process of the clients benchmark. Each of its clients has a near cache and
// connections of its own, and reads one key per primary. Values are increasing numbers, which
// reveal stale reads.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type * as Sdk from "../../../src/sdk/index.js";
import { repoRoot } from "../../support/machine.js";
import { serve } from "../../support/subprocess.js";

export type ReadCounts = {
  readonly reads: number;
  readonly hits: number;
  readonly errors: number;
  /** For each value, the wall clock times at which the reads that returned it began. */
  readonly readAt: Readonly<Record<string, readonly number[]>>;
};

const sdk = (await import(join(repoRoot, "dist/src/sdk/index.js"))) as typeof Sdk;
const readIntervalMs = 1000;
const connectBatch = 20;
const clients: Sdk.CacheClient[] = [];
const readAt: Record<string, number[]> = {};
const counts = { reads: 0, errors: 0 };
let loops: Promise<void>[] = [];
let isReading = false;

async function read(client: Sdk.CacheClient, key: string): Promise<void> {
  const startedAt = Date.now();
  counts.reads++;
  try {
    const value = (await client.namespace("default", { codec: sdk.text }).get(key)) ?? "";
    readAt[value] ??= [];
    readAt[value].push(startedAt);
  } catch {
    counts.errors++;
  }
}

const api = {
  async connect(endpoints: readonly string[], count: number, keys: readonly string[]) {
    const options = { endpoints, shared: false, timeoutMs: 30_000, near: { maxBytes: "1mb" } };
    const add = async (): Promise<void> => {
      const client = await sdk.connect(options);
      clients.push(client);
      await Promise.all(keys.map((key) => read(client, key)));
    };
    while (clients.length < count) {
      const length = Math.min(connectBatch, count - clients.length);
      await Promise.all(Array.from({ length }, add));
    }
  },

  startReading(keys: readonly string[], rampMs: number): void {
    isReading = true;
    loops = clients.map(async (client, at) => {
      await delay((rampMs * at) / clients.length);
      for (let turn = at; isReading; turn++) {
        await read(client, keys[turn % keys.length] ?? "");
        await delay(readIntervalMs);
      }
    });
  },

  async stopReading(): Promise<ReadCounts> {
    isReading = false;
    await Promise.all(loops);
    const hits = clients.reduce((sum, { near }) => sum + (near?.hits ?? 0), 0);
    return { hits, readAt, ...counts };
  },
};
serve(api);

export type ReadersApi = typeof api;
