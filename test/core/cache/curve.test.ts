// The hit ratios that a node estimates for other sizes, against real stores of these sizes. The
// public traces are not part of the repository: without them their test is reported as skipped.
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { limits } from "../../../src/model/limits.js";
import { curveScales } from "../../../src/model/statistics/miss-curve.js";
import { compare } from "../../support/traces/compare-curve.js";
import { zipf } from "../../support/traces/draws.js";
import { readTrace } from "../../support/traces/trace.js";
import { PrimaryShards, testNamespace } from "./primary-shards.js";
import { configRecord, deleteRequest, setRequest } from "./requests.js";

const value = new Uint8Array(50);
const trace = fileURLToPath(new URL("../../../../shared/traces/lirs-ps.txt.gz", import.meta.url));
if (!existsSync(trace)) process.stderr.write(`curve: the public trace is skipped, no ${trace}\n`);

/** The estimate for four times the size, and the actual result of a store of that size. */
function compareAtFourfoldSize(request: (node: PrimaryShards, key: string, at: number) => void) {
  const [node, larger] = [1, 4].map((scale) => {
    const shards = new PrimaryShards({ config: { eviction: "lru", maxBytes: scale * 16_000 } });
    const random = new Random(1);
    for (let at = 0; at < 6000; at++) {
      request(shards, `k${Math.floor(random.float() * 400)}`, at);
      shards.wait(5);
    }
    return shards;
  }) as [PrimaryShards, PrimaryShards];
  return { estimated: node.curve().at(-1) ?? 0, real: larger.hits / larger.reads };
}

const countsOf = ({ engine }: PrimaryShards) => engine.curves.counts().get(testNamespace);

describe("the hit ratio curve", () => {
  it.runIf(existsSync(trace)).each(["adaptive", "lru", "tinylfu"] as const)(
    "of %s is within a point at every size on a public trace with loops",
    async (policy) => {
      const setting = { policy, items: 154, shards: 1, rate: 300 };
      const { error, real } = compare(await readTrace(trace), setting);
      expect(error).toBeLessThan(1);
      expect(Math.max(...real) - Math.min(...real)).toBeGreaterThan(0.2);
    },
  );

  it.each<[string, Parameters<typeof compareAtFourfoldSize>[0]]>([
    ["expire", (node, key) => node.getOrLoad(key, value, { ttl: 3000 })],
    [
      "are deleted, also after the real cache has evicted them",
      (node, key, at) =>
        at % 3 === 0 ? node.send(deleteRequest(key)) : node.getOrLoad(key, value),
    ],
    [
      "are invalidated by tags",
      (node, key, at) => {
        const tag = `t${(at / 50) % 10}`;
        if (at % 50 === 0)
          node.logEverywhere({ kind: "invalidate-tag", namespace: testNamespace, tag });
        node.getOrLoad(key, value, { tags: [`t${key.at(-1)}`] });
      },
    ],
    [
      "are flushed",
      (node, key, at) => {
        if (at % 500 === 0)
          node.logEverywhere({ kind: "invalidate-namespace", namespace: testNamespace });
        node.getOrLoad(key, value);
      },
    ],
    [
      "are never written",
      (node, key, at) => (at % 2 ? node.read(`x${key}`) : node.getOrLoad(key, value)),
    ],
  ])("predicts no hits for items that %s", (_, request) => {
    const { estimated, real } = compareAtFourfoldSize(request);
    expect(real).toBeLessThan(0.75);
    expect(Math.abs(estimated - real)).toBeLessThan(0.01);
  });

  it("is flat where max_items is the limit", () => {
    const node = new PrimaryShards({
      config: { eviction: "lru", maxBytes: 2 ** 20, maxItems: 50 },
    });
    const random = new Random(2);
    for (let at = 0; at < 2000; at++) node.getOrLoad(`k${Math.floor(random.float() * 200)}`, value);
    expect(new Set(node.curve()).size).toBe(1);
    expect(node.curve()).toHaveLength(curveScales.length);
  });

  it("is flat above a size that evicts nothing, even while it refills after a resize", () => {
    const node = new PrimaryShards({ config: { eviction: "lru", maxBytes: 16_000 } });
    const readAll = (): void => {
      for (let at = 0; at < 3000; at++) {
        node.getOrLoad(`k${at % 300}`, value);
        node.wait(5);
      }
    };
    readAll();
    expect(node.curve().at(-1)).toBeGreaterThan(0.8);
    node.configure({ maxBytes: 64_000 });
    readAll();
    expect(new Set(node.curve().slice(1)).size).toBe(1);
    expect(node.curve()[1]).toBeLessThan(1);
  });

  it("counts a repeated read once, and again after a resize", () => {
    const node = new PrimaryShards({ config: { maxBytes: 16_000 } });
    node.read("a");
    node.shards[0]?.store.uncount(testNamespace, false);
    node.getOrLoad("a", value);
    const once = { reads: 1, misses: 1, sampledReads: 1, simulatedMisses: [1, 1, 1, 1, 1] };
    expect(countsOf(node)).toMatchObject(once);
    node.configure({ maxBytes: 32_000 });
    node.read("a");
    expect(countsOf(node)).toMatchObject({ maxBytes: 32_000, sampledReads: 1, misses: 0 });
  });

  it("counts a new primary's items as hits at every size, and stops on demotion", () => {
    const node = new PrimaryShards({ config: { maxBytes: 160_000 }, curves: false });
    for (let at = 0; at < 200; at++) node.getOrLoad(`k${at}`, value);
    expect(countsOf(node)).toBeUndefined();
    node.engine.curves.advance(0);
    for (let at = 0; at < 200; at++) node.read(`k${at}`);
    expect(node.curve()).toEqual([1, 1, 1, 1, 1]);
    node.shards[0]?.store.setPrimary(false);
    node.engine.curves.advance(1000);
    expect(node.engine.curves.tableBytes).toBe(0);
  });

  it("samples fewer keys under load, then pauses, and stays accurate", () => {
    const run = (scale: number) => {
      const config = { eviction: "lru", maxBytes: scale * 200_000 } as const;
      const node = new PrimaryShards({ config, curves: scale === 1 });
      const draw = zipf(new Random(3), 20_000, 0.9);
      for (let at = 0; at < 80_000; at++) {
        node.getOrLoad(`k${draw()}`, value);
        node.wait(1000 / 7000);
      }
      return node;
    };
    const [node, larger] = [run(1), run(2)];
    expect(Math.abs((node.curve()[3] ?? 0) - larger.hits / larger.reads)).toBeLessThan(0.01);
    const before = countsOf(node)?.sampledReads ?? 0;
    for (let at = 0; at < 200_000; at++) node.read(`other${at}`);
    expect((countsOf(node)?.sampledReads ?? 0) - before).toBeLessThan(
      9 * limits.curveWorkPerSecond,
    );
  });

  it("is simulated for a bounded number of namespaces", () => {
    const node = new PrimaryShards({ config: { maxBytes: 16_000 } });
    for (let id = 10; id < 110; id++) {
      node.logEverywhere(configRecord({ id, name: `n${id}`, config: { maxBytes: 1024 } }));
      for (const key of "abcdef") node.send(setRequest(key, value, { namespace: `n${id}` }));
    }
    expect(node.engine.curves.counts().size).toBe(limits.curvesMax);
    expect(node.engine.curves.tableBytes).toBeLessThan(2 ** 21);
  });
});
