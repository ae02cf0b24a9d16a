// Handles memory pressure in clusters below version 4. Every replication message carries the
// fraction of the namespaces' memory limits that its sender can hold, and a primary evicts down to
// the lowest fraction among its replicas.

import type { NodeId } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";

/** The memory that one namespace of one shard uses here, and its share, in bytes. */
export type NamespaceUsage = {
  readonly bytes: number;
  readonly shareBytes: number;
  /** Whether it evicts items at all. */
  readonly evicts: boolean;
};

/** A namespace below this fraction of its allowance is assumed not to need much more. */
const fullThreshold = 0.9;
/**
 * Every namespace keeps this fraction of its share. If memory is still short, new replicas are not
 * admitted, rather than evicting everything else.
 */
const minAllowance = 0.25;

/**
 * The largest fraction of their shares, up to 1, at which all namespaces fit together. A namespace
 * that needs less leaves the rest to the others.
 * @param bytesMax the total memory
 * @param before the fraction that they may currently fill
 */
export function allowanceFor(
  holdings: readonly NamespaceUsage[],
  bytesMax: number,
  before: number,
): number {
  let room = bytesMax;
  let shares = 0;
  const demands: { readonly bytes: number; readonly shareBytes: number }[] = [];
  for (const { bytes, shareBytes, evicts } of holdings) {
    if (!evicts) room -= bytes;
    else if (shareBytes > 0) {
      const isFull = bytes >= shareBytes * before * fullThreshold;
      demands.push({
        bytes: isFull ? shareBytes : Math.min(bytes / fullThreshold, shareBytes),
        shareBytes,
      });
      shares += shareBytes;
    }
  }
  demands.sort((a, b) => a.bytes / a.shareBytes - b.bytes / b.shareBytes);
  for (const { bytes, shareBytes } of demands) {
    if (bytes * shares > room * shareBytes) return Math.max(minAllowance, room / shares);
    room -= bytes;
    shares -= shareBytes;
  }
  return 1;
}

/** The factor by which the allowance grows or shrinks from one call to the next. */
const allowanceStep = 1.02;

type Contents = {
  readonly bytes: number;
  readonly bytesMax: number;
  readonly holdings: () => readonly NamespaceUsage[];
  /** Whether a replica did not fit and will be tried again. */
  readonly isRoomAwaited: boolean;
};

export function nextAllowance(allowance: number, contents: Contents): number {
  const { bytes, bytesMax, holdings, isRoomAwaited } = contents;
  if (allowance === 1 && !isRoomAwaited && bytes <= bytesMax) return 1;
  const fair = allowanceFor(holdings(), bytesMax, allowance);
  // Grow slowly, since freed memory is about to be used again. A replica that did not fit is not
  // counted yet, so shrink until it fits. Shards that have more than their shares may fill the
  // memory although all shares fit.
  return isRoomAwaited || bytes > bytesMax
    ? Math.max(minAllowance, Math.min(fair, allowance / allowanceStep))
    : Math.min(fair, allowance * allowanceStep);
}

/** The fraction of their shares, in (0, 1], that each process has memory for. */
export class Allowances {
  /** This process's allowance. */
  own = 1;
  /** The values of peers that are short of memory. */
  readonly #peers = new Map<NodeId, number>();

  /** Whether any process is short of memory. */
  get isAnyReduced(): boolean {
    return this.own < 1 || this.#peers.size > 0;
  }

  update(peer: NodeId, fraction: number): void {
    if (fraction < 1) this.#peers.set(peer, fraction);
    else this.#peers.delete(peer);
  }

  /** The fraction that a shard with these replicas, one of them local, may fill. */
  of(replicas: readonly Member[]): number {
    let min = this.own;
    // ⚑ least-memory-counts
    for (const { node } of replicas) min = Math.min(min, this.#peers.get(node) ?? 1);
    return min;
  }
}
