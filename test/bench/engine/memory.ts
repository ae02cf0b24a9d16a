// Total resident bytes per item for each store, at several item counts across one doubling, so that
// an index that doubles is also measured at its worst load factor.

import { setTimeout as delay } from "node:timers/promises";
import { log } from "../../support/command-line.js";
import { CachePeer, type PeerName, peerVersion } from "./cache-peers.js";
import { startSubject } from "./subject.js";

/** One implementation's results. */
export type MemoryStats = {
  /** The maximum over all item counts. */
  readonly bytesPerItem: number;
  /** The item count at which it was measured. */
  readonly atItems: number;
  readonly byCount: readonly { readonly items: number; readonly bytesPerItem: number }[];
};

/** Implementations by their names in the report; undefined if not installed. */
export type MemoryResult = {
  readonly items: number;
  readonly holdfast: MemoryStats;
  readonly redis: MemoryStats | undefined;
  readonly memcached: MemoryStats | undefined;
  readonly map: MemoryStats;
  readonly lruCache: MemoryStats;
};

/** The number of item counts measured per doubling. */
const steps = 8;
/** Time for a peer to finish its background work. */
const settleMs = 500;

/** Measures all implementations at about this many items. */
export async function measureMemory(items: number, basePort: number): Promise<MemoryResult> {
  const counts = Array.from({ length: steps + 1 }, (_, at) =>
    Math.round(items * 2 ** (at / steps - 0.5)),
  );
  return {
    items,
    holdfast: await measureSubject("holdfast", counts),
    map: await measureSubject("map", counts),
    // It preallocates its full capacity, so it is most efficient when full.
    lruCache: await measureSubject("lru-cache", [items]),
    redis: await measurePeer("redis", counts, basePort),
    memcached: await measurePeer("memcached", counts, basePort),
  };
}

async function measureSubject(kind: string, counts: readonly number[]): Promise<MemoryStats> {
  log(`memory: ${kind}`);
  await using subject = await startSubject("memory", kind, String(counts.at(-1)));
  const baseline = await subject.call("baseline", 0);
  const resident: number[] = [];
  for (const count of counts) resident.push(await subject.call("fill", count));
  return statsOf(counts, resident, baseline);
}

async function measurePeer(
  name: PeerName,
  counts: readonly number[],
  basePort: number,
): Promise<MemoryStats | undefined> {
  if (peerVersion(name) === undefined) return undefined;
  log(`memory: ${name}`);
  await using peer = await CachePeer.start(name, basePort);
  await delay(settleMs);
  const baseline = peer.residentBytes();
  const resident: number[] = [];
  for (const count of counts) {
    await peer.fill(count);
    await delay(settleMs);
    resident.push(peer.residentBytes());
  }
  return statsOf(counts, resident, baseline);
}

function statsOf(
  counts: readonly number[],
  resident: readonly number[],
  baseline: number,
): MemoryStats {
  const byCount = counts.map((items, at) => ({
    items,
    bytesPerItem: Math.round((10 * ((resident[at] ?? Number.NaN) - baseline)) / items) / 10,
  }));
  const [first, ...rest] = byCount;
  if (first === undefined) throw new Error("no count was measured");
  const worst = rest.reduce((a, b) => (b.bytesPerItem > a.bytesPerItem ? b : a), first);
  return { bytesPerItem: worst.bytesPerItem, atItems: worst.items, byCount };
}
