// Compares one range of key hashes. The primary sends a checksum, and a replica that cannot confirm
// it responds with the digests of its items.

import type { NamespaceId } from "../../../model/ids.js";
import type { ItemDigest } from "../../../model/verification.js";
import type { Check, CheckResult } from "../message.js";
import type { ReplicaData } from "../replica-data.js";

/** A replica may have many more items in a range than its primary, if it has yet to free them. */
const itemsMax = 1024;

/** See `ReplicaDifference`. */
export type Counts = {
  missing: number;
  extra: number;
  different: number;
  atRisk: number;
  damaged: number;
};

export function checksumOf(items: readonly ItemDigest[]): number {
  let sum = items.length;
  for (const { digest, isDamaged } of items) sum = (sum + digest + Number(isDamaged)) >>> 0;
  return sum;
}

/** @param isFollowing whether the replica is complete, and neither resuming nor rewinding */
export function respondTo(check: Check, data: ReplicaData, isFollowing: boolean): CheckResult {
  const { shard, epoch, round, id, from, to, seed } = check;
  const head = { kind: "check-result", shard, epoch, round, id } as const;
  // ⚑ check-needs-same-position
  const isComparable = isFollowing && data.last === check.at;
  const own = isComparable ? data.store.digestRange({ from, to, seed, itemsMax }) : undefined;
  if (own === undefined) return { ...head, to: from, digests: [] };
  const isEqual = own.to === to && checksumOf(own.items) === check.checksum;
  return { ...head, to: own.to, digests: isEqual ? undefined : own.items };
}

/** What is wrong with one replica, by namespace. */
export class Findings {
  readonly byNamespace = new Map<NamespaceId, Counts>();

  addDamaged(items: readonly ItemDigest[]): void {
    for (const item of items) if (item.isDamaged) this.#countsOf(item).damaged++;
  }

  addDifferences(primary: readonly ItemDigest[], replica: readonly ItemDigest[]): void {
    const missing = unmatched(primary, replica);
    for (const item of unmatched(replica, primary)) {
      const counts = this.#countsOf(item);
      const at = missing.findIndex(
        (one) => one.hash === item.hash && one.namespace === item.namespace,
      );
      if (at >= 0) missing.splice(at, 1);
      counts[at >= 0 ? "different" : "extra"]++;
      if (item.isProtected) counts.atRisk++;
    }
    for (const item of missing) this.#countsOf(item).missing++;
  }

  #countsOf({ namespace }: ItemDigest): Counts {
    let counts = this.byNamespace.get(namespace);
    if (counts === undefined) {
      counts = { missing: 0, extra: 0, different: 0, atRisk: 0, damaged: 0 };
      this.byNamespace.set(namespace, counts);
    }
    return counts;
  }
}

function unmatched(items: readonly ItemDigest[], others: readonly ItemDigest[]): ItemDigest[] {
  const digests = new Set(others.map(({ digest }) => digest));
  return items.filter(({ digest }) => !digests.has(digest));
}
