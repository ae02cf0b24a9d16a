// Result types of the admin API for origin workers, which connect the cache to a database: worker
// status, inspections, and failed write-behind changes.

import type { cache } from "../../gen/messages.js";

/** The status of an origin worker. Counters start at 0 when the worker starts. */
export type OriginWorkerView = {
  readonly name: string;
  /** `starting`, `following`, `waiting`, `failing` or `serving`. */
  readonly state: string;
  /** The current error, or what the worker is blocked on; null when it is healthy. */
  readonly trouble: string | null;
  /** The most recent error and its age, even if the worker has recovered. Absent if none. */
  readonly lastError?: { readonly message: string; readonly ageMs: number };
  /** CDC lag: bytes of the database's WAL that are not yet processed. */
  readonly lagBytes: number;
  /** CDC lag: the age of the oldest of those bytes, in milliseconds. Absent if there is none. */
  readonly lagMs?: number;
  /** Row changes received. */
  readonly changes: number;
  /** Keys, tags and whole namespaces invalidated. */
  readonly invalidated: number;
  readonly loads: number;
  readonly writes: number;
  readonly failures: number;
  /** Items compared with their rows. */
  readonly inspected: number;
  /** Compared items that still differed after allowing time for an invalidation. */
  readonly wrong: number;
  /** Namespaces for which it serves read-through loads. */
  readonly loadsFor: readonly string[];
  /** Namespaces for which it serves write-through writes. */
  readonly writesFor: readonly string[];
  /** Namespaces for which it can flush write-behind changes. */
  readonly flushesFor: readonly string[];
  /** Namespaces that it invalidates by CDC. Absent if it has none. */
  readonly followsFor?: readonly string[];
};

export function originWorkerViewOf(worker: cache.v1.OriginWorker): OriginWorkerView {
  const { name, state, trouble, lagBytes, changes, invalidated, loads, writes } = worker;
  const { failures, inspected, wrong, loadsFor, writesFor, flushesFor } = worker;
  return {
    ...{ name, state, trouble: trouble || null, lagBytes, changes, invalidated, loads, writes },
    ...{ failures, inspected, wrong, loadsFor, writesFor, flushesFor },
    ...(worker.lagMs > 0 && { lagMs: worker.lagMs }),
    ...(worker.lastError !== "" && {
      lastError: { message: worker.lastError, ageMs: worker.lastErrorAgeMs },
    }),
    ...(worker.followsFor.length > 0 && { followsFor: worker.followsFor }),
  };
}

/** The result of comparing cached items with the origin. */
export type InspectionView = {
  /** Items sampled. */
  readonly sampled: number;
  /** Sampled items that could be compared with a row. */
  readonly compared: number;
  /** Items that still differed after allowing time for an invalidation. */
  readonly wrong: number;
  /** The keys of up to 20 of those items. */
  readonly wrongKeys: readonly string[];
};

export function inspectionViewOf(inspection: cache.v1.Inspection): InspectionView {
  const { sampled, compared, wrong, wrongKeys } = inspection;
  const decoder = new TextDecoder();
  return { sampled, compared, wrong, wrongKeys: wrongKeys.map((key) => decoder.decode(key)) };
}

/** A write-behind change that the origin has rejected. */
export type FailedItemView = {
  readonly key: string;
  /** The origin's error message. */
  readonly message: string;
  /** Milliseconds since the oldest change that the origin has not received. */
  readonly ageMs: number;
};

export function failedItemViewsOf({ items }: cache.v1.FailedItems): readonly FailedItemView[] {
  const decoder = new TextDecoder();
  return items.map(({ key, message, ageMs }) => ({ key: decoder.decode(key), message, ageMs }));
}

/** A write-behind namespace whose origin this cluster has taken back. */
export type ReclaimedView = {
  /** The namespace's name. */
  readonly namespace: string;
  /** The number of its slots that another cluster had. */
  readonly slots: number;
};
