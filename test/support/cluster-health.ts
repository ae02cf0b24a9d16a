// When a cluster of real processes counts as healthy, and how tests wait for that.

import { setTimeout as delay } from "node:timers/promises";
import type { CacheClient, ClusterStatus } from "../../src/sdk/index.js";

/** The expected member processes, or just their number if another process started them. */
type Members = readonly { readonly id: string; readonly pid: number | undefined }[] | number;

const waitMsMax = 300_000;
const pollMs = 50;
/** Within this time, a leader starts any move that it has planned. */
const stableMs = 300;

/**
 * Returns why the cluster is unhealthy, or undefined if all members are up and all shards are
 * replicated.
 * @param states the node states that count as up
 */
export function problemOf(
  { leader, nodes, shards }: ClusterStatus,
  members: Members,
  states: readonly string[] = ["ACTIVE"],
): string | undefined {
  if (leader === null) return "there is no leader";
  for (const { id, pid } of typeof members === "number" ? [] : members) {
    const node = nodes.find((one) => one.id === id);
    if (pid === undefined) return `${id} is not running`;
    if (node?.pid !== pid) return `${id} has not registered`;
    if (!states.includes(node.state)) return `${id} is ${node.state}`;
  }
  const up = nodes.filter(({ pid, state }) => pid !== null && states.includes(state)).length;
  if (typeof members === "number" && up !== members) return `${up} of ${members} nodes are up`;
  const { total, serving, underReplicated } = shards;
  if (total === 0 || serving < total) return `${serving} of ${total} shards are served`;
  return up > 1 && underReplicated > 0 ? `${underReplicated} shards lack a replica` : undefined;
}

/** Polls until the status satisfies `holds`. @throws {Error} with the last status or error */
export async function untilStatus(
  { admin }: CacheClient,
  what: string,
  holds: (status: ClusterStatus) => boolean | Promise<boolean>,
): Promise<ClusterStatus> {
  let last = "";
  for (const deadline = performance.now() + waitMsMax; performance.now() < deadline; ) {
    try {
      const status = await admin.status();
      if (await holds(status)) return status;
      last = JSON.stringify(status);
    } catch (error) {
      last = String(error);
    }
    await delay(pollMs);
  }
  throw new Error(`timed out waiting until the cluster ${what}: ${last}`);
}

/**
 * Waits until the cluster has been healthy, with no operation in progress, for a moment.
 * @param isQuiet also requires that the Raft log did not grow meanwhile
 */
export function untilHealthy(
  client: CacheClient,
  members: Members,
  isQuiet = false,
): Promise<ClusterStatus> {
  let stable: { readonly index: number; readonly since: number } | undefined;
  return untilStatus(client, "is healthy", async (status) => {
    const before = stable;
    stable = undefined;
    const problem = problemOf(status, members);
    if (problem !== undefined) throw new Error(problem);
    const operations = await client.admin.operations();
    if (operations.length > 0) throw new Error(`in progress: ${JSON.stringify(operations)}`);
    const index = isQuiet ? status.appliedIndex : 0;
    stable = before?.index === index ? before : { index, since: performance.now() };
    return performance.now() - stable.since >= stableMs;
  });
}
