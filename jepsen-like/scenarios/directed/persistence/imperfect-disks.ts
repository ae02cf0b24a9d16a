// Scenarios for disks that corrupt, truncate, hang or fill (PROTOCOL §21).

import { byteText, utf8 } from "../../../../src/base/bytes.js";
import { recoveringNamespaces } from "../../../../src/core/control/state/recovery-source.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { acceptDamage } from "../../faults/journal-faults.js";
import type { Directed } from "../directed.js";
import { rolesOfShard } from "../fixture/parts.js";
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
  reopened,
  requireOutcome,
  retry,
} from "./durable-parts.js";

function killAll(stage: Stage): number {
  for (const node of stage.others()) stage.kill(node);
  return indexOf(stage);
}

function requireSetAside(stage: Stage, { id, disk }: SimNode, files: readonly Uint8Array[]): void {
  awaitHealthy(stage);
  stage.runFor(2000);
  const kept = Array.from(disk.journal.setAside.values(), byteText);
  const hasAll = files.every((file) => kept.includes(byteText(file)));
  stage.demand(hasAll, "I53", `${id} has not kept its journal unchanged`);
}

const truncated: Directed = {
  name: "disk-truncates-the-only-journal",
  rule: "§21 a damaged journal keeps its shard closed until an operator accepts it, and is kept",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage, { journal: "synced", recoveryTimeoutMs: 1000 });
    const node = stage.primary(0);
    new AckedWrites(stage).put("cut off");
    const index = killAll(stage);
    node.disk.journal.truncate(0.99);
    const files = node.disk.journal.contents();
    stage.cluster.bootAll();
    stage.runFor(8000);
    const damage = recoveringNamespaces(stage.cluster.control.newest)[0]?.damage.join() ?? "";
    stage.demand(/journal is truncated at byte \d/.test(damage), "I44", "it is not reported");
    acceptDamage(stage.cluster);
    requireOutcome(stage, reopened(stage, index), "lossy");
    written.check();
    requireSetAside(stage, node, files);
  },
};

const outdated: Directed = {
  name: "disk-returns-an-older-journal",
  rule: "§21 an exact offer is compared with those of members that return soon",
  knobs: knobsWith(2),
  script(stage) {
    const written = prepare(stage);
    const { primary, backups } = rolesOfShard(stage, 0);
    const putBack = backups[0].disk.journal.backUp();
    written.put("later");
    const index = killAll(stage);
    putBack();
    for (const node of stage.others(primary)) node.boot();
    stage.eventually("a closed shard", () => stage.shard(0).recovery !== undefined);
    stage.runFor(3000);
    primary.boot();
    requireOutcome(stage, reopened(stage, index), "exact");
    written.check();
    awaitHealthy(stage);
    const isTidy = stage.others().every(({ disk }) => disk.journal.setAside.size === 0);
    stage.demand(isTidy, "I22", "a confirmed recovery has set a journal aside");
  },
};

const late: Directed = {
  name: "disk-returns-after-the-recovery",
  rule: "§21 a journal that is ahead of an unconfirmed recovery is set aside, even after a merge",
  knobs: knobsWith(2),
  script(stage) {
    prepare(stage, { recoveryTimeoutMs: 1000 });
    const { primary, backups } = rolesOfShard(stage, 0);
    const putBack = backups[0].disk.journal.backUp();
    new AckedWrites(stage).put("later");
    const index = killAll(stage);
    putBack();
    const files = primary.disk.journal.contents();
    for (const node of stage.others(primary)) node.boot();
    reopened(stage, index);
    stage.eventually("two replicas", () => stage.shard(0).inSync.length === 2);
    stage.split(0);
    stage.eventually("two shards", () => stage.cluster.shardCount === 2);
    stage.runFor(2000);
    stage.merge(0, 1);
    stage.eventually("one shard", () => stage.cluster.shardCount === 1);
    primary.boot();
    requireSetAside(stage, primary, files);
  },
};

/** The seed chooses the kinds and the offsets. */
function damagedAnywhere(replicas: number): Directed {
  return {
    name: `disk-damages-anything-with-${replicas}-copies`,
    rule: "§21 damage anywhere yields all data, or a recorded loss and the damaged file",
    knobs: knobsWith(replicas),
    script(stage) {
      const { cluster } = stage;
      const { random } = cluster;
      const written = prepare(stage, { journal: "synced" });
      acceptDamage(cluster);
      for (let round = 0; round < 4; round++) {
        written.fill(24);
        const node = stage.primary(0);
        const { journal } = node.disk;
        stage.eventually("a single segment", () => journal.fileCount === 1);
        if (random.chance(0.5)) {
          for (const one of stage.others()) one.close();
          stage.until("their exit", () => stage.others().every(({ running }) => !running));
          for (const { disk } of stage.others()) disk.damageCheckpoint();
        } else killAll(stage);
        const index = indexOf(stage);
        if (random.chance(0.5)) journal.flipBit();
        else journal.truncate(random.float());
        const files = journal.contents();
        cluster.bootAll();
        awaitHealthy(stage);
        const isLossy = cluster.control.newest.losses.some(({ toEpoch, durable }) => {
          return toEpoch > index && (durable === "lossy" || durable === "lost");
        });
        if (isLossy) requireSetAside(stage, node, files);
        else written.check();
      }
    },
  };
}

const powerCut: Directed = {
  name: "disk-loses-power-under-on-loss-empty",
  rule: "§21 a namespace with on_loss=empty survives a power cut under journal=written",
  knobs: knobsWith(1),
  script(stage) {
    createDurable(stage, jobs, { on_loss: "empty" });
    const written = new AckedWrites(stage).fill(4);
    requireOutcome(stage, crashAll(stage, { power: "lost" }), "exact");
    written.check();
  },
};

const hung: Directed = {
  name: "disk-hangs-on-a-primary",
  rule: "§21 the shards of a node whose disk hangs fail over",
  knobs: knobsWith(2),
  script(stage) {
    const written = prepare(stage, { journal: "synced" });
    const node = stage.primary(0);
    node.disk.hang(10_000);
    node.disk.journal.hangsUntil = stage.now + 10_000;
    beginPut(stage, node, "stuck", "");
    stage.eventually("a failover", () => stage.shard(0).primary?.node !== node.id, 8000);
    awaitHealthy(stage);
    written.check();
  },
};

const hungLast: Directed = {
  name: "disk-hangs-on-the-last-replica",
  rule: "§21 the last replica keeps its lease while its disk hangs, and reports the disk",
  knobs: knobsWith(1),
  script(stage) {
    prepare(stage, { journal: "synced" });
    const node = stage.primary(0);
    node.disk.journal.hangsUntil = stage.now + 5000;
    beginPut(stage, node, "stuck", "");
    stage.runFor(4500);
    stage.demand(stage.serves(node, 0), "I22", "the last replica has stopped serving");
    const { driver, process } = stage.running(node);
    const problem = process.observe(() => driver.disk.problem);
    stage.demand(problem !== undefined, "I22", "the disk counts as healthy");
  },
};

const full: Directed = {
  name: "disk-fills-up",
  rule: "§21 a nearly full disk stops growth, but neither deletions nor a recovery",
  knobs: knobsWith(1),
  script(stage) {
    const written = prepare(stage);
    const node = stage.primary(0);
    const { journal } = node.disk;
    journal.capacity = journal.bytes + 4000;
    written.put("noticed");
    for (const key of ["key-0", "key-1"]) {
      stage.runFor(1500);
      const asking = beginPut(stage, node, "growth", "");
      stage.until("a response", () => asking.response !== undefined);
      stage.demand(!isStored(asking), "I22", "a nearly full disk took more data");
      retry(stage, { kind: "delete", namespace: jobs, key: utf8(key) });
      written.values.set(key, undefined);
      requireOutcome(stage, crashAll(stage), "exact");
      written.check();
    }
    journal.capacity = Number.POSITIVE_INFINITY;
    written.put("resumed");
  },
};

const fullEverywhere: Directed = {
  name: "disk-fills-up-on-all-nodes",
  rule: "§21 shards leave a nearly full disk, and accept deletes even if all disks are full",
  knobs: knobsWith(2),
  script(stage) {
    const written = prepare(stage);
    stage.primary(0).disk.journal.capacity = 1024 ** 2;
    written.fill(8);
    for (const { disk } of stage.others()) disk.journal.capacity = 1024 ** 2;
    for (const key of ["key-0", "key-1", "key-2"]) {
      retry(stage, { kind: "delete", namespace: jobs, key: utf8(key) });
      written.values.set(key, undefined);
      stage.runFor(2000);
    }
    for (const { disk } of stage.others()) disk.journal.capacity = Number.POSITIVE_INFINITY;
    written.put("resumed");
    awaitHealthy(stage);
    requireOutcome(stage, crashAll(stage), "exact");
    written.check();
  },
};

const enabled: Directed = {
  name: "disk-has-the-items-when-durable-is-in-effect",
  rule: "§21 durable=true is in effect once the existing items are on disk",
  knobs: knobsWith(1),
  script(stage) {
    createDurable(stage, jobs, { durable: "false" });
    const written = new AckedWrites(stage).fill(60);
    stage.admin(stage.leader(), "durable=true", (admin, options, done) => {
      admin.setNamespace(
        { name: jobs, config: { durable: "true" }, expectVersion: 0 },
        options,
        done,
      );
    });
    stage.eventually("its effect", () => {
      const record = stage.cluster.control.newest.namespaces.get(jobs);
      return record?.effectiveVersion === record?.version;
    });
    requireOutcome(stage, crashAll(stage), "exact");
    written.check();
  },
};

export const diskScenarios: readonly Directed[] = [
  truncated,
  outdated,
  late,
  damagedAnywhere(1),
  damagedAnywhere(2),
  powerCut,
  hung,
  hungLast,
  full,
  fullEverywhere,
  enabled,
];
