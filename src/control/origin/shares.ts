// Divides the cluster-wide limit on loads from a backing database among the nodes, as permits
// (PROTOCOL §C5).

import type { NamespaceConfig } from "../../model/namespace-config.js";

type Budget = Pick<NamespaceConfig, "originConcurrency" | "originRate">;

/** Without a limit on concurrent loads, permits only divide the rate, in this many parts. */
const rateParts = 1000;

/** The permits of a namespace's origin; 0 if it has no budget. */
export function permitsOf({ originConcurrency, originRate }: Budget): number {
  if (originConcurrency > 0) return originConcurrency;
  return originRate > 0 ? rateParts : 0;
}

/** The permits per node, and the nodes that receive an extra permit in this rotation. */
export type Shares = { readonly shares: readonly number[]; readonly favoured: readonly number[] };

/**
 * Divides permits among nodes, satisfying the smallest demands first. The remainder is split
 * equally, so that a node already has permits for its first load.
 * @param order node indexes into `wanted`. Leftover permits go to the earliest
 */
export function fairShares(
  total: number,
  wanted: readonly number[],
  order: readonly number[],
): Shares {
  const shares = wanted.map(() => 0);
  let left = total;
  let requesters = order.filter((at) => (wanted[at] ?? 0) > 0);
  while (requesters.length > 0 && left >= requesters.length) {
    const each = Math.floor(left / requesters.length);
    for (const at of requesters) {
      const more = Math.min(each, (wanted[at] ?? 0) - (shares[at] ?? 0));
      shares[at] = (shares[at] ?? 0) + more;
      left -= more;
    }
    requesters = requesters.filter((at) => (shares[at] ?? 0) < (wanted[at] ?? 0));
  }
  const favoured = requesters.slice(0, left);
  for (const at of favoured) shares[at] = (shares[at] ?? 0) + 1;
  left -= favoured.length;
  const each = Math.floor(left / shares.length);
  const odd = left - each * shares.length;
  return { shares: shares.map((share, at) => share + each + (at < odd ? 1 : 0)), favoured };
}
