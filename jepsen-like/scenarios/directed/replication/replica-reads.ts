// Scenarios for reads from replicas (PROTOCOL §9). Bounded reads must respect their staleness bound
// (invariant I19), and session reads must be monotonic (I18).

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import type { GetRequest } from "../../../../src/model/data-request.js";
import type { Sequence } from "../../../../src/model/ids.js";
import { SessionToken } from "../../../../src/model/session-token.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { slotOf } from "../../../../src/model/slot.js";
import type { Attempt } from "../../../world/sim/sim-listener.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  awaitSuccessor,
  call,
  handTo,
  pickRoles,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** The maximum age of a bounded read here. */
const maxStalenessMs = 400;

function boundedGet(key: string): GetRequest {
  return { kind: "get", namespace: "strict", key: utf8(key), readMode: "bounded", maxStalenessMs };
}

function sessionGet(key: string, ...seen: readonly Sequence[]): GetRequest {
  return { kind: "get", namespace: "strict", key: utf8(key), readMode: "session", seen };
}

/** The value in an attempt's response, if any. */
function valueIn(attempt: Attempt): string | undefined {
  const reply = attempt.kind === "reply" ? attempt.reply : undefined;
  return reply?.kind === "get" && reply.status === "HIT" ? fromUtf8(reply.value) : undefined;
}

/** The role of the replica that served a read. */
function roleOf(attempt: Attempt): string | undefined {
  const reply = attempt.kind === "reply" ? attempt.reply : undefined;
  return reply?.kind === "get" ? reply.servedBy.role : undefined;
}

/** Reads at a replica until it serves the read locally. */
function untilServedLocally(stage: Stage, replica: SimNode, key: string): void {
  for (let tries = 0; tries < 20; tries++) {
    if (roleOf(call(stage, replica, boundedGet(key))) === "backup") return;
    stage.runFor(20);
  }
  stage.assume(false, `${replica.id} serves a bounded read locally`);
}

/** Asserts that a bounded read after `maxStalenessMs` does not return the old value. */
function requireNew(stage: Stage, replica: SimNode, key: string, old: string): void {
  const value = valueIn(call(stage, replica, boundedGet(key)));
  stage.demand(value !== old, "I19", `${replica.id} still returns ${old}, which is too old`);
}

const age: Directed = {
  name: "bounded-read-age",
  rule: "§9 a bounded read respects its staleness bound on any replica",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard);
    const old = stage.set(key, { at: [primary] });
    untilServedLocally(stage, replica, key);
    stage.drop({ from: primary, to: replica, replication: aboutShard(shard) });
    stage.drop({ from: replica, to: primary, kind: "call" });
    stage.set(key, { at: [primary] });
    stage.runFor(maxStalenessMs);
    requireNew(stage, replica, key, old);
  },
};

const lateProof: Directed = {
  name: "bounded-read-asked-before",
  rule: "§9 staleness is measured from before the replica's request",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard);
    const old = stage.set(key, { at: [primary] });
    untilServedLocally(stage, replica, key);
    const responses = stage.hold({ from: primary, to: replica, kind: "answer" });
    stage.until("a response in flight", () => responses.held.length > 0);
    stage.drop({ from: primary, to: replica, replication: aboutShard(shard) });
    stage.set(key, { at: [primary] });
    stage.runFor(maxStalenessMs);
    responses.flush();
    requireNew(stage, replica, key, old);
  },
};

const behind: Directed = {
  name: "bounded-read-behind",
  rule: "§13 a freshness proof applies only once the replica reaches the primary's position",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard);
    const old = stage.set(key, { at: [primary] });
    untilServedLocally(stage, replica, key);
    stage.drop({ from: primary, to: replica, replication: aboutShard(shard) });
    stage.set(key, { at: [primary] });
    stage.runFor(maxStalenessMs);
    requireNew(stage, replica, key, old);
  },
};

const asleep: Directed = {
  name: "bounded-read-asleep",
  rule: "§13 staleness is measured on both the monotonic and the wall clock",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard);
    const old = stage.set(key, { at: [primary] });
    untilServedLocally(stage, replica, key);
    stage.cut([replica], stage.others(replica));
    stage.runFor(5);
    stage.assume(replica.sleep(), "the machine falls asleep");
    stage.set(key, { at: stage.others(replica) });
    stage.runFor(maxStalenessMs);
    replica.wake();
    requireNew(stage, replica, key, old);
  },
};

const leftBehind: Directed = {
  name: "bounded-read-left-behind",
  rule: "§13 a former primary reports that it no longer serves the shard",
  script(stage) {
    const { shard, leader, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard);
    const old = stage.set(key, { at: [primary] });
    untilServedLocally(stage, replica, key);
    // The replica reaches only the primary, which hands the shard over.
    stage.cut([replica], stage.others(replica, primary));
    handTo(stage, shard, leader);
    stage.set(key, { at: [leader] });
    stage.runFor(maxStalenessMs);
    requireNew(stage, replica, key, old);
  },
};

const readYourWrites: Directed = {
  name: "copy-read-own-write",
  rule: "§13 replica reads preserve read-your-writes consistency",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard, "bare");
    writeUnreplicated(stage, primary, key, "first");
    stage.runFor(50);
    stage.drop({ from: primary, to: replica, replication: aboutShard(shard) });
    const atLeast = writeUnreplicated(stage, primary, key, "second");
    const request = { kind: "get", namespace: "strict", key: utf8(key), atLeast } as const;
    const value = valueIn(call(stage, replica, { ...request, readMode: "any" }));
    stage.demand(value === "second", "I18", `a client wrote second and reads ${value}`);
  },
};

/** Two nodes that do not vote and three that do, with replicas on both sides. */
const fiveNodes = { nodes: 5, shards: 16, settings: { ...settingsForLease(1000), copies: 3 } };

const deposed: Directed = {
  name: "bounded-read-deposed",
  rule: "§9 a primary reads its position, then checks its lease",
  knobs: fiveNodes,
  script(stage) {
    const outside = ["n4", "n5"];
    const { id: shard } = stage.shardWhere(({ primary, backups }) => {
      const names = backups.map(({ node }) => node as string);
      const isOutside = outside.includes(primary?.node ?? "");
      return isOutside && outside.some((name) => names.includes(name));
    });
    const primary = stage.primary(shard);
    const replica = stage.node(primary.id === "n4" ? 5 : 4);
    const key = stage.keyIn(shard);
    const old = stage.set(key, { at: [primary] });
    awaitOldLeases(stage);
    untilServedLocally(stage, replica, key);
    const inside = stage.others(primary, replica);
    stage.cut([primary, replica], inside);
    awaitSuccessor(stage, shard, primary);
    stage.set(key, { at: inside });
    stage.runFor(maxStalenessMs);
    requireNew(stage, replica, key, old);
  },
};

/** Writes only to the primary, and returns the sequence that the writer's session has seen. */
function writeUnreplicated(stage: Stage, primary: SimNode, key: string, value: string): Sequence {
  const attempt = call(stage, primary, setRequest(key, value, { writeConcern: "async" }));
  const reply = attempt.kind === "reply" ? attempt.reply : undefined;
  stage.assume(reply?.kind === "set" && reply.status === "STORED", `${key} is written`);
  return (reply?.kind === "set" ? reply.version : 0) as Sequence;
}

const ownWrites: Directed = {
  name: "session-read-own-write",
  rule: "§9 a replica behind a session's token does not serve the read",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [replica] = backups;
    const key = stage.keyIn(shard, "bare");
    writeUnreplicated(stage, primary, key, "first");
    stage.runFor(50);
    stage.drop({ from: primary, to: replica, replication: aboutShard(shard) });
    const seen = writeUnreplicated(stage, primary, key, "second");
    const value = valueIn(call(stage, replica, sessionGet(key, seen)));
    stage.demand(value === "second", "I18", `a session wrote second and reads ${value}`);
  },
};

const lost: Directed = {
  name: "session-write-lost",
  rule: "§9 a session whose write a failover lost gets an error",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "bare");
    writeUnreplicated(stage, primary, key, "first");
    awaitOldLeases(stage);
    stage.drop({ from: primary, replication: aboutShard(shard) });
    const seen = writeUnreplicated(stage, primary, key, "second");
    stage.kill(primary);
    const next = awaitSuccessor(stage, shard, primary);
    const status = statusText(call(stage, next, sessionGet(key, seen)));
    stage.demand(status === "WRITE_LOST", "I18", `a lost write is reported as ${status}`);
  },
};

const wroteSince: Directed = {
  name: "session-write-after-lost",
  rule: "§9 a lost write is reported even if the session has written since",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key, other] = [stage.keyIn(shard, "bare"), stage.keyIn(shard, "other")];
    const { slots } = stage.shard(shard);
    const token = new SessionToken();
    awaitOldLeases(stage);
    stage.drop({ from: primary, replication: aboutShard(shard) });
    token.observe(slots, writeUnreplicated(stage, primary, key, "lost"));
    stage.kill(primary);
    const next = awaitSuccessor(stage, shard, primary);
    token.observe(slots, writeUnreplicated(stage, next, other, "there"));
    const status = statusText(
      call(stage, next, sessionGet(key, ...token.sequencesFor(slotOf(utf8(key))))),
    );
    stage.demand(status === "WRITE_LOST", "I18", `a lost write is reported as ${status}`);
  },
};

const notYetLost: Directed = {
  name: "session-lost-by-deposed",
  rule: "§9 only a primary with a lease may report that a write is lost",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard, "bare");
    awaitOldLeases(stage);
    stage.cut([primary], stage.others(primary));
    const next = awaitSuccessor(stage, shard, primary);
    const seen = writeUnreplicated(stage, next, key, "there");
    const status = statusText(call(stage, primary, sessionGet(key, seen)));
    stage.demand(status !== "WRITE_LOST", "I18", "a deposed primary reported a lost write");
  },
};

export const replicaReadScenarios: readonly Directed[] = [
  age,
  lateProof,
  behind,
  asleep,
  leftBehind,
  deposed,
  readYourWrites,
  ownWrites,
  lost,
  wroteSince,
  notYetLost,
];
