// Builds the requests of a read-through load: one acquires the exclusive right to load a key (a
// load lease), and one stores the value that a worker has fetched from the database.

import type { DataReply, FillRequest, LoadRequest, SetRequest } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import type { OriginItem } from "./origin-workers.js";

/** Identifies an item. */
export type ItemName = { readonly namespace: string; readonly key: Uint8Array };

/** Requests the load lease of a missing item, or waits equally long for another caller's load. */
export function leaseRequest({ namespace, key }: ItemName, ms: number): LoadRequest {
  const leaseMs = Math.min(Math.max(1, Math.floor(ms)), limits.loadLeaseMsMax);
  return {
    kind: "load",
    namespace,
    key,
    lease: "if-miss",
    leaseMs,
    waitMs: leaseMs,
    acceptStale: false,
    near: false,
  };
}

/** Options of a write that also apply to the cached item. */
type FillFields = Partial<Pick<SetRequest, "ttl" | "ttlJitterPct" | "graceMs" | "writeConcern">> & {
  readonly tags?: readonly string[];
};

/**
 * A load's outcome; undefined if the origin has no such item. `failed` counts against the origin's
 * health, as it does for client loads, and `unused` does not.
 */
export type LoadOutcome = OriginItem | undefined | "failed" | "unused";

/** Builds the fill request that completes a lease. */
export function fillRequest(
  { namespace, key }: ItemName,
  lease: number,
  outcome: LoadOutcome,
  fields: FillFields = {},
): FillRequest {
  const item = typeof outcome === "string" ? undefined : outcome;
  const tags = [...new Set([...(fields.tags ?? []), ...(item?.tags ?? [])])];
  return {
    kind: "fill",
    namespace,
    key,
    lease,
    loaded:
      typeof outcome === "string"
        ? { kind: "failed", isUnused: outcome === "unused" || undefined }
        : item === undefined
          ? { kind: "not-found" }
          : { kind: "value", value: item.value },
    ttl: item?.ttlMs ?? fields.ttl ?? "default",
    ttlJitterPct: fields.ttlJitterPct,
    tags: tags.slice(0, limits.tagsPerItemMax),
    graceMs: fields.graceMs,
    writeConcern: fields.writeConcern,
    identity: undefined,
    fromOrigin: true,
  };
}

/** The lease in a reply; undefined if there is none. */
export function leaseIn(reply: DataReply): number | undefined {
  return reply.kind === "get" ? reply.lease?.stamp : undefined;
}
