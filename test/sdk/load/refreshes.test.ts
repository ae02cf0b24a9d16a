// Slow and failing background refreshes: one table of cases for every way to load, in fake time.
import { syncBuiltinESMExports } from "node:module";
import promises from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it, type MockInstance, vi } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { FakeStore } from "../../../src/sdk/fake-store.js";
import { connect } from "../../../src/sdk/fetch.js";
import { type LoadOptions, text } from "../../../src/sdk/index.js";
import { FakeCache } from "../../../src/sdk/testing.js";

type Load = (context: { readonly signal: AbortSignal }) => Promise<string>;
type Read = (load: Load, options?: LoadOptions<string>) => Promise<string | undefined>;

const terms = { ttl: "1s", grace: "6h", tags: ["t"] };
let warnings: MockInstance[];
let namespaces = 0;

beforeEach(() => {
  vi.useFakeTimers({
    toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"],
  });
  // Vitest does not fake this timer.
  vi.spyOn(promises, "setTimeout").mockImplementation(
    (ms, value) => new Promise((resolve) => setTimeout(resolve, ms, value)),
  );
  syncBuiltinESMExports();
  warnings = [vi.spyOn(process, "emitWarning"), vi.spyOn(console, "warn")];
  for (const spy of warnings) spy.mockImplementation(() => undefined);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const warned = () => warnings.flatMap(({ mock }) => mock.calls.map(([line]) => `${line}`));

type Subject = {
  readonly read: Read;
  readonly advance: (ms: number) => void;
  readonly invalidate: () => unknown;
};

function sdkSubject(isBatch: boolean): Subject {
  const fake = new FakeCache();
  const items = fake.namespace("default", { codec: text });
  const read: Read = async (load, options) => {
    const all = { ...terms, ...options };
    if (!isBatch) return items.getOrLoad("k", load, all);
    return (await items.getOrLoadMany(["k"], async (_, context) => [await load(context)], all))[0];
  };
  return { read, advance: (ms) => fake.advance(ms), invalidate: () => items.invalidateTags(["t"]) };
}

function fetchSubject(): Subject {
  const store = new FakeStore(undefined);
  // Its warnings outlive clients.
  const name = `pages-${++namespaces}`;
  const { SessionOperation, GetRequest, GetResponse, FillRequest, FillResponse } = cache.v1;
  const send = async (url: unknown, { body }: RequestInit = {}) => {
    const bytes = body as Uint8Array;
    const request = `${url}`.endsWith("Get")
      ? { get: GetRequest.decode(bytes) }
      : { fill: FillRequest.decode(bytes) };
    if (request.get) request.get.leaseMs ||= 10_000;
    const { get, fill } = store.execute(new SessionOperation(request));
    const reply = get ? GetResponse.encode(get) : FillResponse.encode(fill ?? {});
    // A real Response would read its body in real time.
    const headers = new Map([["content-type", "application/proto"]]);
    return { ok: true, headers, arrayBuffer: async () => reply.finish() } as unknown as Response;
  };
  const client = connect({ endpoints: ["http://127.0.0.1:1"], fetch: send, waitUntil: () => {} });
  const items = client.namespace(name, { codec: text });
  return {
    read: (load, options) => items.getOrLoad("k", load, { ...terms, ...options }),
    advance: (ms) => {
      store.now += ms;
    },
    invalidate: () => store.invalidate(name, { keys: [], tags: ["t"] }),
  };
}

const taking = (ms: number) =>
  vi.fn<Load>(() => new Promise((resolve) => setTimeout(resolve, ms, "new")));

describe.each([
  ["getOrLoad", () => sdkSubject(false)],
  ["getOrLoadMany", () => sdkSubject(true)],
  ["holdfast/fetch", fetchSubject],
])("a refresh by %s", (_, open) => {
  let subject: Subject;
  /** Lets time pass, with a call every second if there is a loader. */
  const pass = async (seconds: number, load?: Load, options?: LoadOptions<string>) => {
    for (let second = 0; second < seconds; second++) {
      if (load !== undefined) expect(await subject.read(load, options)).toBe("old");
      subject.advance(1000);
      await vi.advanceTimersByTimeAsync(1000);
    }
  };

  beforeEach(async () => {
    subject = open();
    await subject.read(async () => "old");
    await pass(2);
  });

  it.each([11, 59])("that takes %i s runs once, and is stored", async (seconds) => {
    const load = taking(seconds * 1000 - 500);
    await pass(seconds, load);
    expect(await subject.read(load)).toBe("new");
    expect([load.mock.calls.length, warned()]).toEqual([1, []]);
  });

  it("is not stored after an invalidation", async () => {
    await pass(15, taking(20_000));
    await subject.invalidate();
    await pass(6);
    expect(await subject.read(async () => "newer")).toBe("newer");
  });

  it.each([
    [{}, 60],
    [{ hardTimeout: "20s" }, 20],
  ])("with %o is aborted after %i s, with a warning", async (options, seconds) => {
    const load = taking(100_000);
    await pass(seconds - 1, load, options);
    const signal = load.mock.calls[0]?.[0].signal;
    expect([signal?.aborted, warned()]).toEqual([false, []]);
    await pass(2, load, options);
    expect([signal?.aborted, load.mock.calls.length]).toEqual([true, 2]);
    expect(warned()).toEqual([expect.stringMatching(`cannot refresh .* ${seconds}000 ms`)]);
  });

  it("keeps its caller waiting no longer than hardTimeout", async () => {
    const onResult = vi.fn();
    void subject.read(taking(30_000), { softTimeout: "1m" }).then(onResult);
    await pass(9);
    expect(onResult).not.toHaveBeenCalled();
    await pass(2);
    expect(onResult).toHaveBeenCalledWith("old");
  });

  it("whose process has frozen delays the next one by one lease", async () => {
    await pass(15, taking(100_000));
    subject.advance(10_001);
    await pass(1, taking(1));
    expect(await subject.read(taking(1))).toBe("new");
  });

  it("that keeps failing warns once", async () => {
    await pass(5, () => Promise.reject(new Error("no database")));
    expect(warned()).toEqual([expect.stringMatching(/refresh a value in namespace .*no database/)]);
  });
});

it("warns for each namespace, unless the application listens", async () => {
  const fake = new FakeCache();
  const fail = async (name: string) => {
    const items = fake.namespace(name, { codec: text });
    await items.getOrLoad("k", () => "old", terms);
    fake.advance("2s");
    await items.getOrLoad("k", () => Promise.reject(new Error("no database")), terms);
    await vi.advanceTimersByTimeAsync(1);
  };
  for (const name of ["a", "b", "a"]) await fail(name);
  fake.on("loadTrouble", () => undefined);
  await fail("c");
  expect(warned().map((line) => /namespace (\w)/.exec(line)?.[1])).toEqual(["a", "b"]);
});
