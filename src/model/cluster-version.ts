// The cluster version: which formats and rules the whole cluster uses. It is part of the control
// state. A new cluster starts at the newest version. In an older one, the leader raises it once all
// nodes support that. Until then, an older release may be started again on any node. It decodes
// strictly and hashes its state, so no format or rule unknown to it may be used. To add something:
//
// - a field or a kind described by base/schema.ts: `since(11, …)`, `kindSince(11, …)`;
// - another outcome of `apply` for a known command: compare `draft.clusterVersion` with a new entry
//   in feature-versions.ts;
// - a request that needs the new version: refuse it with {@link versionRequiredError}.

import { type CacheError, invalid } from "./cache-error.js";

/** Counts the cluster's upgrades. The first release uses version 1. */
export type ClusterVersion = number;

/** The inclusive range of cluster versions that a node supports. */
export type SupportedVersions = {
  readonly oldest: ClusterVersion;
  readonly newest: ClusterVersion;
};

/**
 * The versions that this release supports. Clusters at version 1 can still be upgraded directly.
 */
export const supportedVersions: SupportedVersions = { oldest: 1, newest: 11 };

export function supportsVersion(supported: SupportedVersions, version: ClusterVersion): boolean {
  return supported.oldest <= version && version <= supported.newest;
}

/** The error for a request that needs a later cluster version. */
export function versionRequiredError(
  what: string,
  versions: { readonly needed: ClusterVersion; readonly present: ClusterVersion },
): CacheError {
  const { needed, present } = versions;
  return invalid(
    `${what} needs cluster version ${needed}; this cluster has version ${present}, ` +
      "which is raised once every node runs a newer release (see cachectl status)",
  );
}
