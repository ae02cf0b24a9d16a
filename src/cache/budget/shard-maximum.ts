// The hard limit on a namespace's bytes in one shard, regardless of what other shards use (ADR 24).
// If a split or merge leaves a shard above it, the limit is doubled until the shard fits.

import { limits } from "../../model/limits.js";
import type { ResolvedNamespace } from "../../model/shard-store.js";
import { sizeClassOf } from "../footprint.js";
import { shareOf } from "./shared-budget.js";

/** A shard may have this many times its share, since its copies stand on other nodes. */
const sharesMax = 4;

/** Or this part of its namespace, the same as with 16 shards, so that splits change little. */
const namespacePartMax = 1 / 4;

/**
 * When memory lacks this part, a shard may only have its share; until then its limit falls evenly.
 * If all that exceeds a share left at once, large shards would be emptied for a slight shortage.
 */
const shortageMax = 0.3;

/** A shard may always have four of the largest items. */
const leastBytes = 4 * sizeClassOf(limits.valueBytesMax + limits.keyBytesMax);

/** What the narrowest shard may have of a namespace with this `max_bytes`. */
function usualBytes(maxBytes: number): number {
  return Math.max(namespacePartMax * maxBytes, leastBytes);
}

export class ShardMaximum {
  /** A power of two, so that copies agree although their contents differ a little. */
  #factor = 1;
  /** The `max_bytes` that it was doubled under. A higher one does not raise the doubled maximum. */
  #doubledUnder = 0;
  /** Contents up to so many bytes prove nothing: they may be a surplus that has yet to leave. */
  #surplusUpTo = 0;

  bytes(settings: ResolvedNamespace, allowance: number): number {
    const { maxBytes } = settings.config;
    const share = shareOf(settings, allowance).bytes;
    const doubled = this.#factor * usualBytes(Math.min(maxBytes, this.#doubledUnder));
    const most = Math.max(sharesMax * share, usualBytes(maxBytes), doubled);
    const beyond = (most - share) * Math.max(0, 1 - (1 - allowance) / shortageMax);
    return Math.max(Math.floor(share + beyond), leastBytes);
  }

  /** Doubles the usual maximum until so many bytes fit. */
  fit({ config }: ResolvedNamespace, bytes: number): void {
    this.#doubledUnder = config.maxBytes;
    this.#factor = 1;
    while (this.#factor * usualBytes(config.maxBytes) < bytes) this.#factor *= 2;
  }

  /** Its primary has let this copy hold so much, and may know of a merge that it has missed. */
  follow(settings: ResolvedNamespace, held: number): void {
    if (held > Math.max(this.bytes(settings, 1), this.#surplusUpTo)) this.fit(settings, held);
  }

  /** Whatever these contents exceed the maximum by is no reason to double it. */
  noteSurplus(held: number): void {
    this.#surplusUpTo = held;
  }
}
