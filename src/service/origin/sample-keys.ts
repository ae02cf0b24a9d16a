// Samples a namespace's keys at random, evenly across shards.

import { emptyBytes, toHex } from "../../base/bytes.js";
import type { Random } from "../../base/random.js";
import type { Instant } from "../../base/time.js";
import type { CacheError } from "../../model/cache-error.js";
import type { ShardMap } from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import type { CacheService } from "../cache-service.js";

/** The maximum number of concurrent shard scans. */
const scanConcurrency = 16;
/** Items to examine per requested key, since some may have expired. */
const visitsPerKey = 2;

export type SampleParts = {
  readonly cache: Pick<CacheService, "execute">;
  readonly map: () => ShardMap;
  readonly random: Random;
};

/** Calls `done` once, with at most `count` keys. */
export function sampleKeys(
  { cache, map, random }: SampleParts,
  options: { readonly namespace: string; readonly count: number; readonly deadline: Instant },
  done: (keys: readonly Uint8Array[] | CacheError) => void,
): void {
  const { namespace, count, deadline } = options;
  const shards = [...map().shards];
  const share = Math.max(1, Math.ceil(count / Math.max(1, shards.length)));
  /** Deduplicate keys, since a restarted scan may return some twice. */
  const keys = new Map<string, Uint8Array>();
  let running = 0;
  let failure: CacheError | undefined;
  let isDone = false;
  const next = (): void => {
    const shard = shards.splice(random.between(0, shards.length - 1), 1)[0];
    if (shard === undefined || keys.size >= count || failure !== undefined) {
      if (running > 0 || isDone) return;
      isDone = true;
      done(failure ?? [...keys.values()].slice(0, count));
      return;
    }
    running++;
    scan(shard.slots.lo, random.u32(), share, true);
  };
  /** Scans from a cursor, wrapping around to the start at most once. */
  const scan = (
    slot: (typeof shards)[0]["slots"]["lo"],
    cursor: number,
    remaining: number,
    mayWrap: boolean,
  ): void => {
    const query = { prefix: emptyBytes, pattern: emptyBytes, headBytes: 0 };
    const visits = remaining * visitsPerKey;
    const request = { kind: "scan", namespace, slot, cursor, looks: visits, ...query } as const;
    cache.execute(request, { deadline, mayForward: true, epoch: 0 }, (executed) => {
      const reply = executed.ok && executed.reply.kind === "scan" ? executed.reply : undefined;
      if (!executed.ok) failure ??= executed.error;
      const entries = reply?.entries.slice(0, remaining) ?? [];
      for (const { key } of entries) keys.set(toHex(key), key);
      const missing = remaining - entries.length;
      if (mayWrap && missing > 0 && reply !== undefined && reply.cursor >= scanEnd) {
        scan(slot, 0, missing, false);
        return;
      }
      running--;
      next();
    });
  };
  for (let started = 0; started < scanConcurrency; started++) next();
}
