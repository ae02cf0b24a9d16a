// Scenarios for long scripts that run in the background thread, and pipelined transactions
// (PROTOCOL §16).

import { utf8 } from "../../../../src/base/bytes.js";
import { after } from "../../../../src/base/time.js";
import { groupSlice } from "../../../../src/model/data-record.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import { clientId } from "../../../../src/model/ids.js";
import { limits } from "../../../../src/model/limits.js";
import { slotOf } from "../../../../src/model/slot.js";
import { ConnectionQueue, redisTimeoutMs } from "../../../../src/service/request-context.js";
import { repliesText } from "../../../world/sim/redis-requests.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { simSlice } from "../../../world/sim/sim-step-runner.js";
import type { Directed } from "../directed.js";
import { awaitOldLeases, awaitSuccessor, call, pickRoles, recordsOf } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { pairIn, run, step } from "./steps.js";

/** Starts requests as a Redis listener does. The returned function waits for their replies. */
export function start(
  stage: Stage,
  node: SimNode,
  requests: readonly DataRequest[],
  queue?: ConnectionQueue,
  timeoutMs?: number,
): () => string {
  const replies: string[] = [];
  const { process, clock, cache } = stage.running(node);
  process.run("client", () => {
    const options = { mayForward: true, epoch: 0, mayTakeLong: true, ownerWaitMs: 3000, queue };
    for (const request of requests) {
      const deadline = after(clock.now(), timeoutMs ?? redisTimeoutMs(request));
      cache.execute(request, { deadline, ...options }, (executed) => {
        if (!executed.ok) replies.push(executed.error.code);
        else if (executed.reply.kind === "step") replies.push(repliesText(executed.reply.result));
      });
    }
  });
  return () => {
    stage.until("all replies", () => replies.length === requests.length, 40_000);
    return replies.join(" ");
  };
}

/** Increments a key, with enough other work to be a long operation. Its last reply is 0. */
function longIncrement(key: string): DataRequest {
  return step(`INCR ${key}; EXISTS${` ${key}-absent`.repeat(2 * simSlice)}`);
}

const validated: Directed = {
  name: "long-step-validated",
  rule: "§16 a long operation commits only if its read set is unchanged",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    primary.longStepMs = 300;
    run(stage, primary, `SET ${key} 41`);
    const replies = start(stage, primary, [longIncrement(key)]);
    stage.runFor(100);
    call(stage, primary, { kind: "delete", namespace: "strict", key: utf8(key) });
    const seen = `${replies()} ${run(stage, primary, `GET ${key}`)}`;
    stage.demand(seen === "1 0 1", "I29", `an increment after a delete gave ${seen}`);
  },
};

const contended: Directed = {
  name: "long-step-contended",
  rule: "§16 writes to the keys of a long operation wait for it, and other keys are served",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key, other] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    // Longer than the usual forwarding timeout.
    primary.longStepMs = 1500;
    const long = start(stage, proxy, [longIncrement(key)]);
    stage.runFor(200);
    const short = Array.from({ length: 16 }, (_, at) => {
      const replies = start(stage, proxy, [step(`INCR ${key}`)]);
      const beside = run(stage, primary, `INCR ${other}`);
      stage.demand(beside === `${at + 1}`, "I29", `a write to another key gave ${beside}`);
      stage.runFor(400);
      return replies;
    });
    stage.demand(long() === "1 0", "I29", `the long operation gave ${long()}`);
    const counts = short.map((replies) => Number(replies())).sort((a, b) => a - b);
    stage.demand(
      counts.every((count, at) => count === at + 2),
      "I29",
      `the other increments gave ${counts}`,
    );
  },
};

const expiring: Directed = {
  name: "long-step-on-expiring-key",
  rule: "§16 a long operation keeps its locks when it restarts, so that it ends",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const renewal = step(`SET ${key} 7 PX 100`);
    const padding = ` ${key}-absent`.repeat(2 * simSlice);
    primary.longStepMs = 300;
    start(stage, primary, [renewal])();
    const long = start(stage, primary, [step(`INCR ${key}; PEXPIRE ${key} 900; EXISTS${padding}`)]);
    for (let round = 0; round < 40; round++) {
      stage.runFor(40);
      start(stage, primary, [renewal]);
    }
    stage.demand(long() === "1 1 0", "I29", `the long operation gave ${long()}`);
  },
};

const beside: Directed = {
  name: "long-read-beside-long-write",
  rule: "§16 a long read does not wait for a long write, whose commit waits for the read",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const padding = ` ${key}-absent`.repeat(2 * simSlice);
    const read = step(`GET ${key}; EXISTS${padding}`);
    run(stage, primary, `SET ${key} 1`);
    primary.longStepMs = 2000;
    const write = start(stage, primary, [longIncrement(key)]);
    stage.runFor(100);
    primary.longStepMs = 50;
    const early = start(stage, primary, [read])();
    primary.longStepMs = 3000;
    const late = start(stage, primary, [read]);
    const seen = `${early}, ${late()}, ${write()}`;
    stage.demand(seen === "1 0, 1 0, 2 0", "I29", `two reads and a write gave ${seen}`);
  },
};

const split: Directed = {
  name: "long-step-through-split",
  rule: "§16 a long operation ends with its primary's epoch, and runs again at the new owner",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    awaitOldLeases(stage);
    primary.longStepMs = 4000;
    const firstAttemptEnds = stage.now + primary.longStepMs;
    const replies = start(stage, primary, [longIncrement(key)]);
    stage.runFor(50);
    primary.longStepMs = 10;
    stage.split(shard, Math.max(slotOf(utf8(key)), stage.shard(shard).slots.lo + 1));
    const seen = `${replies()} ${run(stage, primary, `GET ${key}`)}`;
    stage.demand(seen === "1 0 1", "I29", `an increment during a split gave ${seen}`);
    stage.demand(stage.now < firstAttemptEnds, "I22", "the first attempt outlived its epoch");
  },
};

const lateSplit: Directed = {
  name: "long-step-through-late-split",
  rule: "§16 a local long operation is retried after the deadline of an ordinary request",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    awaitOldLeases(stage);
    primary.longStepMs = 15_000;
    const replies = start(stage, primary, [longIncrement(key)]);
    stage.runFor(6000);
    primary.longStepMs = 10;
    stage.split(shard, Math.max(slotOf(utf8(key)), stage.shard(shard).slots.lo + 1));
    stage.demand(replies() === "1 0", "I29", `an increment during a split gave ${replies()}`);
  },
};

const ordered: Directed = {
  name: "queued-steps-in-order",
  rule: "§16 queued steps take effect once and in order, also when a batch gets no response",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    awaitOldLeases(stage);
    const short = Array.from({ length: 4 }, () => step(`INCR ${key}`));
    const mixed = start(
      stage,
      proxy,
      [...short, longIncrement(key), ...short],
      new ConnectionQueue(),
    );
    stage.demand(mixed() === "1 2 3 4 5 0 6 7 8 9", "I16", `a pipeline gave ${mixed()}`);

    const queue = new ConnectionQueue();
    const first = start(stage, proxy, short.slice(0, 1), queue);
    const batch = start(stage, proxy, short, queue);
    first();
    const lost = stage.drop({ from: primary, to: proxy, kind: "answer" });
    stage.runFor(500);
    lost.release();
    stage.demand(batch() === "11 12 13 14", "I16", `a repeated batch gave ${batch()}`);
  },
};

const large: Directed = {
  name: "large-step-is-whole",
  rule: "§16 a large record takes effect at once, although its items are stored in slices",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const last = 3 * groupSlice.items;
    const pairs = Array.from({ length: last + 1 }, (_, at) => `${key}${at} 1`).join(" ");
    const read = `MGET ${key}0 ${key}${last - 1} ${key}${last}`;
    const requests = [`MSET ${pairs}`, `INCR ${key}${last}`, read].map((commands) =>
      step(commands, { writeConcern: "async" }),
    );
    awaitOldLeases(stage);
    const seen = start(stage, primary, requests, new ConnectionQueue())();
    stage.demand(seen === "OK 2 1 1 2", "I29", `a large write and what followed gave ${seen}`);
    awaitOldLeases(stage);
    stage.kill(primary);
    const later = run(stage, awaitSuccessor(stage, shard, primary), read);
    stage.demand(later === "1 1 2", "I29", `the next primary has ${later}`);
    primary.boot();
  },
};

const replyLost: Directed = {
  name: "large-reply-lost",
  rule: "§16 a retry whose reply is too large to replay fails at once",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key, other] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    run(stage, primary, `SET ${other} ${"v".repeat(limits.stepResultBytesMax)}`);
    awaitOldLeases(stage);
    const begun = stage.now;
    const lost = stage.drop({ from: primary, to: proxy, kind: "answer" });
    const replies = start(stage, proxy, [step(`INCR ${key}; GET ${other}`)]);
    stage.runFor(100);
    // Without the handover's transfer, only the node that ran the write has its result.
    const transfer = stage.drop({ from: primary, to: proxy, kind: "call" });
    stage.handOver(shard, proxy);
    stage.runFor(400);
    transfer.release();
    lost.release();
    const seen = `${replies()} ${run(stage, primary, `GET ${key}`)}`;
    stage.demand(seen === "INDETERMINATE 1", "I16", `a retried write gave ${seen}`);
    stage.demand(stage.now - begun < 2500, "I22", "it was retried until its deadline");
  },
};

const withoutEffect = (name: string, waitMs: number): Directed => ({
  name,
  rule: "§16 the recorded result of an `insync` step survives a failover, even without changes",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    awaitOldLeases(stage);
    const identity = { clientId: clientId("worker"), requestSeq: 1, ackedUpTo: 0 };
    const pop = { ...step(`BLPOP ${key} 0`), waitMs, identity };
    const lost = backups.map((to) =>
      stage.drop({ from: primary, to, replication: recordsOf(shard) }),
    );
    const popped = start(stage, primary, [pop]);
    stage.runFor(50);
    for (const rule of lost) rule.release();
    popped();
    stage.kill(primary);
    stage.eventually("a failover", () => backups.some((node) => stage.serves(node, shard)));
    run(stage, backups[0], `RPUSH ${key} 1`);
    start(stage, backups[0], [pop])();
    const length = run(stage, backups[0], `LLEN ${key}`);
    stage.demand(length === "1", "I16", `a delayed duplicate has left ${length} of 1 elements`);
  },
});

export const longStepScenarios: readonly Directed[] = [
  withoutEffect("step-without-effect-is-replicated", 0),
  withoutEffect("timed-out-pop-is-replicated", 20),
  validated,
  contended,
  expiring,
  beside,
  split,
  lateSplit,
  ordered,
  large,
  replyLost,
];
