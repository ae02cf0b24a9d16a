// Scenarios for when a standby begins, ends and is promoted, and for failures of its keeper
// (PROTOCOL §6.10).

import { utf8 } from "../../../../src/base/bytes.js";
import { namespaceSlotOf } from "../../../../src/model/one-slot.js";
import { counterThresholds } from "../../../../src/model/sequence.js";
import { congestedTimeoutMs } from "../../../../src/model/settings.js";
import { standbyNotices } from "../../../../src/service/admin/standby-notices.js";
import { drawAge } from "../../age-workload.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitSuccessor,
  identityOf,
  isInSync,
  rolesOfShard,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import { StandbyStage, standbyKnobs, standbySettings } from "./standby-stage.js";

const lateKeeper: Directed = {
  name: "standby-keeper-is-late",
  rule: "§6.10 writes wait for the keeper until an entry ends the standby",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    stage.drop({ from: on.primary, to: on.keeper, kind: "call" });
    stage.cut([on.primary], [on.backup]);
    const startedAt = stage.now;
    const deletion = on.beginDelete("any");
    stage.until("a standby", () => on.record.standby !== undefined);
    stage.runFor(50);
    const replica = stage.running(on.primary).driver.shard(on.shard)?.replica;
    stage.demand(replica?.acksAtOnce() === false, "I59", "batches do not wait for the keeper");
    const deadlineMs = startedAt + congestedTimeoutMs + 300 - stage.now;
    stage.eventually("the delete", () => deletion.response !== undefined, deadlineMs);
    stage.demand(deletion.response?.kind === "reply", "I22", statusText(deletion.response));
    stage.demand(on.record.standby === undefined, "I59", "the keeper is not awaited");
  },
};

const deadKeeper: Directed = {
  name: "standby-keeper-dies",
  rule: "§6.10 the keeper's fence ends the standby",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    on.stall();
    stage.kill(on.keeper);
    const deletion = on.beginDelete("any");
    stage.eventually("the delete", () => deletion.response?.kind === "reply", 1800);
  },
};

const split: Directed = {
  name: "standby-ends-with-its-epoch",
  rule: "§6.10 a split whose handover has begun ends the standby",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const { epoch } = on.record;
    const requests = stage.hold({
      to: on.primary,
      lease: ({ kind }) => kind === "release-request",
    });
    stage.split(on.shard);
    stage.until("the handover", () => on.record.pendingOp !== undefined);
    on.stall();
    stage.assume(on.record.standby !== undefined, "the shard has a standby");
    requests.release();
    stage.until("the split", () => on.record.epoch > epoch);
    const halves = stage.cluster.control.newest.shards.filter(
      (one) => one.epoch === on.record.epoch,
    );
    stage.assume(halves.length === 2, "the shard is split");
    const hasEnded = halves.every(({ standby }) => standby === undefined);
    stage.demand(hasEnded, "I59", "the keeper has no notes for the new shard");
  },
};

const splitWaits: Directed = {
  name: "standby-delays-a-split",
  rule: "§6.10 a split waits while its shard has a standby",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const { control } = stage.cluster;
    const count = control.newest.shards.length;
    for (const name of ["same", "deleted"]) on.set(name);
    on.stall();
    stage.split(on.shard);
    stage.runFor(1000);
    on.delete("deleted");
    const isShown = standbyNotices(control.newest).join().includes(`shard ${on.shard} waits`);
    stage.demand(isShown, "I60", "status does not show that the split waits");
    on.crash();
    on.requireKept("same");
    on.requireDropped("deleted");
    stage.eventually("the split", () => control.newest.shards.length > count);
  },
};

const twoBackups: Directed = {
  name: "standby-of-two-backups",
  rule: "§6.10 the other stalled backup does not keep the notes",
  knobs: { ...standbyKnobs(), shards: 30, settings: { ...standbySettings, copies: 3 } },
  script(stage) {
    const leader = stage.leader();
    const { primary, backups } = rolesOfShard(
      stage,
      stage.shardWhere(({ inSync }) => inSync.every(({ node }) => node !== leader.id)).id,
    );
    const values = stage.cluster.control.newest.shards
      .filter((shard) => shard.primary?.node === primary.id)
      .map(({ id }) => ({ id, value: stage.set(stage.keyIn(id)) }));
    stage.runFor(200);
    stage.cut([primary], backups);
    const deletions = values.map(({ id }) => {
      const request = {
        kind: "delete",
        namespace: "strict",
        key: utf8(stage.keyIn(id, "any")),
      } as const;
      return send(stage, primary, { kind: "data", request, epoch: 0 }, 10_000);
    });
    stage.until("the deletes", () => deletions.every(({ response }) => response !== undefined));
    stage.kill(primary);
    for (const { id, value } of values) {
      awaitSuccessor(stage, id, primary);
      const { beginning } = stage.shard(id);
      stage.demand(beginning === "kept", "I60", `shard ${id} restarts empty`);
      const actual = stage.get(stage.keyIn(id), { at: [leader] });
      stage.demand(actual === value, "I60", `shard ${id} has ${actual}, not ${value}`);
    }
  },
};

const abortedHandOver: Directed = {
  name: "standby-outlasts-an-aborted-handover",
  rule: "§6.10 the epoch of an aborted handover keeps the standby and its notes",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    for (const name of ["same", "early", "late"]) on.set(name);
    const { epoch } = on.record;
    on.stall(() => {
      on.beginDelete("early");
      stage.handOver(on.shard, on.backup);
    });
    stage.until("the abort", () => on.record.epoch > epoch);
    stage.assume(on.record.primary?.node === on.primary.id, "the handover is aborted");
    stage.runFor(200);
    on.delete("late");
    on.crash();
    on.requireKept("same");
    for (const name of ["early", "late"]) on.requireDropped(name);
  },
};

const epochNeverBegins: Directed = {
  name: "standby-outlasts-an-unused-epoch",
  rule: "§6.10 the notes stay valid if the primary dies before it begins a renewed epoch",
  knobs: {
    ...standbyKnobs(),
    age: { ...drawAge(1), removedNodes: 0, counters: [counterThresholds.renew - 200] },
  },
  script(stage) {
    const on = new StandbyStage(stage);
    for (const name of ["same", "deleted"]) on.set(name);
    on.stall();
    on.delete("deleted");
    const { epoch } = on.record;
    const replica = stage.running(on.primary).driver.shard(on.shard)?.replica;
    const request = setRequest(on.key("busy"), "new", { namespace: "loose" });
    for (let at = 0; at < 200; at++) send(stage, on.primary, { kind: "data", request, epoch: 0 });
    stage.until("the renewal", () => on.record.epoch > epoch);
    stage.assume(replica?.position().epoch === epoch, "the primary has not begun the new epoch");
    on.crash();
    on.requireKept("same");
    on.requireDropped("deleted");
  },
};

const journaled: Directed = {
  name: "standby-spares-journals",
  rule: "§6.10 only the shards that can hold durable data get no standby",
  knobs: standbyKnobs(),
  script(stage) {
    const config = { durable: "true", eviction: "none", one_slot: "true" };
    const slot = namespaceSlotOf(new StandbyStage(stage).createNamespace("jobs", config) as never);
    const queue = stage.shardWhere(({ slots }) => slots.lo <= slot && slot <= slots.hi);
    const { primary, backups } = rolesOfShard(stage, queue.id);
    const replication = aboutShard(queue.id);
    stage.drop({ from: primary, to: backups[0], replication }, "strip");
    stage.eventually("the backup's removal", () => stage.shard(queue.id).inSync.length === 1);
    stage.demand(stage.shard(queue.id).standby === undefined, "I44", "a queue has a standby");
    const on = new StandbyStage(stage, ({ id }) => id !== queue.id);
    on.stall();
    stage.demand(on.record.standby !== undefined, "I60", "another shard has no standby");
  },
};

const sealed: Directed = {
  name: "standby-seals-the-notes",
  rule: "§6.10 the keeper acknowledges nothing after the standby has fetched its notes",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    on.set("deleted");
    on.stall();
    // The primary is fenced while its lease is still valid, and does not learn of it.
    for (const kind of ["raft", "lease"] as const) stage.drop({ to: on.primary, kind });
    const fence = {
      kind: "failover",
      fence: on.record.primary,
      items: [],
      reason: "test",
    } as const;
    stage.admin(on.leader, "a fence", (admin, ...rest) => admin.change(fence, ...rest));
    // A keeper that has applied the promotion no longer responds at all.
    stage.hold({ to: on.keeper, kind: "raft" });
    stage.until("the promotion", () => on.record.primary?.node === on.backup.id);
    stage.assume(stage.serves(on.primary, on.shard), "the old primary has its lease");
    const deletion = on.beginDelete("deleted");
    on.awaitSuccessor();
    if (deletion.response?.kind === "reply") on.requireDropped("deleted");
  },
};

const primaryReturns: Directed = {
  name: "standby-yields-to-its-primary",
  rule: "§6.10 a primary that returns in time keeps its shard, and gets its backup back",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    on.stall();
    on.set("changed", "new");
    const proposals = on.holdPromotion();
    stage.reconnect([on.primary], stage.others(on.primary));
    on.awaitPrimary("ACTIVE");
    stage.demand(on.record.standby === undefined, "I22", "writes wait for sealed notes");
    proposals.release();
    stage.eventually("the backup's return", () => isInSync(stage, on.shard, on.backup), 2000);
    on.requireKept("changed", "strict", "new");
  },
};

const lateProposal: Directed = {
  name: "standby-proposal-is-late",
  rule: "§6.10 a proposal counts only for the standby whose notes were fetched",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    on.set("deleted");
    on.stall();
    const first = on.holdPromotion();
    first.stop();
    stage.drop({ from: on.backup, to: on.leader, kind: "call" });
    stage.reconnect([on.primary], stage.others(on.primary));
    stage.eventually("the backup's return", () => isInSync(stage, on.shard, on.backup));
    on.stall();
    on.delete("deleted");
    const { epoch } = on.record;
    stage.drop({ from: on.backup, to: on.keeper, kind: "call" });
    stage.kill(on.primary);
    on.awaitPrimary("FENCED");
    first.release();
    stage.runFor(200);
    stage.demand(on.record.epoch === epoch, "I59", "an earlier standby's proposal is applied");
  },
};

/** The standby falls so far behind that it needs a full resynchronization. */
function fallBehind(on: StandbyStage): void {
  on.set("same");
  on.stall();
  for (let round = 0; round < 5; round++) {
    on.churn(8);
    on.delete("any");
  }
}

const incomplete: Directed = {
  name: "standby-is-resynchronizing",
  rule: "§6.10 an incomplete standby is not promoted",
  knobs: standbyKnobs({ logRecordsMax: 20 }),
  script(stage) {
    const on = new StandbyStage(stage);
    fallBehind(on);
    const scan = stage.drop({ replication: aboutShard(on.shard, "chunk", "changes") }, "strip");
    stage.reconnect([on.primary], [on.backup]);
    stage.until("the scan", () => scan.seen > 0);
    stage.runFor(50);
    on.crash();
    scan.discard();
    stage.demand(on.record.beginning === "cold", "I59", "an incomplete replica is promoted");
  },
};

const frozen: Directed = {
  name: "standby-ignores-its-primary",
  rule: "§6.10 a standby that was asked to take over begins no resynchronization",
  knobs: standbyKnobs({ logRecordsMax: 20 }),
  script(stage) {
    const on = new StandbyStage(stage);
    fallBehind(on);
    const proposals = on.holdPromotion();
    const scan = stage.drop({ replication: aboutShard(on.shard, "chunk", "changes") }, "strip");
    stage.reconnect([on.primary], [on.backup]);
    stage.runFor(1500);
    proposals.release();
    on.awaitSuccessor();
    scan.discard();
    on.requireKept("same");
  },
};

const emptyPrimary: Directed = {
  name: "standby-precedes-cold-start",
  rule: "§6.10 a primary that returns empty does not empty its shard",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    on.set("same");
    on.stall();
    stage.kill(on.primary);
    on.primary.boot();
    const { epoch } = on.record;
    const isServed = (): boolean => stage.serves(stage.primary(on.shard), on.shard);
    stage.eventually("a new primary", () => on.record.epoch > epoch && isServed());
    on.requireKept("same");
  },
};

const restarted: Directed = {
  name: "standby-restarts-when-promoted",
  rule: "§6.10 a promoted standby that has lost its notes drops everything",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const write = setRequest(on.key("deleted"), "old", { identity: identityOf("script", 1) });
    on.run(write);
    on.stall();
    on.delete("deleted");
    const proposals = on.holdPromotion();
    const entries = stage.drop({ to: on.backup, kind: "raft" });
    proposals.release();
    stage.until("the promotion", () => on.record.primary?.node === on.backup.id);
    on.backup.terminate();
    stage.until("the stop", () => on.backup.running === undefined, 60_000);
    entries.discard();
    on.backup.boot();
    on.awaitSuccessor();
    stage.assume(on.record.beginning === "kept", "the checkpoint is used");
    on.requireDropped("deleted");
    on.requireRefused(write);
  },
};

export const standbyRoleScenarios: readonly Directed[] = [
  lateKeeper,
  deadKeeper,
  split,
  splitWaits,
  twoBackups,
  abortedHandOver,
  epochNeverBegins,
  journaled,
  sealed,
  primaryReturns,
  lateProposal,
  incomplete,
  frozen,
  emptyPrimary,
  restarted,
];
