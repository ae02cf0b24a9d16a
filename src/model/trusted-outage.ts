// Tells a `trusted_outage` that an operator has chosen from the default.

import type { ClusterVersion } from "./cluster-version.js";
import { initialNamespaceConfig, type NamespaceConfig } from "./namespace-config.js";

/** This version migrates the former default of one minute to `auto`. */
const migratedVersion = 11;

/** The first start after an upgrade precedes that migration, and may end a long outage. */
export function isOutageAuto(config: NamespaceConfig, version: ClusterVersion): boolean {
  const isFormerDefault = config.trustedOutageMs === initialNamespaceConfig.trustedOutageMs;
  return config.trustedOutageAuto || (isFormerDefault && version < migratedVersion);
}
