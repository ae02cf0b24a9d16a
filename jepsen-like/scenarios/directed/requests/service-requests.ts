// Scenarios for requests that are forwarded, retried, delayed, queued for a primary, or routed with
// the wrong epoch (PROTOCOL §1, §5). Each must take effect at most once, whatever response its
// caller gets.

import { utf8 } from "../../../../src/base/bytes.js";
import { instant } from "../../../../src/base/time.js";
import type { IncrementRequest } from "../../../../src/model/data-request.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { Attempt } from "../../../world/sim/sim-listener.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  awaitSuccessor,
  call,
  getRequest,
  identityOf,
  pickRoles,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** Whether the response says that the request definitely did nothing. */
function isRefused(attempt: Attempt | undefined): boolean {
  return attempt?.kind === "error" && attempt.error.outcome === "refused";
}

/** Reads a key at a node, without recording the request in the history. */
function valueAt(stage: Stage, node: SimNode, key: string): string | undefined {
  const attempt = call(stage, node, getRequest(key));
  const hit = attempt.kind === "reply" && attempt.reply.kind === "get" ? attempt.reply : undefined;
  return hit?.status === "HIT" ? new TextDecoder().decode(hit.value) : undefined;
}

const retryAfterFailover: Directed = {
  name: "service-retry-after-failover",
  rule: "§5 a request's outcome is in its record, so that a retry finds it after a failover",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const request: IncrementRequest = {
      kind: "increment",
      namespace: "count",
      key: utf8(stage.keyIn(shard, "bare")),
      delta: 3,
      initial: 0,
      ttl: "none",
      writeConcern: undefined,
      identity: identityOf("c", 1),
    };
    call(stage, primary, request);
    stage.kill(primary);
    const next = awaitSuccessor(stage, shard, primary);
    const again = call(stage, next, request);
    const sum = again.kind === "reply" && again.reply.kind === "increment" ? again.reply.value : 0;
    stage.demand(sum === 3, "I16", `an increment by 3 and its retry came to ${sum}`);
  },
};

const plainSetDeposed: Directed = {
  name: "service-plain-set-deposed",
  rule: "§5 a set without an identity is never retried by the node that received it",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "bare");
    awaitOldLeases(stage);
    const rules = [stage.hold({ to: primary, replication: aboutShard(shard, "ack") })];
    for (const other of stage.others(primary)) {
      for (const kind of ["lease", "raft", "call"] as const) {
        rules.push(stage.drop({ from: primary, to: other, kind }));
        rules.push(stage.drop({ from: other, to: primary, kind }));
      }
    }
    // The lease ends soon; a request is not repeated for longer than a second.
    stage.runFor(550);
    send(stage, primary, { kind: "data", request: setRequest(key, "first"), epoch: 0 });
    const next = awaitSuccessor(stage, shard, primary);
    const stored = valueAt(stage, next, key);
    stage.assume(stored === "first", `a replica has the first value, not ${stored}`);
    call(stage, next, setRequest(key, "second"));
    for (const rule of rules) rule.discard();
    stage.runFor(600);
    const value = valueAt(stage, next, key);
    stage.demand(value === "second", "I16", `${key} is ${value}: a set took effect twice`);
  },
};

const forwardRepeated: Directed = {
  name: "service-forward-repeated",
  rule: "§5 a forwarder assigns an identity to requests that it may retry",
  script(stage) {
    const { shard, primary, leader, backups } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const answers = stage.drop({ from: primary, to: leader, kind: "answer" });
    const action = { f: "increment", delta: 5 } as const;
    const count = { namespace: "count", key };
    stage.begin({ ...count, action, at: [leader], identified: false });
    stage.runFor(50);
    stage.handOver(shard, backups[0]);
    awaitSuccessor(stage, shard, primary);
    stage.runFor(100);
    answers.discard();
    stage.perform({ ...count, action: { f: "get" } });
  },
};

const forwardPair: Directed = {
  name: "service-forward-pair",
  rule: "§5 a retried forward gets its result, whatever else was forwarded meanwhile",
  script(stage) {
    const { shard, primary, leader, backups } = pickRoles(stage);
    const first = setRequest(stage.keyIn(shard, "bare-a"), "x");
    const second = setRequest(stage.keyIn(shard, "bare-b"), "x");
    const answers = stage.drop({ from: primary, to: leader, kind: "answer" });
    const open = send(stage, leader, { kind: "data", request: first, epoch: 0 });
    stage.runFor(30);
    answers.discard();
    call(stage, leader, second);
    stage.handOver(shard, backups[0]);
    awaitSuccessor(stage, shard, primary);
    stage.until("a response", () => open.response !== undefined);
    stage.demand(
      statusText(open.response) === "STORED",
      "I16",
      `a repeated set: ${statusText(open.response)}`,
    );
  },
};

const lateDuplicate: Directed = {
  name: "service-late-duplicate",
  rule: "§5 a late duplicate of what its client has acknowledged is refused, never applied",
  script(stage) {
    const { shard, primary, leader } = pickRoles(stage);
    const key = stage.keyIn(shard, "bare");
    const once = setRequest(key, "once", { identity: identityOf("c", 1) });
    const late = stage.hold({ from: leader, to: primary, kind: "call" });
    send(stage, leader, { kind: "data", request: once, epoch: 0 });
    stage.until("a forward", () => late.held.length > 0);
    call(stage, primary, once);
    call(stage, primary, setRequest(key, "then", { identity: identityOf("c", 2, 1) }));
    late.release();
    stage.runFor(50);
    const value = valueAt(stage, primary, key);
    stage.demand(value === "then", "I16", `${key} is ${value} after a late duplicate`);
  },
};

const lateAdd: Directed = {
  name: "service-late-add",
  rule: "§5 the result of a no-op is stored, so a late duplicate has no effect either",
  script(stage) {
    const { shard, primary, leader } = pickRoles(stage);
    const key = stage.keyIn(shard, "bare");
    const condition = { kind: "if-absent" } as const;
    const add = setRequest(key, "added", { condition, identity: identityOf("c", 1) });
    call(stage, primary, setRequest(key, "there"));
    const late = stage.hold({ from: leader, to: primary, kind: "call" });
    send(stage, leader, { kind: "data", request: add, epoch: 0 });
    stage.until("a forward", () => late.held.length > 0);
    const first = statusText(call(stage, primary, add));
    stage.assume(first === "CONDITION_NOT_MET", `an add of an existing key got ${first}`);
    call(stage, primary, { kind: "delete", namespace: "strict", key: utf8(key) });
    late.release();
    stage.runFor(50);
    const value = valueAt(stage, primary, key);
    stage.demand(value === undefined, "I16", `${key} is ${value}, by an add that was not met`);
  },
};

const expiredSession: Directed = {
  name: "service-expired-session",
  rule: "§5 a request of an expired session is refused, never applied",
  // Only one node ticks: a session must be idle for a long time before it expires.
  knobs: { nodes: 1, voters: 1, shards: 1, settings: { ...settingsForLease(1000), copies: 1 } },
  script(stage) {
    const primary = stage.primary(0);
    const key = stage.keyIn(0, "bare");
    const once = setRequest(key, "once", { identity: identityOf("c", 1) });
    call(stage, primary, once);
    call(stage, primary, setRequest(key, "then"));
    stage.runFor(1_300_000);
    const answer = call(stage, primary, once);
    const value = valueAt(stage, primary, key);
    stage.demand(
      value === "then",
      "I16",
      `${key} is ${value}: a late retry got ${statusText(answer)}`,
    );
  },
};

const heldAcrossEpochs: Directed = {
  name: "service-held-across-epochs",
  rule: "§1 waiting callers get an error when the epoch ends, even if the primary stays",
  script(stage) {
    const { shard, primary, leader, backups } = pickRoles(stage);
    const [behind] = backups;
    const { epoch } = stage.shard(shard);
    stage.drop({ from: primary, to: behind, replication: aboutShard(shard) });
    stage.begin({ key: stage.keyIn(shard), action: { f: "set", value: stage.value() } });
    stage.runFor(300);
    // The next write is not acked yet when the lagging replica leaves the set, ending the handover.
    const acks = { from: leader, to: primary, replication: aboutShard(shard, "ack") };
    const late = stage.drop(acks);
    const request = setRequest(stage.keyIn(shard, "bare"), "x");
    send(stage, primary, { kind: "data", request, epoch }, 4000);
    stage.handOver(shard, behind);
    stage.until("another epoch", () => stage.shard(shard).epoch > epoch);
    late.discard();
    stage.runFor(500);
  },
};

const epochs: Directed = {
  name: "service-epochs",
  rule: "§1 a request routed by another epoch than the node knows is not served under it",
  script(stage) {
    const { shard, primary, leader, backups } = pickRoles(stage);
    const [successor] = backups;
    const key = stage.keyIn(shard);
    stage.set(key);
    const before = stage.shard(shard).epoch;
    const unaware = stage.hold({ from: leader, to: successor, kind: "raft" });
    stage.handOver(shard, leader);
    stage.until("another epoch", () => stage.shard(shard).epoch > before);
    const after = stage.shard(shard).epoch;
    const read = getRequest(key, "any");
    send(stage, successor, { kind: "data", request: read, epoch: after });
    stage.runFor(50);
    unaware.release();
    stage.runFor(300);
    send(stage, primary, { kind: "data", request: read, epoch: before });
    stage.runFor(50);
  },
};

/** Returns the node's own error, which a client with the same deadline would not wait for. */
function setPastDeadline(stage: Stage, node: SimNode, key: string): Attempt | undefined {
  let answer: Attempt | undefined;
  const { process, clock, cache } = stage.running(node);
  process.run("client", () => {
    const options = { deadline: instant(clock.now() + 200), mayForward: true, epoch: 0 };
    cache.execute(setRequest(key, "x"), options, (executed) => {
      if (!executed.ok) answer = { kind: "error", error: executed.error };
    });
  });
  stage.until("a refusal", () => answer !== undefined);
  return answer;
}

const forwardUnanswered: Directed = {
  name: "service-forward-unanswered",
  rule: "§5 a forward without a response may have taken effect",
  script(stage) {
    // A handover to balance the primaries would end the wait before its deadline.
    stage.runFor(15_000);
    const { shard, primary, leader } = pickRoles(stage);
    for (const action of ["hold", "drop"] as const) {
      const key = stage.keyIn(shard, `bare-${action}`);
      const answers = stage[action]({ from: primary, to: leader, kind: "answer" });
      const answer = setPastDeadline(stage, leader, key);
      answers.discard();
      const value = valueAt(stage, primary, key);
      const isWrong = value === "x" && isRefused(answer);
      stage.demand(!isWrong, "I16", `a set that took effect got ${statusText(answer)}`);
    }
  },
};

const writeUnacknowledged: Directed = {
  name: "service-write-unacknowledged",
  rule: "§5 a write whose deadline passes unacknowledged may have taken effect",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "bare");
    const acks = stage.hold({ to: primary, replication: aboutShard(shard, "ack") });
    const answer = setPastDeadline(stage, primary, key);
    acks.release();
    stage.runFor(50);
    const value = valueAt(stage, primary, key);
    const isWrong = value === "x" && isRefused(answer);
    stage.demand(!isWrong, "I16", `a set that took effect got ${statusText(answer)}`);
  },
};

export const serviceScenarios: readonly Directed[] = [
  retryAfterFailover,
  plainSetDeposed,
  forwardRepeated,
  forwardPair,
  lateDuplicate,
  lateAdd,
  expiredSession,
  heldAcrossEpochs,
  epochs,
  forwardUnanswered,
  writeUnacknowledged,
];
