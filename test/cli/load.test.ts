// `replay` and `bench` against a fake cluster, and their components.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHistogram } from "node:perf_hooks";
import { gzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { percentileMs, recordMs } from "../../cli/load/latency.js";
import { Outcomes, retry } from "../../cli/load/persistent.js";
import { TraceReader } from "../../cli/load/trace-reader.js";
import { durationText, sizeText, timeText } from "../../cli/output/table.js";
import { rangesText } from "../../src/model/id-ranges.js";
import { CacheError } from "../../src/sdk/index.js";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { Refusal } from "../sdk/fake-node.js";
import { onVirtualTime } from "../virtual-time.js";
import { cachectl, cachectlJson } from "./run-cachectl.js";

onVirtualTime();

let folder: string;
let cluster: FakeCluster;
let at: readonly string[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "holdfast-load-"));
  cluster = await FakeCluster.start();
  at = ["--endpoints", cluster.endpoints.join(",")];
});

afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

async function traceFile(content: string | Buffer, name = "trace"): Promise<string> {
  const path = join(folder, name);
  await writeFile(path, content);
  return path;
}

const gzipFile = (content: string | Buffer) => traceFile(gzipSync(content), "trace.gz");

async function keysOf(path: string): Promise<string[]> {
  await using trace = await TraceReader.open(path);
  const keys: string[] = [];
  for (;;) {
    const key = await trace.next();
    if (key === undefined) return keys;
    keys.push(key);
  }
}

describe("a trace", () => {
  const many = Array.from({ length: 200_000 }, (_, n) => `key-${n}`);

  it("is read line by line, plain or gzip, with any line ends and none at the end", async () => {
    expect(await keysOf(await traceFile("a\r\nb\n\nc"))).toEqual(["a", "b", "c"]);
    expect(await keysOf(await gzipFile("a\nb\n"))).toEqual(["a", "b"]);
    expect(await keysOf(await traceFile(""))).toEqual([]);
    expect(await keysOf(await gzipFile(many.join("\n")))).toEqual(many);
  });

  it("yields the same keys with a byte order mark and any line endings", async () => {
    const plain = "a\nbücher/7\na\n";
    const marked = `\ufeff${plain}`;
    const expected = ["a", Buffer.from("bücher/7").toString("latin1"), "a"];
    for (const form of [marked, plain.replaceAll("\n", "\r"), marked.replaceAll("\n", "\r\n")]) {
      expect(await keysOf(await traceFile(form))).toEqual(expected);
      expect(await keysOf(await gzipFile(form))).toEqual(expected);
    }
  });

  it("keeps bytes that are not UTF-8", async () => {
    expect(await keysOf(await traceFile(Buffer.from("\xff\xa0\n", "latin1")))).toEqual([
      "\xff\xa0",
    ]);
  });

  it.each([
    ["zstd", Buffer.from("28b52ffd0458210000610a620a", "hex")],
    ["gzip under another name", gzipSync("a\nb\n")],
    ["UTF-16", Buffer.from("\ufeffa\nb\n", "utf16le")],
    ["UTF-16 without a mark", Buffer.from("a\nb\n", "utf16le")],
  ])("in %s is refused before its first key", async (_, content) => {
    const cause = /UTF-16 and compressed files/;
    await expect(TraceReader.open(await traceFile(content))).rejects.toThrow(cause);
    await expect(TraceReader.open(await gzipFile(content))).rejects.toThrow(cause);
  });

  it("yields every key once across concurrent readers", async () => {
    await using trace = await TraceReader.open(await traceFile(many.join("\n")));
    const keys: string[] = [];
    const read = async () => {
      for (;;) {
        const next = trace.next();
        const key = typeof next === "object" ? await next : next;
        if (key === undefined) return;
        keys.push(key);
      }
    };
    await Promise.all(Array.from({ length: 8 }, read));
    expect(keys.length).toBe(many.length);
    expect(new Set(keys).size).toBe(many.length);
    expect(trace.fractionRead).toBe(1);
  });

  it("that is truncated is an error", async () => {
    const complete = gzipSync(many.join("\n"));
    const path = await traceFile(complete.subarray(0, complete.length >> 1), "trace.gz");
    await expect(keysOf(path)).rejects.toThrow(/unexpected end of file/);
    // A trace short enough to be read completely before the first key is requested.
    const args = [...at, "replay", await traceFile(gzipSync("a\nb\n").subarray(0, 20), "trace.gz")];
    const { code, err } = await cachectl(args);
    expect([code, err]).toEqual([
      2,
      expect.stringMatching(/^cachectl: .*unexpected end of file\n$/m),
    ]);
  });
});

describe("replay", () => {
  it("gets every key, sets it on a miss and reports in the documented format", async () => {
    const path = await traceFile(["a", "b", "a", "c", "b", "a"].join("\n"));
    const args = [...at, "replay", path, "--concurrency", "1"];
    const { code, json, err } = await cachectlJson(args);
    expect([code, err]).toEqual([0, expect.stringMatching(/^cachectl: using scratch .*\n$/)]);
    expect(Object.keys(json as object)).toEqual([
      "requests",
      "hits",
      "hitRatio",
      "errors",
      "longestErrorMs",
      "p50Ms",
      "p99Ms",
    ]);
    expect(json).toMatchObject({
      requests: 6,
      hits: 3,
      hitRatio: 0.5,
      errors: 0,
      longestErrorMs: 0,
    });
  });

  it("creates the namespace with a byte budget that is never reached", async () => {
    const path = await traceFile("a\nb\na\n");
    const args = [...at, "replay", path, "--namespace", "oltp", "--create"];
    args.push("--eviction", "lru", "--items", "9344", "--value-bytes", "100");
    const { code, json } = await cachectlJson(args);
    expect(code).toBe(0);
    expect(json).toMatchObject({ requests: 3 });
    const config = cluster.namespaces.get("oltp")?.config;
    expect(config).toMatchObject({ eviction: "lru", maxItems: 9344 });
    expect(config?.maxBytes).toBeGreaterThanOrEqual(2 * 9344 * (100 + 64));
    expect(cluster.items.get("oltp/a")?.value).toHaveLength(100);
    const again = await cachectlJson(args);
    expect(again.err).toContain("namespace oltp exists; reconfiguring and flushing it");
    expect(cluster.namespaces.get("oltp")?.generation).toBe(2);
  });

  it("measures the delay caused by refusals without counting them as errors", async () => {
    let until: number | undefined;
    for (const node of cluster.nodes) {
      node.intercept = (kind) => {
        if (kind !== "get") return undefined;
        until ??= performance.now() + 300;
        return performance.now() < until ? new Refusal("NO_PRIMARY", "not yet") : undefined;
      };
    }
    const path = await traceFile("a\nb\n");
    const startedAt = performance.now();
    const { json } = await cachectlJson([...at, "replay", path]);
    const elapsedMs = performance.now() - startedAt;
    expect(json).toMatchObject({ requests: 2, hits: 0, errors: 0 });
    const { longestErrorMs } = json as { longestErrorMs: number };
    expect(longestErrorMs).toBeGreaterThan(200);
    expect(longestErrorMs).toBeLessThan(elapsedMs);
  });

  it("stops immediately on a non-retryable error", async () => {
    const path = await traceFile("a\n");
    expect((await cachectl([...at, "replay", path, "--namespace", "nope"])).code).toBe(3);
    for (const node of cluster.nodes) {
      node.intercept = (kind) =>
        kind === "set" ? new Refusal("ITEM_TOO_LARGE", "at most 64 bytes") : undefined;
    }
    const refused = await cachectl([...at, "replay", path, "-n", "default"]);
    expect(refused).toMatchObject({
      code: 1,
      err: "cachectl: at most 64 bytes [ITEM_TOO_LARGE]\n",
    });
  });
});

describe("bench", () => {
  it("reports the results of the run", async () => {
    const args = [...at, "bench", "--seconds", "0.3", "--concurrency", "8", "--keys", "50"];
    const { code, json } = await cachectlJson(args);
    expect(code).toBe(0);
    expect(Object.keys(json as object)).toEqual([
      "operations",
      "opsPerSecond",
      "errors",
      "p50Ms",
      "p99Ms",
    ]);
    const { operations, errors } = json as { operations: number; errors: number };
    expect(operations).toBeGreaterThan(50);
    expect(errors).toBe(0);
    expect((await cachectl(args)).out).toMatch(/^operations +\d+\nper second +\d+\n/);
  });
});

describe("a scratch namespace", () => {
  it("is deleted after a failure", async () => {
    for (const node of cluster.nodes) {
      node.intercept = (kind) => (kind === "set" ? new Refusal("ITEM_TOO_LARGE", "no") : undefined);
    }
    for (const args of [["bench"], ["replay", await traceFile("a\n")]]) {
      const { code, err } = await cachectl([...at, ...args]);
      expect([code, err]).toEqual([1, expect.stringContaining("using scratch namespace")]);
      expect([...cluster.namespaces.keys()]).toEqual(["default"]);
    }
  });

  it("that the user may not create is replaced by `default` in bench, but not in replay", async () => {
    vi.spyOn(cluster, "configOf").mockImplementation(() => {
      throw new Refusal("PERMISSION_DENIED", "that needs the role operator");
    });
    const replay = await cachectl([...at, "replay", await traceFile("a\n")]);
    expect([replay.code, replay.err]).toEqual([1, expect.stringContaining("or use --namespace")]);
    const bench = await cachectl([...at, "bench", "--seconds", "0.1", "--keys", "1"]);
    expect([bench.code, bench.err]).toEqual([
      0,
      expect.stringMatching(/role operator.*may evict/s),
    ]);
    expect([...cluster.items.keys()]).toEqual(["default/bench:0"]);
  });
});

describe("a load that the cluster rejects", () => {
  it("does not start: bench fails with one error if it cannot write its keys", async () => {
    for (const node of cluster.nodes) {
      node.intercept = () => new Refusal("NO_PRIMARY", "shard 1 has no primary");
    }
    const args = [...at, "bench", "--seconds", "0.3", "--concurrency", "4"];
    const startedAt = performance.now();
    const { code, json } = await cachectlJson(args);
    expect(performance.now() - startedAt).toBeLessThan(15_000);
    expect(code).toBe(1);
    const message = expect.stringMatching(
      /^benchmark not started: cannot write key bench:\d+: .*shard 1 has no primary/,
    );
    expect(json).toEqual({ error: { code: "NO_PRIMARY", outcome: "refused", message } });
  });
});

describe("a retried request", () => {
  it("reports the cluster as down after a minute without success", () => {
    const outcomes = new Outcomes();
    const error = new CacheError("NO_PRIMARY", "nobody");
    const now = performance.now();
    outcomes.recordFailure(now - 50_000, error);
    expect(outcomes.isDown).toBe(false);
    outcomes.recordSuccess();
    outcomes.recordFailure(now - 70_000, error);
    outcomes.recordFailure(now - 10_000, error);
    expect([outcomes.isDown, outcomes.errors]).toEqual([true, 3]);
  });

  it("reports the cluster's rejection, not the timeout of its short last attempt", async () => {
    const outcomes = new Outcomes();
    const rejection = new CacheError("NO_PRIMARY", "shard 1 has no primary");
    const errors = [rejection];
    const request = () => Promise.reject(errors.pop() ?? new CacheError("INDETERMINATE", "late"));
    expect(await retry(request, outcomes, 200)).toBe(false);
    expect(outcomes.lastError).toBe(rejection);
  });

  it("succeeds after failures and records the delay", async () => {
    const outcomes = new Outcomes();
    let left = 2;
    const done = await retry(async () => {
      if (left-- > 0) throw new CacheError("NO_PRIMARY", "wait");
    }, outcomes);
    expect(done).toBe(true);
    expect(outcomes.errors).toBe(0);
    expect(outcomes.longestErrorMs).toBeGreaterThan(0);
  });

  it("does not count a redirect as a failure", async () => {
    const outcomes = new Outcomes();
    await retry(async (options) => {
      options().onRetry?.(new CacheError("STALE_EPOCH", "moved"));
    }, outcomes);
    expect(outcomes.longestErrorMs).toBe(0);
  });
});

describe("statistics", () => {
  it("are percentiles in milliseconds, within 0.1 %", () => {
    const latencies = createHistogram();
    expect(percentileMs(latencies, 50)).toBe(0);
    for (let n = 1; n <= 10_000; n++) recordMs(latencies, n / 100);
    expect(latencies.count).toBe(10_000);
    for (const percent of [50, 99, 100]) {
      expect(percentileMs(latencies, percent)).toBeGreaterThanOrEqual(percent);
      expect(percentileMs(latencies, percent)).toBeLessThanOrEqual(percent * 1.001);
    }
  });

  it.each([
    [0, 0.001],
    [0.1234, 0.123],
  ])("count a latency of %d ms as %d ms", (ms, expected) => {
    const latencies = createHistogram();
    recordMs(latencies, ms);
    expect(percentileMs(latencies, 50)).toBe(expected);
  });

  it("are formatted for humans", () => {
    expect([0, 1000, 65_536, 67_108_864, 1_610_612_736].map(sizeText)).toEqual([
      "0",
      "1000",
      "64kb",
      "64mb",
      "1.5gb",
    ]);
    expect([90, 1500, 600_000, 7_200_000].map(durationText)).toEqual(["90ms", "1.5s", "10m", "2h"]);
    expect(rangesText([7, 0, 1, 2])).toBe("0–2, 7");
    const { TZ } = process.env;
    const inZone = (zone: string | undefined): string => {
      if (zone === undefined) delete process.env["TZ"];
      else process.env["TZ"] = zone;
      return timeText(1_700_000_000_000);
    };
    expect(inZone("Asia/Kolkata")).toBe("2023-11-15 03:43:20+05:30");
    expect(inZone("America/New_York")).toBe("2023-11-14 17:13:20-05:00");
    inZone(TZ);
  });
});
