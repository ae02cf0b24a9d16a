// Result types of the admin API's hot key report.

import type { cache } from "../../gen/messages.js";

/** A key that takes a large share of a node's capacity. Rates cover the last full second. */
export type HotKeyView = {
  readonly namespace: string;
  readonly key: Uint8Array;
  readonly shard: number;
  readonly node: string;
  /**
   * The key's requests as a fraction of the node's capacity. Includes reads served by near caches,
   * so it may exceed 1.
   */
  readonly weight: number;
  /** Reads per second served by the node. */
  readonly reads: number;
  /** Reads per second that clients served from their near caches. */
  readonly nearReads: number;
  /** Writes per second. */
  readonly writes: number;
  /** Value bytes per second read and written at the node. */
  readonly bytes: number;
  /** Milliseconds since the key became hot. */
  readonly sinceMs: number;
  /** Whether clients may cache the key locally; false if it is written too often. */
  readonly keptNear: boolean;
};

/** The result of `admin.hotKeys`. */
export type HotKeysReport = {
  /** Heaviest first. A key served by several nodes has one entry per node. */
  readonly keys: readonly HotKeyView[];
  /** Nodes that did not respond. Their keys are missing from the report. */
  readonly silentNodes: readonly string[];
};

export function hotKeyViewOf(key: cache.v1.HotKey): HotKeyView {
  const { namespace, shard, node, reads, nearReads, writes, bytes, sinceMs, keptNear } = key;
  return {
    namespace,
    key: key.key,
    shard,
    node,
    weight: key.weightPermille / 1000,
    reads,
    nearReads,
    writes,
    bytes,
    sinceMs,
    keptNear,
  };
}
