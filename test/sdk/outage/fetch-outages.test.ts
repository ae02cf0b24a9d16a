// `holdfast/fetch` during outages, with a new client for each call, in virtual time.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { type CacheError, connect, text } from "../../../src/sdk/fetch.js";

type State = "up" | "killed" | "frozen" | "reporting";

let states: State[];
let reply: cache.v1.GetResponse.$Properties;
let send: typeof fetch;
const endpoints = [0, 1, 2].map((at) => `http://127.0.0.1:750${at}`);
const items = () => connect({ endpoints, fetch: send }).namespace("default", { codec: text });
const page = (options = {}) => timed(items().getOrLoad("k", () => "loaded", options));

async function respond(url: string, { signal, body }: RequestInit): Promise<Response> {
  const stateOf = () => states[endpoints.indexOf(new URL(url).origin)];
  while (stateOf() === "frozen" && !signal?.aborted)
    await new Promise((wake) => setTimeout(wake, 50));
  if (stateOf() === "killed" || signal?.aborted) throw new Error("no connection");
  const isServed = stateOf() === "up" || Buffer.from(body as Uint8Array).includes("healthy");
  const error = { code: "NO_PRIMARY", outcome: "refused", retryable: true, unavailable: true };
  // A real Response would read its body in real time.
  return {
    ok: isServed,
    status: isServed ? 200 : 503,
    headers: new Map([["content-type", "application/proto"]]),
    text: async () => JSON.stringify({ error }),
    arrayBuffer: async () => cache.v1.GetResponse.encode(reply).finish(),
  } as unknown as Response;
}

async function timed(call: Promise<unknown>): Promise<[unknown, number]> {
  const startedAt = Date.now();
  let outcome: [unknown, number] | undefined;
  void call
    .catch(({ code }: CacheError) => code)
    .then((result) => {
      outcome = [result, Date.now() - startedAt];
    });
  while (outcome === undefined) await vi.advanceTimersByTimeAsync(100);
  return outcome;
}

beforeEach(() => {
  reply = { status: 1, value: Buffer.from("cached") };
  vi.useFakeTimers({ now: 1e9, toFake: ["setTimeout", "clearTimeout", "Date"] });
  send = (url, request = {}) => respond(`${url}`, request);
});
afterEach(() => void vi.useRealTimers());

it.each<State[]>([
  ["killed", "killed", "killed"],
  ["frozen", "frozen", "frozen"],
  ["killed", "reporting", "killed"],
  ["frozen", "reporting", "frozen"],
])("remembers the outage of %s, %s and %s nodes until they recover", async (...given) => {
  states = given;
  for (let count = 0; count < 4; count++) await page();
  for (let count = 0; count < 150; count++) expect(await page()).toEqual(["loaded", 0]);
  expect(await timed(items().delete("k"))).toEqual(["NO_PRIMARY", 100]);
  expect((await timed(items().get("k", { timeoutMs: 6000 })))[1]).toBeGreaterThan(100);
  states[0] = "up";
  for (let count = 0; count < 40; count++) await page();
  expect((await page())[0]).toBe("cached");
});

it("keeps confirming the outage while one client has many calls", async () => {
  states = ["killed", "killed", "reporting"];
  const shared = items();
  const read = () => shared.getOrLoad("k", () => "loaded");
  await timed(read());
  for (let count = 0; count < 150; count++) expect(await timed(read())).toEqual(["loaded", 0]);
});

it("sends calls after a brief stall, even if the probe outlasts their pause", async () => {
  send = async (url, request = {}) => {
    await new Promise((wake) => setTimeout(wake, 150));
    return respond(`${url}`, request);
  };
  states = ["frozen", "frozen", "frozen"];
  expect((await timed(items().get("k", { timeoutMs: 1200 })))[0]).toBe("INDETERMINATE");
  states = ["up", "up", "up"];
  expect((await timed(items().delete("k")))[0]).toBe(true);
});

it("believes no isolated node, and keeps using healthy shards", async () => {
  states = ["reporting", "reporting", "up"];
  expect((await page())[0]).toBe("cached");
  states[2] = "reporting";
  await page();
  expect(await timed(items().get("healthy"))).toEqual(["cached", 0]);
});

it("supports cacheTimeout and outageTtl", async () => {
  states = ["frozen", "frozen", "frozen"];
  let loads = 0;
  const options = { cacheTimeout: 20, outageTtl: "1m" };
  const read = () => timed(items().getOrLoad("k", () => `${++loads}`, options));
  expect([await read(), await read()]).toEqual([
    ["1", 20],
    ["1", 20],
  ]);
  await timed(items().delete("k"));
  expect(await read()).toEqual(["2", 0]);
  await vi.advanceTimersByTimeAsync(60_000);
  expect((await read())[0]).toBe("3");
});

it.each([
  ["32 at a time", 50, 32],
  ["and one more for each 100 ms in which none ends", 250, 34],
])("runs loads without the cache %s", async (_, loadMs, expected) => {
  states = ["killed", "killed", "killed"];
  let [running, peak] = [0, 0];
  const load = async (): Promise<string> => {
    peak = Math.max(peak, ++running);
    await new Promise((wake) => setTimeout(wake, loadMs));
    return `${running--}`;
  };
  const calls = Array.from({ length: 200 }, (_, at) => items().getOrLoad(`k${at}`, load));
  const [values] = await timed(Promise.all(calls));
  expect(values).toHaveLength(200);
  expect(peak).toBe(expected);
});

it("runs nested loads while their outer loads hold all permits", async () => {
  states = ["killed", "killed", "killed"];
  const inner = (at: number) => items().getOrLoad(`inner${at}`, () => "v");
  const calls = Array.from({ length: 200 }, (_, at) =>
    items().getOrLoad(`k${at}`, () => inner(at)),
  );
  const [values, ms] = await timed(Promise.all(calls));
  expect(values).toEqual(Array(200).fill("v"));
  expect(ms).toBeLessThan(5000);
});

it.each<[string, string, () => Promise<unknown>]>([
  ["a set of another key", "old", () => items().set("other", "v")],
  ["a set", "new", () => items().set("k", "v")],
  ["a delete by bytes", "new", () => items().delete(Buffer.from("k"))],
  ["a tag invalidation", "new", () => items().invalidateTags(["t"])],
])("after %s during a load, outageTtl gives the %s value", async (_, expected, change) => {
  states = ["killed", "killed", "killed"];
  const read = (loader: () => Promise<string>) =>
    timed(items().getOrLoad("k", loader, { outageTtl: "1m", tags: ["t"] }));
  await read(() => Promise.allSettled([change()]).then(() => "old"));
  expect((await read(async () => "new"))[0]).toBe(expected);
});

it.each([{}, { cacheTimeout: 20 }])("calls an unanswered fill stale with %j", async (options) => {
  states = ["up", "up", "up"];
  reply = { status: cache.v1.GetResponse.Status.MISS, lease: { token: Buffer.from("t") } };
  const onStatus = vi.fn();
  await timed(items().getOrLoad("k", () => states.fill("killed").join(), { onStatus, ...options }));
  expect(onStatus.mock.calls).toEqual([["STALE", "k"]]);
});
