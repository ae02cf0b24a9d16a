// Scenarios for atomic operations (PROTOCOL §16): their changes take effect entirely or not at all,
// even across a change of primary.

import { utf8 } from "../../../../src/base/bytes.js";
import type {
  DataRequest,
  RequestIdentity,
  StepRequest,
} from "../../../../src/model/data-request.js";
import { scanEnd } from "../../../../src/model/shard-store.js";
import { slotOf } from "../../../../src/model/slot.js";
import { redisRequest, repliesText } from "../../../world/sim/redis-requests.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitOldLeases,
  awaitSuccessor,
  call,
  depose,
  handTo,
  identityOf,
  type PendingCall,
  pickRoles,
  recordsOf,
  rejoin,
  send,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** Two keys in one slot of a shard. */
export function pairIn(stage: Stage, shard: number): readonly [string, string] {
  const tag = stage.keyIn(shard, "pair");
  return [`{${tag}}a`, `{${tag}}b`];
}

/** A transaction, with semicolons between its commands. */
export function step(commands: string, more: Partial<StepRequest> = {}): StepRequest {
  return redisRequest("strict", commands.split("; "), more);
}

/** Runs an atomic operation, and returns its replies or its error code. */
export function run(
  stage: Stage,
  node: SimNode,
  commands: string,
  identity?: RequestIdentity,
): string {
  return resultOf({ response: call(stage, node, step(commands, { identity })) });
}

function resultOf({ response }: PendingCall): string {
  const reply = response?.kind === "reply" ? response.reply : undefined;
  return reply?.kind === "step" ? repliesText(reply.result) : statusText(response);
}

const atomic: Directed = {
  name: "steps-are-whole",
  rule: "§16 no reader in any epoch sees a partial step",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [a, b] = pairIn(stage, shard);
    const demandEqual = (seen: string): void => {
      const [one, other] = seen.split(" ");
      stage.demand(one === other, "I29", `a step wrote both, and a reader saw ${seen}`);
    };
    run(stage, primary, `SET ${a} 0; SET ${b} 0`);
    awaitOldLeases(stage);
    for (let round = 1; round < 4; round++) {
      const from = stage.primary(shard);
      for (let at = 0; at < 10; at++) {
        const request = step(`SET ${a} ${round}.${at}; SET ${b} ${round}.${at}`);
        send(stage, from, { kind: "data", request, epoch: 0 });
        stage.runFor(0.3);
      }
      demandEqual(run(stage, from, `MGET ${a} ${b}`));
      stage.kill(from);
      demandEqual(run(stage, awaitSuccessor(stage, shard, from), `MGET ${a} ${b}`));
      from.boot();
      awaitOldLeases(stage);
    }
    const failed = run(stage, stage.primary(shard), `SET ${a} half; SETRANGE ${b} 9000000 x`);
    stage.demand(failed === "INVALID_ARGUMENT", "I29", `a failing step returned ${failed}`);
    demandEqual(run(stage, stage.primary(shard), `MGET ${a} ${b}`));
  },
};

const repeated: Directed = {
  name: "step-repeated",
  rule: "§16 a step's outcome is in its record, so that a retry after a failover finds it",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [a, b] = pairIn(stage, shard);
    awaitOldLeases(stage);
    const identity = identityOf("steps", 1);
    const first = run(stage, primary, `INCR ${a}; INCR ${b}`, identity);
    stage.kill(primary);
    const next = awaitSuccessor(stage, shard, primary);
    const again = run(stage, next, `INCR ${a}; INCR ${b}`, identity);
    stage.demand(first === "1 1" && again === first, "I16", `got ${first}, then ${again}`);
    const actual = run(stage, next, `MGET ${a} ${b}`);
    stage.demand(actual === first, "I16", `one step ran, and ${actual} is there`);
  },
};

const rewound: Directed = {
  name: "step-rewound",
  rule: "§16 a replica that rolls back a step refetches all its keys",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const [a, b] = pairIn(stage, shard);
    run(stage, primary, `SET ${a} old; SET ${b} old`);
    stage.runFor(50);
    const next = depose(stage, cast, () => {
      const request = step(`SET ${a} lost; SET ${b} lost`);
      send(stage, primary, { kind: "data", request, epoch: 0 }, 300);
    });
    rejoin(stage, cast, next);
    stage.cluster.checkCluster();
    const actual = run(stage, next, `MGET ${a} ${b}`);
    stage.demand(actual === "old old", "I29", `only a deposed primary wrote ${actual}`);
  },
};

/** A deposed primary changes a paged collection, and must roll that back when it returns. */
function pagesReturn(name: string, rule: string, lostStep: (key: string) => string): Directed {
  return {
    name,
    rule,
    script(stage) {
      const cast = pickRoles(stage);
      const { shard, primary } = cast;
      const key = stage.keyIn(shard, "notes");
      // Enough elements for the list to be paged.
      const notes = Array.from({ length: 600 }, (_, at) => `note-${at}`.padEnd(20, "."));
      run(stage, primary, `RPUSH ${key} ${notes.join(" ")}`);
      run(stage, primary, `LSET ${key} 0 ${notes[0]}`);
      awaitOldLeases(stage);
      const next = depose(stage, cast, () => {
        const request = step(lostStep(key));
        send(stage, primary, { kind: "data", request, epoch: 0 }, 300);
      });
      rejoin(stage, cast, next);
      stage.cluster.checkCluster();
      const actual = run(stage, next, `LRANGE ${key} 0 -1`);
      const text = `the list was kept, and now ends with ${actual.slice(-100)}`;
      stage.demand(actual === notes.join(" "), "I29", text);
    },
  };
}

const pagesRewound = pagesReturn(
  "pages-rewound",
  "§18 a replica that rolls back a step refetches all pages that it changed",
  (key) => `RPUSH ${key} lost`,
);

const pagesKept = pagesReturn(
  "pages-kept-for-return",
  "§18 pages are freed only once their item's removal cannot be rolled back",
  (key) => `SET ${key} lost`,
);

/** Reads what only the primary has; no response may reveal it. */
function readUnacked(stage: Stage, requestOf: (a: string, b: string) => DataRequest): void {
  const { shard, primary } = pickRoles(stage);
  const [a, b] = pairIn(stage, shard);
  awaitOldLeases(stage);
  stage.drop({ from: primary, replication: recordsOf(shard) });
  stage.begin({ key: a, action: { f: "set", value: "v:new" }, at: [primary] });
  stage.runFor(20);
  const request = { kind: "data", request: requestOf(a, b), epoch: 0 } as const;
  const pending = send(stage, primary, request);
  stage.runFor(60);
  const isHeld = pending.response === undefined;
  stage.demand(
    isHeld,
    "I11",
    `${statusText(pending.response)} reveals a write that no other replica has`,
  );
}

const reads: Directed = {
  name: "step-reads-unacked",
  rule: "§16 a step's reply waits until the records that it read are acknowledged",
  script(stage) {
    readUnacked(stage, (a, b) => step(`INCR ${a}; INCR ${b}`, { writeConcern: "async" }));
  },
};

const scans: Directed = {
  name: "scan-reads-unacked",
  rule: "§9 a scan reveals only keys whose in-sync writes are acknowledged",
  script(stage) {
    readUnacked(stage, (a) => {
      const nothing = new Uint8Array(0);
      const where = { slot: slotOf(utf8(a)), cursor: 0, prefix: utf8(a), pattern: nothing };
      return { kind: "scan", namespace: "strict", looks: scanEnd, headBytes: 0, ...where };
    });
  },
};

const waits: Directed = {
  name: "wait-goes-with-its-shard",
  rule: "§16 blocked callers move to the new primary, and each item is consumed once",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const key = stage.keyIn(shard, "awaited");
    awaitOldLeases(stage);
    const blockingPop = (node: SimNode, client: string): PendingCall => {
      const request = step(`BLPOP ${key} 0`, { identity: identityOf(client, 1), waitMs: 20_000 });
      return send(stage, node, { kind: "data", request, epoch: 0 }, 25_000);
    };
    const first = blockingPop(primary, "first");
    stage.runFor(20);
    const second = blockingPop(primary, "second");
    stage.runFor(20);
    const [next] = backups;
    handTo(stage, shard, next);
    run(stage, next, `RPUSH ${key} one`);
    stage.runFor(200);
    const served = [first, second].map(resultOf);
    stage.demand(served[0] === `${key} one`, "I16", `after a handover the first got ${served[0]}`);
    stage.demand(second.response === undefined, "I16", `one item, and the second got ${served[1]}`);
    run(stage, next, `RPUSH ${key} two`);
    stage.runFor(200);
    stage.demand(resultOf(second) === `${key} two`, "I16", `the second got ${resultOf(second)}`);
    const left = run(stage, next, `LPOP ${key}`);
    stage.demand(left === "-", "I16", `both were taken, and ${left} is there`);
  },
};

export const stepScenarios: readonly Directed[] = [
  atomic,
  repeated,
  rewound,
  pagesRewound,
  pagesKept,
  reads,
  scans,
  waits,
];
