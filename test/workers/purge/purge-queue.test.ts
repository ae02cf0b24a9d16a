// Batching, retries, repeats and rate limits of one purge target, in virtual time.
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { purgeSettings, type TargetOptions } from "../../../src/workers/purge/purge-options.js";
import { PurgeQueue, purgeAllKey } from "../../../src/workers/purge/purge-queue.js";

const start = Date.UTC(2030, 0, 1);
beforeEach(() => {
  vi.useFakeTimers({ now: start, toFake: ["setTimeout", "clearTimeout", "Date", "performance"] });
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const api = { token: "t", api: "http://127.0.0.1:1" };

/** A queue whose requests never leave the process. `failures` are the first responses. */
function queueOf(
  options: TargetOptions,
  repeatMs: number,
  failures: (ResponseInit & { body?: string })[] = [],
) {
  const requests: { second: number; tags: string[] | "all" }[] = [];
  vi.stubGlobal("fetch", (url: string, { body = "{}" }: { body?: string }) => {
    // A client of an earlier test file in this process may still be retrying.
    if (!String(url).startsWith(`${api.api}/`)) return Promise.reject(new Error("not the target"));
    const second = Math.floor((Date.now() - start) / 1000);
    const sent = JSON.parse(body);
    requests.push({ second, tags: sent.tags ?? sent.surrogate_keys ?? "all" });
    const failure = failures.shift();
    return Promise.resolve(new Response(failure?.body ?? '{"success":true}', failure));
  });
  const [target] = purgeSettings({ cache: "127.0.0.1:1", purge: [{ ...api, ...options }] }).targets;
  const reports = { onFullPurge: vi.fn(), onFailure: vi.fn(), onPurged: vi.fn() };
  const queue = new PurgeQueue(target ?? expect.fail(), repeatMs, reports);
  onTestFinished(() => queue.close());
  return { queue, requests };
}

const zone = { cloudflare: "zone" };
const tags = (count: number): string[] => Array.from({ length: count }, (_, at) => `t${at}`);
const fastlyReset = { "fastly-ratelimit-reset": `${start / 1000 + 900}` };

it.each<[Record<string, string>, number]>([
  [{ "retry-after": "300" }, 300],
  [{ "retry-after": new Date(start + 90_000).toUTCString() }, 90],
  [{ "retry-after": "99999999999" }, 3600],
  [{ "retry-after": "soon" }, 0],
  [{ ratelimit: '"default";r=50;t=300, "purge";r=0;t=45' }, 45],
  [{ "fastly-ratelimit-remaining": "0", ...fastlyReset }, 900],
  [{ "fastly-ratelimit-remaining": "7", ...fastlyReset }, 0],
])("retries a 429 with %j after %i s, together with later tags", async (headers, second) => {
  const { queue, requests } = queueOf(zone, 0, [{ status: 429, headers }]);
  queue.add(["a"]);
  await vi.advanceTimersByTimeAsync(100);
  queue.add(["b", "a"]);
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(requests.slice(1)).toEqual([{ second, tags: ["a", "b"] }]);
});

it("repeats each purge once, counted from its success", async () => {
  const { queue, requests } = queueOf(zone, 5000, [
    { status: 503, headers: { "retry-after": "9" } },
  ]);
  queue.add([purgeAllKey]);
  await vi.advanceTimersByTimeAsync(14_010);
  expect(queue.pending()).toEqual([purgeAllKey]);
  queue.add(["a"]);
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(requests.map((one) => `${one.second} ${one.tags}`)).toEqual([
    "0 all",
    "9 all",
    "14 all",
    "19 a",
  ]);
  expect(queue.pending()).toEqual([]);
});

it("confirms after the last batch of the keys added before, despite later ones", async () => {
  const { queue, requests } = queueOf({ ...zone, per_second: 0.1 }, 0, [{}, { status: 500 }]);
  queue.add(tags(3000));
  const confirmed = queue.flushed().then(() => requests.length);
  queue.add(tags(4000));
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(await confirmed).toBe(31);
  // A burst of 25, then 16 requests at one per 10 s.
  expect(requests.at(-1)?.second).toBe(160);
  expect(new Set(requests.slice(2).flatMap((one) => one.tags)).size).toBe(3900);
});

it("replaces an overlong queue with a full purge", async () => {
  const { queue, requests } = queueOf(zone, 0);
  queue.add(tags(50_001));
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(requests).toEqual([{ second: 0, tags: "all" }]);
});

it.each([
  [0, ["0 all", "1 a"]],
  [5000, ["0 all", "1 a", "6 a", "30 all"]],
  [40_000, ["0 all", "1 a", "40 all", "41 a"]],
])("repeats a full Fastly purge after at least 30 s (again: %i)", async (repeatMs, expected) => {
  const { queue, requests } = queueOf({ fastly: "service" }, repeatMs);
  queue.add([purgeAllKey]);
  await vi.advanceTimersByTimeAsync(1000);
  queue.add(["a"]);
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(requests.map((one) => `${one.second} ${one.tags}`)).toEqual(expected);
});

it("sends Fastly fewer than 1,000 full purges in an hour", async () => {
  const { queue, requests } = queueOf({ fastly: "service" }, 0);
  while (Date.now() < start + 3_600_000) {
    queue.add([purgeAllKey]);
    await vi.advanceTimersByTimeAsync(3000);
  }
  expect(requests.length).toBeGreaterThan(800);
  expect(requests.length).toBeLessThan(1000);
});

it.each(["", "<html>", '{"success":false}', '{"errors":[],"succ', "null"])(
  "repeats a purge that Cloudflare answers with status 200 and %j",
  async (body) => {
    const { queue, requests } = queueOf(zone, 0, [{ body }]);
    queue.add(["a"]);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(requests.map((one) => one.tags)).toEqual([["a"], ["a"]]);
  },
);

it.each([10, 100, 5000])("keeps Fastly's quota of keys at %i tags a second", async (count) => {
  const { queue, requests } = queueOf({ fastly: "service" }, 5000);
  let waitedMs = 0;
  for (let second = 0; second < (count > 100 ? 60 : 3600); second += 5) {
    queue.add(tags(5 * count).map((tag) => `${second}${tag}`));
    await vi.advanceTimersByTimeAsync(5000);
    waitedMs = Math.max(waitedMs, queue.waitedMs);
  }
  const keys = requests.reduce((sum, { tags }) => sum + (tags === "all" ? 0 : tags.length), 0);
  expect(keys).toBeLessThanOrEqual(100_000);
  expect(waitedMs).toBeLessThanOrEqual(70_000);
  expect(requests.some(({ tags }) => tags === "all")).toBe(count > 10);
});
