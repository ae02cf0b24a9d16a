// Finds out whether a namespace evicts keys that its source server would keep. The import never
// changes the policy itself, since every unconfigured Redis reports `noeviction`.

import { isUnevictable } from "../../model/namespace-config.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import type { ImportStatus } from "./import-state-store.js";
import { type OldServerOptions, sourceAddressOf } from "./source-address.js";
import { SourceCatalog } from "./source-catalog.js";

export const evictionHint = ". To proceed anyway, add --allow-eviction";

/** @param info the INFO replies of the source's primaries; managed services forbid CONFIG */
export function parseSourceEviction(
  info: string,
  database: number,
): NonNullable<ImportStatus["sourceEviction"]> | null {
  const policy = policyIn(info);
  if (policy === undefined) return null;
  const counts = info.matchAll(new RegExp(`^db${database}:keys=(\\d+),expires=(\\d+)`, "gm"));
  let keysWithoutTtl = 0;
  for (const [, keys, expiring] of counts) keysWithoutTtl += Number(keys) - Number(expiring);
  return { policy, keysWithoutTtl };
}

/** Among the nodes of a Redis Cluster, one that protects keys decides. */
function policyIn(info: string): string | undefined {
  const policies = Array.from(info.matchAll(/^maxmemory_policy:([\w-]+)/gm), ([, one]) => one);
  return policies.find((one) => !one?.startsWith("allkeys-")) ?? policies[0];
}

/** Returns undefined if the namespace evicts no more than the source, or the policy is unknown. */
export function evictionWarning({ name, config }: NamespaceView, policy = ""): string | undefined {
  const neverEvicts = policy === "noeviction";
  const evictsMore = neverEvicts
    ? config.eviction !== "none"
    : policy.startsWith("volatile-") && !isUnevictable(config);
  if (!evictsMore) return undefined;
  const volatile = policy === "volatile-lfu" ? policy : "volatile-lru";
  return (
    `the source has maxmemory-policy ${policy} and never evicts ` +
    `${neverEvicts ? "keys" : "keys without a TTL"}, but namespace ${name} does ` +
    `(eviction=${config.eviction}). After the cutover of a live migration, evictions also delete ` +
    "keys from the source. To match its policy, run " +
    `\`cachectl namespace set ${name} eviction=${neverEvicts ? "none" : volatile}\``
  );
}

/** Whether the namespace's evictions may delete keys that the source would keep. */
export function mayEvictMore(namespace: NamespaceView, policy: string | undefined): boolean {
  return evictionProblem(namespace, policy) !== undefined;
}

/** Like {@link evictionWarning}, but a source whose policy is unknown may keep every key. */
export function evictionProblem(
  namespace: NamespaceView,
  policy: string | undefined,
): string | undefined {
  const { name, config } = namespace;
  if (policy !== undefined || config.eviction === "none") return evictionWarning(namespace, policy);
  return (
    `the source does not report its maxmemory-policy, and the evictions of namespace ${name} ` +
    "would also delete keys from it. Grant its user +info, or run " +
    `\`cachectl namespace set ${name} eviction=none\``
  );
}

/** Asks the source for its policy, and returns a warning for each target that evicts more. */
export async function evictionWarnings(
  cache: CacheClient,
  source: OldServerOptions,
  targets: readonly string[],
): Promise<string[]> {
  const catalog = new SourceCatalog(sourceAddressOf(source));
  // A failure of this advisory check must not fail the import.
  const [info, views] = await Promise.all([
    catalog.info().catch(() => ""),
    cache.admin.namespaces().catch(() => []),
  ]);
  catalog.close();
  return views
    .filter(({ name }) => targets.includes(name))
    .flatMap((view) => evictionWarning(view, policyIn(info)) ?? []);
}
