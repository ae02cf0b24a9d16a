// Counts the events that happen to a shard while one of its replicas is in a long activity. A scan
// that no write has overlapped proves little about scans.

import type { ControlState } from "../../../src/core/control/state/control-state.js";
import type { NodeDriver } from "../../../src/driver/node.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import type { ShardId } from "../../../src/model/ids.js";
import type { ShardStore } from "../../../src/model/shard-store.js";
import type { SimNode } from "./sim-node.js";

const activities = [
  "scan",
  "comparing-scan",
  "rewind",
  "checkpoint-write",
  "checkpoint-load",
  "journal-base",
  "recovery",
] as const;
export type Activity = (typeof activities)[number];

const shardEvents = ["write", "split", "merge", "failover", "flush", "policy-change"] as const;
export type ShardEvent = (typeof shardEvents)[number];

type OverlapName = `${ShardEvent} during ${Activity}`;
export type Overlap = {
  readonly name: OverlapName;
  readonly activity: Activity;
  readonly event: ShardEvent;
};

/** The pairs that cannot occur, with the reason. */
const impossible: Partial<Record<OverlapName, string>> = {
  "merge during recovery": "the control plane merges no shard that is being recovered",
};

export const possibleOverlaps: readonly Overlap[] = activities
  .flatMap((activity) =>
    shardEvents.map((event): Overlap => ({ name: `${event} during ${activity}`, activity, event })),
  )
  .filter(({ name }) => impossible[name] === undefined);

/** What the calls of a store have shown. */
type Watched = {
  readonly store: ShardStore;
  isComparing: boolean;
  isSealed: boolean;
  isWritingBase: boolean;
};

export class Overlaps {
  readonly counts: Record<string, number> = {};
  readonly #nodes: ReadonlyMap<string, SimNode>;
  readonly #stores = new WeakMap<NodeDriver, Map<ShardId, Watched>>();
  #shards: ControlState["shards"] = [];

  constructor(nodes: ReadonlyMap<string, SimNode>) {
    this.#nodes = nodes;
  }

  watch(driver: NodeDriver, store: ShardStore): void {
    const { shard } = store;
    const watched = { store, isComparing: false, isSealed: false, isWritingBase: false };
    const stores = this.#stores.get(driver) ?? new Map<ShardId, Watched>();
    this.#stores.set(driver, stores.set(shard, watched));
    const apply = store.apply.bind(store);
    const setAside = store.setAside.bind(store);
    const dropSetAside = store.dropSetAside.bind(store);
    const walkAll = store.walkAll.bind(store);
    store.apply = (sequence, record, now) => {
      const isPrimary = driver.shard(shard)?.replica.role() === "primary";
      const event = isPrimary ? eventOf(record, store) : undefined;
      if (event !== undefined) this.#count(event, shard);
      apply(sequence, record, now);
    };
    store.setAside = () => {
      setAside();
      watched.isComparing = true;
    };
    store.dropSetAside = () => {
      watched.isComparing = false;
      dropSetAside();
    };
    store.walkAll = (from, maxBytes, buffer, only) => {
      const chunk = walkAll(from, maxBytes, buffer, only);
      if (only === "durable") watched.isWritingBase = !chunk.done;
      else if (typeof only !== "object") watched.isSealed = true;
      return chunk;
    };
  }

  onStateChange(state: ControlState, before: ControlState): void {
    for (const { index, kind, shards } of state.history) {
      const isEvent = kind === "split" || kind === "merge" || kind === "failover";
      if (isEvent && index > before.appliedIndex) {
        for (const shard of shards) if (shard < this.#shards.length) this.#count(kind, shard);
      }
    }
    this.#shards = state.shards;
  }

  /** What a node's replica of the shard is doing now. */
  activityOf({ running }: SimNode, shard: ShardId): Activity | undefined {
    const watched = running && this.#stores.get(running.driver)?.get(shard);
    if (running === undefined || watched === undefined) return undefined;
    const copy = running.driver.shard(shard);
    // Only a store that is being loaded has tables but no replica.
    if (copy?.store !== watched.store) {
      return watched.store.namespaces().length > 0 ? "checkpoint-load" : undefined;
    }
    if (watched.isSealed) return "checkpoint-write";
    if (copy.replica.role() === "none") return undefined;
    const { staged, complete, last } = copy.replica.position();
    if (staged) return "rewind";
    if (!complete && last > 0) return watched.isComparing ? "comparing-scan" : "scan";
    if (this.#shards[shard]?.recovery !== undefined) return "recovery";
    // A node that has just applied a split or merge has begun the base of the new shard.
    const isSameEpoch = copy.record?.epoch === this.#shards[shard]?.epoch;
    const isJournaled = copy.store.durable.length > 0 && isSameEpoch;
    return watched.isWritingBase && isJournaled ? "journal-base" : undefined;
  }

  #count(event: ShardEvent, shard: ShardId): void {
    for (const node of this.#nodes.values()) {
      const activity = this.activityOf(node, shard);
      if (activity === undefined) continue;
      const name: OverlapName = `${event} during ${activity}`;
      this.counts[name] = (this.counts[name] ?? 0) + 1;
    }
  }
}

function eventOf(record: DataRecord, store: ShardStore): ShardEvent | undefined {
  switch (record.kind) {
    case "set":
    case "group":
    case "paged-group":
    case "dirty":
      return "write";
    case "invalidate-namespace":
      return "flush";
    case "config": {
      const before = store.configOf(record.namespace) ?? record;
      if (record.generation > before.generation) return "flush";
      return record.version > before.version ? "policy-change" : undefined;
    }
    default:
      return undefined;
  }
}
