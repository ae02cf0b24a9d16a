// The limits of a grace period: `ttl_max` includes it, and an outage adds nothing to it.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { utf8 } from "../../../../src/base/bytes.js";
import { namespaceId, shardTime } from "../../../../src/model/ids.js";
import { unconditionalStamp } from "../../../../src/model/sequence.js";
import { emptyResult, invalidateRequest, setRequest, touchRequest } from "../requests.js";
import { SingleShard } from "../single-shard.js";

const namespace = namespaceId(7);
const ttlMaxMs = 1000;

function stateOf(shard: SingleShard): string {
  if (shard.read("k") !== undefined) return "fresh";
  return shard.store.readStale(namespace, utf8("k"), shardTime(shard.now), emptyResult(), true);
}

/** For how many milliseconds from now the item is fresh, and then stale. */
function lifetimeOf(shard: SingleShard): [fresh: number, stale: number] {
  const spent = { fresh: 0, stale: 0 };
  for (let state = stateOf(shard); state !== "miss"; state = stateOf(shard)) {
    if (++spent[state as "fresh" | "stale"] > 10 * ttlMaxMs) break;
    shard.now++;
  }
  return [spent.fresh, spent.stale];
}

describe("ttl_max", () => {
  it.each([
    ["loaded", 300, 200, [300, 200]],
    ["loaded", 900, 200, [800, 200]],
    ["loaded", 900, 6000, [500, 500]],
    ["loaded", 300, 6000, [300, 700]],
    ["loaded", "none", 200, [800, 200]],
    ["loaded", 6000, 0, [1000, 0]],
    ["plain", 900, 200, [900, 100]],
    ["plain", 6000, 200, [1000, 0]],
    ["bookkeeping", 900, 200, [900, 100]],
  ] as const)("divides a %s value's TTL %s and grace %d into %j", (kind, ttl, graceMs, parts) => {
    const shard = new SingleShard({ config: { config: { ttlMaxMs } } });
    const stamps = { loaded: shard.last, plain: undefined, bookkeeping: unconditionalStamp };
    shard.send(setRequest("k", "v", { ttl, graceMs, loadStamp: stamps[kind] }));
    expect(lifetimeOf(shard)).toEqual(parts);
  });

  it("bounds every value from its last write or renewal", () => {
    const duration = fc.integer({ min: 1, max: 3 * ttlMaxMs });
    const choices = fc.record({
      ttl: duration,
      ttlGraceMs: duration,
      graceMs: fc.option(duration, { nil: undefined }),
      isLoaded: fc.boolean(),
      renewal: fc.option(duration, { nil: undefined }),
    });
    const property = fc.property(choices, ({ ttl, ttlGraceMs, graceMs, isLoaded, renewal }) => {
      const shard = new SingleShard({ config: { config: { ttlMaxMs, ttlGraceMs } } });
      const loadStamp = isLoaded ? shard.last : undefined;
      shard.send(setRequest("k", "v", { ttl, graceMs, loadStamp }));
      if (renewal !== undefined) shard.send(touchRequest("k", { ttl: renewal }));
      const [fresh, stale] = lifetimeOf(shard);
      const wanted = (renewal ?? ttl) + (graceMs ?? ttlGraceMs);
      expect(fresh + stale).toBeLessThanOrEqual(ttlMaxMs);
      if (renewal === undefined) expect(fresh + stale).toBe(Math.min(wanted, ttlMaxMs));
    });
    fc.assert(property, { seed: 1, numRuns: 60 });
  });

  it("leaves a softly invalidated item the grace that still fits", () => {
    const shard = new SingleShard({ config: { config: { ttlMaxMs } } });
    shard.send(setRequest("k", "v", { graceMs: 6000, tags: ["t"] }));
    shard.now += 600;
    shard.send({ ...invalidateRequest(["t"]), soft: true });
    expect(lifetimeOf(shard)).toEqual([0, 400]);
  });

  it("ends the grace of an item that was stored before it was set", () => {
    const shard = new SingleShard();
    shard.send(setRequest("k", "v", { ttl: 300, graceMs: 6000 }));
    shard.configure({ version: 11, config: { ttlMaxMs } });
    expect(lifetimeOf(shard)).toEqual([300, 700]);
  });
});

describe("after an outage", () => {
  const kinds = ["distrust", "distrust-loaded", "distrust-expiring", "distrust-copies"] as const;

  it.each(kinds)("a value that %s affects has only its own grace", (kind) => {
    for (const graceMs of [0, 250]) {
      const shard = new SingleShard();
      shard.send(setRequest("k", "v", { graceMs, loadStamp: shard.last }));
      shard.log({ kind, namespaces: [namespace], withTtl: false });
      expect(lifetimeOf(shard)).toEqual([0, graceMs]);
    }
  });
});
