// Scenarios for load leases, which let one caller load a missing key (PROTOCOL §C4). Each injects
// an event, such as an invalidation or a failover, between the start and the end of a load.

import { utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest, FillRequest, LoadRequest } from "../../../../src/model/data-request.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitSuccessor,
  call,
  getRequest,
  isInSync,
  pickRoles,
  recordsOf,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

type ItemName = { readonly namespace: string; readonly key: string };

export function loadRequest(
  { namespace, key }: ItemName,
  more: Partial<LoadRequest> = {},
): LoadRequest {
  return {
    kind: "load",
    namespace,
    key: utf8(key),
    lease: "if-miss",
    leaseMs: 10_000,
    waitMs: 0,
    acceptStale: false,
    near: false,
    ...more,
  };
}

export function fillRequest(
  { namespace, key }: ItemName,
  lease: number,
  value = "old",
): FillRequest {
  return {
    kind: "fill",
    namespace,
    key: utf8(key),
    lease,
    loaded: { kind: "value", value: utf8(value) },
    ttl: "none",
    ttlJitterPct: 0,
    tags: ["red"],
    graceMs: undefined,
    writeConcern: undefined,
    identity: undefined,
  };
}

/** Acquires a key's load lease through a node. */
export function lease(stage: Stage, at: SimNode, item: ItemName, leaseMs = 10_000): number {
  const result = call(stage, at, loadRequest(item, { leaseMs }));
  const reply = result.kind === "reply" && result.reply.kind === "get" ? result.reply : undefined;
  stage.demand(reply?.lease !== undefined, "I22", `no lease but ${statusText(result)}`);
  return reply?.lease?.stamp ?? 0;
}

/** Completes a revoked load. The fill must be rejected, and its value must not be served. */
function requireLateFill(
  stage: Stage,
  at: SimNode,
  item: ItemName,
  stamp: number,
  tags: string[] = [],
): void {
  const result = statusText(call(stage, at, { ...fillRequest(item, stamp), tags }));
  stage.demand(result === "SUPERSEDED", "load", `a load that was overtaken: ${result}`);
  const read = call(stage, at, getRequest(item.key, "linearizable", item.namespace));
  const reply = read.kind === "reply" && read.reply.kind === "get" ? read.reply : undefined;
  const isOld = reply?.status === "HIT" && new TextDecoder().decode(reply.value) === "old";
  stage.demand(!isOld, "I23", "the stale value is served");
}

/** A load that races with `conflict`, without a change of primary. */
function overtakenBy(
  name: string,
  what: string,
  conflict: (item: ItemName, stage: Stage, shard: number) => DataRequest,
): Directed {
  return {
    name: `load-overtaken-by-${name}`,
    rule: `PROTOCOL §C4 a value loaded before ${what} is not stored after it`,
    script(stage) {
      const { shard, primary } = pickRoles(stage);
      const item = { namespace: "loose", key: stage.keyIn(shard) };
      const stamp = lease(stage, primary, item);
      const done = statusText(call(stage, primary, conflict(item, stage, shard)));
      stage.assume(!/^[A-Z]+_/.test(done), `${what} succeeds, not ${done}`);
      requireLateFill(stage, primary, item, stamp, ["red"]);
    },
  };
}

const overtaken: readonly Directed[] = [
  overtakenBy("set", "a set", ({ namespace, key }) => setRequest(key, "new", { namespace })),
  overtakenBy("delete", "a delete", ({ namespace, key }) => {
    return { kind: "delete", namespace, key: utf8(key) };
  }),
  overtakenBy("tag", "an invalidation of its tag", ({ namespace }, stage, shard) => {
    const { slots } = stage.shard(shard);
    return { kind: "invalidate", namespace, slots, tags: ["red"], wait: "IN_SYNC" };
  }),
  overtakenBy("namespace", "an invalidation of its namespace", ({ namespace }, stage, shard) => {
    const { slots } = stage.shard(shard);
    return { kind: "invalidate", namespace, slots, tags: [], wait: "IN_SYNC" };
  }),
];

const nextLease: Directed = {
  name: "load-lease-ran-out",
  rule: "PROTOCOL §C4 an expired lease cannot fill once another caller holds the next one",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const item = { namespace: "loose", key: stage.keyIn(shard) };
    const first = lease(stage, primary, item, 50);
    stage.runFor(100);
    const second = lease(stage, primary, item);
    requireLateFill(stage, primary, item, first);
    const result = statusText(call(stage, primary, fillRequest(item, second)));
    stage.demand(result === "STORED", "load", `the lease in force: ${result}`);
  },
};

const namespaceFreed: Directed = {
  name: "load-lease-void-at-once",
  rule: "PROTOCOL §C4 after a flush of the namespace the next caller loads, and does not wait",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const item = { namespace: "loose", key: stage.keyIn(shard) };
    lease(stage, primary, item);
    const waiting = send(stage, primary, {
      kind: "data",
      request: loadRequest(item, { waitMs: 2000 }),
      epoch: 0,
    });
    stage.runFor(20);
    stage.assume(waiting.response === undefined, "the second caller waits");
    const { slots } = stage.shard(shard);
    const all = { kind: "invalidate", slots, tags: [], wait: "IN_SYNC" } as const;
    call(stage, primary, { ...all, namespace: item.namespace });
    stage.runFor(100);
    stage.demand(
      statusText(waiting.response) === "MISS",
      "load",
      `the caller got ${statusText(waiting.response)}`,
    );
  },
};

/** A clean handover to a replica that caught up from nothing, while a load is in progress. */
const handedOver: Directed = {
  name: "load-during-hand-over",
  rule: "PROTOCOL §C4 a clean handover carries the leases and their revocations",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [successor] = backups;
    const kept = { namespace: "loose", key: stage.keyIn(shard, "kept") };
    const changed = { namespace: "loose", key: stage.keyIn(shard, "changed") };
    const good = lease(stage, primary, kept);
    const late = lease(stage, primary, changed);
    stage.kill(successor);
    stage.runFor(50);
    successor.boot();
    stage.eventually("a caught-up replica", () => isInSync(stage, shard, successor));
    call(stage, primary, setRequest(changed.key, "new", { namespace: changed.namespace }));
    stage.handOver(shard, successor);
    stage.eventually("a handover", () => stage.serves(successor, shard));
    requireLateFill(stage, successor, changed, late);
    const result = statusText(call(stage, successor, { ...fillRequest(kept, good), tags: [] }));
    stage.demand(result === "STORED", "load", `a lease from before the handover: ${result}`);
  },
};

const failedOver: Directed = {
  name: "load-during-failover",
  rule: "PROTOCOL §C4 ⚑ a failover ends all leases: it may have lost the writes that ended some",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const item = { namespace: "loose", key: stage.keyIn(shard) };
    const stamp = lease(stage, primary, item);
    stage.runFor(50);
    const others = stage.others(primary);
    for (const to of others) stage.drop({ from: primary, to, replication: recordsOf(shard) });
    // Only the primary has acknowledged it, and it is lost with the primary.
    const set = call(stage, primary, setRequest(item.key, "new", { namespace: item.namespace }));
    stage.assume(statusText(set) === "STORED", "an asynchronous set succeeds");
    stage.kill(primary);
    requireLateFill(stage, awaitSuccessor(stage, shard, primary), item, stamp);
  },
};

const unacked: Directed = {
  name: "load-answered-unacked",
  rule: "PROTOCOL §C4 waiters get a fill only once it meets the write concern",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const item = { namespace: "strict", key: stage.keyIn(shard) };
    const stamp = lease(stage, primary, item);
    const request = loadRequest(item, { waitMs: 1500 });
    const waiting = send(stage, primary, { kind: "data", request, epoch: 0 });
    stage.runFor(20);
    // Hold all frames, because an ack that a later one overtakes would count as lost.
    const acks = stage.hold({ to: primary, kind: "replication" });
    send(stage, primary, { kind: "data", request: fillRequest(item, stamp), epoch: 0 });
    stage.runFor(60);
    stage.demand(
      waiting.response === undefined,
      "I11",
      `the caller got ${statusText(waiting.response)}`,
    );
    acks.release();
    stage.runFor(100);
    stage.demand(
      statusText(waiting.response) === "HIT",
      "load",
      `the caller got ${statusText(waiting.response)}`,
    );
  },
};

/** Both readers use a replica that was a backup when the items became stale. */
const softened: Directed = {
  name: "load-after-soft-invalidation",
  rule: "PROTOCOL §C3 a softly invalidated item is stale: a value for getOrLoad, a miss for others",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const item = { namespace: "strict", key: stage.keyIn(shard) };
    call(stage, primary, setRequest(item.key, "old", { tags: ["red"], graceMs: 60_000 }));
    const { slots } = stage.shard(shard);
    const { namespace } = item;
    const soft = { kind: "invalidate", namespace, slots, tags: ["red"], soft: true } as const;
    call(stage, primary, { ...soft, wait: "IN_SYNC" });
    stage.kill(primary);
    const next = awaitSuccessor(stage, shard, primary);
    const read = statusText(call(stage, next, getRequest(item.key, "linearizable", namespace)));
    stage.demand(read === "MISS", "I23", `a plain reader got ${read}`);
    const more = { lease: "if-miss-or-stale", acceptStale: true } as const;
    const load = statusText(call(stage, next, loadRequest(item, more)));
    stage.demand(load === "STALE", "load", `getOrLoad got ${load}`);
  },
};

export const loadScenarios: readonly Directed[] = [
  ...overtaken,
  nextLease,
  namespaceFreed,
  handedOver,
  failedOver,
  unacked,
  softened,
];
