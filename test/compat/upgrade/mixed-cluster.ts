// The cluster of the upgrade tests: three nodes with settings that every release accepts, so that
// any node can be switched to another release.

import { ProcessCluster, type ProcessClusterOptions } from "../../support/cluster.js";
import { optimizeLate } from "../../support/node-options.js";
import { repoRoot } from "../../tooling/scratch.js";

/** A long lease, so that the result does not depend on the machine's speed. */
const leaseMs = 3000;

export type MixedClusterOptions = Pick<ProcessClusterOptions, "shards" | "populate"> & {
  /** The folder of the build that all nodes run at first. */
  readonly build: string;
  /** Whether to open Redis listeners, which the first release lacks. Default: false. */
  readonly hasRedis?: boolean;
  /** Whether the nodes run with `--auto-upgrade off`. Default: false. */
  readonly isHeld?: boolean;
};

/** Starts the nodes, and waits until they are healthy. The client is that of this checkout. */
export function startMixedCluster(options: MixedClusterOptions): Promise<ProcessCluster> {
  const { build, shards, populate, hasRedis, isHeld } = options;
  return ProcessCluster.start({
    nodes: 3,
    leaseMs,
    shards,
    populate,
    ...(build !== repoRoot && { release: build }),
    fieldsOf: () => ({
      ...(!hasRedis && { redisProxy: undefined }),
      ...(isHeld && { autoUpgrade: "off" }),
    }),
    execArgv: [optimizeLate],
    clientOptions: { timeoutMs: 3000, shared: false },
  });
}

/**
 * Waits until all nodes have the same applied index, and returns it.
 * @throws {Error} when the nodes' states differ
 */
export async function untilConverged(
  cluster: ProcessCluster,
): Promise<{ readonly index: number; readonly stateHash: string }> {
  const hashes = new Map<string, string>();
  let index = 0;
  await cluster.until("has applied the same everywhere", async () => {
    const { admin } = cluster.client;
    const views = await Promise.all(cluster.addresses.map((one) => admin.raftStatus(one)));
    for (const { node, stateHash } of views) hashes.set(node, stateHash);
    index = views[0]?.appliedIndex ?? 0;
    return new Set(views.map((one) => one.appliedIndex)).size === 1;
  });
  const [stateHash = ""] = hashes.values();
  if (new Set(hashes.values()).size === 1) return { index, stateHash };
  const lines = [...hashes].map(([node, hash]) => `${node} has ${hash}`);
  throw new Error(`the nodes came to different states: ${lines.join(", ")}`);
}
