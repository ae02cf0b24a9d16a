// The replication requirements of a write: enough in-sync replicas and, with `survive=region`, two
// regions. Both are checked before the write is applied and again before it is acknowledged.

import type { Replica } from "../../core/replication/replica.js";
import { CacheError } from "../../model/cache-error.js";
import type { Settings } from "../../model/settings.js";
import type { Member } from "../../model/shard-map.js";
import type { Evaluation, MutationRequest, ShardStore } from "../../model/shard-store.js";

/** The number of in-sync replicas that must have a write before it is flushed to the origin. */
export const dirtyReplicasMin = 2;

export type ReplicaRequirementsOptions = {
  readonly replica: Pick<Replica, "inSyncCount" | "inSyncSets">;
  readonly store: Pick<ShardStore, "resolve">;
  readonly settings: Settings;
  readonly regionOf: (member: Member) => string | undefined;
  readonly isDurable: (namespace: string) => boolean;
};

export class ReplicaRequirements {
  readonly #options: ReplicaRequirementsOptions;
  #settings: Settings;

  constructor(options: ReplicaRequirementsOptions) {
    this.#options = options;
    this.#settings = options.settings;
  }

  changeSettings(settings: Settings): void {
    this.#settings = settings;
  }

  /** Whether an in-sync write would survive a region failure, if `survive=region` requires that. */
  survivesRegion(): boolean {
    const { home, survive, leftOut } = this.#settings;
    if (home === "" || survive !== "region") return true;
    // Degraded mode: no node in the excluded region could take over.
    if (leftOut !== "") return true;
    const { replica, regionOf } = this.#options;
    // ⚑ two-regions-in-every-set
    return replica.inSyncSets().every((set) => new Set(set.map(regionOf)).size > 1);
  }

  /**
   * Whether an in-sync write needs two regions. A removal does not: rejecting it would leave the
   * old value readable, and a replica that misses it is out of sync, so its items are never
   * promoted as current. Only a durable namespace continues from such a replica.
   * @param evaluation absent if the request only announces a delete
   */
  needsRegions(request: MutationRequest, evaluation?: Evaluation): boolean {
    const isRemoval =
      this.#isAsyncStep(request) || (evaluation !== undefined && onlyRemoves(request, evaluation));
    // ⚑ removal-needs-one-region
    if (!isRemoval) return true;
    // ⚑ durable-removal-needs-two-regions
    return this.#options.isDurable(request.namespace);
  }

  /** Such a step needs replicas only for its deletes, whatever else it writes. */
  #isAsyncStep(request: MutationRequest): boolean {
    if (request.kind !== "step") return false;
    const config = this.#options.store.resolve(request.namespace)?.config;
    return (request.writeConcern ?? config?.writeConcern) === "async";
  }

  /** The number of in-sync replicas that an in-sync write needs. */
  replicasFor({ kind, namespace }: MutationRequest): number {
    const wanted = this.#options.store.resolve(namespace)?.config.minInSync ?? 1;
    // Until the write is flushed to the origin, it exists only in the cache.
    // ⚑ dirty-on-two-replicas
    return kind === "behind" ? Math.max(wanted, dirtyReplicasMin) : wanted;
  }

  /** Why a write that needs this many replicas, and perhaps two regions, cannot be applied now. */
  blocker(minInSync: number, needsRegions: boolean): CacheError | undefined {
    // ⚑ two-regions-before
    if (needsRegions && !this.survivesRegion()) {
      const message =
        "survive=region needs in-sync replicas in two regions, but all are in one; writes " +
        "resume after region_patience";
      return new CacheError("NOT_ENOUGH_REPLICAS", message);
    }
    const inSync = minInSync > 1 ? this.#options.replica.inSyncCount() : minInSync;
    // ⚑ min-in-sync-before
    if (minInSync > inSync) {
      const message = `not enough in-sync replicas: ${inSync} available, ${minInSync} required`;
      return new CacheError("NOT_ENOUGH_REPLICAS", message);
    }
    return undefined;
  }
}

/** A write-behind delete is not included, since it is the only record of a change to the origin. */
function onlyRemoves({ kind }: MutationRequest, evaluation: Evaluation): boolean {
  if (kind !== "step") return kind === "delete" || kind === "invalidate";
  // The result of an earlier attempt does not show what that has changed.
  if (evaluation.kind !== "apply")
    return evaluation.kind === "answer" && evaluation.status !== "REPEATED";
  const record = evaluation.records.at(-1);
  if (record?.kind !== "group" && record?.kind !== "paged-group") return false;
  return record.changes.length > 0 && record.changes.every((change) => change.kind === "delete");
}

/** The highest sequence that a step's result depends on. */
export function readDependency(evaluation: Evaluation): number {
  // ⚑ step-waits-for-what-it-read
  return evaluation.kind === "apply" ? (evaluation.step?.dependsOn ?? 0) : 0;
}

/** A step that only records its result (an empty pop) needs no more replicas than a read. */
export function isEmptyStep(evaluation: Evaluation): boolean {
  const record = evaluation.kind === "apply" ? evaluation.records.at(-1) : undefined;
  return record?.kind === "group" && record.changes.length === 0;
}

export function waitsForPrimaryOnly(request: MutationRequest): boolean {
  return request.kind === "invalidate" && request.wait === "PRIMARY";
}
