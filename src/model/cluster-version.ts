// The cluster version: which formats and rules the whole cluster uses. It is part of the control
// state. A release runs at its own version, and at that of the previous release, for a rolling
// upgrade. Until the leader raises it, the previous release may be started again on any node. That
// one decodes strictly and hashes its state, so no format or rule unknown to it may be used. To add
// something:
//
// - a field or a kind described by base/schema.ts: `since(11, …)`, `kindSince(11, …)`;
// - another outcome of `apply` for a known command: compare `draft.clusterVersion` with a new entry
//   in feature-versions.ts;
// - other behavior: compare with a named constant, and delete that with the previous release;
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
 * The versions at which this release runs. It reads the files of all earlier ones, and migrates
 * such a cluster to `oldest` before any node registers.
 */
export const supportedVersions: SupportedVersions = { oldest: 10, newest: 11 };

/** The upgrade step for a cluster that runs at an unsupported version. */
export const outdatedClusterAdvice =
  "stop all nodes before you start this release on any, or first upgrade all to 1.0.0-rc.3 " +
  "and run `cachectl cluster upgrade`; see docs/operations/upgrades.md";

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
