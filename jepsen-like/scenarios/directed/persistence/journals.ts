// Scenarios for the write-ahead log (PROTOCOL §21). Every node that is eligible to restore a shard
// must have all acknowledged writes on disk, whatever happened to its replica or disk before.

import { utf8 } from "../../../../src/base/bytes.js";
import { acceptDamage } from "../../faults/journal-faults.js";
import type { Directed } from "../directed.js";
import {
  awaitOldLeases,
  depose,
  isInSync,
  recordsOf,
  rejoin,
  restart,
  rolesOfShard,
  setRequest,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import {
  AckedWrites,
  awaitHealthy,
  beginPut,
  crashAll,
  createDurable,
  isStored,
  jobs,
  knobsWith,
  prepare,
  read,
  requireOutcome,
  retry,
} from "./durable-parts.js";

const synced: Directed = {
  name: "journal-synced-on-every-member",
  rule: "§21 with journal=synced, an acknowledged write survives a power cut on every member",
  knobs: knobsWith(2),
  script(stage) {
    const written = prepare(stage, { journal: "synced" });
    for (const role of ["primary", "backup"]) {
      awaitHealthy(stage);
      const { primary, backups } = rolesOfShard(stage, 0);
      const survivor = role === "primary" ? primary : backups[0];
      survivor.disk.journal.hangsUntil = stage.now + 400;
      const asking = beginPut(stage, primary, role, "late");
      stage.runFor(30);
      // After a gap, the backup reports its position.
      const gap = stage.drop({ from: primary, replication: recordsOf(0) });
      beginPut(stage, primary, "dropped", "");
      stage.runFor(10);
      gap.discard();
      beginPut(stage, primary, "after the gap", "");
      stage.runFor(150);
      if (isStored(asking)) written.values.set(role, "late");
      requireOutcome(stage, crashAll(stage, { power: "lost", survivor }), "exact");
      written.check();
    }
  },
};

const refilled: Directed = {
  name: "journal-of-a-refilled-replica",
  rule: "§21 a replica joins the recovery set with a base, and starts over after a rewind",
  knobs: knobsWith(3),
  script(stage) {
    const written = prepare(stage);
    const [survivor] = rolesOfShard(stage, 0).backups;
    stage.kill(survivor);
    written.put("missed");
    restart(stage, 0, survivor);
    requireOutcome(stage, crashAll(stage, { survivor }), "exact");
    written.check();

    awaitHealthy(stage);
    awaitOldLeases(stage);
    const cast = rolesOfShard(stage, 0);
    const next = depose(stage, cast, () => beginPut(stage, cast.primary, "diverged", "lost"));
    // The request is not retried after its deadline.
    stage.runFor(3000);
    rejoin(stage, cast, next);
    stage.eventually("its return", () => isInSync(stage, 0, cast.primary));
    written.values.set("diverged", read(stage, "diverged"));
    requireOutcome(stage, crashAll(stage, { survivor: cast.primary }), "exact");
    written.check();
  },
};

const restarted: Directed = {
  name: "journal-during-a-new-base",
  rule: "§21 the old segments count until a new base is complete",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage);
    const node = stage.primary(0);
    node.close();
    stage.until("its exit", () => node.running === undefined);
    node.boot();
    stage.eventually("a new segment beside the old one", () => node.disk.journal.fileCount > 1);
    stage.runFor(50);
    requireOutcome(stage, crashAll(stage), "exact");
    written.check();
  },
};

function makeDurable(stage: Stage): void {
  stage.admin(stage.leader(), "durable=true", (admin, options, done) => {
    const change = { name: jobs, config: { durable: "true" }, expectVersion: 0 };
    admin.setNamespace(change, options, done);
  });
}

const enabled: Directed = {
  name: "journal-of-existing-items",
  rule: "§21 a namespace that becomes durable acknowledges writes once its items are journaled",
  knobs: knobsWith(2),
  script(stage) {
    createDurable(stage, jobs, { durable: "false" });
    const written = new AckedWrites(stage).fill(24);
    const size = stage.others().reduce((sum, { disk }) => sum + disk.journal.bytes, 0);
    stage.demand(size === 0, "I44", "a namespace that is not durable wrote a journal");
    makeDurable(stage);
    stage.runFor(30);
    written.put("first");
    requireOutcome(stage, crashAll(stage), "exact");
    written.check();
  },
};

const beside: Directed = {
  name: "journal-beside-a-new-namespace",
  rule: "§21 a namespace that is not journaled yet costs the others nothing",
  knobs: knobsWith(2),
  script(stage) {
    createDurable(stage, jobs, { durable: "false" });
    createDurable(stage, "sessions", { on_loss: "empty" });
    new AckedWrites(stage).fill(24);
    const written = new AckedWrites(stage, "sessions").fill(4);
    stage.runFor(1500);
    makeDurable(stage);
    requireOutcome(stage, crashAll(stage), "lossy");
    written.check();
  },
};

const flushed: Directed = {
  name: "journal-shrinks-with-its-data",
  rule: "§21 a large base is replaced once its items are gone, even without further writes",
  knobs: knobsWith(1),
  script(stage) {
    createDurable(stage, jobs, { durable: "false" });
    for (let at = 0; at < 12; at++) {
      const more = { namespace: jobs, ttl: 15_000 };
      retry(stage, setRequest(`key-${at}`, "x".repeat(4000), more));
    }
    makeDurable(stage);
    const { journal } = stage.primary(0).disk;
    stage.until("a base", () => journal.bytes > 48_000);
    stage.eventually("a small journal", () => journal.bytes < 16_000, 40_000);
  },
};

const compacted: Directed = {
  name: "journal-compaction",
  rule: "§21 the journal stays bounded, and a crash during a compaction loses nothing",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage, { journal: "synced" });
    const { journal } = stage.primary(0).disk;
    for (let round = 0; round < 3; round++) {
      stage.eventually("a single segment", () => journal.fileCount === 1);
      for (let at = 0; journal.fileCount === 1; at++) {
        stage.demand(journal.bytes < 64 * 1024, "I22", `the journal has ${journal.bytes} bytes`);
        written.put(`key-${at % 24}`);
      }
      for (let at = 0; at < 4 * round; at++) written.put(`key-${at}`);
      requireOutcome(stage, crashAll(stage, { power: "random" }), "exact");
      written.check();
      stage.assume(stage.primary(0).disk.journal === journal, "the only journal is the source");
    }
  },
};

const outpaced: Directed = {
  name: "journal-under-fast-writes",
  rule: "§21 the journal stays bounded when writes are faster than a base or its sync",
  knobs: knobsWith(1),
  script(stage) {
    prepare(stage).fill(100);
    const node = stage.primary(0);
    const { journal } = node.disk;
    const live = node.running?.driver.shard(stage.shard(0).id)?.store.usage().bytes ?? 0;
    // Each of two segments has the simulator's slack, and the writes in flight.
    const bound = 4 * live + 2 * 24 * 1024;
    for (const hangMs of [0, 800]) {
      journal.hangsUntil = stage.now + hangMs;
      for (let round = 0; round < 80; round++) {
        const puts = Array.from({ length: 12 }, (_, at) => beginPut(stage, node, `key-${at}`, ""));
        stage.eventually("their replies", () => puts.every(isStored));
        stage.runFor(10);
        stage.demand(journal.bytes < bound, "I22", `${journal.bytes} bytes for ${live} live ones`);
      }
    }
  },
};

const powerCut: Directed = {
  name: "journal-written-after-a-power-cut",
  rule: "§21 with journal=written, a power cut loses only the last second, and is recorded",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage);
    const { journal } = stage.primary(0).disk;
    const churn = new AckedWrites(stage);
    for (let round = 0; round < 4; round++) {
      stage.eventually("a single segment", () => journal.fileCount === 1);
      // The end of the old segment is not synced, and a part of the new one may be on disk.
      while (journal.fileCount === 1) churn.put("churn");
      stage.runFor(30);
      requireOutcome(stage, crashAll(stage, { power: "random" }), "lossy");
      written.check();
    }
  },
};

const weakened: Directed = {
  name: "journal-mode-change",
  rule: "§21 after a change of mode, no earlier segment is mistaken for the whole journal",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage, { journal: "synced" });
    const node = stage.primary(0);
    node.disk.journal.hangsUntil = stage.now + 2000;
    stage.changeSettings({ journal: "written" });
    stage.runFor(100);
    const asking = beginPut(stage, node, "unsynced", "late");
    stage.runFor(100);
    const isAcknowledged = isStored(asking);
    const outcome = crashAll(stage, { power: "lost" });
    if (isAcknowledged && outcome === "exact") written.values.set("unsynced", "late");
    written.check();
  },
};

const resharded: Directed = {
  name: "journal-across-splits-and-merges",
  rule: "§21 a crash right after a split or merge loses nothing, and revives nothing",
  knobs: knobsWith(2),
  script(stage) {
    // With fewer items, the new bases are complete before the crash, and no parent is replayed.
    const written = prepare(stage).fill(200);
    for (const shards of [2, 1]) {
      awaitHealthy(stage);
      if (shards === 2) stage.split(0);
      else stage.merge(0, 1);
      stage.eventually("the new shards", () => stage.cluster.shardCount === shards);
      written.put(stage.keyIn(shards - 1, "later"));
      const key = `key-${shards}`;
      retry(stage, { kind: "delete", namespace: jobs, key: utf8(key) });
      written.values.set(key, undefined);
      const { fileCount } = stage.primary(0).disk.journal;
      stage.assume(fileCount > shards, "the parent segments are still needed");
      requireOutcome(stage, crashAll(stage), "exact");
      written.check();
      let items = 0;
      for (const { id } of stage.cluster.control.newest.shards) {
        const store = stage.running(stage.primary(id)).driver.shard(id)?.store;
        items += store?.stats().find(({ name }) => name === jobs)?.items ?? 0;
      }
      const expected = [...written.values.values()].filter(Boolean).length;
      stage.demand(items === expected, "I46", `the shards have ${items} items, not ${expected}`);
    }
  },
};

const switchedOff: Directed = {
  name: "journal-off-during-resharding",
  rule: "§21 writes are acknowledged after a split or merge during a journal's last sync",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage);
    for (const shards of [2, 1]) {
      awaitHealthy(stage);
      for (const { disk } of stage.others()) disk.journal.hangsUntil = stage.now + 300;
      if (shards === 2) stage.split(0);
      else stage.merge(0, 1);
      // After an earlier change, the release would wait for the sync.
      stage.until("the release", () => {
        const { driver } = stage.running(stage.primary(0));
        return driver.shard(stage.shard(0).id)?.replica.releasing() === true;
      });
      stage.changeSettings({ journal: "off" });
      stage.eventually("the new shards", () => stage.cluster.shardCount === shards);
      written.fill(8).check();
      stage.changeSettings({ journal: "written" });
      stage.runFor(1500);
    }
  },
};

function switchedOffWhileAbsent(crash: "kill" | "power-cut"): Directed {
  return {
    name: `journal-off-while-absent-${crash}`,
    rule: "§21 the log of a replica that missed the change to journal=off is never exact",
    knobs: knobsWith(3),
    script(stage) {
      const written = prepare(stage, { journal: "synced" });
      const [survivor] = rolesOfShard(stage, 0).backups;
      stage.kill(survivor);
      stage.changeSettings({ journal: "off" });
      new AckedWrites(stage).put("unlogged");
      stage.eventually("its removal", () => !isInSync(stage, 0, survivor));
      survivor.boot();
      survivor.disk.journal.hangsUntil = stage.now + 600;
      // Soon afterwards, it would delete its old log.
      stage.until("its return", () => isInSync(stage, 0, survivor));
      const power = crash === "kill" ? {} : ({ power: "lost" } as const);
      requireOutcome(stage, crashAll(stage, { survivor, ...power }), "lossy");
      written.check();
    },
  };
}

const damaged: Directed = {
  name: "journal-damaged",
  rule: "§21 a damaged journal is restored up to the damage, and a loss is recorded",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage);
    const { journal } = stage.primary(0).disk;
    new AckedWrites(stage).put("damaged");
    written.values.set("damaged", undefined);
    journal.flipBit(100);
    acceptDamage(stage.cluster);
    requireOutcome(stage, crashAll(stage), "lossy");
    written.check();
    awaitHealthy(stage);
    const [other] = stage.others(stage.primary(0));
    requireOutcome(stage, crashAll(stage, other && { survivor: other }), "lost");
    new AckedWrites(stage).fill(1).check();
  },
};

const unreadable: Directed = {
  name: "journal-unreadable",
  rule: "§21 a shard stays closed while its only journal cannot be read",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage, { recoveryTimeoutMs: 1000 });
    const { journal } = stage.primary(0).disk;
    journal.fault = "unreadable";
    stage.cluster.scheduler.after(4000, () => {
      journal.fault = undefined;
    });
    requireOutcome(stage, crashAll(stage), "exact");
    written.check();
  },
};

const fullPrimary: Directed = {
  name: "journal-full-on-a-primary",
  rule: "§21 a primary whose disk fails hands its shard over, and leaves the recovery set",
  // Without a spare node, the replica stays and must get a new journal.
  knobs: knobsWith(3),
  script(stage) {
    const written = prepare(stage);
    const primary = stage.primary(0);
    primary.disk.journal.fault = "full";
    written.put("during");
    const isMember = stage.shard(0).recoverySet?.some(({ node }) => node === primary.id);
    stage.demand(isMember === false, "I44", `${primary.id} is still in the recovery set`);
    primary.disk.journal.fault = undefined;
    awaitHealthy(stage);
    requireOutcome(stage, crashAll(stage, { survivor: primary }), "exact");
    written.check();
  },
};

const fullLast: Directed = {
  name: "journal-full-on-the-last-replica",
  rule: "§21 the last replica refuses durable requests while its disk fails, and serves caches",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage);
    const node = stage.primary(0);
    for (const fault of ["full", "failing"] as const) {
      if (fault === "failing") stage.changeSettings({ journal: "synced" });
      stage.runFor(1000);
      node.disk.journal.fault = fault;
      for (const key of ["first", "second"]) {
        const asking = beginPut(stage, node, key, "unwritten");
        stage.until("a response", () => asking.response !== undefined);
        stage.demand(!isStored(asking), "I44", `a ${fault} disk took the ${key} write`);
      }
      stage.set("cache");
      node.disk.journal.fault = undefined;
      written.put(fault);
    }
    requireOutcome(stage, crashAll(stage), "exact");
    written.check();
  },
};

export const journalScenarios: readonly Directed[] = [
  synced,
  refilled,
  restarted,
  enabled,
  beside,
  flushed,
  compacted,
  outpaced,
  powerCut,
  weakened,
  resharded,
  switchedOff,
  switchedOffWhileAbsent("kill"),
  switchedOffWhileAbsent("power-cut"),
  damaged,
  unreadable,
  fullPrimary,
  fullLast,
];
