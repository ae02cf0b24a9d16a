// Recognizes requests for a load lease under an origin limit, so that every path on which a node
// rejects one for overload tells its client not to load; see model/shed-load.ts.

import { cache } from "../../gen/messages.js";
import type { CacheError } from "../../model/cache-error.js";
import { asOriginBusy, isOverload } from "../../model/shed-load.js";

export type OriginLimits = {
  /** Default: no namespace has one. */
  readonly hasOriginLimit?: (namespace: string) => boolean;
};

/** The relevant fields of a Get, a Batch or an item of a batch. Other requests have no `lease`. */
type Request = {
  readonly namespace?: string;
  readonly lease?: number;
  readonly get?: Request | null;
  readonly items?: readonly Request[];
};

function isLimitedLoad(limits: OriginLimits, { namespace, lease, get, items }: Request): boolean {
  if (items) return items.some((item) => isLimitedLoad(limits, item));
  if (get) return isLimitedLoad(limits, get);
  return Boolean(lease && namespace && limits.hasOriginLimit?.(namespace));
}

/** The error that the client of a rejected request gets. */
export function errorForRequest<Failure>(
  limits: OriginLimits,
  request: unknown,
  error: Failure,
): Failure | CacheError {
  return isOverload(error) && isLimitedLoad(limits, request as Request)
    ? asOriginBusy(error)
    : error;
}

/** Whether an encoded Get requests a lease under an origin limit. */
export function isLimitedGet(limits: OriginLimits, bytes: Uint8Array): boolean {
  try {
    return isLimitedLoad(limits, cache.v1.GetRequest.decode(bytes));
  } catch {
    // The request is rejected anyway.
    return false;
  }
}
