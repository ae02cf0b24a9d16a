// A full namespace without eviction: expired and invalidated items are reclaimed, and consumers can
// drain it.
import { expect, it } from "vitest";
import { ReadSamples } from "../../../src/core/cache/eviction/read-samples.js";
import { namespaceId, sequence, shardId } from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

const evictionNone = { ...defaultNamespaceConfig, eviction: "none" } as const;

it("lets a write wait while invalidated items may be left, and frees the large ones first", () => {
  const primary = new SingleShard({ config: { shareBytes: 150_000, config: evictionNone } });
  const large = "v".repeat(60_000);
  const isEarly = () => {
    const evaluation = primary.evaluate(setRequest("new", large + large));
    return evaluation.kind === "refuse" ? evaluation.awaitsEviction : "fits";
  };
  for (let at = 0; at < 300; at++) primary.send(setRequest(`small-${at}`, "v"));
  for (const key of ["a", "b"]) primary.send({ ...setRequest(key, large), tags: ["old"] });
  expect(isEarly()).toBe(false);
  primary.log({ kind: "invalidate-tag", namespace: namespaceId(7), tag: "other" });
  expect(isEarly()).toBe(true);
  primary.store.sweep(sequence(primary.last), 1000);
  expect(isEarly()).toBe(false);
  primary.log({ kind: "invalidate-tag", namespace: namespaceId(7), tag: "old" });
  expect(primary.store.sweep(sequence(primary.last), 2)).toBe(2);
  expect(isEarly()).toBe("fits");
});

it("samples reads evenly within a bound, and reports every large item once", () => {
  const samples = new ReadSamples();
  for (let at = 0; at < 100_000; at++) {
    samples.record(shardId(at < 50_000 ? 0 : 1), at % 2, 100);
    if (at % 1000 === 0) samples.record(shardId(2), 7, 1_000_000);
  }
  const taken = samples.take();
  const [early = [], late = []] = [taken.get(shardId(0)), taken.get(shardId(1))];
  expect(early.length + late.length).toBeLessThanOrEqual(512);
  for (const hashes of [early, late]) {
    for (const key of [0, 1])
      expect(hashes.filter((one) => one === key).length).toBeGreaterThan(60);
  }
  expect(taken.get(shardId(2))).toEqual([7]);
  expect(samples.size).toBe(0);
});
