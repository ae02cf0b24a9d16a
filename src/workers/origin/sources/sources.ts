// Builds the source of each namespace that a worker is configured for, from its table mappings and
// HTTP services.

import type { Database } from "../../postgres/database.js";
import type { Pg } from "../../postgres/packages.js";
import type { OriginSettings } from "../origin-options.js";
import type { Fence } from "./fence.js";
import { ServiceSource } from "./service-source.js";
import type { Source } from "./source.js";
import { TableSource } from "./table-source.js";

/** Returns sources by namespace. If several tables map to one, the first with a key is used. */
export function sourcesOf(
  { tables, services }: OriginSettings,
  parts: { readonly database: Database; readonly fence: Fence; readonly pg: Pg } | undefined,
): ReadonlyMap<string, Source> {
  const sources = new Map<string, Source>();
  for (const [namespace, service] of services) sources.set(namespace, new ServiceSource(service));
  for (const table of parts === undefined ? [] : tables) {
    for (const { namespace, key, value } of table.mappings) {
      if (parts === undefined || key === undefined || sources.has(namespace)) continue;
      sources.set(namespace, new TableSource({ ...parts, mapped: table, key, value }));
    }
  }
  return sources;
}
