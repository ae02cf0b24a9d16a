// One application process of a LoaderFleet. Many callers read at once, and load their misses from
// the database, which is the parent process.

import { resolve } from "node:path";
import { Redis } from "ioredis";
import type * as Sdk from "../../../src/sdk/index.js";
import { serve } from "../../support/subprocess.js";

export type Target = {
  readonly kind: "holdfast" | "redis";
  readonly address: string;
  readonly namespace?: string;
  readonly timeoutMs?: number;
  /** Whether each caller sends its own request, instead of coalescing within the process. */
  readonly apart?: boolean;
};

/** Each caller reads one of the keys `PREFIX-0`, `PREFIX-1`, … */
export type Burst = {
  readonly prefix: string;
  readonly keys: number;
  readonly callers: number;
  readonly timeoutMs: number;
  /** With Holdfast: builds each value from this many nested loads, one after the other. */
  readonly parts?: number;
};

/** The version of the row that a caller got, or its error code. */
type Outcome = { readonly row: number; readonly ms: number } | { readonly code: string };
type Read = (key: string, timeoutMs: number, parts?: number) => Promise<string | undefined>;

export type LoaderApi = { readonly run: typeof run };

const load = (): Promise<string> => database.call("load");

async function holdfast({ address, namespace, timeoutMs, apart }: Target): Promise<Read> {
  // The built package, as for ioredis.
  const sdk: typeof Sdk = await import(resolve("dist/src/sdk/index.js"));
  const client = await sdk.connect({ endpoints: address.split(","), timeoutMs });
  const open = () => client.namespace(namespace ?? "default", { codec: sdk.text });
  const shared = open();
  const get: Read = (key, hardTimeout, parts = 0) => {
    const build = async (): Promise<string | undefined> => {
      let value: string | undefined;
      for (let at = 0; at < parts; at++) value = await get(`${key}/${at}`, hardTimeout);
      return value;
    };
    return (apart ? open() : shared).getOrLoad(key, parts > 0 ? build : load, { hardTimeout });
  };
  return get;
}

function ioredis({ address }: Target): Read {
  const redis = new Redis(`redis://${address}`, { enableAutoPipelining: true });
  return async (key) => {
    const cached = await redis.get(key);
    if (cached !== null) return cached;
    const loaded = await load();
    await redis.set(key, loaded);
    return loaded;
  };
}

function run({ prefix, keys, callers, timeoutMs, parts }: Burst): Promise<Outcome[]> {
  const call = async (_: unknown, at: number): Promise<Outcome> => {
    const startedAt = performance.now();
    try {
      const row = Number((await read(`${prefix}-${at % keys}`, timeoutMs, parts)) ?? 0);
      return { row, ms: performance.now() - startedAt };
    } catch (error) {
      return { code: (error as { code?: string }).code ?? "failed" };
    }
  };
  return Promise.all(Array.from({ length: callers }, call));
}

const target: Target = JSON.parse(process.argv[2] ?? "");
const read = target.kind === "redis" ? ioredis(target) : await holdfast(target);
const database = serve<{ load: () => string }>({ run });
