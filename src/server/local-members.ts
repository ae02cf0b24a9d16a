// Checks that a command which starts several nodes on one machine does not leave out members that
// their cluster needs. Each node sees only its own data directory, so only this launcher can notice
// that.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { hasQuorum } from "../core/raft/quorum.js";
import type { NodeId } from "../model/ids.js";
import { UsageError } from "./config/flags.js";
import type { StoredCluster } from "./stored-cluster.js";

export type LocalNode = { readonly id: string; readonly directory: string };

export type NodeCount = {
  readonly count: number;
  /** The flag that set the count; undefined if it is a default, which grows to include members. */
  readonly flag: string | undefined;
};

export type LaunchDecision = {
  /** The position of the last node to start, from 1. */
  readonly count: number;
  /** Nodes up to that position that do not start, since they are not members. */
  readonly skipped: readonly string[];
  readonly warning?: string;
};

/**
 * @param possible all nodes that the launcher could run, in order
 * @throws {UsageError} as {@link decideLaunch} does
 */
export async function planLaunch(
  possible: readonly LocalNode[],
  requested: NodeCount,
): Promise<LaunchDecision> {
  const { count } = requested;
  const hasStore = ({ directory }: LocalNode): boolean => existsSync(join(directory, "raft"));
  if (!possible.slice(count).some(hasStore)) return { count, skipped: [] };
  // A supervisor stays small unless it has to read the Raft logs.
  const { readStoredCluster } = await import("./stored-cluster.js");
  const cluster = await readStoredCluster(possible.filter(hasStore));
  const ids = possible.map(({ id }) => id);
  return cluster === undefined ? { count, skipped: [] } : decideLaunch(ids, requested, cluster);
}

/** @throws {UsageError} when the count takes away the quorum or a durable shard's last replica */
export function decideLaunch(
  ids: readonly string[],
  { count, flag }: NodeCount,
  { state, membership, stopped }: StoredCluster,
): LaunchDecision {
  const isMember = (id: string): boolean => {
    const record = state.nodes.get(id as NodeId);
    return record ? record.state !== "GONE" : membership.voters.some((one) => one.id === id);
  };
  const omitted = ids.slice(count).filter((id) => stopped.includes(id) && isMember(id));
  if (omitted.length === 0) return { count, skipped: [] };
  const needed = ids.findLastIndex((id) => omitted.includes(id)) + 1;
  if (flag === undefined) {
    return {
      count: needed,
      skipped: ids.slice(count, needed).filter((id) => !omitted.includes(id)),
    };
  }
  const problem = `${flag} leaves out ${omitted.join(", ")}`;
  const remedy =
    `raise the count to ${needed}; to shrink the cluster, first run ` +
    "`cachectl node remove ID` for each node that is to leave";
  if (!hasQuorum(membership, ({ id }) => !omitted.includes(id))) {
    throw new UsageError(`${problem}, which the Raft quorum needs: ${remedy}`);
  }
  const lost = state.shards.filter(({ recoverySet = [] }) => {
    return recoverySet.length > 0 && recoverySet.every(({ node }) => omitted.includes(node));
  });
  if (lost.length > 0) {
    const shards = `${lost.length} of ${state.shards.length} shards`;
    throw new UsageError(`${problem}, with the only durable replicas of ${shards}: ${remedy}`);
  }
  return { count, skipped: [], warning: `${problem}, which the cluster still expects: ${remedy}` };
}
