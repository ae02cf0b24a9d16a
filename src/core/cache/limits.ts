// The size limits of a shard's metadata tables. They default to model/limits.ts; tests lower them.

import type { ClusterVersion } from "../../model/cluster-version.js";
import { limits } from "../../model/limits.js";
import type { LinkLag, RemovalListener } from "../../model/shard-store.js";
import type { DedupeLimits } from "./dedupe.js";

/** The rules for all stores of a node. */
export type CacheRules = {
  /** Selects the format of the tables, and the fields that an item may have. */
  clusterVersion: ClusterVersion;
  listener?: RemovalListener;
  linkLagMs?: LinkLag;
  forwardsWrites?: (namespace: string) => boolean;
};

/** The limits of one shard's tables, equal on every node of a cluster. */
export type CacheLimits = {
  /** The maximum number of tags with their own stamp. It may differ between replicas. */
  readonly tagsRememberedMax: number;
  readonly keyStampBuckets: number;
  readonly dedupe: DedupeLimits;
  readonly loadLeasesMax: number;
};

export const defaultCacheLimits: CacheLimits = {
  tagsRememberedMax: limits.tagsRememberedPerShardMax,
  keyStampBuckets: limits.keyStampBuckets,
  dedupe: {
    clientsMax: limits.dedupeClientsMax,
    rowsPerClientMax: limits.dedupeRowsPerClientMax,
    sessionMs: limits.clientSessionMs,
  },
  loadLeasesMax: limits.loadLeasesPerShardMax,
};

/** A shard's outcomes of deletes in evictable namespaces. One client can fill only half. */
export const reloadableDeleteLimits: DedupeLimits = {
  clientsMax: 512,
  rowsPerClientMax: 2048,
  sessionMs: limits.clientSessionMs,
  lossyBytesMax: 512 * 1024,
};
