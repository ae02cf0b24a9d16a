// Which items a checkpoint may omit, before and after a catch-up.
import { expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { sequence } from "../../../src/model/ids.js";
import { isPageKey } from "../../../src/model/page-key.js";
import type { ItemClass } from "../../../src/model/shard-store.js";
import { setRequest, touchRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";
import { textSteps } from "./text-steps.js";

const policies = ["volatile-lru", "volatile-lfu"] as const;

/** Writes a collection that has pages. */
function addNotes(shard: SingleShard, key: string, notes: number): void {
  const rest = { isRead: false, writeConcern: undefined, identity: undefined };
  for (let note = 0; note < notes; note++) {
    const call = utf8(`note ${note} ${key}`);
    shard.send({ kind: "step", namespace: "n", key: utf8(key), call, ...rest });
  }
}

function itemsOfClass({ store }: SingleShard, only: ItemClass) {
  const { items } = store.walkAll(0, Number.POSITIVE_INFINITY, undefined, only);
  const all = [...items].map(({ key }) => key);
  const keys = all.filter((key) => !isPageKey(key)).map((key) => fromUtf8(key));
  return { keys: keys.sort(), pages: all.length - keys.length };
}

it.each(policies)("keeps items without a TTL and their pages under %s", (eviction) => {
  const shard = new SingleShard({ steps: textSteps, config: { config: { eviction } } });
  shard.send(setRequest("lasting", "v"));
  shard.send(setRequest("expiring", "v", { ttl: 60_000 }));
  addNotes(shard, "lasting-notes", 10);
  addNotes(shard, "expiring-notes", 4);
  shard.send(touchRequest("expiring-notes", { ttl: 60_000 }));
  const persistent = { keys: ["lasting", "lasting-notes"], pages: 4 };
  expect(itemsOfClass(shard, "unevictable")).toEqual(persistent);
  expect(itemsOfClass(shard, "evictable")).toEqual({
    keys: ["expiring", "expiring-notes"],
    pages: 2,
  });
  shard.store.dropEvictableCollections();
  shard.store.sweep(sequence(shard.last), 100);
  expect(itemsOfClass(shard, "unevictable")).toEqual(persistent);
  expect(itemsOfClass(shard, "evictable").keys).toEqual(["expiring"]);
});

it.each(policies)("evicts an item that a catch-up resends with a TTL under %s", (eviction) => {
  const options = { config: { config: { eviction, maxItems: 2 } } };
  const [primary, replica] = [new SingleShard(options), new SingleShard(options)];
  for (const shard of [primary, replica]) for (const key of "ab") shard.send(setRequest(key, "v"));
  primary.send(touchRequest("b", { ttl: 60_000 }));
  replica.store.seed(primary.store.walk(0, Number.POSITIVE_INFINITY).items);
  replica.send(setRequest("c", "v"));
  expect(replica.storedKeys([..."abc"])).toEqual([..."ac"]);
});
