// Tells a cluster to which other regions this worker forwards its invalidations, so that callers
// can wait for their delivery even while no worker is running.

import { CacheError } from "../../model/cache-error.js";
import { introducedIn } from "../../model/feature-versions.js";
import type { CacheClient } from "../../sdk/cache-client.js";

/** Resolves with the cluster's other links. */
export async function registerLinks(
  { admin }: CacheClient,
  names: readonly string[],
): Promise<string[]> {
  const { links = [], version } = await admin.cluster();
  const others = links.filter((name) => !names.includes(name));
  const missing = names.filter((name) => !links.includes(name));
  if (missing.length === 0) return others;
  const all = [...others, ...names].join(",");
  try {
    if (version < introducedIn.linkState) await admin.setCluster({ links: all });
    else await admin.addLinks(missing);
    return others;
  } catch (cause) {
    const isDenied = cause instanceof CacheError && cause.code === "PERMISSION_DENIED";
    if (!isDenied || version >= introducedIn.linkState) throw cause;
    const text =
      "this worker's targets are missing from the cluster's links; run: cachectl cluster set " +
      `links=${all}`;
    throw new CacheError(cause.code, text, { cause });
  }
}
