// The types of the memory report: current usage, and predicted hit ratios at other sizes.

/** A subset of a namespace's items. The figures are estimates, unless the sample had all items. */
export type ItemGroup = {
  readonly items: number;
  readonly bytes: number;
  /** Bytes of the items that were never read since they were written. */
  readonly unreadBytes: number;
  /** Bytes of items whose use is unknown, because another node was their primary for a time. */
  readonly unobservedBytes: number;
  /** Bytes of items without a TTL. */
  readonly lastingBytes: number;
};

/** The items whose key, or one of whose tags, has a pattern such as `user:*:cart`. */
export type PatternGroup = ItemGroup & { readonly pattern: Uint8Array };

/**
 * The items that were written less than `belowMs` ago, and are in no earlier group; 0 means older.
 */
export type AgeGroup = ItemGroup & { readonly belowMs: number };

/** One of a namespace's largest items. */
export type LargeItem = {
  /** The key, truncated if it is shorter than `keyLength`. */
  readonly key: Uint8Array;
  readonly keyLength: number;
  /** Its footprint, with all elements of a collection. */
  readonly bytes: number;
  readonly ageMs: number;
  /** The remaining TTL; 0 if the item never expires. */
  readonly ttlMs: number;
  readonly unread: boolean;
};

/** A memory breakdown for a namespace or a key prefix. */
export type MemoryContents = {
  /** The items that were examined. */
  readonly sampledItems: number;
  /** All live items. */
  readonly live: ItemGroup;
  /** Bytes of items that have expired or were invalidated, and are about to be freed. */
  readonly deadBytes: number;
  readonly ages: readonly AgeGroup[];
  /**
   * Largest first. `prefixes`, `tags` and `largest` are empty for users who may not read the
   * namespace. An item is in exactly one prefix group, and in one tag group per tag.
   */
  readonly prefixes: readonly PatternGroup[];
  readonly tags: readonly PatternGroup[];
  /** Complete for items of at least 16 KiB. Smaller items come from the sample. */
  readonly largest: readonly LargeItem[];
};

/** A namespace at one size. */
export type CurvePoint = {
  readonly maxBytes: number;
  /** 0 to 1. */
  readonly hitRatio: number;
  readonly missesPerSecond: number;
};

/** A namespace's size, contents and estimated misses at other sizes. */
export type NamespaceMemory = {
  readonly namespace: string;
  /** Exact figures, not counting replication. */
  readonly maxBytes: number;
  readonly items: number;
  readonly bytes: number;
  /** Absent without items, and beyond the 64 largest namespaces unless requested by name. */
  readonly contents?: MemoryContents | undefined;
  /**
   * Estimates at 0.5, 1, 1.5, 2 and 4 times `maxBytes`. Empty until there are enough reads, and if
   * the namespace never evicts.
   */
  readonly curve: readonly CurvePoint[];
  /** The time and the number of simulated reads that the curve is based on. */
  readonly observedMs: number;
  readonly sampledReads: number;
};

/** A reallocation of memory between namespaces that would reduce misses. */
export type MemoryAdvice = {
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
  /** The misses of both namespaces together, now and after the move. */
  readonly missesPerSecond: number;
  readonly missesPerSecondAfter: number;
};

/** A node's item memory, in bytes. */
export type NodeMemoryUse = {
  readonly node: string;
  /** The node's memory limit for items. */
  readonly memoryBytes: number;
  /**
   * The size of its items in all replicas, and the memory reserved for them, including free space.
   */
  readonly usedBytes: number;
  readonly heldBytes: number;
};

/** The cluster's memory usage, with advice on dividing it between namespaces. */
export type MemoryReport = {
  /** Fullest first. */
  readonly namespaces: readonly NamespaceMemory[];
  /** Mutually compatible moves, best first. */
  readonly advice: readonly MemoryAdvice[];
  readonly nodes: readonly NodeMemoryUse[];
  /** Unresponsive nodes. Their shards are missing from all figures, and no advice is given. */
  readonly silentNodes: readonly string[];
};

/** The fraction of a group's bytes that was never read; undefined if unknown. */
export function unreadFractionOf(group: ItemGroup): number | undefined {
  const observed = group.bytes - group.unobservedBytes;
  return observed > group.bytes / 2 ? Math.min(1, group.unreadBytes / observed) : undefined;
}

/** The fraction of the two namespaces' loads that a move saves. */
export function savedPartOf(advice: MemoryAdvice): number {
  return 1 - advice.missesPerSecondAfter / advice.missesPerSecond;
}

/** Removes the namespaces that a user may not see. */
export function visibleReport<Report extends Pick<MemoryReport, "namespaces" | "advice">>(
  report: Report,
  canSee: (namespace: string) => boolean,
): Report {
  return {
    ...report,
    namespaces: report.namespaces.filter(({ namespace }) => canSee(namespace)),
    advice: report.advice.filter(({ from, to }) => canSee(from) && canSee(to)),
  };
}

/** Removes the keys and tags of the namespaces whose items a user may not read. */
export function redactedReport<Report extends Pick<MemoryReport, "namespaces">>(
  report: Report,
  canRead: (namespace: string) => boolean,
): Report {
  const namespaces = report.namespaces.map((one) => {
    if (one.contents === undefined || canRead(one.namespace)) return one;
    return { ...one, contents: { ...one.contents, prefixes: [], tags: [], largest: [] } };
  });
  return { ...report, namespaces };
}
