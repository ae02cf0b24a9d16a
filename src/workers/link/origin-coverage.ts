// Finds namespaces that follow a database's changes in the source cluster of a link, but not in its
// target. Links do not forward these invalidations, so such a target serves old rows until their
// TTL.

import type { CacheClient } from "../../sdk/cache-client.js";

type Region = Pick<CacheClient, "map" | "admin">;

const timeoutMs = 5000;

/** @throws {CacheError} if a cluster does not respond */
export async function unfollowedNamespaces(source: Region, target: Region): Promise<string[]> {
  const followed = (await source.admin.originWorkers({ timeoutMs })).flatMap(
    ({ followsFor }) => followsFor ?? [],
  );
  const linked = [...new Set(followed)].filter(
    (name) => source.map.rules.get(name)?.link !== undefined && target.map.rules.has(name),
  );
  if (linked.length === 0) return [];
  const workers = await target.admin.originWorkers({ timeoutMs });
  return linked.filter((name) => !workers.some(({ followsFor }) => followsFor?.includes(name)));
}
