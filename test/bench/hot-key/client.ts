// One application process of the hotkey benchmark and demo:hotkey. It reads on command from
// Holdfast, with or without client-side hot key caching, or from Redis Cluster with ioredis.

import { resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Cluster } from "ioredis";
import type { CacheClient, connect } from "../../../src/sdk/index.js";
import { serve } from "../../support/subprocess.js";

/**
 * The client under test: `hotKeyClient` and `plainClient` are Holdfast's client with hot keys on
 * and off.
 */
export type HotSubject = "helping" | "plain" | "redis";

/** The keys to read, and for how long. */
export type HotTask = {
  readonly subject: HotSubject;
  /** The key that gets 90% of reads; empty to read only the other keys. */
  readonly hot: string;
  /** The prefix of other keys in the hot key's shard: `${beside}0` and so on. */
  readonly beside: string;
  /** This process's reads per second; 0 means unthrottled, with 64 concurrent callers. */
  readonly perSecond: number;
  readonly ms: number;
};

export type HotOutcome = {
  readonly reads: number;
  readonly errors: number;
  /** Read latencies of the other keys in the hot key's shard. */
  readonly sameShardMs: readonly number[];
  /** Milliseconds from the start until this client learned that the key is hot. */
  readonly detectedMs: number | null;
};

export type HotTargets = { readonly holdfast: string; readonly redisPorts: readonly number[] };

const value = Buffer.alloc(200, "v");
/** Startup is slow on a busy machine. */
const timeoutMs = 60_000;
const callers = 64;
const hotShare = 0.9;
/** Of the other reads, half are for keys in the hot key's shard. */
const sameShardShare = 0.5;
const sameShardKeys = 100;
const otherKeys = 2000;
const roundMs = 5;
/** Reads are skipped while this many are in flight. */
const inFlightMax = 4000;

type Read = (key: string) => Promise<unknown>;

async function holdfast(endpoints: string, hotKeys: boolean): Promise<CacheClient> {
  // Use the built package, as for the peer.
  const sdk = (await import(resolve("dist/src/sdk/index.js"))) as { connect: typeof connect };
  return sdk.connect({ endpoints: endpoints.split(","), hotKeys, timeoutMs });
}

const targets = JSON.parse(process.argv[2] ?? "") as HotTargets;
const hotKeyClient = await holdfast(targets.holdfast, true);
const plainClient = await holdfast(targets.holdfast, false);
const redis =
  targets.redisPorts.length === 0
    ? undefined
    : new Cluster(
        targets.redisPorts.map((port) => ({ host: "127.0.0.1", port })),
        { enableAutoPipelining: true },
      );

function readOf(subject: HotSubject): Read {
  if (subject === "redis") return async (key) => redis?.getBuffer(key);
  const items = (subject === "helping" ? hotKeyClient : plainClient).namespace("default");
  return (key) => items.get(key, { maxStalenessMs: 1000 });
}

async function run(task: HotTask): Promise<HotOutcome> {
  const read = readOf(task.subject);
  const startedAt = performance.now();
  const endsAt = startedAt + task.ms;
  const sameShardMs: number[] = [];
  let [reads, errors, inFlight] = [0, 0, 0];
  let detectedMs: number | null = null;
  const unsubscribe = hotKeyClient.on("hotKey", ({ key }) => {
    if (String(key) === task.hot) detectedMs ??= performance.now() - startedAt;
  });
  const readOnce = async (): Promise<void> => {
    const draw = Math.random();
    const isHot = task.hot !== "" && draw < hotShare;
    const isSameShard = !isHot && Math.random() < sameShardShare;
    const number = Math.floor(Math.random() * (isSameShard ? sameShardKeys : otherKeys));
    const key = isHot ? task.hot : isSameShard ? `${task.beside}${number}` : `other-${number}`;
    const at = performance.now();
    try {
      const value = await read(key);
      if (value === undefined || value === null) throw new Error(`${key} is missing`);
      reads++;
      if (isSameShard) sameShardMs.push(performance.now() - at);
    } catch {
      errors++;
    }
  };
  if (task.perSecond === 0) {
    const caller = async (): Promise<void> => {
      // A caller that always hits the near cache must yield to the others.
      for (let at = 1; performance.now() < endsAt; at++) {
        await readOnce();
        if (at % 200 === 0) await new Promise(setImmediate);
      }
    };
    await Promise.all(Array.from({ length: callers }, caller));
  } else {
    const all: Promise<void>[] = [];
    let due = 0;
    let last = startedAt;
    while (performance.now() < endsAt) {
      await delay(roundMs);
      const now = performance.now();
      due += ((now - last) * task.perSecond) / 1000;
      last = now;
      for (; due >= 1; due--) {
        if (inFlight >= inFlightMax) continue;
        inFlight++;
        all.push(
          readOnce().then(() => {
            inFlight--;
          }),
        );
      }
    }
    await Promise.all(all);
  }
  unsubscribe();
  return { reads, errors, sameShardMs, detectedMs };
}

let areOthersWritten = false;

/** Writes these keys into all caches, and the others on the first call. */
async function fill(keys: readonly string[]): Promise<undefined> {
  const items = plainClient.namespace("default");
  const others = areOthersWritten ? 0 : otherKeys;
  const all = [...keys, ...Array.from({ length: others }, (_, at) => `other-${at}`)];
  areOthersWritten = true;
  const endsAt = performance.now() + timeoutMs;
  const write = async (key: string): Promise<void> => {
    await withRetries(
      () => performance.now() < endsAt,
      () => items.set(key, value),
    );
    await redis?.set(key, value);
  };
  await Promise.all(all.map(write));
}

/** Retries while allowed: on an overloaded machine, nodes may lack a leader for a moment. */
async function withRetries<T>(canRetry: () => boolean, act: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await act();
    } catch (error) {
      if (!canRetry()) throw error;
      await delay(100);
    }
  }
}

export type HotApi = { readonly run: typeof run; readonly fill: typeof fill };

serve({ run, fill });
