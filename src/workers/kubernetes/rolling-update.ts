// Replaces the outdated pods of a StatefulSet whose update strategy is OnDelete. Kubernetes' own
// rolling update is unsafe with parallel pod management: it stops a healthy pod even while one with
// a lower ordinal is down, which breaks the Raft quorum.

import type { ClusterStatus } from "../../sdk/index.js";
import type { KubernetesApi, Pod, StatefulSet } from "./api.js";

export type RollingUpdateOptions = {
  readonly api: Pick<KubernetesApi, "pod">;
  /** The StatefulSet's name. */
  readonly name: string;
  readonly onReplace: (pod: string) => void;
};

export type ClusterHealth = Pick<ClusterStatus, "leader" | "silentVoters" | "lostVotes"> & {
  readonly shards: Pick<ClusterStatus["shards"], "total" | "serving" | "underReplicated">;
};

export class RollingUpdate {
  readonly #options: RollingUpdateOptions;

  constructor(options: RollingUpdateOptions) {
    this.#options = options;
  }

  /**
   * Deletes at most one outdated pod. Keeps no state, so the controller can restart at any time.
   * @throws {Error} naming what the update is waiting for
   */
  async step(set: StatefulSet, health: () => Promise<ClusterHealth>): Promise<void> {
    if (set.pendingRevision === undefined) return;
    const { api, name } = this.#options;
    const names = Array.from({ length: set.replicas }, (_, ordinal) => `${name}-${ordinal}`);
    const pods = await Promise.all(names.map((pod) => api.pod(pod)));
    const outdated = pods
      .filter((pod) => pod !== undefined)
      .filter(({ revision, state }) => revision !== set.pendingRevision && state !== "terminating");
    // Replacing a stopped node cannot reduce availability, and the update may fix it.
    const stopped = outdated.find(({ state }) => state === "stopped");
    if (stopped !== undefined) return this.#replace(stopped);
    const next = outdated.find(({ state }) => state === "unready") ?? outdated.at(-1);
    if (next === undefined) return;
    const missing = names.filter((pod, at) => pod !== next.name && pods[at]?.state !== "ready");
    if (missing.length > 0) throw new Error(`waiting for ${missing.join(", ")} to become ready`);
    if (set.podCount > set.replicas) throw new Error("waiting for the scale-down to finish");
    // Kubernetes takes most of a minute to notice a dead host, and is unaware of shard replication.
    if (next.state === "ready") requireHealthy(await health());
    await this.#replace(next);
  }

  async #replace(pod: Pod): Promise<void> {
    await pod.delete();
    this.#options.onReplace(pod.name);
  }
}

function requireHealthy({ leader, silentVoters, lostVotes, shards }: ClusterHealth): void {
  if (leader === null) throw new Error("waiting for a Raft leader");
  const voters = [...silentVoters, ...lostVotes];
  if (voters.length > 0) throw new Error(`waiting for the Raft voters ${voters.join(", ")}`);
  if (shards.serving < shards.total || shards.underReplicated > 0) {
    throw new Error("waiting until every shard is available and fully replicated");
  }
}
