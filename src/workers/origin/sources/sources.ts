// Builds the source of each namespace that a worker is configured for, from its table mappings and
// HTTP services.

import type { Database } from "../../postgres/database.js";
import type { Pg } from "../../postgres/packages.js";
import type { OriginSettings } from "../origin-options.js";
import type { Fence } from "./fence.js";
import { ServiceSource } from "./service-source.js";
import type { Source } from "./source.js";
import { ambiguitiesOf, candidateTables, reachableTables } from "./source-tables.js";
import { TableSource } from "./table-source.js";

/** Returns sources by namespace. */
export function sourcesOf(
  settings: OriginSettings,
  parts: { readonly database: Database; readonly fence: Fence; readonly pg: Pg } | undefined,
): ReadonlyMap<string, Source> {
  const sources = new Map<string, Source>();
  for (const [namespace, service] of settings.services)
    sources.set(namespace, new ServiceSource(service));
  if (parts === undefined) return sources;
  for (const [namespace, candidates] of candidateTables(settings)) {
    const [first, ...others] = reachableTables(candidates).map((one) => ({ ...parts, ...one }));
    const [ambiguity] = ambiguitiesOf(candidates);
    if (ambiguity !== undefined) sources.set(namespace, refusingSource(ambiguity));
    else if (first !== undefined) sources.set(namespace, new TableSource(first, others));
  }
  return sources;
}

/** It takes tasks, so that their callers learn the reason. Unflushed changes wait. */
function refusingSource(reason: string): Source {
  const refuse = (): Promise<never> => Promise.reject(new Error(reason));
  return { refusal: () => reason, load: refuse, write: refuse, flush: refuse };
}
