// Reads the last known state of a cluster from the data directories of stopped nodes.

import type { ControlState } from "../core/control/state/control-state.js";
import type { Membership } from "../core/raft/membership.js";
import { recover } from "../core/raft/recovery.js";
import { logIdentityOf } from "../driver/raft/log-identity.js";
import { replayStoredLog } from "../driver/raft/recover-cluster.js";
import { CacheError } from "../model/cache-error.js";
import { DataDirectoryError } from "../platform/data-directory-error.js";
import { openLogStore } from "../platform/level-log-store.js";

export type StoredCluster = {
  readonly state: ControlState;
  readonly membership: Membership;
  /** The nodes whose directories no process uses. */
  readonly stopped: readonly string[];
};

/** Uses the longest log. Returns undefined if none is readable, which the nodes then report. */
export async function readStoredCluster(
  nodes: readonly { readonly id: string; readonly directory: string }[],
): Promise<StoredCluster | undefined> {
  const stopped: string[] = [];
  let newest: Omit<StoredCluster, "stopped"> | undefined;
  for (const { id, directory } of nodes) {
    try {
      const found = await readDirectory(directory);
      if (found && found.state.appliedIndex > (newest?.state.appliedIndex ?? 0)) newest = found;
    } catch (error) {
      if (!(error instanceof CacheError || error instanceof DataDirectoryError)) throw error;
      if (error instanceof DataDirectoryError && error.problem === "locked") continue;
    }
    stopped.push(id);
  }
  return newest && { ...newest, stopped };
}

async function readDirectory(
  directory: string,
): Promise<Omit<StoredCluster, "stopped"> | undefined> {
  const opened = await openLogStore(directory);
  await opened.close();
  const recovery = recover(opened.stored, { voters: [], learners: [] });
  if (!recovery.ok) return undefined;
  const { membership, initialVoters } = logIdentityOf(recovery.stored);
  const { state } = replayStoredLog(opened.stored);
  return { state, membership: membership ?? { voters: initialVoters, learners: [] } };
}
