// Scenarios for shard merges (PROTOCOL §7, ADR 35). Shards 0 and 1 become one, and the last shard
// takes ID 1. Under any fault, all three must keep their data, and no deleted or invalidated item
// may reappear.

import { utf8 } from "../../../../src/base/bytes.js";
import { activeMerge, movesByShard } from "../../../../src/core/control/state/operation.js";
import { coordinationStep, decodeResponse } from "../../../../src/model/coordination/coordinate.js";
import type { DataRequest, GetReply } from "../../../../src/model/data-request.js";
import { epoch, type Sequence, sequence, shardId } from "../../../../src/model/ids.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { followersOf } from "../../../../src/model/shard-map.js";
import { AutoSplit } from "../../../../src/service/admin/auto-split.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { SimWatcher } from "../../../world/sim/sim-watcher.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  call,
  depose,
  getRequest,
  handTo,
  identityOf,
  restart,
  rolesOfShard,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { stopAll } from "../persistence/restarts.js";
import { threeRegions } from "../regions/regions.js";
import { fakeLoadReports } from "./splits.js";

const knobs = { nodes: 4, voters: 3, shards: 4 } as const;
/** The two shards that are merged, and the one that is renumbered. */
const parts = [0, 1, 3];

type Values = ReadonlyMap<string, string>;

/** Writes a value into each of the three shards. */
function fill(stage: Stage): Values {
  return new Map(parts.map((id) => stage.keyIn(id)).map((key) => [key, stage.set(key)]));
}

function requireAll(stage: Stage, values: Values): void {
  for (const [key, value] of values) {
    const actual = stage.get(key);
    stage.demand(actual === value, "I10", `${key} is ${actual} after a merge, not ${value}`);
  }
}

const operationOf = (stage: Stage) => activeMerge(stage.cluster.control.newest.inProgress);

/** Asks for the merge of shards 0 and 1, and waits until it is in the log. */
function beginMerge(stage: Stage): void {
  stage.merge(0, 1);
  stage.until("a merge", () => operationOf(stage) !== undefined);
}

function endMerge(stage: Stage): void {
  const { id = 0 } = operationOf(stage) ?? {};
  const phase = () => stage.cluster.control.newest.operations.get(id)?.phase;
  stage.eventually("a merged shard", () => phase() === "done");
}

export function merge(stage: Stage): void {
  beginMerge(stage);
  endMerge(stage);
}

function isPausing(stage: Stage): boolean {
  return [0, 1].every((id) => stage.shard(id).pendingOp !== undefined);
}

/** Runs a merge, and calls `act` just before its shards pause. */
function justBeforeMerge(stage: Stage, act: () => void): void {
  // The leader's messages to itself cannot be delayed.
  for (const id of parts.filter((one) => stage.primary(one) === stage.leader())) {
    handOverRepeatedly(stage, id, 1);
  }
  beginMerge(stage);
  const late = stage.hold({ lease: ({ kind }) => kind === "release-request" });
  stage.until("a request to release", () => isPausing(stage));
  act();
  late.release();
  endMerge(stage);
}

function read(stage: Stage, request: DataRequest, at = stage.leader()): GetReply | string {
  const attempt = call(stage, at, request);
  const isRead = attempt.kind === "reply" && attempt.reply.kind === "get";
  return isRead ? (attempt.reply as GetReply) : statusText(attempt);
}

function versionOf(stage: Stage, request: DataRequest, at = stage.leader()): Sequence {
  const attempt = call(stage, at, request);
  const reply = attempt.kind === "reply" ? attempt.reply : undefined;
  stage.demand(reply !== undefined, "I22", `a ${request.kind} ended ${statusText(attempt)}`);
  return sequence(reply !== undefined && "version" in reply ? reply.version : 0);
}

/** Hands a shard over repeatedly, so that its epoch is ahead of the others. */
function handOverRepeatedly(stage: Stage, shard: number, times: number): void {
  for (let turn = 0; turn < times; turn++) {
    handTo(stage, shard, rolesOfShard(stage, shard).backups[0]);
  }
}

const carriesAll: Directed = {
  name: "merge-carries-all",
  rule: "§7 a merged shard has the items, versions and outcomes of requests of its parts",
  knobs,
  script(stage) {
    handOverRepeatedly(stage, 1, 4);
    const values = fill(stage);
    const requests = parts.map((id) => {
      return setRequest(stage.keyIn(id, "again"), "once", {
        identity: identityOf("script", 1 + id),
      });
    });
    const reads = [...values.keys()].map((key) => getRequest(key));
    const versions = () => [...requests, ...reads].map((one) => versionOf(stage, one)).join();
    const before = versions();
    merge(stage);
    requireAll(stage, values);
    const after = versions();
    stage.demand(after === before, "I16", `the versions ${before} have become ${after}`);
    for (const key of values.keys()) stage.set(key);
  },
};

const singleReplicas: Directed = {
  name: "merge-of-single-copies",
  rule: "§7 shards are brought to the same nodes before they are merged",
  knobs: { shards: 4, settings: { ...settingsForLease(1000), copies: 1 } },
  script(stage) {
    const values = fill(stage);
    const apart = stage.others(stage.primary(0))[0] ?? stage.primary(1);
    if (stage.primary(1) === stage.primary(0)) stage.move(1, apart);
    stage.eventually("two nodes", () => stage.primary(1) !== stage.primary(0) && stage.isHealthy());
    merge(stage);
    requireAll(stage, values);
  },
};

const staysInvalid: Directed = {
  name: "merge-leaves-the-dead",
  rule: "§7 invalidated items stay invalid after a merge, and earlier loads are rejected",
  knobs,
  script(stage) {
    const tagged = { namespace: "tagged", tags: ["red"] };
    const keys = parts.map((id) => stage.keyIn(id, "red"));
    const blue = parts.map((id) => stage.keyIn(id, "blue"));
    const stamps = keys.map((key) => versionOf(stage, setRequest(key, "red:old", tagged)));
    for (const key of blue) stage.set(key, { namespace: "tagged", tags: ["blue"] });
    justBeforeMerge(stage, () => {
      const action = { f: "invalidate", tag: "red" } as const;
      const { ending } = stage.perform({ key: "", namespace: "tagged", action });
      stage.assume(ending === "ok", "the tag is invalidated before the pause");
    });
    keys.forEach((key, at) => {
      const actual = stage.get(key, { namespace: "tagged" });
      stage.demand(actual === undefined, "I23", `${key} is back after a merge: ${actual}`);
      const late = setRequest(key, "late", { namespace: "tagged", loadStamp: stamps[at] });
      const output = statusText(call(stage, stage.leader(), late));
      stage.demand(output === "CONDITION_NOT_MET", "I23", `a late fill of ${key} was ${output}`);
    });
    for (const key of blue) {
      const actual = stage.get(key, { namespace: "tagged" });
      stage.demand(actual !== undefined, "I10", `${key} was lost in a merge`);
    }
  },
};

const clocks: Directed = {
  name: "merge-of-two-clocks",
  rule: "§7 items, their ages and limits keep their times when the clocks of the parts differ",
  knobs: { shards: 4, settings: { ...settingsForLease(1000), copies: 1 } },
  script(stage) {
    const periodMs = 8000;
    const node = stage.primary(1);
    const at = stage.others(node)[0] ?? node;
    if (stage.primary(0) === node) stage.move(0, at);
    stage.runFor(periodMs);
    // The shard restarts empty on another node, with a new clock.
    stage.kill(node);
    stage.eventually("a cold start", () => stage.others(node).some((one) => stage.serves(one, 1)));
    node.boot();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    const key = stage.keyIn(1);
    const limit = { kind: "limit", max: 1, periodMs, cost: 1 } as const;
    const step = coordinationStep({ namespace: "strict", key: utf8(`{${key}}`) }, limit);
    const passes = (): boolean => {
      const attempt = call(stage, at, step);
      const reply = attempt.kind === "reply" ? attempt.reply : undefined;
      const actual = reply?.kind === "step" ? decodeResponse(reply.result) : undefined;
      return actual?.kind === "limit" && actual.allowed;
    };
    const writtenAt = stage.now;
    versionOf(stage, setRequest(key, "mortal", { ttl: periodMs }), at);
    stage.assume(passes(), "the first event passes");
    merge(stage);
    const reply = read(stage, getRequest(key), at);
    const { ageMs = 0, ttlMs = 0 } = typeof reply === "string" ? {} : reply;
    const isRight = Math.abs(ageMs - (stage.now - writtenAt)) < 100 && periodMs - ageMs - ttlMs < 9;
    stage.demand(isRight, "expiry", `it is ${ageMs} ms old, and has ${ttlMs} ms left`);
    stage.demand(!passes(), "I33", "a limit has forgotten an event in a merge");
    stage.runFor(1.05 * periodMs);
    stage.demand(passes(), "I22", "a limit counts an event for too long after a merge");
  },
};

const sessions: Directed = {
  name: "merge-keeps-sessions",
  rule: "§7 after a merge, a session is notified of its own lost writes only",
  script(stage) {
    const [key, other] = [stage.keyIn(1), stage.keyIn(0)];
    const loose = { namespace: "loose" };
    const cast = rolesOfShard(stage, 1);
    if (stage.primary(0) === cast.primary) handTo(stage, 0, cast.backups[0]);
    awaitOldLeases(stage);
    let lost = sequence(0);
    const next = depose(stage, cast, () => {
      lost = versionOf(stage, setRequest(key, "lost", loose), cast.primary);
    });
    for (let turn = 0; turn < 9; turn++) stage.set(other, { ...loose, at: [next] });
    const kept = versionOf(stage, setRequest(other, "kept", loose), next);
    stage.kill(cast.primary);
    stage.reconnect([cast.primary], stage.others(cast.primary));
    cast.primary.boot();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    const demandBoth = (when: string): void => {
      for (const at of stage.others()) {
        const [own, others] = [
          sessionRead(stage, key, lost, at),
          sessionRead(stage, other, kept, at),
        ];
        const output = `${when}, ${at.id} gave ${own} for the lost write, ${others} for the other`;
        stage.demand(own === "WRITE_LOST" && others === "HIT", "I18", output);
      }
    };
    merge(stage);
    demandBoth("after a merge");
    restart(stage, 0, rolesOfShard(stage, 0).backups[0]);
    demandBoth("after a catch-up");
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    stage.split(0);
    stage.eventually("a split", () => stage.cluster.shardCount === 3);
    demandBoth("after a split");
  },
};

function sessionRead(stage: Stage, key: string, seen: Sequence, at: SimNode): string {
  const request = { kind: "get", namespace: "loose", key: utf8(key), seen: [seen] } as const;
  return statusText(call(stage, at, { ...request, readMode: "session" }));
}

const waiting: Directed = {
  name: "merge-writes",
  rule: "§7 requests that wait during a merge complete, even if their shard id is removed",
  knobs,
  script(stage) {
    const keys = parts.map((id) => [stage.keyIn(id), stage.primary(id === 1 ? 0 : id)] as const);
    const last = stage.running(stage.primary(3)).driver;
    beginMerge(stage);
    stage.until("a pause", () => last.shard(shardId(3))?.replica.releasing() === true);
    const late = stage.hold({ from: stage.primary(3), lease: ({ kind }) => kind === "heartbeat" });
    const pending = keys.map(([key, at]) => {
      return send(stage, at, { kind: "data", request: setRequest(key, "waits"), epoch: 0 });
    });
    stage.runFor(20);
    late.release();
    stage.eventually("all responses", () =>
      pending.every(({ response }) => response !== undefined),
    );
    const output = pending.map(({ response }) => statusText(response));
    const isStored = output.every((one) => one === "STORED");
    stage.demand(isStored, "I22", `sets during a merge ended ${output}`);
  },
};

const lagging: Directed = {
  name: "merge-follower-lags",
  rule: "§7 a replica that lacks a record of a part is caught up in full",
  knobs: threeRegions(),
  script(stage) {
    const key = stage.keyIn(1);
    const old = stage.set(key);
    const nodesOf = (id: number) => followersOf(stage.shard(id)).map(({ node }) => node);
    const follower = stage.node(3);
    stage.assume(nodesOf(1).includes(follower.id), "one follows both");
    if (stage.primary(1) !== stage.primary(0)) handTo(stage, 1, stage.primary(0));
    stage.runFor(500);
    const lag = stage.drop({ to: follower, replication: aboutShard(1) }, "strip");
    stage.set(key);
    merge(stage);
    lag.discard();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    const reply = read(stage, getRequest(key, "any"), follower);
    const value = typeof reply === "string" ? reply : new TextDecoder().decode(reply.value);
    stage.demand(value !== old, "I21", `a follower has kept ${old} in a merge`);
  },
};

const idReused: Directed = {
  name: "merge-frees-an-id",
  rule: "§7 clients learn that an id was freed, and do not confuse its next shard with the old one",
  knobs,
  script(stage) {
    const { scheduler, listener, nodes, random, mapStreams: streams, control } = stage.cluster;
    const watcher = new SimWatcher({
      id: 1,
      scheduler,
      random: random.fork(),
      listener,
      nodes,
      streams,
    });
    watcher.start();
    stage.runFor(100);
    merge(stage);
    stage.eventually("the newest map", () => watcher.mapVersion === control.newest.mapVersion);
    watcher.stop();
    stage.split(2);
    stage.eventually("a fourth shard", () => stage.cluster.shardCount === knobs.shards);
    for (const id of parts) {
      const { invalidation, process } = stage.running(stage.primary(id));
      stage.until("a primary", () => stage.serves(stage.primary(id), id));
      // A near cache that has never seen the id may have values of its slots, too.
      const position = { shard: shardId(id), epoch: epoch(0), sequence: sequence(0) };
      const [update] = process.observe(() => invalidation.polls.read([position]));
      stage.demand(update?.gap === true, "I23", `values of shard ${id} stay valid after a merge`);
    }
  },
};

const restarted: Directed = {
  name: "merge-and-restart",
  rule: "§12 the replicas of merged shards outlive a stop of the whole cluster",
  knobs,
  script(stage) {
    const values = fill(stage);
    merge(stage);
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    stopAll(stage);
    stage.runFor(500);
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    requireAll(stage, values);
  },
};

const automatic: Directed = {
  name: "merge-by-itself",
  rule: "§7 small halves of an automatic split merge again; manual splits stay",
  script(stage) {
    const { driver: node, admin, resharding } = stage.running(stage.leader());
    const key = stage.keyIn(1);
    const value = stage.set(key);
    stage.admin(stage.leader(), "an automatic split", (_admin, terms, done) => {
      resharding.splitShard(
        { shard: 1, at: undefined, reason: "", isAutomatic: true },
        terms,
        done,
      );
    });
    stage.eventually("a split", () => stage.cluster.shardCount === 4);
    stage.split(2);
    stage.eventually("another split", () => stage.cluster.shardCount === 5);
    const pace = { everyMs: 200, smallMs: 1000 };
    new AutoSplit({
      node,
      admin,
      resharding,
      hotKeys: fakeLoadReports(new Map()),
      above: undefined,
      ...pace,
    });
    stage.eventually("a merge", () => stage.cluster.shardCount === 4);
    stage.runFor(3000);
    const begins = stage.cluster.control.newest.shards.map(({ slots }) => slots.lo).join();
    stage.demand(begins === "0,5461,10922,13653", "I12", `shards begin at ${begins}`);
    requireAll(stage, new Map([[key, value]]));
  },
};

const phases: Readonly<Record<string, (stage: Stage) => boolean>> = {
  moving: (stage) => movesByShard(stage.cluster.control.newest.inProgress).size > 0,
  pausing: isPausing,
  released: (stage) => {
    const replica = stage.running(stage.primary(0)).driver.shard(shardId(0));
    return replica?.replica.released() !== undefined;
  },
  committed: (stage) => operationOf(stage) === undefined,
};

const faults: Readonly<Record<string, (stage: Stage) => void>> = {
  "leader-dies": (stage) => stage.kill(stage.leader()),
  "primary-dies": (stage) => stage.kill(stage.primary(0)),
  "backup-dies": (stage) => stage.kill(rolesOfShard(stage, 0).backups[0]),
  cancelled: (stage) => stage.cancel(operationOf(stage)?.id ?? 0),
};

function withFault(phase: string, fault: string): Directed {
  return {
    name: `merge-${phase}-${fault}`,
    rule: `§7 a merge that is ${phase} ends, and nothing is lost: ${fault}`,
    knobs,
    script(stage) {
      if (stage.primary(1) === stage.primary(0)) handOverRepeatedly(stage, 1, 1);
      const values = fill(stage);
      beginMerge(stage);
      stage.until(`a merge that is ${phase}`, () => phases[phase]?.(stage) === true);
      faults[fault]?.(stage);
      stage.eventually("an end of the merge", () => operationOf(stage) === undefined, 30_000);
      requireAll(stage, values);
    },
  };
}

export const mergeScenarios: readonly Directed[] = [
  carriesAll,
  singleReplicas,
  staysInvalid,
  clocks,
  sessions,
  waiting,
  lagging,
  idReused,
  restarted,
  automatic,
  ...Object.keys(phases).flatMap((phase) =>
    Object.keys(faults).map((one) => withFault(phase, one)),
  ),
];
