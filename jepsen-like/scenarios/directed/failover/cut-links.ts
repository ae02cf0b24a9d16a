// Scenarios for a primary that cannot reach its last backup, while both keep their leases
// (PROTOCOL §6.8).

import { settingsForLease } from "../../../../src/model/settings.js";
import { replicasOf } from "../../../../src/model/shard-map.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { awaitSuccessor, isInSync, rolesOffLeader } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

const knobs = { shards: 6, settings: { ...settingsForLease(1000), copies: 2 } };

function holdersOf(stage: Stage, shard: number): string[] {
  return replicasOf(stage.shard(shard)).map(({ node }) => node);
}

/** Waits until the backup is replaced, and checks that it stays listed until then. */
function awaitReplacement(stage: Stage, shard: number, backup: SimNode, withinMs: number): void {
  const isReplaced = (): boolean => {
    const inSync = stage.shard(shard).inSync.filter(({ node }) => node !== backup.id);
    const isListed = holdersOf(stage, shard).includes(backup.id);
    stage.demand(inSync.length === 2 || isListed, "I22", "the silent backup was dropped early");
    return inSync.length === 2;
  };
  stage.eventually("a reachable backup", isReplaced, withinMs);
}

function demandNoEntries(stage: Stage, forMs: number): void {
  const { shards } = stage.cluster.control.newest;
  stage.runFor(forMs);
  stage.demand(stage.cluster.control.newest.shards === shards, "I22", "the replicas keep changing");
}

const cutThenCrash: Directed = {
  name: "cut-link-then-crash",
  rule: "§6.8 a last backup that its primary cannot reach is rebuilt on another node",
  knobs,
  script(stage) {
    const { shard, primary, backups } = rolesOffLeader(stage);
    stage.cut([primary], backups);
    const key = stage.keyIn(shard);
    const value = stage.set(key, { at: [primary] });
    awaitReplacement(stage, shard, backups[0], 4000);
    stage.runFor(5000);
    demandNoEntries(stage, 10_000);
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    stage.demand(stage.get(key) === value, "I10", `strict/${key} lost ${value}`);
  },
};

const zonesCutApart: Directed = {
  name: "two-zones-cut-apart",
  rule: "§6.8 an unreachable backup is preferably replaced in a third zone",
  knobs: { ...knobs, nodes: 7, shards: 14, zones: ["c", "a", "b", "a", "b", "a", "b"] },
  script(stage) {
    const zone = (numbers: number[]): SimNode[] => numbers.map((number) => stage.node(number));
    stage.cut(zone([2, 4, 6]), zone([3, 5, 7]));
    const isRepaired = (): boolean => {
      const { shards } = stage.cluster.control.newest;
      const isFirstTry = shards.every((shard) => replicasOf(shard).length <= 3);
      stage.demand(isFirstTry, "I22", "a replacement was placed behind the same cut");
      return shards.every(({ inSync }) => inSync.length === 2);
    };
    stage.until("a shard without a backup", () => !isRepaired());
    stage.runFor(1000);
    stage.eventually("a backup for every shard", isRepaired, 10_000);
  },
};

const noReplacement: Directed = {
  name: "primary-reaches-no-replacement",
  rule: "§6.8 a primary that reaches no replacement gets only a few",
  // The leader, which the primary must reach, shares its zone and is therefore the last choice.
  knobs: { ...knobs, nodes: 8, shards: 8, zones: ["a", "a"] },
  script(stage) {
    const primary = stage.node(2);
    const { id: shard } = stage.shardWhere((one) => one.primary?.node === primary.id);
    stage.cut([primary], stage.others(primary, stage.leader()));
    stage.until("a replacement", () => holdersOf(stage, shard).length > 2);
    for (let ms = 0; ms < 15_000; ms += 100) {
      stage.runFor(100);
      const count = holdersOf(stage, shard).length;
      stage.demand(count <= 5, "I22", `the shard has ${count} replicas`);
    }
  },
};

const stalledBackup: Directed = {
  name: "reachable-backup-is-not-replaced",
  rule: "§6.8 a backup that only fails to catch up is not rebuilt elsewhere",
  knobs,
  script(stage) {
    const { shard, primary, backups } = rolesOffLeader(stage);
    const [backup] = backups;
    stage.drop({ from: primary, to: backup, kind: "replication" });
    stage.until("its removal from the in-sync set", () => !isInSync(stage, shard, backup));
    stage.runFor(5000);
    stage.demand(
      holdersOf(stage, shard).includes(backup.id),
      "I22",
      "a reachable backup was replaced",
    );
  },
};

export const cutLinkScenarios: readonly Directed[] = [
  cutThenCrash,
  zonesCutApart,
  noReplacement,
  stalledBackup,
];
