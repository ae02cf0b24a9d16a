// Limits callers who may invalidate a namespace but not write it (the role `invalidator`) to items
// that can be loaded again. Removing any other item is a write.

import { CacheError } from "../../model/cache-error.js";
import { isUnevictable, type NamespaceConfig } from "../../model/namespace-config.js";
import type { DataNode } from "../data-node.js";
import {
  type Invalidation,
  type InvalidationResult,
  type InvalidationService,
  problemOf,
} from "./invalidation.js";

/** What the request could remove, judging by the namespace's settings alone. */
function riskOf(config: NamespaceConfig, { keys, local }: Invalidation): string | undefined {
  if (config.import !== "none" && config.import !== "finished")
    return "keys on the source server of its import";
  // A link's gap spares the unevictable items of a volatile policy, and a key's primary checks it.
  const isSelective = config.eviction !== "none" && (keys.length > 0 || local === "gap");
  if (!isUnevictable(config) || isSelective) return undefined;
  return `unevictable items (eviction=${config.eviction})`;
}

/** Under write-behind, an invalidation leaves unflushed changes, so it is safe without a check. */
function needsItemCheck(config: NamespaceConfig | undefined): boolean {
  return config?.writePolicy !== "write_behind" || isUnevictable(config);
}

function denied(namespace: string, risk: string): InvalidationResult {
  const text = `invalidating in namespace ${namespace} could remove ${risk}`;
  const error = new CacheError("PERMISSION_DENIED", `${text}; that needs the role writer`);
  return { ok: false, error };
}

export function withInvalidatorLimits<Service extends Pick<InvalidationService, "invalidate">>(
  service: Service,
  node: Pick<DataNode, "state">,
): Service {
  const configOf = (name: string) => node.state.namespaces.get(name)?.config;
  const invalidate: InvalidationService["invalidate"] = (invalidation, respond) => {
    const { writable, copyOnly, namespace, namespaces = [namespace], local } = invalidation;
    if (writable === undefined || copyOnly) return service.invalidate(invalidation, respond);
    const limited = namespaces.filter((name) => !writable.has(name));
    for (const name of limited) {
      const config = configOf(name);
      const risk = config && riskOf(config, invalidation);
      if (risk !== undefined) return respond(denied(name, risk));
    }
    const checksItems =
      limited.length === namespaces.length &&
      local !== "gap" &&
      limited.map(configOf).every(needsItemCheck) &&
      problemOf(invalidation) === undefined;
    if (!checksItems) return service.invalidate(invalidation, respond);
    // Only the primaries know the items, and their settings may be newer than this node's.
    service.invalidate({ ...invalidation, copyOnly: true }, (result) => {
      const isRefused = result.ok ? result.receipt.kept : result.error.code === "INVALID_ARGUMENT";
      respond(isRefused ? denied(limited.join(", "), "an unevictable or unflushed item") : result);
    });
  };
  return { ...service, invalidate };
}
