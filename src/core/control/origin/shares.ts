// Divides the cluster-wide limit on loads from a backing database among the nodes, as permits
// (PROTOCOL §C5).

import type { NamespaceConfig } from "../../../model/namespace-config.js";

type Budget = Pick<NamespaceConfig, "originConcurrency" | "originRate">;

/** Without a limit on concurrent loads, permits only divide the rate, in this many parts. */
const rateParts = 1000;

/** The permits of a namespace's origin; 0 if it has no budget. */
export function permitsOf({ originConcurrency, originRate }: Budget): number {
  if (originConcurrency > 0) return originConcurrency;
  return originRate > 0 ? rateParts : 0;
}

/** The permits per node, and the nodes that receive an extra permit in this rotation. */
export type Shares = {
  readonly shares: readonly number[];
  readonly prioritized: readonly number[];
};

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
  let remaining = total;
  let requesters = order.filter((index) => (wanted[index] ?? 0) > 0);
  while (requesters.length > 0 && remaining >= requesters.length) {
    const perNode = Math.floor(remaining / requesters.length);
    for (const index of requesters) {
      const granted = Math.min(perNode, (wanted[index] ?? 0) - (shares[index] ?? 0));
      shares[index] = (shares[index] ?? 0) + granted;
      remaining -= granted;
    }
    requesters = requesters.filter((index) => (shares[index] ?? 0) < (wanted[index] ?? 0));
  }
  const prioritized = requesters.slice(0, remaining);
  for (const index of prioritized) shares[index] = (shares[index] ?? 0) + 1;
  remaining -= prioritized.length;
  const perNode = Math.floor(remaining / shares.length);
  const remainder = remaining - perNode * shares.length;
  return {
    shares: shares.map((share, index) => share + perNode + (index < remainder ? 1 : 0)),
    prioritized,
  };
}
