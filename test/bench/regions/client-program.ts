// An application process in one region. It runs and times the operations that its parent requests.

// Imported first, so that the client runs with a node's engine flags.
import "../../../src/server/engine-flags.js";
import { setTimeout as delay } from "node:timers/promises";
import { type CacheClient, connect, type NamespaceClient, text } from "../../../src/sdk/index.js";
import { serve } from "../../support/subprocess.js";
import { dialThrough } from "./far-dialing.js";

/** Where the application runs. */
type Location = {
  readonly region: string;
  readonly endpoints: readonly string[];
  readonly dials: readonly (readonly [number, number])[];
};

/** The requests that the parent process can send. All keys are in the namespace `bench`. */
type Requests = {
  readonly begin: Location;
  readonly write: { readonly keys: readonly string[]; readonly value: string };
  readonly read: { readonly keys: readonly string[]; readonly ms: number };
  readonly remove: { readonly keys: readonly string[] };
  readonly awaitMiss: { readonly key: string };
  readonly awaitValue: { readonly key: string; readonly value: string };
  readonly tryWrites: { readonly count: number };
  readonly awaitWrites: { readonly keys: readonly string[] };
  readonly count: { readonly keys: readonly string[]; readonly value: string };
};

type Responses = {
  readonly begin: true;
  /** The keys whose write was acknowledged. */
  readonly write: readonly string[];
  readonly read: {
    readonly times: readonly number[];
    /** Reads served by a node in the same region. */
    readonly local: number;
    readonly failed: number;
  };
  /** When the last delete began, and how long each took. */
  readonly remove: { readonly startedAt: number; readonly times: readonly number[] };
  /** When a replica in the region no longer had the key. */
  readonly awaitMiss: number;
  /** When a reader in the region saw the value. */
  readonly awaitValue: number;
  /** How long each refused write took, and how many were not refused. */
  readonly tryWrites: { readonly times: readonly number[]; readonly stored: number };
  /** When the last of the keys could be written. */
  readonly awaitWrites: number;
  /** How many keys still have the value. */
  readonly count: number;
};

/** The interval between reads, long enough not to saturate the machine. */
const readEveryMs = 4;

let client: CacheClient;
let items: NamespaceClient<string>;
let region = "";

/** A clock in milliseconds that all processes on this machine share. */
const clock = (): number => performance.timeOrigin + performance.now();

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

export type RegionApi = {
  readonly [Name in keyof Requests]: (request: Requests[Name]) => Promise<Responses[Name]>;
};

const handlers: RegionApi = {
  async begin({ region: own, endpoints, dials }) {
    region = own;
    dialThrough(new Map(dials));
    client = await connect({ endpoints, region, timeoutMs: 20_000 });
    items = client.namespace("bench", { codec: text });
    return true;
  },
  async write({ keys, value }) {
    const written = await Promise.allSettled(keys.map((key) => items.set(key, value)));
    return keys.filter((_, at) => written[at]?.status === "fulfilled");
  },
  async read({ keys, ms }) {
    const times: number[] = [];
    let [local, failed, turn] = [0, 0, 0];
    const until = performance.now() + ms;
    while (performance.now() < until) {
      const key = keys[turn++ % keys.length] ?? "";
      try {
        let node = "";
        const ms = await timed(async () => {
          ({ node } = await items.lookup(key));
        });
        times.push(ms);
        const entry = [...client.map.nodes.values()].find(({ id }) => id === node);
        if (entry?.region === region) local++;
      } catch {
        failed++;
      }
      await delay(readEveryMs);
    }
    return { times, local, failed };
  },
  async remove({ keys }) {
    const times: number[] = [];
    let startedAt = 0;
    for (const key of keys) {
      startedAt = clock();
      times.push(await timed(() => items.delete(key)));
    }
    return { startedAt, times };
  },
  async awaitMiss({ key }) {
    while ((await items.get(key, { readMode: "any" })) !== undefined) await delay(1);
    return clock();
  },
  async awaitValue({ key, value }) {
    while ((await items.get(key).catch(() => undefined)) !== value) await delay(1);
    return clock();
  },
  async tryWrites({ count }) {
    const times: number[] = [];
    let stored = 0;
    for (let write = 0; write < count; write++) {
      const startedAt = performance.now();
      try {
        await items.set(`try-${write}`, "v");
        stored++;
      } catch {
        times.push(performance.now() - startedAt);
      }
    }
    return { times, stored };
  },
  async awaitWrites({ keys }) {
    await Promise.all(
      keys.map(async (key) => {
        for (;;) {
          try {
            await items.set(key, "again", { timeoutMs: 2000 });
            return;
          } catch {
            await delay(50);
          }
        }
      }),
    );
    return clock();
  },
  async count({ keys, value }) {
    const values = await items.getMany(keys, { readMode: "linearizable", timeoutMs: 20_000 });
    return values.filter((one) => one === value).length;
  },
};

serve(handlers);
