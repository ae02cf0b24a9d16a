// Scenarios for recovering durable namespaces from disk (PROTOCOL §21): when a shard waits for
// recovery, which node's log it uses, and which loss is recorded.

import { utf8 } from "../../../../src/base/bytes.js";
import type { JournalMode } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitOldLeases,
  call,
  getRequest,
  isInSync,
  recordsOf,
  rolesOfShard,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import {
  AckedWrites,
  awaitHealthy,
  beginPut,
  crashAll,
  createDurable,
  indexOf,
  isStored,
  jobs,
  knobsWith,
  prepare,
  read,
  reopened,
  requireOutcome,
  retry,
} from "./durable-parts.js";

function isClosed(stage: Stage): boolean {
  return stage.shard(0).recovery !== undefined;
}

function awaitInterim(stage: Stage): SimNode {
  stage.eventually("a closed shard", () => isClosed(stage) && stage.serves(stage.primary(0), 0));
  return stage.primary(0);
}

function endWait(stage: Stage): void {
  stage.admin(stage.leader(), "the end of the wait", (admin, options, done) => {
    admin.change({ kind: "recover-namespace", name: jobs, locks: false }, options, done);
  });
}

const killed: Directed = {
  name: "durable-all-killed",
  rule: "§21 after all processes are killed, one member's journal restores every write",
  knobs: knobsWith(3),
  script(stage) {
    const written = prepare(stage);
    const index = indexOf(stage);
    for (const node of stage.others()) stage.kill(node);
    for (const node of stage.others(stage.node(3))) node.boot();
    requireOutcome(stage, reopened(stage, index, 45_000), "exact");
    const isUnconfirmed = stage.cluster.control.newest.losses.at(-1)?.isUnconfirmed === true;
    stage.demand(isUnconfirmed, "I45", "a recovery without one member counts as confirmed");
    written.check();
  },
};

const awaited: Directed = {
  name: "durable-closed-until-its-member-returns",
  rule: "§21 without an offer, a shard serves caches but keeps its durable namespaces closed",
  knobs: { ...knobsWith(1), nodes: 5, voters: 5 },
  script(stage) {
    const written = prepare(stage, { recoveryTimeoutMs: 1000 });
    const [member, index] = [stage.primary(0), indexOf(stage)];
    stage.kill(member);
    const interim = awaitInterim(stage);
    stage.set("cache");
    stage.runFor(3000);
    for (const mode of ["linearizable", "any"] as const) {
      const answer = statusText(call(stage, interim, getRequest("key-0", mode, jobs)));
      stage.demand(answer === "NOT_ENOUGH_REPLICAS", "I44", `a closed shard returned ${answer}`);
    }
    // Use the read path of a backup.
    const { driver, clock } = stage.running(interim);
    const get = { kind: "get", namespace: jobs, key: utf8("key-0"), readMode: "any" } as const;
    const local = driver.shard(stage.shard(0).id)?.reads.readAny(get, clock.now());
    stage.demand(local === undefined, "I44", "a replica of a closed shard answers a read");
    member.disk.journal.delayMsMax = 100;
    member.boot();
    stage.eventually("its offer", () => stage.shard(0).recovery?.offers.length === 5);
    // The interim primary keeps its lease for a while, without learning of the restore.
    if (interim !== stage.leader()) stage.cut([interim], stage.others(interim));
    requireOutcome(stage, reopened(stage, index), "exact");
    member.disk.journal.delayMsMax = 4;
    stage.runFor(1500);
    stage.reconnect([interim], stage.others(interim));
    written.check();
  },
};

const crowded: Directed = {
  name: "durable-replay-beside-a-full-cache",
  rule: "§21 caches are evicted to make room for a replay",
  knobs: { ...knobsWith(3), lastNodeBytes: 1024 ** 2 },
  script(stage) {
    const fill = (namespace: string, count: number): void => {
      for (let at = 0; at < count; at++) {
        retry(stage, setRequest(`large-${at}`, "x".repeat(8000), { namespace }));
      }
    };
    createDurable(stage, jobs, { max_bytes: "600kb" });
    const written = new AckedWrites(stage).fill(1);
    fill(jobs, 55);
    written.put("last");
    stage.admin(stage.leader(), "a cache", (admin, options, done) => {
      admin.createNamespace({ name: "bulk", config: { max_bytes: "auto" } }, options, done);
    });
    const [source, index] = [stage.node(3), indexOf(stage)];
    for (const node of stage.others()) stage.kill(node);
    for (const node of stage.others(source)) node.disk.journal.wipe();
    source.disk.journal.delayMsMax = 6000;
    stage.cluster.bootAll();
    awaitInterim(stage);
    stage.until("the source's replica", () => isInSync(stage, 0, source));
    fill("bulk", 160);
    stage.assume(isClosed(stage), "the cache is full before the replay");
    source.disk.journal.delayMsMax = 4;
    requireOutcome(stage, reopened(stage, index, 30_000), "exact");
    written.check();
  },
};

const abandoned: Directed = {
  name: "durable-given-up",
  rule: "§21 an operator ends the wait, and a late journal changes no serving shard",
  knobs: knobsWith(1),
  script(stage) {
    prepare(stage);
    const [member, index] = [stage.primary(0), indexOf(stage)];
    stage.kill(member);
    awaitInterim(stage);
    endWait(stage);
    requireOutcome(stage, reopened(stage, index), "lost");
    const written = new AckedWrites(stage).fill(1);
    written.values.set("key-1", undefined);
    member.boot();
    awaitHealthy(stage);
    written.check();
    requireOutcome(stage, crashAll(stage), "exact");
    written.check();
  },
};

/** Both backups fall behind, one after the other, and then the primary dies. */
function lagging(journal: JournalMode): Directed {
  return {
    name: `durable-lagging-${journal}`,
    rule: "§21 without an exact offer, the newest one is restored and a loss is recorded",
    knobs: knobsWith(3),
    script(stage) {
      const written = prepare(stage, { journal, recoveryTimeoutMs: 6000 });
      createDurable(stage, "sessions", { on_loss: "empty" });
      new AckedWrites(stage, "sessions").put("session");
      const { primary, backups } = rolesOfShard(stage, 0);
      for (const to of backups) {
        written.put(`before ${to.id}`);
        stage.drop({ from: primary, to, replication: recordsOf(0) });
        new AckedWrites(stage).put(`without ${to.id}`);
        stage.eventually("its removal", () => !isInSync(stage, 0, to));
        // The better offer is the later one.
        to.disk.journal.delayMsMax = to === backups[0] ? 4 : 150;
      }
      const index = indexOf(stage);
      stage.kill(primary);
      stage.eventually("a closed shard", () => isClosed(stage));
      stage.runFor(4000);
      const waits = journal !== "off";
      stage.demand(isClosed(stage) === waits, "I45", `journal=${journal} waits: ${!waits}`);
      requireOutcome(stage, reopened(stage, index), "lossy");
      written.check();
      const session = read(stage, "session", "sessions");
      stage.demand(session === undefined, "I44", "on_loss=empty restored an item");
      for (const node of backups) node.disk.journal.delayMsMax = 4;
    },
  };
}

/** Kills the primary after its backup has missed a write. Returns it, once the shard is closed. */
function loseNewestJournal(stage: Stage, written: AckedWrites): SimNode {
  const { primary, backups } = rolesOfShard(stage, 0);
  const keptApart = stage.others(primary);
  for (const to of keptApart) stage.drop({ from: primary, to, replication: recordsOf(0) });
  written.put("newest");
  stage.eventually("its removal", () => !isInSync(stage, 0, backups[0]));
  stage.kill(primary);
  awaitInterim(stage);
  return primary;
}

const newestAwaited: Directed = {
  name: "durable-awaits-the-newest-journal",
  rule: "§21 by default, an older journal is not restored while a member is absent",
  knobs: knobsWith(2),
  script(stage) {
    const written = prepare(stage);
    const index = indexOf(stage);
    const member = loseNewestJournal(stage, written);
    createDurable(stage, "sessions", { durable: "off" });
    stage.runFor(130_000);
    stage.demand(isClosed(stage), "I45", "the shard reopened without its newest journal");
    stage.set("cache");
    const session = setRequest("session", "", { namespace: "sessions" });
    const answer = statusText(call(stage, stage.primary(0), session));
    stage.demand(answer !== "STORED", "I44", "the restore would clear an unevictable item");
    member.boot();
    requireOutcome(stage, reopened(stage, index), "exact");
    written.check();
  },
};

const emptied: Directed = {
  name: "durable-reopens-empty-by-itself",
  rule: "§21 with on_loss=empty, an absent member is awaited for a limited time",
  knobs: knobsWith(1),
  script(stage) {
    createDurable(stage, jobs, { on_loss: "empty" });
    new AckedWrites(stage).fill(1);
    const index = indexOf(stage);
    stage.kill(stage.primary(0));
    awaitInterim(stage);
    stage.runFor(100_000);
    stage.demand(isClosed(stage), "I45", "the member had no time to return");
    requireOutcome(stage, reopened(stage, index, 30_000), "lost");
    new AckedWrites(stage).fill(1).check();
  },
};

const departed: Directed = {
  name: "durable-departed-member",
  rule: "§21 a primary acknowledges without a restarted member only after removing it",
  knobs: knobsWith(2),
  script(stage) {
    prepare(stage);
    awaitOldLeases(stage);
    const { primary, backups } = rolesOfShard(stage, 0);
    const { incarnation } = stage.running(backups[0]).driver.member ?? {};
    const isMember = (): boolean =>
      stage.shard(0).recoverySet?.some((one) => one.incarnation === incarnation) === true;
    stage.kill(backups[0]);
    backups[0].boot();
    // Its removal takes longer than the write.
    for (const node of stage.others()) node.disk.setLatency(20);
    const { driver } = stage.running(primary);
    stage.eventually("a smaller in-sync set", () => driver.state.shards[0]?.inSync.length === 1);
    const asking = beginPut(stage, primary, "alone", "");
    stage.eventually("a response", () => asking.response !== undefined);
    stage.demand(!isStored(asking) || !isMember(), "I44", "a member lacks an acknowledged write");
    for (const node of stage.others()) node.disk.setLatency(0);
  },
};

const resharded: Directed = {
  name: "durable-resharded-while-closed",
  rule: "§21 a closed shard may be split, but not merged",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage);
    const [member, index] = [stage.primary(0), indexOf(stage)];
    stage.kill(member);
    awaitInterim(stage);
    stage.split(0);
    stage.eventually("two shards", () => stage.cluster.shardCount === 2);
    stage.merge(0, 1);
    stage.runFor(4000);
    stage.demand(stage.cluster.shardCount === 2, "I44", "closed shards were merged");
    for (const { id } of stage.cluster.control.newest.inProgress.values()) stage.cancel(id);
    member.boot();
    requireOutcome(stage, reopened(stage, index), "exact");
    written.check();
  },
};

const besideSessions: Directed = {
  name: "durable-beside-unevictable",
  rule: "§6.7 the wait for unevictable items is limited, and counts towards recovery_timeout",
  knobs: knobsWith(1),
  script(stage) {
    prepare(stage, { recoveryTimeoutMs: 0 });
    createDurable(stage, "sessions", { durable: "off", eviction: "none" });
    stage.kill(stage.primary(0));
    stage.runFor(110_000);
    stage.demand(!isClosed(stage), "I42", "the shard did not wait for its unevictable items");
    stage.eventually("a cold start without recovery_timeout", () => isClosed(stage), 20_000);
    stage.changeSettings({ recoveryTimeoutMs: 120_000 });
    const isOverdue = (): boolean => stage.shard(0).recovery?.isOverdue === true;
    stage.runFor(20_000);
    stage.demand(!isOverdue(), "I45", "live nodes had no time to read their journals");
    stage.eventually("the end of recovery_timeout", isOverdue, 15_000);
  },
};

export const durableRecoveryScenarios: readonly Directed[] = [
  killed,
  awaited,
  besideSessions,
  crowded,
  abandoned,
  lagging("written"),
  lagging("off"),
  newestAwaited,
  emptied,
  departed,
  resharded,
];
