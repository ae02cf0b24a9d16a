// The rules that keep an omitted argument from removing an item's TTL or tags. Primaries, importers
// and `FakeCache` all apply them.

import type { TtlChoice } from "./data-request.js";

/**
 * The TTL of a compare-and-set that keeps the item's expiry, tags and grace period. It is no flag,
 * because a node that does not know the feature must reject the write rather than drop them.
 */
export const keptTtl = -1;

/** Whether a set asks for {@link keptTtl}, which needs the condition `if-version`. */
export function keepsMetadata(ttl: TtlChoice, { kind }: { readonly kind: string }): boolean {
  return ttl === keptTtl && kind === "if-version";
}

/** The error of a touch without a TTL that would make an expiring item permanent. */
export const touchWithoutTtlText =
  "touch needs a TTL, since the item expires and its namespace has no ttl_default; " +
  'to remove the expiry, pass the TTL "none"';
