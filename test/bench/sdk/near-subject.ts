// One application process of the near cache benchmark: it holds 10,000 values, in a near cache
// or in an lru-cache, and reads them as fast as it can on command. Each runs in its own process,
// so that JIT state is not shared.

import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { LRUCache } from "lru-cache";
import type { connect } from "../../../src/sdk/index.js";
import { repoRoot } from "../../support/machine.js";
import { serve } from "../../support/subprocess.js";

/** The clients that a process holds. */
export type NearSubjectKind = "near" | "lru-cache";

/** The parameters of a run. */
export type NearLoad = {
  readonly ms: number;
  /** Whether each read is awaited, which costs the same for both subjects. */
  readonly awaited: boolean;
};

/** The result of a run, in reads per second. */
export type NearResult = { readonly opsPerSecond: number };

type Subject = { readonly get: (key: string) => unknown; readonly hits: () => number };

const keyCount = 10_000;
const value = Buffer.alloc(64, "v");
const keys = Array.from({ length: keyCount }, (_, n) => `key:${n}`.padEnd(16, "."));
/** Reads between checks of the clock, and milliseconds between yields to the event loop. */
const readsPerClockCheck = 1000;
const sliceMs = 20;
const timeoutMs = 30_000;

async function near(address: string): Promise<Subject> {
  // Use the built package, as for the peer.
  const sdk = (await import(join(repoRoot, "dist/src/sdk/index.js"))) as {
    connect: typeof connect;
  };
  const options = { endpoints: [address], timeoutMs, near: { maxBytes: "64mb" } };
  const client = await sdk.connect(options);
  const items = client.namespace("default");
  const hits = (): number => client.near?.hits ?? 0;
  const forAllKeys = async (action: (key: string) => Promise<unknown>): Promise<void> => {
    for (let from = 0; from < keyCount; from += 200) {
      await Promise.all(keys.slice(from, from + 200).map(action));
    }
  };
  await forAllKeys((key) => items.set(key, value));
  for (let before = -1; hits() - before < keyCount; ) {
    before = hits();
    await forAllKeys((key) => items.get(key));
  }
  return { get: (key) => items.get(key), hits };
}

function lruCache(): Subject {
  const items = new LRUCache<string, Buffer>({ max: keyCount });
  for (const key of keys) items.set(key, Buffer.from(value));
  return { get: (key) => items.get(key), hits: () => Number.NaN };
}

async function run(subject: Subject, { ms, awaited }: NearLoad): Promise<NearResult> {
  const before = subject.hits();
  let reads = 0;
  let at = 0;
  let busyMs = 0;
  while (busyMs < ms) {
    const since = performance.now();
    let now = since;
    while (now - since < sliceMs) {
      for (let count = 0; count < readsPerClockCheck; count++) {
        at = (at * 7 + 13) % keyCount;
        const result = subject.get(keys[at] ?? "");
        if (awaited) await result;
      }
      reads += readsPerClockCheck;
      now = performance.now();
    }
    busyMs += now - since;
    await nextTurn();
  }
  const missed = reads - (subject.hits() - before);
  if (missed > 0) throw new Error(`${missed} of ${reads} reads were no hits`);
  return { opsPerSecond: Math.round((reads * 1000) / busyMs) };
}

const [kind, address = ""] = process.argv.slice(2);
const subject = kind === "near" ? await near(address) : lruCache();
serve({ run: (load: NearLoad) => run(subject, load) });

export type NearApi = { readonly run: (load: NearLoad) => NearResult };
