// Scenarios for asynchronous writes that arrive faster than a backup receives them (PROTOCOL §5).

import { settingsForLease } from "../../../src/model/settings.js";
import type { Directed } from "./directed.js";
import type { Stage } from "./stage.js";

const knobs = { shards: 1, settings: { ...settingsForLease(1000), copies: 2 } };
const namespace = "default";
const valueBytes = 4000;
const stepMs = 50;

/** Narrows the primary's replication to one value per step. The result writes two per step. */
function flood(stage: Stage): (steps: number) => ReturnType<Stage["begin"]>[] {
  const primary = stage.primary(0);
  const link = stage.hold({ from: primary, kind: "replication" });
  let credit = 0;
  const write = (): ReturnType<Stage["begin"]> => {
    const key = stage.value();
    const action = { f: "set", value: key.padEnd(valueBytes, ".") } as const;
    return stage.begin({ namespace, key, action, at: [primary] });
  };
  return (steps) =>
    Array.from({ length: steps }).flatMap(() => {
      const writes = [write(), write()];
      stage.runFor(stepMs);
      for (credit += valueBytes; credit > 0 && link.held.length > 0; link.flush(1)) {
        credit -= link.held[0]?.message.payload.length ?? 0;
      }
      return writes;
    });
}

const slowBackup: Directed = {
  name: "writers-outrun-a-backup",
  rule: "§5 a slow backup slows asynchronous writers down, and a stalled one does not",
  knobs,
  script(stage) {
    const run = flood(stage);
    run(70);
    const urgent = stage.begin({ key: "urgent", action: { f: "set", value: stage.value() } });
    const held = run(20).slice(-2);
    stage.demand(urgent.operation.ending === "ok", "I22", "an in-sync write waits for a second");
    stage.demand(stage.shard(0).inSync.length === 2, "I22", "the slow backup is out of sync");
    const areDone = (): boolean => held.every(({ operation }) => operation.ending === "ok");
    stage.eventually("the held writes, once the backup stalls", areDone, 1500);
  },
};

const throttledHandOver: Directed = {
  name: "throttled-primary-hands-over",
  rule: "§5 writes that wait for a slow backup go to the next primary",
  knobs,
  script(stage) {
    const run = flood(stage);
    const held = run(40);
    const isBackup = ({ id }: { readonly id: string }): boolean =>
      stage.shard(0).backups.some(({ node }) => node === id);
    stage.handOver(0, stage.others().find(isBackup) ?? stage.leader());
    run(30);
    stage.eventually("all writes", () => held.every(({ operation }) => operation.ending === "ok"));
  },
};

export const slowBackupScenarios: readonly Directed[] = [slowBackup, throttledHandOver];
