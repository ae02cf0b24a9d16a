// Invalidation pacing with nodes that respond, fail or hang, in virtual time.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Targets } from "../../../../src/core/changes/targets.js";
import { CacheError } from "../../../../src/model/cache-error.js";
import { slotOfText } from "../../../../src/model/slot.js";
import {
  Invalidations,
  type InvalidationsCache,
} from "../../../../src/workers/origin/cdc/invalidations.js";

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** A cache whose even slots are served by node a, and odd ones by node b. */
function cacheWith(invalidate: (node: string, names: readonly string[]) => Promise<void>) {
  const requests: { readonly node: string; readonly names: readonly string[] }[] = [];
  const send = (node: string, names: readonly string[]) => {
    requests.push({ node, names });
    return invalidate(node, names);
  };
  const cache = {
    map: {
      slotTable: Uint16Array.from({ length: 16_384 }, (_, slot) => slot % 2),
      shards: [{ primary: { node: "a" } }, { primary: { node: "b" } }],
    },
    namespace: () => ({
      invalidateKeys: (keys: string[]) => send(nodeOf(keys[0] ?? ""), keys),
      invalidateTags: (tags: string[]) => send("tags", tags),
      invalidateAll: () => send("whole", []),
    }),
  };
  const guard = { requireFlushable: () => Promise.resolve() };
  const invalidations = new Invalidations(cache as unknown as InvalidationsCache, guard);
  return { requests, invalidations };
}

const nodeOf = (key: string) => (slotOfText(key) % 2 === 0 ? "a" : "b");
const keyOf = (node: string, from: number): string => {
  for (let at = from; ; at++) if (nodeOf(`${at}`) === node) return `${at}`;
};
const options = { signal: new AbortController().signal, onFailure: () => undefined };
const keys = (...names: readonly string[]) => {
  const targets = new Targets();
  for (const name of names) targets.addKey("users", name);
  return targets;
};

it("does not delay other keys while a node is unresponsive", async () => {
  const { invalidations } = cacheWith((node) => {
    return node === "b" ? new Promise(() => undefined) : Promise.resolve();
  });
  const done: number[] = [];
  void invalidations.send(keys(keyOf("b", 0)), options).then(() => done.push(0));
  for (let round = 1; round <= 20; round++) {
    void invalidations.send(keys(keyOf("a", 100 * round)), options).then(() => done.push(round));
    await vi.advanceTimersByTimeAsync(1);
  }
  expect(done).toEqual(Array.from({ length: 20 }, (_, at) => at + 1));
});

it("retries a failing cache at a rate independent of the backlog", async () => {
  let isDown = true;
  const { requests, invalidations } = cacheWith(async () => {
    if (isDown) throw new CacheError("NO_PRIMARY", "down");
  });
  const sent: Promise<void>[] = [];
  for (let round = 0; round < 100; round++) {
    const targets = keys(...Array.from({ length: 10 }, (_, at) => `${10 * round + at}`));
    targets.addTag("users", `org:${round % 10}`);
    sent.push(invalidations.send(targets, options));
    await vi.advanceTimersByTimeAsync(100);
  }
  // Three lanes with two requests each, twice a second.
  expect(requests.length).toBeLessThan(10 * 3 * 2 * 2 * 1.5);
  isDown = false;
  await vi.advanceTimersByTimeAsync(2000);
  await Promise.all(sent);
});

it("batches and deduplicates queued invalidations", async () => {
  const { requests, invalidations } = cacheWith(async () => {
    await new Promise((resolve) => setTimeout(resolve, 50));
  });
  const sent: Promise<void>[] = [];
  for (let round = 0; round < 5000; round++) {
    const targets = new Targets();
    targets.addTag("users", `org:${round % 100}`);
    targets.addTag("accounts", `org:${round % 100}`);
    sent.push(invalidations.send(targets, options));
  }
  await vi.advanceTimersByTimeAsync(200);
  await Promise.all(sent);
  // For each namespace: the first two, which found their lane empty, and one for the rest.
  expect(requests.map(({ names }) => names.length)).toEqual([1, 1, 1, 1, 100, 100]);
});

it("keeps in-flight requests within a node's limit", async () => {
  let running = 0;
  let max = 0;
  const { requests, invalidations } = cacheWith(async () => {
    max = Math.max(max, ++running);
    await new Promise((resolve) => setTimeout(resolve, 5));
    running--;
  });
  const sent = invalidations.send(
    keys(...Array.from({ length: 5000 }, (_, at) => `${at}`)),
    options,
  );
  await vi.advanceTimersByTimeAsync(1000);
  await sent;
  expect(max).toBe(4);
  expect(Math.max(...requests.map(({ names }) => names.length))).toBe(256);
  expect(new Set(requests.flatMap(({ names }) => names)).size).toBe(5000);
});

it("invalidates the whole namespace where the cache refuses a name", async () => {
  const { requests, invalidations } = cacheWith(async (node) => {
    if (node !== "whole") throw new CacheError("INVALID_ARGUMENT", "no such key can be");
  });
  const sent = invalidations.send(keys("1"), options);
  await vi.advanceTimersByTimeAsync(1000);
  await sent;
  expect(requests.map(({ node }) => node)).toEqual([nodeOf("1"), "whole"]);
});

it.each([
  ["users", 1],
  ["queries", 0],
])("reports that namespace %s is missing %i times", async (namespace, times) => {
  const missing = new CacheError("UNKNOWN_NAMESPACE", "it is unknown");
  const { invalidations } = cacheWith(() => Promise.reject(missing));
  const onFailure = vi.fn();
  for (const key of ["1", "2"]) {
    const targets = new Targets();
    targets.addKey(namespace, key);
    const sent = invalidations.send(targets, { ...options, onFailure });
    await vi.advanceTimersByTimeAsync(600_000);
    await sent;
  }
  expect(onFailure).toHaveBeenCalledTimes(times);
});
