// Scales down the budgets of a node's shards under memory pressure. After a node fails, the others
// may hold more replicas than the budgets were planned for.

/** The memory that one namespace of one shard uses here, and its share, in bytes. */
export type Holding = {
  readonly bytes: number;
  readonly shareBytes: number;
  /** Whether it evicts items at all. */
  readonly evicts: boolean;
};

/** A holding that uses less of its allowance than this needs little more than it has. */
const fullFrom = 0.9;
/**
 * Every namespace keeps this part of its share. If memory is still short, new copies stay away,
 * rather than evicting everything else.
 */
export const leastAllowance = 0.25;

/**
 * The largest part of their shares that all namespaces may fill so that they fit together; 1 = all
 * of it. A namespace that needs less leaves the rest to the others.
 * @param bytesMax the memory for all
 * @param before the part that they may fill now
 */
export function allowanceFor(
  holdings: readonly Holding[],
  bytesMax: number,
  before: number,
): number {
  let room = bytesMax;
  let shares = 0;
  const wishes: { readonly bytes: number; readonly shareBytes: number }[] = [];
  for (const { bytes, shareBytes, evicts } of holdings) {
    if (!evicts) room -= bytes;
    else if (shareBytes > 0) {
      const isFull = bytes >= shareBytes * before * fullFrom;
      wishes.push({
        bytes: isFull ? shareBytes : Math.min(bytes / fullFrom, shareBytes),
        shareBytes,
      });
      shares += shareBytes;
    }
  }
  wishes.sort((a, b) => a.bytes / a.shareBytes - b.bytes / b.shareBytes);
  for (const { bytes, shareBytes } of wishes) {
    if (bytes * shares > room * shareBytes) return Math.max(leastAllowance, room / shares);
    room -= bytes;
    shares -= shareBytes;
  }
  return 1;
}
