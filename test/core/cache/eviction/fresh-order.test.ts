// The default policy keeps a fresh write for a turnover of 4%, whichever algorithm it follows, and
// learns from misses to keep it longer.
import { describe, expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { shardId } from "../../../../src/model/ids.js";
import { PrimaryShards } from "../primary-shards.js";
import { setRequest } from "../requests.js";

const value = new Uint8Array(8);

/** A full cache under traffic that favours old items. All its keys have one length. */
function fullCache(maxItems: number, traffic: "zipf" | "loop") {
  const node = new PrimaryShards({
    config: { maxBytes: 2 ** 30, maxItems, eviction: "adaptive" },
    shards: 2,
    curves: false,
  });
  const random = new Random(1);
  const write = (key: string) => node.send(setRequest(key.padStart(12), value));
  const has = (key: string) => node.read(key.padStart(12));
  const zipf = () => Math.floor((20 * maxItems) ** (random.between(0, 1e6) / 1e6));
  const turnOver = (fraction: number) => {
    for (let left = Math.floor(fraction * maxItems); left > 0; ) {
      const key = `${traffic === "zipf" ? zipf() : node.reads % (2 * maxItems)}`;
      if (has(key)) continue;
      write(key);
      left--;
    }
  };
  turnOver(4);
  return { write, has, turnOver };
}

describe.each([
  [300, "zipf"],
  [300, "loop"],
  [2500, "zipf"],
  [2500, "loop"],
] as const)("a cache of %i items under %s traffic", (maxItems, traffic) => {
  it("keeps an item for a turnover of 4% after its last write", () => {
    const { write, has, turnOver } = fullCache(maxItems, traffic);
    for (const delay of [0, 0.01, 0.03, 0.039, 0.043, 0.048, 0.1]) {
      write(`once${delay}`);
      turnOver(0.04);
      expect(has(`once${delay}`)).toBe(true);
      write(`twice${delay}`);
      turnOver(delay);
      write(`twice${delay}`);
      turnOver(0.04);
      expect(has(`twice${delay}`), `rewritten after ${delay}`).toBe(true);
    }
  });
});

it.each([300, 2500])("learns from misses that are never reloaded, with %i items", (maxItems) => {
  const { write, has } = fullCache(maxItems, "loop");
  const delay = maxItems / 4;
  let found = 0;
  for (let code = 0; code < 4 * maxItems; code++) {
    write(`code${code}`);
    if (has(`code${code - delay}`) && code >= 3 * maxItems) found++;
  }
  expect(found / maxItems).toBeGreaterThan(0.95);
});

it("reports first reads to the other replicas even if the sample is full", () => {
  const node = new PrimaryShards({ config: { maxBytes: 2 ** 30, maxItems: 2000 }, curves: false });
  const keys = Array.from({ length: 1000 }, (_, at) => `key${at}`);
  for (const key of keys) node.send(setRequest(key, value));
  for (let times = 0; times < 10; times++) for (const key of keys) node.read(key);
  const { reads } = node.engine;
  expect(new Set(reads.take().get(shardId(0))).size).toBe(1000);
  expect(reads.size).toBe(0);
});
