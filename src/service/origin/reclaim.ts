// `cachectl origin reclaim`: makes this cluster again the one whose write-behind changes the
// database accepts, after another cluster has taken that right (PROTOCOL §14).

import type { Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { versionRequiredError } from "../../model/cluster-version.js";
import { introducedIn } from "../../model/feature-versions.js";
import { mayHaveUnflushed } from "../admin/removal-loss.js";
import type { OriginWorkers } from "./origin-workers.js";

export type ReclaimParts = {
  readonly workers: Pick<OriginWorkers, "submit" | "views">;
  readonly namespaces: () => ControlState["namespaces"];
  readonly clusterVersion: () => number;
};

type Reclaimed = { readonly namespace: string; readonly slots: number };

/** @param done called once, by the deadline at the latest */
export function reclaimOrigins(
  parts: ReclaimParts,
  deadline: Instant,
  done: (reclaimed: readonly Reclaimed[] | CacheError) => void,
): void {
  const names = [...parts.namespaces().values()].filter(mayHaveUnflushed).map(({ name }) => name);
  const obstacle = obstacleOf(parts, names);
  if (obstacle !== undefined) {
    done(obstacle);
    return;
  }
  const reclaimed: Reclaimed[] = [];
  const next = (): void => {
    const namespace = names[reclaimed.length];
    if (namespace === undefined) {
      done(reclaimed);
      return;
    }
    parts.workers.submit({ kind: "reclaim" }, { namespace, deadline }, (outcome) => {
      if (outcome.kind === "reclaimed") {
        reclaimed.push({ namespace, slots: outcome.slots });
        next();
      } else if (outcome.kind === "failed") done(outcome.error);
      else done(new CacheError("INTERNAL", "unexpected response from the origin worker"));
    });
  };
  next();
}

/** Older nodes and workers would let a delayed batch use the new generation. */
function obstacleOf(
  { workers, clusterVersion }: ReclaimParts,
  namespaces: readonly string[],
): CacheError | undefined {
  const [needed, present] = [introducedIn.registrations, clusterVersion()];
  if (present < needed) return versionRequiredError("reclaiming origins", { needed, present });
  for (const namespace of namespaces) {
    const flushing = workers.views().filter(({ flushesFor }) => flushesFor.includes(namespace));
    if (flushing.length === 0) {
      return new CacheError("ORIGIN_FAILED", `no origin worker of ${namespace} is connected`);
    }
    const older = flushing.find(({ canReclaim }) => !canReclaim);
    if (older !== undefined) return invalid(`origin worker ${older.name} is too old; upgrade it`);
  }
  return undefined;
}
