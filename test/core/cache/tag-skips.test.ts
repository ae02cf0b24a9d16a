// A primary's tag filter through growth and rebuilding, and the memory for tags that shards skip.
import { expect, it } from "vitest";
import { emptyBytes, utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import { TagNames } from "../../../src/core/cache/tags/tag-names.js";
import { TagStamps } from "../../../src/core/cache/tags/tag-stamps.js";
import type { StepItems } from "../../../src/model/atomic-operation.js";
import { groupSlice } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardTime } from "../../../src/model/ids.js";
import { hashedTag } from "../../../src/model/tag-skips.js";
import { setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

const id = namespaceId(7);

function fixture() {
  const shard = new SingleShard();
  shard.recordsPerCheck = Number.POSITIVE_INFINITY;
  const { skips } = shard.store;
  const build = () => {
    const base = skips.build(sequence(shard.last), 64);
    if (base > 0) skips.adopt();
    return base;
  };
  const skip = (tag: string) => skips.skip(id, hashedTag(tag), sequence(shard.last), instant(0));
  return { shard, skips, build, skip };
}

it("never skips a present tag, but skips nearly all others, under tag churn", () => {
  const { shard, build, skip } = fixture();
  const [items, writes] = [1000, 12_000];
  const bases = new Set<number>();
  let [wrong, unnecessary] = [0, 0];
  for (let at = 0; at < writes; at++) {
    shard.send(setRequest(`key-${at % items}`, "v", { tags: [`é-${at}`] }));
    bases.add(build());
    if (skip(`é-${Math.max(0, at - items + 1)}`) || skip(`é-${at}`)) wrong++;
    if (at > 5000 && !skip(`é-${at - 5000}`)) unnecessary++;
  }
  expect(wrong).toBe(0);
  expect(unnecessary).toBeLessThan(20);
  expect(bases.size).toBeLessThan(20);
});

it.each([1, 200_000])("finds long and non-ASCII tags on an item of %d bytes", (bytes) => {
  const { shard, build, skip } = fixture();
  const tags = ["a", "é".repeat(100), "b".repeat(128), "c"];
  shard.send(setRequest("key", new Uint8Array(bytes), { tags }));
  build();
  expect([...tags, "absent"].filter(skip)).toEqual(["absent"]);
});

it("does not skip the tag of an item that is logged but not yet stored", () => {
  const { shard, build, skip } = fixture();
  build();
  const count = 2 * groupSlice.items;
  expect(skip(`t${count}`)).toBe(true);
  const program = (_call: unknown, items: StepItems): Uint8Array => {
    for (let at = 1; at <= count; at++) {
      items.set(utf8(`{k}${at}`), emptyBytes, { ttl: "none", tags: [`t${at}`] });
    }
    return emptyBytes;
  };
  const rest = { call: emptyBytes, isRead: false, writeConcern: undefined, identity: undefined };
  shard.send({ kind: "step", namespace: "n", key: utf8("{k}"), program, isReplay: true, ...rest });
  expect(shard.engine.hasDeferred()).toBe(true);
  expect(skip(`t${count}`)).toBe(false);
});

it("bounds a node's tags when each shard has different ones", () => {
  const names = new TagNames();
  const shards = Array.from({ length: 16 }, () => new TagStamps(names));
  const nodeMax = 1000;
  for (let at = 1; at <= 10 * nodeMax; at++) {
    const stamps = shards[at % shards.length] as TagStamps;
    stamps.invalidate({ id, seed: 1 }, `t${at}`, sequence(at), shardTime(0));
    stamps.acknowledge(sequence(at));
    const through = stamps.discardable(nodeMax, nodeMax);
    if (through > 0) stamps.discardThrough(through, () => undefined);
  }
  expect(names.size).toBeGreaterThanOrEqual(nodeMax);
  expect(names.size).toBeLessThan(1.25 * nodeMax);
});
