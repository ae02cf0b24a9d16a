// The check with which a worker refuses a cluster that it would not serve correctly.

import { CacheError } from "../model/cache-error.js";
import { supportedVersions } from "../model/cluster-version.js";
import type { CacheClient } from "./cache-client.js";

/**
 * A cluster below the oldest supported version ignores fields of requests instead of refusing them.
 * @param which names the cluster in the error
 * @throws {CacheError} CONFLICT with the upgrade step
 */
export async function requireSupportedCluster(
  { admin }: Pick<CacheClient, "admin">,
  which = "the cluster",
): Promise<void> {
  const { version } = await admin.cluster();
  if (version >= supportedVersions.oldest) return;
  throw new CacheError(
    "CONFLICT",
    `${which} has cluster version ${version}, ` +
      `but this release needs ${supportedVersions.oldest}; ` +
      "upgrade its nodes to 1.0.0-rc.3 first, and run: cachectl cluster upgrade",
  );
}
