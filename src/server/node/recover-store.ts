// `holdfast --recover-from DIR|FILE`: creates a data directory for a new cluster with the policies
// and epochs of a lost one. It reads a lost voter's data directory or a backup, and changes
// neither.

import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { decodeBackup } from "../../driver/raft/cluster-backup.js";
import { recoverCluster } from "../../driver/raft/recover-cluster.js";
import type { NodeId } from "../../model/ids.js";
import { formatStore, openLogStore } from "../../platform/level-log-store.js";
import { randomIdentity } from "../../platform/random-identity.js";
import { readLogStore } from "../../platform/read-log-store.js";
import { UsageError } from "../config/flags.js";
import { adoptJournal } from "./adopt-journal.js";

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
};

/**
 * @param from the data directory of the most advanced voter, whose process must have ended, or a
 * backup
 * @param to the data directory of the new cluster's first voter; must be empty or missing
 * @throws {UsageError} when there is nothing to recover, or `to` is not empty
 */
export async function recoverStore(from: string, to: string, id: NodeId): Promise<RecoveredStore> {
  if (!existsSync(from)) throw new UsageError(`there is no data directory or backup at ${from}`);
  if (namesIn(to).length > 0) throw new UsageError(`${to} is not empty: name a new data directory`);
  const source = statSync(from);
  const isBackup = source.isFile() || source.isFIFO();
  const lost = isBackup
    ? { stored: decodeBackup(new Uint8Array(readFileSync(from))), storeId: undefined }
    : await readLogStore(from, existsSync(to) ? to : dirname(to));
  const storeId = await formatStore(to);
  const opened = await openLogStore(to);
  try {
    const next = { self: { id, storeId }, unique: randomIdentity.unique(), at: Date.now() };
    const { batch, state } = recoverCluster(lost.stored, next);
    // Copy the journal first, so that an interrupted run leaves no cluster that would start without
    // its data.
    const journalFiles =
      lost.storeId === undefined
        ? 0
        : await adoptJournal({ data: from, storeId: lost.storeId }, { data: to, storeId });
    await new Promise<void>((resolve, reject) => {
      opened.store.write(batch, (error) => (error ? reject(new Error(error.message)) : resolve()));
    });
    await opened.close();
    return {
      clusterId: state.clusterId ?? "",
      index: state.appliedIndex,
      shards: state.shards.length,
      namespaces: [...state.namespaces.keys()],
      nodes: [...state.nodes.keys()],
      journalFiles,
    };
  } catch (error) {
    await opened.close();
    // The remains would make the next attempt fail, since it needs an empty directory.
    for (const name of namesIn(to)) rmSync(join(to, name), { recursive: true });
    throw error;
  }
}

/** Omits the entry that the root of every ext4 volume has. */
function namesIn(path: string): string[] {
  return existsSync(path) ? readdirSync(path).filter((name) => name !== "lost+found") : [];
}
