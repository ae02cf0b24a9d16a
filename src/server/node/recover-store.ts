// `holdfast --recover-from DIR|FILE`: creates a data directory for a new cluster with the policies
// and epochs of a lost one. It reads a lost voter's data directory or a backup, and changes
// neither.

import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { namespacesAwaitingImport } from "../../core/control/state/awaited-imports.js";
import { decodeBackup } from "../../driver/raft/cluster-backup.js";
import { recoverCluster, replayStoredLog } from "../../driver/raft/recover-cluster.js";
import { CacheError } from "../../model/cache-error.js";
import type { NodeId } from "../../model/ids.js";
import { JournalDirectory } from "../../platform/journal-directory.js";
import { openUnfinishedStore, requireUnlocked } from "../../platform/level-log-store.js";
import { randomIdentity } from "../../platform/random-identity.js";
import { readLogStore } from "../../platform/read-log-store.js";
import { isUnfinished, markFinished, markUnfinished } from "../../platform/unfinished-recovery.js";
import { UsageError } from "../config/flags.js";
import { adoptJournal } from "./adopt-journal.js";

/** What a recovery writes, and so all that its repetition may delete. */
const writtenNames = ["raft", "store-id", "durable-mark", "journal"];

/** The result, printed as one line of JSON. */
export type RecoveredStore = {
  readonly clusterId: string;
  /** The first log index of the new cluster. */
  readonly index: number;
  readonly shards: number;
  readonly namespaces: readonly string[];
  /** Nodes of the lost cluster. Each must rejoin with an empty data directory. */
  readonly nodes: readonly string[];
  /** The journal files that were copied, from which durable namespaces recover. */
  readonly journalFiles: number;
  /** The namespaces that reject requests until their items are imported. */
  readonly closed: readonly string[];
};

/**
 * @param from the data directory of the most advanced voter, whose process must have ended, or a
 * backup
 * @param to the data directory of the new cluster's first voter; must be empty, missing, or left by
 * an unfinished recovery
 * @throws {UsageError} when there is nothing to recover, `to` is not empty, or `journal` is needed
 */
export async function recoverStore(
  from: string,
  to: string,
  id: NodeId,
  { journal }: { readonly journal?: "use" | "skip" | undefined } = {},
): Promise<RecoveredStore> {
  if (!existsSync(from)) throw new UsageError(`there is no data directory or backup at ${from}`);
  if (namesIn(to).length > 0 && !isUnfinished(to)) {
    throw new UsageError(`${to} is not empty: name a new data directory`);
  }
  const source = statSync(from);
  const isBackup = source.isFile() || source.isFIFO();
  const lost = isBackup
    ? { stored: decodeBackup(new Uint8Array(readFileSync(from))), storeId: undefined }
    : await readLogStore(from, existsSync(to) ? to : dirname(to));
  // An unusable source must leave no mark.
  const { clusterId, nodes } = replayStoredLog(lost.stored).state;
  if (clusterId === undefined) {
    throw new CacheError("CORRUPT", `${from} contains no bootstrapped cluster`);
  }
  const hasJournal = !isBackup && new JournalDirectory(from).list().length > 0;
  if (hasJournal && nodes.size > 1 && journal === undefined) {
    throw new UsageError(
      `the journal in ${from} may be outdated, and an import would not correct it. If other data ` +
        "directories survive, pass --skip-journal, and import one `cachectl export rdb` that has " +
        "a --from-data for each. Otherwise pass --use-journal",
    );
  }
  // Another recovery may still be running.
  await requireUnlocked(to);
  markUnfinished(to);
  for (const name of writtenNames) rmSync(join(to, name), { recursive: true, force: true });
  const opened = await openUnfinishedStore(to);
  try {
    const { storeId } = opened;
    const journalFiles =
      lost.storeId === undefined || journal === "skip"
        ? 0
        : await adoptJournal({ data: from, storeId: lost.storeId }, { data: to, storeId });
    const next = { self: { id, storeId }, unique: randomIdentity.unique(), at: Date.now() };
    const { batch, state } = recoverCluster(lost.stored, { ...next, hasJournal: journalFiles > 0 });
    await new Promise<void>((resolve, reject) => {
      opened.store.write(batch, (error) => (error ? reject(new Error(error.message)) : resolve()));
    });
    markFinished(to);
    return {
      clusterId: state.clusterId ?? "",
      index: state.appliedIndex,
      shards: state.shards.length,
      namespaces: [...state.namespaces.keys()],
      nodes: [...state.nodes.keys()],
      journalFiles,
      closed: namespacesAwaitingImport(state),
    };
  } finally {
    await opened.close();
  }
}

/** Omits the entry that the root of every ext4 volume has, and the remains of `readLogStore`. */
function namesIn(path: string): string[] {
  const names = existsSync(path) ? readdirSync(path) : [];
  return names.filter((name) => name !== "lost+found" && !name.startsWith("holdfast-log-"));
}
