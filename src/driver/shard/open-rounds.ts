// Tracks the cluster-wide tag invalidations (rounds) that have reached this node, and when each
// ended (PROTOCOL §C4). During one, a loader can still read an invalidated value from a shard that
// it has not reached, so derived-fills.ts consults this table. Nothing here is replicated.
// Hot path: `npm run bench -- mix`.
//
// Invariant: for every round that was opened here and is acknowledged, `closedAt` of each of its
// tags is no earlier than the moment when the last shard applied it.

import { mix32 } from "../../base/hash.js";
import { after, distantPast, earlier, type Instant } from "../../base/time.js";
import type { InvalidateShardRequest } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";

type Tagged = Pick<InvalidateShardRequest, "namespace" | "tags">;
type OpenRound = {
  readonly namespace: string;
  readonly hashes: readonly number[];
  readonly until: Instant;
};

/** Each half of a tag's hash selects a cell in its own row. */
const rowLength = 2 ** 16;
const firstCell = (hash: number): number => hash & (rowLength - 1);
const secondCell = (hash: number): number => rowLength + (hash >>> 16);

export class OpenRounds {
  /** When a notice last closed a round. */
  lastClosedAt: Instant = distantPast;
  readonly #open = new Map<number, OpenRound>();
  /** Closing times. A tag's is the earlier of its two cells, so collisions can only delay it. */
  #cells: Float64Array | undefined;
  /** Marks the tags that derived fills have had. */
  #derivedTags: Uint8Array | undefined;

  /**
   * Call this before a shard applies or skips a part of the round. Returns whether derived fills
   * are likely to follow, so that the round's end should be reported without delay.
   */
  open(request: Tagged & Pick<InvalidateShardRequest, "round">, now: Instant): boolean {
    const { round } = request;
    if (round === undefined || this.#open.has(round.id)) return false;
    const hashes = hashesOf(request);
    const until = after(now, round.lifetimeMs);
    if (this.#open.size >= limits.openRoundsMax) {
      // ⚑ untracked-round-stays-open
      this.#record(hashes, until);
      return false;
    }
    this.#open.set(round.id, { namespace: request.namespace, hashes, until });
    const derived = this.#derivedTags;
    return derived !== undefined && hashes.some((hash) => derived[firstCell(hash)] === 1);
  }

  close(id: number, now: Instant): void {
    const round = this.#open.get(id);
    if (round === undefined) return;
    this.#open.delete(id);
    this.lastClosedAt = now;
    // ⚑ closed-round-is-remembered
    this.#record(round.hashes, earlier(now, round.until));
  }

  /** Closes the rounds whose notices were lost. */
  expire(now: Instant): void {
    for (const [id, { until }] of this.#open) if (until < now) this.close(id, now);
  }

  /** When the last round of a derived fill's tags ended, or at the latest will end. */
  closedAt(fill: Tagged): Instant {
    const cells = this.#cells;
    this.#derivedTags ??= new Uint8Array(rowLength);
    let latest: number = distantPast;
    // ⚑ every-tag-is-checked
    for (const hash of hashesOf(fill)) {
      this.#derivedTags[firstCell(hash)] = 1;
      const first = cells?.[firstCell(hash)] ?? distantPast;
      latest = Math.max(latest, Math.min(first, cells?.[secondCell(hash)] ?? distantPast));
      for (const { namespace, hashes, until } of this.#open.values()) {
        // ⚑ open-round-rejects
        if (until > latest && namespace === fill.namespace && hashes.includes(hash)) latest = until;
      }
    }
    return latest as Instant;
  }

  #record(hashes: readonly number[], at: Instant): void {
    this.#cells ??= new Float64Array(2 * rowLength).fill(distantPast);
    const cells = this.#cells;
    for (const hash of hashes) {
      cells[firstCell(hash)] = Math.max(at, cells[firstCell(hash)] ?? at);
      cells[secondCell(hash)] = Math.max(at, cells[secondCell(hash)] ?? at);
    }
  }
}

function hashesOf({ namespace, tags }: Tagged): number[] {
  const seed = hashText(namespace, 0);
  return tags.map((tag) => hashText(tag, seed));
}

/** FNV-1a over the code units, which need no encoding. */
function hashText(text: string, seed: number): number {
  let hash = seed;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return mix32(hash) | 0;
}
