// Computes an item's expiry from the request, the namespace's default and limit, and a jitter. The
// jitter depends only on the key and the shard's last sequence.

import { mix32 } from "../../../base/hash.js";
import type { TtlChoice } from "../../../model/data-request.js";
import type { Sequence, ShardTime } from "../../../model/ids.js";
import { loadedTtlMax } from "../../../model/loaded-ttl.js";
import type { StoredConfig } from "../../../model/namespace-config.js";

/** The inputs of an expiry. */
export type ExpiryInputs = {
  readonly ttl: TtlChoice;
  /** Percent; undefined means the namespace's default. */
  readonly jitterPct: number | undefined;
  readonly config: StoredConfig;
  readonly now: ShardTime;
  /** The key's hash and the shard's last sequence determine the jitter. */
  readonly hash: number;
  readonly last: Sequence;
};

/** The shard time when the item expires, in whole milliseconds; 0 means never. */
export function computeExpiry(inputs: ExpiryInputs): ShardTime {
  const ttl = boundedTtl(inputs.ttl, inputs.config);
  if (ttl === 0) return 0 as ShardTime;
  const jitterPct = inputs.jitterPct ?? inputs.config.ttlJitterPct;
  // Hashing takes the low 32 bits of a number.
  const random = mix32(inputs.hash ^ mix32(inputs.last)) / 2 ** 32;
  // The jitter only shortens, so that a requested limit holds.
  const shortened = ttl - Math.floor((ttl * jitterPct * random) / 100);
  return Math.max(1, Math.ceil(inputs.now + Math.max(1, shortened))) as ShardTime;
}

/** The TTL in milliseconds after default and limit; 0 means no expiry. */
function boundedTtl(choice: TtlChoice, config: StoredConfig): number {
  const requested = choice === "none" ? 0 : choice === "default" ? config.ttlDefaultMs : choice;
  if (config.ttlMaxMs === 0) return requested;
  return requested === 0 ? config.ttlMaxMs : Math.min(requested, config.ttlMaxMs);
}

/** Shortens the TTL of a loaded value, so that its grace also fits within `ttl_max`. */
export function ttlBeforeGrace(
  choice: TtlChoice,
  graceMs: number,
  config: StoredConfig,
): TtlChoice {
  if (graceMs === 0 || config.ttlMaxMs === 0) return choice;
  return Math.min(boundedTtl(choice, config), loadedTtlMax(config, graceMs));
}

/** Whether a new expiry comes before the old one; 0 means never. */
export function isSooner(expiry: number, old: number): boolean {
  return expiry !== 0 && (old === 0 || expiry < old);
}
