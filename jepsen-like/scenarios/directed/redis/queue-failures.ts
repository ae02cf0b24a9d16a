// One scenario for each row of the failure table in docs/guides/job-queues.md. Each checks the
// three outcomes that its row documents.

import { type JournalMode, journalModes } from "../../../../src/model/settings.js";
import type { Directed } from "../directed.js";
import { isInSync, recordsOf, rolesOfShard } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import {
  AckedWrites,
  awaitHealthy,
  crashAll,
  createDurable,
  indexOf,
  knobsWith,
  type Outcome,
  read,
  reopened,
} from "../persistence/durable-parts.js";

/** `old` means all but the latest write. */
type Survivors = "all" | "old" | "none";

type Row = {
  readonly name: string;
  /** Calls `write` for the latest write. Returns the outcome of the recovery, if there is one. */
  readonly fail: (stage: Stage, write: () => void) => Outcome;
  readonly cells: Readonly<Record<JournalMode, Survivors>>;
};

const everything = { off: "all", written: "all", synced: "all" } as const;

const rows: readonly Row[] = [
  {
    name: "node-crash",
    cells: everything,
    fail(stage, write) {
      write();
      stage.kill(stage.primary(0));
      return undefined;
    },
  },
  {
    name: "graceful-stop",
    cells: everything,
    fail(stage, write) {
      write();
      for (const node of stage.others()) node.close();
      stage.until("their exit", () => stage.others().every(({ running }) => running === undefined));
      for (const node of stage.others()) node.cutPower("lost");
      stage.cluster.bootAll();
      return undefined;
    },
  },
  {
    name: "all-killed",
    cells: { ...everything, off: "none" },
    fail(stage, write) {
      write();
      return crashAll(stage);
    },
  },
  {
    name: "power-cut",
    cells: { off: "none", written: "old", synced: "all" },
    fail(stage, write) {
      write();
      return crashAll(stage, { power: "lost" });
    },
  },
  {
    name: "lagging-backup",
    cells: { off: "old", written: "old", synced: "old" },
    fail(stage, write) {
      const { primary, backups } = rolesOfShard(stage, 0);
      const rule = stage.drop({ from: primary, replication: recordsOf(0) });
      write();
      stage.assume(!isInSync(stage, 0, backups[0]), "the backup has left the in-sync set");
      const index = indexOf(stage);
      stage.kill(primary);
      rule.discard();
      return reopened(stage, index);
    },
  },
  {
    name: "full-disk",
    cells: everything,
    fail(stage, write) {
      const { journal } = stage.primary(0).disk;
      journal.fault = "full";
      write();
      journal.fault = undefined;
      return undefined;
    },
  },
  {
    name: "journals-lost",
    cells: { off: "none", written: "none", synced: "none" },
    fail(stage, write) {
      write();
      for (const { disk } of stage.others()) disk.journal.wipe();
      return crashAll(stage);
    },
  },
];

function scriptOf({ name, fail, cells }: Row): Directed {
  return {
    name: `queue-survives-${name}`,
    rule: "§21 jobs survive as the job queue guide says, and every loss is recorded",
    knobs: knobsWith(2),
    script(stage) {
      createDurable(stage);
      for (const journal of journalModes) {
        stage.cluster.bootAll();
        awaitHealthy(stage);
        stage.changeSettings({ journal, recoveryTimeoutMs: 2000 });
        const written = new AckedWrites(stage);
        const [old, latest] = [`old ${journal}`, `latest ${journal}`];
        written.put(old);
        stage.runFor(1500);
        const outcome = fail(stage, () => written.put(latest));
        const has = (key: string): boolean => read(stage, key) === written.values.get(key);
        const survivors = has(old) ? (has(latest) ? "all" : "old") : "none";
        const isRecorded = outcome === "lossy" || outcome === "lost";
        const isRight = survivors === cells[journal] && isRecorded === (survivors !== "all");
        stage.demand(isRight, "I44", `journal=${journal}: ${survivors} survived, as ${outcome}`);
      }
    },
  };
}

export const queueFailureScenarios: readonly Directed[] = rows.map(scriptOf);
