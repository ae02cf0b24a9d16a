// Warns when a source with persistence is imported into non-durable namespaces. The import does not
// make its target durable itself, since that also turns eviction off.

import type { CacheClient } from "../../sdk/cache-client.js";
import type { ImportOptions } from "./importer.js";
import { sourceAddressOf } from "./source-address.js";
import { SourceCatalog } from "./source-catalog.js";

export async function durabilityWarning(
  cache: CacheClient,
  source: ImportOptions,
  targets: readonly string[],
): Promise<string | undefined> {
  const catalog = new SourceCatalog(sourceAddressOf(source));
  // A failure of this advisory check must not fail the import.
  const [persistence, views] = await Promise.all([
    catalog.persistence().catch(() => undefined),
    cache.admin.namespaces().catch(() => []),
  ]);
  catalog.close();
  const volatile = targets.filter(
    (name) => !views.find((one) => one.name === name)?.config.durable,
  );
  if (persistence === undefined || volatile.length === 0) return undefined;
  return (
    `the source keeps its data in ${persistence}, but these namespaces are not durable and lose ` +
    `it if all replicas crash: ${volatile.join(", ")}. To journal one, run ` +
    "`cachectl namespace set NAME eviction=none durable=true --wait`"
  );
}
