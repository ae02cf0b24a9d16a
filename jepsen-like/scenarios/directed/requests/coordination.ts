// Scenarios for locks and rate limits (PROTOCOL §17). Fencing tokens must increase whatever happens
// to the shard, and a rate limit may forget only the events that a failover lost.

import { utf8 } from "../../../../src/base/bytes.js";
import { coordinationStep, decodeResponse } from "../../../../src/model/coordination/coordinate.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitOldLeases,
  awaitSuccessor,
  call,
  depose,
  type PendingCall,
  pickRoles,
  rejoin,
  send,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

const namespace = "locks";
const ttlMs = 60_000;

/** Creates the namespace for these scenarios. */
function prepare(stage: Stage, config: Readonly<Record<string, string>>): void {
  stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
    admin.createNamespace(
      { name: namespace, config: { max_bytes: "16mb", ...config } },
      options,
      done,
    );
  });
  stage.runFor(300);
}

const forLocks = { eviction: "none", write_concern: "insync", min_in_sync: "2" };

type LockAction = "take" | "renew" | "leave";

function lockRequest(key: string, owner: string, want: LockAction): DataRequest {
  const request = { kind: "lock", owner, want, ttlMs, placeMs: 0 } as const;
  return coordinationStep({ namespace, key: utf8(key) }, request);
}

function responseOf({ response }: PendingCall): ReturnType<typeof decodeResponse> | undefined {
  const reply = response?.kind === "reply" ? response.reply : undefined;
  return reply?.kind === "step" ? decodeResponse(reply.result) : undefined;
}

/**
 * Retries until there is a response. Returns the fencing token, or 0 if the lock was not granted.
 */
function lock(
  stage: Stage,
  node: SimNode,
  key: string,
  owner: string,
  want: LockAction = "take",
): number {
  const answer = responseOf({ response: call(stage, node, lockRequest(key, owner, want)) });
  stage.assume(answer?.kind === "lock", `${owner} gets a lock response`);
  return answer?.kind === "lock" ? answer.fenceToken : 0;
}

/** Acquires and releases the lock. The fencing token must exceed the previous one. */
function cycleLock(stage: Stage, node: SimNode, key: string, before: number): number {
  const token = lock(stage, node, key, `after-${before}`);
  const text = `a later holder got the fencing token ${token}, an earlier one ${before}`;
  stage.demand(token > before, "I32", text);
  lock(stage, node, key, `after-${before}`, "leave");
  return token;
}

const fences: Directed = {
  name: "locks-fences-grow",
  rule: "§17 a fencing token exceeds all earlier ones, including those of lost records",
  script(stage) {
    prepare(stage, forLocks);
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const key = stage.keyIn(shard, "lock");
    awaitOldLeases(stage);
    let fence = cycleLock(stage, primary, key, 0);
    fence = cycleLock(stage, primary, key, fence);
    let lost: PendingCall = { response: undefined };
    // These records reach no replica, so no client may receive their tokens.
    const next = depose(stage, cast, () => {
      for (let at = 0; at < 20; at++) {
        const request = lockRequest(`${key}`, `lost-${at}`, at % 2 === 0 ? "take" : "leave");
        lost = send(stage, primary, { kind: "data", request, epoch: 0 }, 300);
      }
    });
    const hasReply = responseOf(lost) !== undefined;
    stage.demand(!hasReply, "I11", `${statusText(lost.response)} revealed an unreplicated lock`);
    fence = cycleLock(stage, next, key, fence);
    rejoin(stage, cast, next);
    cycleLock(stage, stage.primary(shard), key, fence);
  },
};

const survivesFailover: Directed = {
  name: "locks-outlive-primaries",
  rule: "§17 a granted lock stays exclusive for its TTL, even across a failover",
  script(stage) {
    prepare(stage, forLocks);
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "lock");
    awaitOldLeases(stage);
    const fence = lock(stage, primary, key, "first");
    stage.assume(fence > 0, "the lock is free");
    stage.kill(primary);
    const next = awaitSuccessor(stage, shard, primary);
    const other = lock(stage, next, key, "second");
    stage.demand(other === 0, "I32", `two callers hold the lock, with ${fence} and ${other}`);
    const again = lock(stage, next, key, "first", "renew");
    stage.demand(again === fence, "I32", `the holder had ${fence}, and renewed ${again}`);
  },
};

const coldStart: Directed = {
  name: "locks-after-cold-starts",
  rule: "§17 a shard that lost its locks grants none until they have expired",
  script(stage) {
    prepare(stage, forLocks);
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "lock");
    awaitOldLeases(stage);
    const requestedAt = stage.now;
    const fence = lock(stage, primary, key, "first");
    stage.assume(fence > 0, "the lock is free");
    for (const node of stage.others()) stage.kill(node);
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    let next = 0;
    while (next === 0 && stage.now < requestedAt + ttlMs + 15_000) {
      stage.runFor(5000);
      next = lock(stage, stage.primary(shard), key, "second");
    }
    stage.demand(
      stage.now >= requestedAt + ttlMs,
      "I32",
      `${fence} and ${next} both hold the lock`,
    );
    stage.demand(next > fence, "I22", `after the wait, the token is ${next}; it was ${fence}`);
  },
};

const max = 5;

/** Sends 3 × `max` events and counts those that are allowed. */
function countAllowed(stage: Stage, node: SimNode, key: string): number {
  let count = 0;
  for (let at = 0; at < 3 * max; at++) {
    const query = { kind: "limit", max, periodMs: ttlMs, cost: 1 } as const;
    const request = coordinationStep({ namespace, key: utf8(key) }, query);
    const answer = responseOf({ response: call(stage, node, request) });
    if (answer?.kind === "limit" && answer.allowed) count++;
  }
  return count;
}

const limited: Directed = {
  name: "limits-after-failovers",
  rule: "§17 after a failover, at most `max` more events pass in that period",
  script(stage) {
    prepare(stage, { write_concern: "async" });
    const cast = pickRoles(stage);
    const key = stage.keyIn(cast.shard, "limit");
    awaitOldLeases(stage);
    let before = 0;
    const next = depose(stage, cast, () => {
      before = countAllowed(stage, cast.primary, key);
    });
    stage.demand(before === max, "I33", `${before} events passed a limit of ${max}`);
    const later = countAllowed(stage, next, key);
    stage.demand(later <= max, "I33", `${later} more events passed after a failover`);
    rejoin(stage, cast, next);
    const last = countAllowed(stage, next, key);
    stage.demand(last === 0, "I33", `${last} more events passed without a failover`);
  },
};

const policyChange: Directed = {
  name: "policy-change-revives-no-lock",
  rule: "§17 the eviction policy at the time of a flush decides whether a lock survives it",
  script(stage) {
    prepare(stage, forLocks);
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "lock");
    const setEviction = (eviction: string): void => {
      const change = { name: namespace, config: { eviction }, expectVersion: 0 };
      stage.runOnLeader(({ admin }, options) => admin.setNamespace(change, options, () => {}));
      stage.runFor(60);
    };
    const flush = (): void => {
      send(stage, primary, { kind: "invalidate", namespace, tags: [], wholeNamespace: true });
      stage.runFor(60);
    };
    awaitOldLeases(stage);
    lock(stage, primary, key, "first");
    flush();
    setEviction("lru");
    setEviction("none");
    stage.demand(lock(stage, primary, key, "second") === 0, "I32", "a held lock was removed");
    setEviction("lru");
    // No replica frees the lock while the flush is unacknowledged.
    const records = stage.hold({ from: primary, replication: () => true });
    flush();
    setEviction("none");
    records.release();
    stage.demand(lock(stage, primary, key, "third") > 0, "I21", "a flushed lock has revived");
  },
};

export const coordinationScenarios: readonly Directed[] = [
  fences,
  survivesFailover,
  coldStart,
  limited,
  policyChange,
];
