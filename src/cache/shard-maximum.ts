// The most bytes that one shard may have of a namespace, whatever the others leave (ADR 24). A
// split or merge may give it more than is usual, and then the maximum is doubled until that fits.

import { limits } from "../model/limits.js";
import type { ResolvedNamespace } from "../model/shard-store.js";
import { sizeClassOf } from "./footprint.js";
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

function bytesMax(settings: ResolvedNamespace, allowance: number, factor: number): number {
  const share = shareOf(settings, allowance).bytes;
  const usual = Math.max(
    sharesMax * share,
    namespacePartMax * settings.config.maxBytes,
    leastBytes,
  );
  const beyond = (factor * usual - share) * Math.max(0, 1 - (1 - allowance) / shortageMax);
  return Math.max(Math.floor(share + beyond), leastBytes);
}

export class ShardMaximum {
  /** A power of two, so a new copy finds it again from the contents, however full they are. */
  #factor = 1;
  /** The most bytes that it is doubled for; undefined = the copy can only go by its contents. */
  #rightful: number | undefined = undefined;
  /** Whether it is still open how many of these will come. */
  #isInheriting = false;

  bytes(settings: ResolvedNamespace, allowance: number): number {
    return bytesMax(settings, allowance, this.#factor);
  }

  /** A split or merge may bring so many bytes; undefined = all have come. */
  inherit(bytes: number | undefined): void {
    this.#isInheriting = bytes !== undefined;
    this.#rightful = bytes ?? this.#rightful;
  }

  /** Chooses the least factor with which the shard keeps what it rightfully holds. */
  fit(settings: ResolvedNamespace, held: number): void {
    const rightful = this.#rightful ?? held;
    const kept = this.#isInheriting ? rightful : Math.min(held, rightful);
    this.#factor = 1;
    while (this.bytes(settings, 1) < kept) this.#factor *= 2;
    if (!this.#isInheriting) this.#rightful = this.bytes(settings, 1);
  }

  /** Follows a new config. What exceeds a lower `max_bytes` is no reason to double. */
  configure(before: ResolvedNamespace, now: ResolvedNamespace, held: number): void {
    // A copy that is still being filled must not conclude too early that its shard is a usual one.
    if (this.#rightful === undefined && held <= this.bytes(now, 1)) return;
    if (now.config.maxBytes >= before.config.maxBytes) {
      this.fit(now, held);
      return;
    }
    this.fit(before, held);
    this.#rightful = this.bytes(now, 1);
  }
}
