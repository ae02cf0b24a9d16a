// Loaders that wait for nested loads while the client loads without the cache.
import { setTimeout as delay } from "node:timers/promises";
import { expect, it, vi } from "vitest";
import { CacheClient, text } from "../../../src/sdk/index.js";
import { LocalPermits } from "../../../src/sdk/load/local-permits.js";
import { freePort } from "../../support/port-block.js";

it("serves nested loads at any width with 32 concurrent queries", async () => {
  // Without the check for stalls, only the permits of waiting loaders allow progress.
  vi.useFakeTimers({ toFake: ["setInterval"] });
  await using cache = new CacheClient({ endpoints: [`127.0.0.1:${await freePort()}`] });
  const items = cache.namespace("default", { codec: text });
  let [running, peak] = [0, 0];
  const query = async (): Promise<string> => {
    peak = Math.max(peak, ++running);
    await delay(2);
    running--;
    return "row";
  };
  const options = { hardTimeout: 15_000, cacheTimeout: 50 };
  const read = (key: string, depth: number): Promise<unknown> =>
    items.getOrLoad(
      key,
      async () => {
        // All outer loads also await one key, and so would continue together.
        const keys = depth === 0 ? [] : [`${key}/a`, `${key}/b`, `shared-${depth}`];
        await Promise.all(keys.map((inner) => read(inner, depth - 1)));
        return query();
      },
      options,
    );
  for (let left = 5; left > 0; left--) await read("first", 0);
  const pages = Array.from({ length: 60 }, (_, at) => read(`page-${at}`, 2));
  // These queue behind the pages that need them.
  const loads = await Promise.allSettled([...pages, read("shared-2", 1), read("page-0/a", 1)]);
  vi.useRealTimers();
  expect(loads.filter(({ status }) => status === "rejected")).toHaveLength(0);
  expect(peak).toBe(32);
});

it("leaves a paused permit only to deeper loads", async () => {
  const permits = new LocalPermits();
  const started: string[] = [];
  const { promise: ended, resolve: end } = withResolver();
  const run = (name: string, depth: number) =>
    permits.run(
      async (permit) => {
        started.push(name);
        if (name === "outer") void permit.pause();
        await ended;
      },
      { timeoutMs: 60_000, depth },
    );
  const loads = Array.from({ length: 32 }, () => run("outer", 1));
  loads.push(run("next", 0), run("sibling", 1), run("inner", 2));
  expect(started.slice(32)).toEqual(["inner"]);
  end();
  await Promise.all(loads);
  expect([started.at(-1), permits.hasRoom(0)]).toEqual(["next", true]);
});

function withResolver(): { promise: Promise<void>; resolve: () => void } {
  let resolve = (): void => undefined;
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}
