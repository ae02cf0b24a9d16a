// The vocabulary of replica verification (PROTOCOL §6.9): the digests that replicas exchange, and
// the report that operators get.

import {
  bits32,
  counter,
  double,
  enumOf,
  flag,
  list,
  optional,
  struct,
  text,
  type ValueOf,
} from "../base/schema.js";
import type { NamespaceId } from "./ids.js";

/** What replicas compare of one item, or of one page of a collection. */
export const itemDigest = struct({
  /** The hash of its key, which orders the scan. */
  hash: bits32,
  namespace: counter<NamespaceId>(),
  digest: bits32,
  /** Whether it is durable or unevictable, and so may exist nowhere else. */
  isProtected: flag,
  /** Whether it is a collection that lacks pages. */
  isDamaged: flag,
});
export type ItemDigest = ValueOf<typeof itemDigest>;

/** The key hashes from `from` up to, but excluding, `to`. */
export type HashRange = { readonly from: number; readonly to: number };

export type DigestRequest = HashRange & {
  readonly seed: number;
  /** The range ends early after about this many items, or fewer large ones. */
  readonly itemsMax: number;
};

/** The live items of a range, in hash order, and where the range ended. */
export type RangeDigest = { readonly to: number; readonly items: readonly ItemDigest[] };

const reasons = [
  // Never reported. It keeps the codes of the others.
  "old-version",
  "no-primary",
  "no-backup",
  "changed",
  "catching-up",
  "unresponsive",
] as const;

/** Why a verification did not compare everything. */
export type IncompleteReason = (typeof reasons)[number];

export const incompleteTexts: Readonly<Record<IncompleteReason, string>> = {
  "old-version": "the node does not support verification",
  "no-primary": "no primary responded",
  "no-backup": "there is no other replica to compare",
  changed: "the primary or the replicas changed during the comparison",
  "catching-up": "a replica is still catching up",
  unresponsive: "a replica did not respond",
};

/** How one replica's items of one namespace differ. Each page of a collection counts as an item. */
export type ReplicaDifference = {
  readonly node: string;
  readonly namespace: string;
  /** Items that only the primary has. */
  readonly missing: number;
  /** Items that the primary lacks. */
  readonly extra: number;
  /** Items that the primary holds differently. */
  readonly different: number;
  /** The extra and different items that are durable or unevictable. A repair discards them. */
  readonly atRisk: number;
  /** Collections that lack pages on this replica, which may be the primary. */
  readonly damaged: number;
};

/** The result of comparing a shard's replicas with its primary. */
export type ShardVerification = {
  readonly shard: number;
  /** Identifies this comparison to a repair. Empty if none could start. */
  readonly pass: string;
  /** A difference makes a shard `diverged`, even if the comparison could not be completed. */
  readonly state: "running" | "equal" | "diverged" | "incomplete";
  /** Why the comparison is incomplete, if it is. */
  readonly reason: IncompleteReason | undefined;
  /** The fraction that has been compared, from 0 to 1. */
  readonly progress: number;
  /** The primary's node. Empty if no comparison could start. */
  readonly primary: string;
  /** The nodes of the backups and read replicas. */
  readonly replicas: readonly string[];
  /** The number of the primary's items that have been compared. */
  readonly items: number;
  readonly differences: readonly ReplicaDifference[];
};

export const shardVerification = struct({
  shard: counter(),
  pass: text(),
  state: enumOf(["running", "equal", "diverged", "incomplete"]),
  reason: optional(enumOf(reasons)),
  progress: double(),
  primary: text(),
  replicas: list(text()),
  items: counter(),
  differences: list(
    struct({
      node: text(),
      namespace: text(),
      missing: counter(),
      extra: counter(),
      different: counter(),
      atRisk: counter(),
      damaged: counter(),
    }),
  ),
});

/** The report of a shard of which nothing was compared. */
export function unverified(shard: number, reason: IncompleteReason): ShardVerification {
  const nothing = { progress: 0, primary: "", replicas: [], items: 0, differences: [] };
  return { shard, pass: "", state: "incomplete", reason, ...nothing };
}
