// Scenarios for forwarded requests whose calls or replies are slow or lost (PROTOCOL §C1).

import type { DataRequest } from "../../../../src/model/data-request.js";
import { limits } from "../../../../src/model/limits.js";
import { ConnectionQueue } from "../../../../src/service/request-context.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { awaitOldLeases, pickRoles, recordsOf } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import type { Rule } from "../fixture/wire.js";
import { createDurable } from "../persistence/durable-parts.js";
import { start } from "../redis/long-steps.js";
import { pairIn, run, step } from "../redis/steps.js";

/** The ways in which a node forwards an atomic operation. */
const paths = ["batched", "blocking", "queued"] as const;
const jobCount = 3;

type Fault = {
  readonly action: "hold" | "drop";
  readonly kind: "call" | "answer";
  readonly ms: number;
  readonly jobBytes: number;
  readonly handsOver?: boolean;
  /** Whether the results that the handover transfers are lost. */
  readonly losesResults?: boolean;
  /** The timeout of queued requests, if it is not the usual one. */
  readonly timeoutMs?: number;
};

/** Pops jobs through another node during a fault. Returns the number of forwards. */
function popDuring(stage: Stage, path: (typeof paths)[number], fault: Fault): number {
  const { shard, primary } = pickRoles(stage);
  const [key] = pairIn(stage, shard);
  const proxy = stage.others(primary).find((node) => node !== stage.leader()) ?? primary;
  const jobs = Array.from({ length: jobCount }, (_, at) => `job${at}`.padEnd(fault.jobBytes, "x"));
  run(stage, primary, `DEL ${key}; RPUSH ${key} ${jobs.join(" ")} last`);
  awaitOldLeases(stage);
  const pop = path === "blocking" ? { ...step(`BLPOP ${key} 0`), waitMs: 50 } : step(`LPOP ${key}`);
  const [from, to] = fault.kind === "call" ? [proxy, primary] : [primary, proxy];
  const forwards = (): number => stage.cluster.metrics.value("holdfast_forwards_total");
  const before = forwards();
  const queue = path === "queued" ? new ConnectionQueue() : undefined;
  // A queue sends its first request alone, and those that queue up behind it as a batch.
  if (queue !== undefined) start(stage, proxy, [step(`LLEN ${key}`)], queue);
  const requests = jobs.map(() => pop);
  let replies = queue && start(stage, proxy, requests, queue, fault.timeoutMs);
  const first = stage.hold({ from: primary, to: proxy, kind: "answer" });
  if (queue !== undefined) stage.runFor(100);
  const rule = stage[fault.action]({ from, to, kind: fault.kind });
  first.release();
  replies ??= start(stage, proxy, requests);
  const transfers = fault.losesResults && stage.drop({ from: primary, to: proxy, kind: "call" });
  if (fault.handsOver) {
    stage.runFor(100);
    stage.handOver(shard, proxy);
  }
  stage.runFor(fault.ms);
  if (transfers) transfers.release();
  rule.release();
  const seen = replies();
  const received = jobs.filter((job) => seen.includes(job)).length;
  const left = run(stage, primary, `LLEN ${key}`);
  const text = `${path}: ${received} of ${jobCount} jobs were received, and ${left} of 1 are left`;
  stage.demand(received === jobCount && left === "1", "I16", text);
  return forwards() - before;
}

const large = limits.stepResultBytesMax + 1;

const slow: Directed = {
  name: "forward-slow",
  rule: "§C1 a slow call or reply is no reason to resend",
  script(stage) {
    // Wait for the initial primary balancing, because a new epoch would cause a resend.
    stage.runFor(15_000);
    for (const path of paths) {
      for (const kind of ["call", "answer"] as const) {
        const forwards = popDuring(stage, path, {
          action: "hold",
          kind,
          ms: 3500,
          jobBytes: large,
        });
        const expected = path === "queued" ? 2 : jobCount;
        stage.demand(forwards === expected, "I22", `${path}: ${forwards} forwards`);
      }
    }
  },
};

const slowWithLongTimeout: Directed = {
  name: "forward-slow-long-timeout",
  rule: "§16 a batch waits as long as its requests would",
  script(stage) {
    popDuring(stage, "queued", {
      action: "hold",
      kind: "answer",
      ms: limits.defaultDeadlineMs + 2000,
      jobBytes: 10,
      timeoutMs: limits.longDeadlineMs,
    });
  },
};

const slowAcrossHandover: Directed = {
  name: "forward-slow-across-handover",
  rule: "§C1 the former primary's late reply replaces one that the new primary cannot replay",
  script(stage) {
    for (const path of paths) {
      popDuring(stage, path, {
        action: "hold",
        kind: "answer",
        ms: 1500,
        jobBytes: large,
        handsOver: true,
        losesResults: true,
      });
    }
  },
};

const lostAcrossHandover: Directed = {
  name: "forward-lost-across-handover",
  rule: "§16 a handover transfers the results that are too large to log",
  script(stage) {
    const fault = {
      action: "drop",
      kind: "answer",
      ms: 200,
      jobBytes: large,
      handsOver: true,
    } as const;
    for (const path of paths) popDuring(stage, path, fault);
  },
};

const lost = (kind: Fault["kind"]): Directed => ({
  name: `forward-${kind}-lost`,
  rule: "§C1 a lost call or reply is reported, and the request is resent with its identity",
  script(stage) {
    const jobBytes = large;
    for (const path of paths) popDuring(stage, path, { action: "drop", kind, ms: 200, jobBytes });
  },
});

/** Loses one call, so that all open ones are resent. Returns the rule that delays the resends. */
function resendAll(stage: Stage, proxy: SimNode, primary: SimNode, key: string): Rule {
  stage.runFor(100);
  const dropped = stage.drop({ from: proxy, to: primary, kind: "call" });
  start(stage, proxy, [step(`LLEN ${key}`)]);
  stage.until("a lost call", () => dropped.seen > 0);
  dropped.release();
  const held = stage.hold({ from: proxy, to: primary, kind: "call" });
  stage.runFor(100);
  return held;
}

const blockingPop = (key: string): DataRequest => ({ ...step(`BLPOP ${key} 0`), waitMs: 4000 });

const replyHeld: Directed = {
  name: "forward-resent-while-replicating",
  rule: "§16 a retry gets a large result that is still waiting for replicas",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    const job = "x".repeat(large);
    const popped = start(stage, proxy, [blockingPop(key)]);
    const resends = resendAll(stage, proxy, primary, key);
    const records = stage.hold({ from: primary, replication: recordsOf(shard) });
    start(stage, primary, [step(`RPUSH ${key} ${job} last`)]);
    resends.release();
    stage.runFor(100);
    records.release();
    const seen = `${popped().includes(job)} ${run(stage, primary, `LLEN ${key}`)}`;
    stage.demand(seen === "true 1", "I16", `job received, and jobs left: ${seen}`);
  },
};

const stillBlocked: Directed = {
  name: "forward-resent-while-blocked",
  rule: "§16 resent blocking pops keep their places, and delay no other request",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    const popped = start(stage, proxy, [blockingPop(key)]);
    stage.runFor(10);
    start(
      stage,
      proxy,
      Array.from({ length: 100 }, () => blockingPop(key)),
    );
    resendAll(stage, proxy, primary, key).release();
    const begun = stage.now;
    run(stage, proxy, `RPUSH ${key} job`);
    stage.demand(popped().includes("job"), "I16", "the first worker did not get the job");
    stage.demand(stage.now - begun < 500, "I22", `the job took ${stage.now - begun} ms`);
  },
};

const silentNode: Directed = {
  name: "blocked-on-silent-node",
  rule: "§16 a blocked pop consumes nothing once its node has been silent for a lease",
  script(stage) {
    stage.runFor(15_000);
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary, stage.leader());
    const popped = start(stage, proxy, [blockingPop(key)]);
    stage.runFor(100);
    stage.pause(proxy);
    stage.runFor(1.5 * stage.fullLeaseMs);
    run(stage, primary, `RPUSH ${key} job`);
    stage.demand(run(stage, primary, `LLEN ${key}`) === "1", "I16", "a silent node took the job");
    stage.resume(proxy);
    stage.demand(popped().includes("job"), "I22", "the returned node did not get the job");
  },
};

const stalledNode: Directed = {
  name: "blocked-on-stalled-node",
  rule: "§16 a blocked pop gets its element or times out normally after a stall of its node",
  script(stage) {
    stage.runFor(15_000);
    const { shard, primary } = pickRoles(stage);
    const [key, idleKey] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary, stage.leader());
    const job = "x".repeat(large);
    const popped = start(stage, proxy, [blockingPop(key)]);
    const idle = start(stage, proxy, [blockingPop(idleKey)]);
    const timedOut = run(stage, primary, `BLPOP ${idleKey} 0`);
    stage.runFor(100);
    stage.pause(proxy);
    const lostReplies = stage.drop({ from: primary, to: proxy, kind: "answer" });
    start(stage, primary, [step(`RPUSH ${key} ${job} last`)]);
    stage.runFor(20_000);
    lostReplies.release();
    stage.resume(proxy);
    const seen = `${popped().includes(job)} ${run(stage, primary, `LLEN ${key}`)}`;
    stage.demand(seen === "true 1", "I16", `job received, and jobs left: ${seen}`);
    stage.demand(idle() === timedOut, "I22", `the idle worker received ${idle()}`);
  },
};

/** Pops a job through another node, and kills the primary once only the reply is outstanding. */
function popAcrossFailover(stage: Stage, namespace: string, bytes: number, blocks = false): string {
  const { shard, primary } = pickRoles(stage);
  const [key] = pairIn(stage, shard);
  const [proxy = primary] = stage.others(primary);
  const job = "x".repeat(bytes);
  const request = (commands: string) => step(commands, { namespace });
  start(stage, primary, [request(`DEL ${key}; RPUSH ${key} ${job} last`)])();
  awaitOldLeases(stage);
  const lostReplies = stage.drop({ from: primary, to: proxy, kind: "answer" });
  const pop = blocks ? { ...request(`BLPOP ${key} 0`), waitMs: 4000 } : request(`LPOP ${key}`);
  const popped = start(stage, proxy, [pop]);
  stage.runFor(200);
  stage.kill(primary);
  lostReplies.release();
  const reply = popped();
  const left = start(stage, proxy, [request(`LLEN ${key}`)])();
  primary.boot();
  stage.eventually("a healthy cluster", () => stage.isHealthy());
  return `${reply.includes(job) ? "delivered" : reply}, ${left} left`;
}

function createQueue(stage: Stage, eviction: string): void {
  const settings = { durable: "off", eviction, write_concern: "insync", max_bytes: "16mb" };
  createDurable(stage, eviction, settings);
}

const largeJob: Directed = {
  name: "large-job-across-failover",
  rule: "§16 a new primary replays replies of up to 1 MiB in an unevictable namespace",
  script(stage) {
    for (const eviction of ["none", "volatile-lru"]) {
      createQueue(stage, eviction);
      for (const bytes of [large, 1024 ** 2]) {
        const blocks = (eviction === "none") !== (bytes === large);
        const seen = popAcrossFailover(stage, eviction, bytes, blocks);
        stage.demand(seen === "delivered, 1 left", "I16", `${eviction}, ${bytes} bytes: ${seen}`);
      }
    }
  },
};

export const resendScenarios: readonly Directed[] = [
  largeJob,
  stalledNode,
  silentNode,
  slow,
  slowWithLongTimeout,
  slowAcrossHandover,
  lostAcrossHandover,
  stillBlocked,
  replyHeld,
  lost("call"),
  lost("answer"),
];
