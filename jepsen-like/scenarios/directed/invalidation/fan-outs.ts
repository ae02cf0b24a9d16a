// Scenarios for invalidations that span many shards (PROTOCOL §9): what the caller receives when
// some shards do not respond.

import { bytesEqual, utf8 } from "../../../../src/base/bytes.js";
import { instant } from "../../../../src/base/time.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type {
  Invalidation,
  InvalidationResult,
} from "../../../../src/service/invalidation/invalidation.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  call,
  getRequest,
  isInSync,
  pickRoles,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { keyOf } from "../resharding/splits.js";

/**
 * Starts an invalidation through a node, of a whole namespace unless `more` says otherwise; the
 * caller's response is added to the list.
 */
export function beginInvalidation(
  stage: Stage,
  at: SimNode,
  timeoutMs: number,
  more: Partial<Invalidation> = {},
): InvalidationResult[] {
  const results: InvalidationResult[] = [];
  const { process, clock, invalidation } = stage.running(at);
  process.run("client", () => {
    const deadline = instant(clock.now() + timeoutMs);
    const detail = { namespace: "strict", keys: [], tags: [], wholeNamespace: true, soft: false };
    const options: Invalidation = { ...detail, wait: "IN_SYNC", deadline, ...more };
    invalidation.invalidate(options, (result) => results.push(result));
  });
  return results;
}

/** Invalidates a whole namespace through a node, and returns the caller's response. */
function invalidate(stage: Stage, at: SimNode, timeoutMs: number): InvalidationResult {
  const results = beginInvalidation(stage, at, timeoutMs);
  stage.eventually("a response to an invalidation", () => results.length > 0, 2 * timeoutMs);
  const [first] = results;
  if (first === undefined) throw new Error("unreachable: there is a result");
  return first;
}

const lostResponses: Directed = {
  name: "fan-out-late-answers",
  rule: "§9 unacknowledged parts are indeterminate, since they may have been applied",
  script(stage) {
    awaitOldLeases(stage);
    const leader = stage.leader();
    const [successor] = stage.others(leader);
    stage.assume(successor !== undefined, "there is another node");
    // The coordinating node serves no shard itself: its own success would hide the other failures.
    for (const { id, primary } of stage.cluster.control.newest.shards) {
      if (successor === undefined || primary?.node !== leader.id) continue;
      stage.handOver(id, successor);
      stage.eventually("a handover", () => stage.serves(successor, id));
    }
    const late = stage.others(leader).map((from) => {
      return stage.drop({ from, to: leader, kind: "answer" });
    });
    const results = invalidate(stage, leader, 800);
    for (const rule of late) rule.discard();
    const isDenied = !results.ok && results.error.outcome === "refused";
    stage.demand(!isDenied, "I16", "an invalidation that took effect was reported as refused");
  },
};

const oneStuck: Directed = {
  name: "fan-out-one-stuck",
  rule: "§9 a fan-out reports each shard separately, even if one is stuck",
  knobs: { shards: 12 },
  script(stage) {
    const { shard, primary, leader } = pickRoles(stage);
    awaitOldLeases(stage);
    const acks = stage.drop({ to: primary, replication: aboutShard(shard, "ack") });
    const results = invalidate(stage, leader, 450);
    acks.discard();
    const failed = results.ok
      ? results.receipt.parts.filter(({ error }) => error !== undefined)
      : [];
    stage.demand(results.ok, "I22", "an invalidation of twelve shards failed for one of them");
    const others = failed.filter((part) => part.shard !== shard).map((part) => part.shard);
    stage.demand(others.length === 0, "I22", `shards ${others.join(", ")} count as not reached`);
  },
};

const duringSplit: Directed = {
  name: "fan-out-during-split",
  rule: "§9 an invalidation that races a split gets one response covering both halves",
  knobs: { nodes: 1, voters: 1, shards: 1, settings: { ...settingsForLease(1000), copies: 1 } },
  script(stage) {
    awaitOldLeases(stage);
    const node = stage.primary(0);
    stage.split(0);
    const all: InvalidationResult[][] = [];
    while (stage.cluster.control.newest.shards.length === 1) {
      all.push(beginInvalidation(stage, node, 1000));
      stage.runFor(0.5);
    }
    stage.runFor(1100);
    for (const results of all) {
      stage.demand(
        results.length === 1,
        "I22",
        `an invalidation was answered ${results.length} times`,
      );
    }
  },
};

const refusedFirst: Directed = {
  name: "fan-out-refused-first",
  rule: "§9 unacknowledged parts are indeterminate, even if another shard refused",
  knobs: { shards: 2 },
  script(stage) {
    awaitOldLeases(stage);
    const leader = stage.leader();
    const namespace = "guarded";
    stage.admin(leader, "a namespace", (admin, options, done) => {
      const config = { write_concern: "insync", max_bytes: "16mb", min_in_sync: "2" };
      admin.createNamespace({ name: namespace, config }, options, done);
    });
    stage.runFor(500);
    const key = stage.keyIn(1);
    const at = stage.primary(1);
    const set = call(stage, at, setRequest(key, "old", { namespace }));
    stage.assume(statusText(set) === "STORED", `the value is stored, not ${statusText(set)}`);
    // Shard 0 has only its primary left, and immediately rejects requests that need two replicas.
    const alone = stage.drop({ replication: aboutShard(0, "ack", "resume") });
    stage.until("a single in-sync replica", () => stage.shard(0).inSync.length === 1);
    stage.runFor(50);
    // Shard 1 applies the invalidation, but receives no acks from its replicas.
    const acks = stage.drop({ replication: aboutShard(1, "ack") });
    const results = beginInvalidation(stage, leader, 400, { namespace });
    stage.eventually("a response to an invalidation", () => results.length > 0, 1000);
    acks.discard();
    alone.discard();
    stage.runFor(1000);
    const now = statusText(
      call(stage, stage.primary(1), getRequest(key, "linearizable", namespace)),
    );
    const [first] = results;
    const isDenied = first?.ok === false && first.error.outcome === "refused";
    const detail = first?.ok === false ? `${first.error.code} ${first.error.outcome}` : "ok";
    stage.demand(!isDenied || now === "HIT", "I16", `got ${detail}, but the item is a ${now}`);
  },
};

const manyTraces: Directed = {
  name: "fan-out-traces-in-the-way",
  rule: "§9 invalidations tracked only for tracing do not block wait=all callers",
  knobs: { shards: 2 },
  script(stage) {
    awaitOldLeases(stage);
    const leader = stage.leader();
    const [behind] = stage.others(stage.primary(0));
    stage.assume(behind !== undefined, "there is another replica");
    if (behind === undefined) return;
    // One replica of shard 0 lags for a while, like one that is catching up.
    const lag = stage.drop({ from: behind, replication: aboutShard(0, "ack", "resume") });
    stage.until("a replica that lags", () => stage.shard(0).inSync.length === 2);
    const traced: InvalidationResult[][] = [];
    for (let i = 0; i < 300; i++) {
      traced.push(beginInvalidation(stage, leader, 1000));
      stage.runFor(10);
    }
    stage.runFor(100);
    stage.assume(
      traced.every(([firstTrace]) => firstTrace?.ok === true),
      "they were acknowledged",
    );
    // Shard 1 has all its replicas.
    const began = stage.now;
    const keys = [utf8(stage.keyIn(1))];
    const last = beginInvalidation(stage, leader, 3000, {
      keys,
      wholeNamespace: false,
      wait: "ALL",
    });
    stage.eventually("a response to an invalidation", () => last.length > 0, 4000);
    lag.discard();
    const [first] = last;
    const reason =
      first?.ok === true ? first.receipt.parts[0]?.error?.message : first?.error.message;
    const isDone = first?.ok === true && first.receipt.complete;
    stage.demand(isDone, "I22", `after ${Math.round(stage.now - began)} ms: ${reason}`);
  },
};

/** The nodes that an invalidation's trace lists as having applied it to the shard. */
function reachedIn(stage: Stage, at: SimNode, result: InvalidationResult, shard: number): string[] {
  const { clock, invalidation } = stage.running(at);
  const reached: string[] = [];
  if (!result.ok) return reached;
  const { id, parts } = result.receipt;
  invalidation.receipts.trace(id, clock.now(), (trace) => {
    const part =
      typeof trace === "object" ? trace.parts.find((one) => one.shard === shard) : undefined;
    const isSame = part?.sequence === parts.find((one) => one.shard === shard)?.sequence;
    stage.demand(isSame, "I22", "the trace has another sequence than the receipt");
    for (const { name, ms } of part?.copies ?? []) if (ms !== undefined) reached.push(name);
  });
  return reached;
}

const traceOfReplicas: Directed = {
  name: "fan-out-traced",
  rule: "§9 a trace lists a replica as reached only once it has applied the invalidation",
  script(stage) {
    awaitOldLeases(stage);
    // By then primaries are balanced, and near caches of former primaries have expired.
    stage.runFor(8000);
    const { shard, leader, primary, backups } = pickRoles(stage);
    const [behind] = backups;
    const all = reachedIn(stage, leader, invalidate(stage, leader, 1000), shard);
    stage.demand(all.length === 1 + backups.length, "I22", `the trace has only [${all}]`);
    const lag = stage.drop({ from: primary, to: behind, replication: aboutShard(shard) }, "strip");
    stage.until("a replica that lags", () => !isInSync(stage, shard, behind));
    stage.runFor(200);
    const result = invalidate(stage, leader, 1000);
    const isReached = () => reachedIn(stage, leader, result, shard).includes(behind.id);
    stage.demand(!isReached(), "I22", `the trace says that ${behind.id} has applied it`);
    lag.discard();
    stage.eventually("a complete trace", isReached, 8000);
  },
};

const splitWhileOneLags: Directed = {
  name: "fan-out-split-while-one-lags",
  rule: "§9 wait=all waits for the replicas of both halves of a split",
  script(stage) {
    awaitOldLeases(stage);
    const {
      shard,
      primary,
      backups: [behind],
    } = pickRoles(stage);
    const key = keyOf(stage.shard(shard), "upper");
    stage.set(key);
    stage.runFor(100);
    const lag = stage.drop({ from: primary, to: behind, replication: aboutShard(shard) });
    stage.until("a replica that lags", () => !isInSync(stage, shard, behind));
    const detail = { keys: [utf8(key)], wholeNamespace: false, wait: "ALL" } as const;
    const results = beginInvalidation(stage, primary, 10_000, detail);
    stage.runFor(200);
    stage.assume(results.length === 0, "it waits for the replica that lags");
    // The new shard's replica catches up later than the old one's, as if it had more items.
    const part = stage.cluster.control.newest.shards.length;
    const later = stage.drop({ to: behind, replication: aboutShard(part) }, "strip");
    stage.split(shard);
    stage.until("two shards", () => stage.cluster.control.newest.shards.length > part);
    stage.runFor(100);
    lag.discard();
    stage.until("a response", () => results.length > 0, 12_000);
    const [first] = results;
    const isComplete = first?.ok === true && first.receipt.complete;
    const answer = statusText(call(stage, behind, getRequest(key, "any")));
    later.discard();
    const message = `the receipt is complete, but ${behind.id} returns ${answer}`;
    stage.demand(!isComplete || answer !== "HIT", "I23", message);
  },
};

const twoKeysOfOneShard: Directed = {
  name: "fan-out-two-keys-of-a-shard",
  rule: "§9 wait=all waits for the last of several keys of a shard",
  script(stage) {
    awaitOldLeases(stage);
    const {
      shard,
      leader,
      backups: [behind],
    } = pickRoles(stage);
    const [first, last] = [stage.keyIn(shard, "first"), stage.keyIn(shard, "last")];
    for (const key of [first, last]) stage.set(key);
    stage.runFor(100);
    // One replica gets everything but the message with the last key. Another node forwards the
    // keys, and there are too many for one batch, so the first is replicated in an earlier message.
    const between = Array.from({ length: 300 }, (_, at) => utf8(`{${first}}${at}`));
    const bytes = utf8(last);
    const lag = stage.drop({
      to: behind,
      replication: (message) =>
        message.kind === "append" &&
        [...message.records].some(({ record }) => "key" in record && bytesEqual(record.key, bytes)),
    });
    const keys = [utf8(first), ...between, bytes];
    const detail = { keys, wholeNamespace: false, wait: "ALL" } as const;
    const results = beginInvalidation(stage, leader, 2000, detail);
    stage.eventually("a response to an invalidation", () => results.length > 0, 3000);
    const [result] = results;
    const isComplete = result?.ok === true && result.receipt.complete;
    const answer = statusText(call(stage, behind, getRequest(last, "any")));
    lag.discard();
    const wrong = `the receipt is complete, but ${behind.id} returns ${answer}`;
    stage.demand(!isComplete || answer !== "HIT", "I23", wrong);
  },
};

export const fanOutScenarios: readonly Directed[] = [
  lostResponses,
  oneStuck,
  duringSplit,
  refusedFirst,
  manyTraces,
  traceOfReplicas,
  splitWhileOneLags,
  twoKeysOfOneShard,
];
