// `cachectl origin reclaim`: makes this cluster the one whose write-behind changes the database
// accepts, in place of another cluster (PROTOCOL §14).

import type { Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { CacheError } from "../../model/cache-error.js";
import { mayHaveUnflushed } from "../../model/item-loss.js";
import type { OriginWorkers } from "./origin-workers.js";

export type ReclaimParts = {
  readonly workers: Pick<OriginWorkers, "submit" | "views">;
  readonly namespaces: () => ControlState["namespaces"];
};

type Reclaimed = { readonly namespace: string; readonly slots: number };

/** @param done called once, by the deadline at the latest */
export function reclaimOrigins(
  parts: ReclaimParts,
  deadline: Instant,
  done: (reclaimed: readonly Reclaimed[] | CacheError) => void,
): void {
  const names = [...parts.namespaces().values()].filter(mayHaveUnflushed).map(({ name }) => name);
  const flushed = new Set(parts.workers.views().flatMap(({ flushesFor }) => flushesFor));
  const unserved = names.find((name) => !flushed.has(name));
  if (unserved !== undefined) {
    done(new CacheError("ORIGIN_FAILED", `no origin worker of ${unserved} is connected`));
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
