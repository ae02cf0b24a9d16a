// Soft invalidation in one shard's store: affected items are stale for their grace period, earlier
// loads are discarded, and all replicas agree.
import { describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import { createCacheEngine } from "../../../../src/core/cache/cache-engine.js";
import { namespaceId, sequence, shardId, shardTime } from "../../../../src/model/ids.js";
import { deleteRequest, emptyResult, invalidateRequest, setRequest } from "../requests.js";
import { SingleShard } from "../single-shard.js";

const namespace = namespaceId(7);
const graceMs = 500;

class SoftShard extends SingleShard {
  put(key: string, tags: string[] = [], loadStamp?: number): string {
    const evaluation = this.send(setRequest(key, `${key}!`, { tags, graceMs, loadStamp }));
    return evaluation.kind === "refuse" ? evaluation.code : evaluation.outcome.status;
  }

  soften(...tags: string[]): void {
    this.send({ ...invalidateRequest(tags), soft: true });
  }

  /** `fresh`, `stale`, `negative` or `miss`. */
  state(key: string): string {
    if (this.read(key) !== undefined) return "fresh";
    const out = emptyResult();
    const outcome = this.store.readStale(namespace, utf8(key), shardTime(this.now), out, true);
    if (outcome === "stale") expect(fromUtf8(out.value)).toBe(`${key}!`);
    return outcome;
  }

  states(...keys: string[]): string[] {
    return keys.map((key) => this.state(key));
  }
}

describe("a soft invalidation", () => {
  it("marks tagged items stale until the grace period ends or they are rewritten", () => {
    const shard = new SoftShard();
    shard.put("a", ["red", "blue"]);
    shard.put("b", ["blue"]);
    shard.put("c");
    shard.soften("red");
    expect(shard.states("a", "b", "c")).toEqual(["stale", "fresh", "fresh"]);
    shard.now += graceMs;
    expect(shard.state("a")).toBe("miss");
    shard.put("a", ["red"]);
    expect(shard.state("a")).toBe("fresh");
  });

  it("of a namespace marks all items stale, and a hard one removes them", () => {
    const shard = new SoftShard();
    shard.put("a", ["red"]);
    shard.put("b");
    shard.soften();
    expect(shard.states("a", "b")).toEqual(["stale", "stale"]);
    shard.send(invalidateRequest(["red"]));
    expect(shard.states("a", "b")).toEqual(["miss", "stale"]);
  });

  it("of a key makes it stale at once", () => {
    const shard = new SoftShard();
    shard.put("a");
    const stamp = shard.last;
    shard.send({ ...deleteRequest("a"), soft: true });
    expect(shard.state("a")).toBe("stale");
    expect(shard.put("a", [], stamp)).toBe("CONDITION_NOT_MET");
    shard.now += graceMs;
    expect(shard.state("a")).toBe("miss");
  });

  it("of a key removes a negative entry", () => {
    const shard = new SoftShard();
    shard.log({
      kind: "set",
      namespace,
      key: utf8("a"),
      value: new Uint8Array(0),
      expiresAt: shardTime(1),
      stamp: sequence(shard.last),
      tags: [],
      graceMs: 60_000,
      sourceVersion: 0,
      insync: false,
      dedupe: undefined,
    });
    expect(shard.state("a")).toBe("negative");
    shard.send({ ...deleteRequest("a"), soft: true });
    expect(shard.state("a")).toBe("miss");
  });

  it("supersedes loads that started earlier", () => {
    const shard = new SoftShard();
    const stamp = shard.last;
    shard.soften("red");
    expect(shard.put("a", ["red"], stamp)).toBe("CONDITION_NOT_MET");
    expect(shard.put("a", ["blue"], stamp)).toBe("STORED");
  });

  it("evicts the oldest tags and then errs towards stale", () => {
    const shard = new SoftShard();
    shard.put("a", ["red"]);
    shard.put("b", ["blue"]);
    shard.put("c");
    shard.soften("red");
    for (let i = 0; i < 5; i++)
      shard.soften(...Array.from({ length: 1000 }, (_, n) => `${i}-${n}`));
    expect(shard.states("a", "b", "c")).toEqual(["stale", "stale", "fresh"]);
  });

  it("is included in exported tables", () => {
    const shard = new SoftShard();
    shard.put("a", ["red"]);
    shard.soften("red");
    shard.soften();
    const replica = createCacheEngine().open(shardId(0));
    replica.importTables(shard.store.exportTables());
    expect(replica.exportTables()).toEqual(shard.store.exportTables());
  });
});
