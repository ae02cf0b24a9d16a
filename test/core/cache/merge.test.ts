// Merging stores: the result behaves like its parts despite overlapping sequences and different
// clocks, whether or not the items have moved yet.

import fc from "fast-check";
import { expect, it } from "vitest";
import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { coordinationStep, decodeResponse } from "../../../src/model/coordination/coordinate.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardId, shardTime, slot } from "../../../src/model/ids.js";
import type { Evaluation, MutationRequest, ShardStore } from "../../../src/model/shard-store.js";
import { slotOf, slotOfText } from "../../../src/model/slot.js";
import {
  type ConfigOptions,
  configRecord,
  deleteRequest,
  emptyResult,
  firstEpoch,
  identityOf,
  incrementRequest,
  invalidateRequest,
  setRequest,
} from "./requests.js";
import { textSteps } from "./text-steps.js";

const id = namespaceId(7);
const middle = 8192;
const keys = Array.from({ length: 16 }, (_, at) => `key-${at}`);
const keyIn = (part: number) => keys.find((key) => slotOfText(key) >> 13 === part) ?? "";
const [lower, upper] = [keyIn(0), keyIn(1)];

/** A store with its own sequences and clock. */
type StoreState = { readonly store: ShardStore; last: number; now: number };

/** Two adjacent shards, the upper with a lagging clock, and the shard that `merge` creates. */
class AdjacentShards {
  readonly engine = createCacheEngine({ steps: textSteps });
  states: readonly StoreState[];

  constructor(config: ConfigOptions = {}) {
    this.states = [90_000, 1000].map((now, at) => {
      return { store: this.engine.open(shardId(at)), last: firstEpoch, now };
    });
    this.logAll(configRecord(config));
  }

  merge(): this {
    const last = sequence(Math.max(...this.states.map((state) => state.last)));
    const time = shardTime(Math.max(...this.states.map((state) => state.now)));
    const parts = this.states.map(({ store, now }, at) => {
      const slots = { lo: slot(at * middle), hi: slot((at + 1) * middle - 1) };
      return { shard: store.shard, slots, behindMs: time - now, lost: [] };
    });
    const store = this.engine.merge(shardId(0), parts, { last, time });
    this.states = [{ store, last: 2 * firstEpoch, now: time }];
    return this;
  }

  stateOf(key: string): StoreState {
    return this.states.at(slotOfText(key) < middle ? 0 : -1) as StoreState;
  }

  advance(ms: number): void {
    for (const state of this.states) state.now += ms;
  }

  log(state: StoreState, record: DataRecord): void {
    state.store.apply(sequence(++state.last), record, shardTime(state.now));
    checkStore(state.store);
  }

  logAll(record: DataRecord): void {
    for (const state of this.states) this.log(state, record);
  }

  /** Sends a request to the shard of its key, or to all. */
  send(request: MutationRequest): Evaluation | undefined {
    const states = "key" in request ? [this.stateOf(fromUtf8(request.key))] : this.states;
    return states.map((state) => {
      const context = { now: shardTime(state.now), last: sequence(state.last) };
      const evaluation = state.store.evaluate(request, context);
      if (evaluation.kind === "apply") for (const one of evaluation.records) this.log(state, one);
      return evaluation;
    })[0];
  }

  /** Everything that a read returns for a key, except its version. */
  read(key: string) {
    const { store, now } = this.stateOf(key);
    const out = emptyResult();
    const isHit = store.read(id, utf8(key), shardTime(now), out);
    const status = isHit ? "hit" : store.readStale(id, utf8(key), shardTime(now), out, true);
    if (status === "miss") return { status };
    const ttlMs = isHit && out.expiresAt !== 0 ? out.expiresAt - now : undefined;
    return { status, value: fromUtf8(out.value), ttlMs, ageMs: now - out.writtenAt };
  }

  step(key: string, command: string): string {
    const rest = { isRead: false, writeConcern: undefined, identity: undefined };
    const step = { kind: "step", namespace: "n", key: utf8(key), call: utf8(command) } as const;
    return fromUtf8(resultOf(this.send({ ...step, ...rest })));
  }
}

function resultOf(evaluation: Evaluation | undefined): Uint8Array {
  if (evaluation?.kind === "apply") return evaluation.step?.result ?? utf8("");
  return (evaluation?.kind === "answer" && evaluation.result) || utf8("");
}

it("keeps stale items stale until their grace period ends", () => {
  const shards = new AdjacentShards();
  shards.send(setRequest(upper, "old", { tags: ["red"], graceMs: 500 }));
  shards.send({ ...invalidateRequest(["red"]), soft: true });
  shards.merge().advance(499);
  expect(shards.read(upper)).toMatchObject({ status: "stale", value: "old" });
  shards.advance(1);
  expect(shards.read(upper)).toEqual({ status: "miss" });
});

it("reports the ages of two items with the same version", () => {
  const shards = new AdjacentShards();
  shards.send(setRequest(lower, "first"));
  shards.advance(700);
  shards.send(setRequest(upper, "second"));
  shards.merge();
  expect([lower, upper, lower].map((key) => shards.read(key).ageMs)).toEqual([700, 0, 700]);
});

it("frees all memory of its parts", () => {
  const shards = new AdjacentShards();
  for (const key of keys) shards.send(setRequest(key, "v", { tags: ["red"] }));
  shards.merge().read(lower);
  shards.engine.drop(shardId(0));
  while (shards.engine.maintain());
  expect(shards.engine.bytesUsed()).toBe(0);
});

it("flushes a part that was released before the flush reached it", () => {
  const shards = new AdjacentShards();
  for (const key of [lower, upper]) shards.send(setRequest(key, "old"));
  shards.log(shards.stateOf(lower), configRecord({ version: 11, generation: 2 }));
  shards.merge();
  expect([shards.read(lower), shards.read(upper)]).toEqual([
    { status: "miss" },
    { status: "miss" },
  ]);
});

it("keeps a dirty item that was invalidated until it is clean, and no longer", () => {
  const shards = new AdjacentShards();
  const change = { kind: "set", value: utf8("new"), condition: { kind: "none" } } as const;
  const rest = { ttl: "none", writeConcern: undefined, identity: undefined } as const;
  const write = (key: string) =>
    shards.send({ kind: "behind", namespace: "n", key: utf8(key), change, ...rest });
  write(upper);
  shards.send(invalidateRequest([]));
  write(lower);
  const { store } = shards.merge().stateOf(lower);
  expect(shards.read(upper).value).toBe("new");
  const items = [...store.dirtyItems(id)].map(({ key, version }) => ({ key, version }));
  shards.logAll({ kind: "clean", namespace: id, items, isDropped: false });
  expect([shards.read(lower).status, shards.read(upper).status]).toEqual(["hit", "miss"]);
});

it("does not reapply a request whose result one part has dropped", () => {
  const shards = new AdjacentShards();
  const count = (key: string, request: number, acked: number) =>
    shards.send(incrementRequest(key, { identity: identityOf("client", request, acked) }));
  count(upper, 1, 0);
  count(lower, 3, 0);
  count(upper, 2, 1);
  shards.merge();
  expect([count(upper, 1, 0)?.kind, count(lower, 3, 0)?.kind]).toEqual(["refuse", "answer"]);
  expect([shards.read(lower).value, shards.read(upper).value]).toEqual(["1", "2"]);
});

it("keeps a lock until it expires, and gives the next holder a higher token", () => {
  const shards = new AdjacentShards({
    config: { eviction: "none", writeConcern: "insync", minInSync: 2 },
  });
  const lock = (owner: string): number => {
    const request = { kind: "lock", owner, want: "take", ttlMs: 5000, placeMs: 0 } as const;
    const step = coordinationStep({ namespace: "n", key: utf8(upper) }, request);
    const response = decodeResponse(resultOf(shards.send(step)));
    return response.kind === "lock" ? response.fenceToken : Number.NaN;
  };
  const first = lock("first");
  shards.merge().advance(4999);
  expect(lock("second")).toBe(0);
  shards.advance(1);
  expect(lock("second")).toBeGreaterThan(first);
});

it("keeps the pages of live items, and frees those of dead ones", () => {
  const shards = new AdjacentShards();
  const fill = (key: string) => [0, 1, 2].map((note) => shards.step(key, `note ${note} ${key}`));
  fill(upper);
  shards.send(invalidateRequest([]));
  fill(lower);
  const notes = shards.step(lower, `notes ${lower}`);
  const { store, last } = shards.merge().stateOf(lower);
  while (shards.engine.maintain());
  store.sweep(sequence(last), 1000);
  expect([notes, shards.step(lower, `notes ${lower}`)]).toEqual(["0,1,2", "0,1,2"]);
  const { items } = store.walkAll(0, Number.POSITIVE_INFINITY);
  expect([...items].filter(({ key }) => slotOf(key) >= middle)).toEqual([]);
});

const anyStep = fc.record({
  op: fc.constantFrom("set", "set", "set", "delete", "count", "tag", "soften", "time", "tidy"),
  key: fc.constantFrom(...keys),
  number: fc.nat(99),
});
type Step = typeof anyStep extends fc.Arbitrary<infer Value> ? Value : never;

function applyStep(shards: AdjacentShards, { op, key, number }: Step): void {
  const tags = [`tag-${number % 3}`];
  const ttl = number % 2 === 0 ? "none" : 10 * number;
  if (op === "set") shards.send(setRequest(key, `${number}`, { tags, ttl, graceMs: 1e6 }));
  else if (op === "delete") shards.send(deleteRequest(key));
  else if (op === "count") shards.send(incrementRequest(key));
  else if (op === "time") shards.advance(number);
  else if (op === "tidy") shards.engine.maintain();
  else shards.send({ ...invalidateRequest(tags), soft: op === "soften" });
}

it("behaves like its parts under any earlier and later operations", () => {
  const steps = fc.array(anyStep, { maxLength: 60, size: "max" });
  const property = fc.property(steps, steps, (before, after) => {
    const [separate, merged] = [new AdjacentShards(), new AdjacentShards()];
    for (const step of before) for (const shards of [separate, merged]) applyStep(shards, step);
    merged.merge();
    for (const step of after) for (const shards of [separate, merged]) applyStep(shards, step);
    expect(keys.map((key) => merged.read(key))).toEqual(keys.map((key) => separate.read(key)));
  });
  fc.assert(property, { numRuns: 60 });
});

it("yields identical replicas regardless of which has freed or moved its items", () => {
  const property = fc.property(fc.array(anyStep, { maxLength: 60, size: "max" }), (steps) => {
    const [eager, lazy] = [new AdjacentShards(), new AdjacentShards()];
    for (const step of steps) for (const shards of [eager, lazy]) applyStep(shards, step);
    for (const { store, last } of eager.states) store.sweep(sequence(last), 1000);
    for (eager.merge(); eager.engine.maintain(); );
    const digests = [eager, lazy.merge()].map((shards) =>
      digestOf(shards.stateOf(lower).store, shardTime(0)),
    );
    expect(digests[0]).toBe(digests[1]);
  });
  fc.assert(property, { numRuns: 50 });
});

it("lets a volatile policy evict a stale item, to which the merge gives an expiry", () => {
  const config = { eviction: "volatile-lru" } as const;
  const shards = new AdjacentShards({ config });
  shards.send(setRequest(lower, "stale"));
  shards.send({ ...invalidateRequest([]), soft: true });
  shards.send(setRequest(upper, "fresh"));
  const { store } = shards.merge().stateOf(lower);
  store.movePendingItems(100);
  shards.logAll(configRecord({ version: 11, config: { ...config, maxItems: 1 } }));
  expect(store.dueEvictions(10)).toMatchObject([{ key: utf8(lower) }]);
});
