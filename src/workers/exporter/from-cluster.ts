// Exports a running cluster, one shard at a time. It proceeds by slot, so that shards may be split,
// merged or fail over meanwhile. The node's side is `service/admin/shard-exports.ts`.

import { setTimeout as delay } from "node:timers/promises";
import { createCacheEngine } from "../../core/cache/cache-engine.js";
import { applyFrame } from "../../driver/journal/replay.js";
import { CacheError, type ErrorCode } from "../../model/cache-error.js";
import { supportedVersions } from "../../model/cluster-version.js";
import type { Sequence, ShardId, ShardTime, Slot } from "../../model/ids.js";
import type { ShardStore } from "../../model/shard-store.js";
import { slotCount } from "../../model/slot.js";
import { systemClock } from "../../platform/system-clock.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import type { RdbExport, ShardImage } from "./rdb-export.js";

const requestTimeoutMs = 15_000;
/** A shard's export is retried until it has failed for this long. */
const retryMs = { pause: 500, total: 60_000 };
/** How long the replicas may take to acknowledge the exported data. */
const acknowledgementMs = { pause: 10, total: 30_000 };
const permanentErrors: readonly ErrorCode[] = [
  "INVALID_ARGUMENT",
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
  "UNIMPLEMENTED",
  "UNKNOWN_NAMESPACE",
];
const scratchShard = 0 as ShardId;

/** @throws {CacheError} if the user may not read a namespace, or a shard stays unavailable */
export async function exportCluster(cache: CacheClient, target: RdbExport): Promise<void> {
  const { signal } = target.options;
  const namespaces = await cache.admin.namespaces({ signal });
  target.declare(namespaces);
  target.requireAllDeclared();
  // Retries would not help, unlike for a shard that is recovering.
  const closed = namespaces.find((one) => one.awaitsImport && target.names.includes(one.name));
  if (closed !== undefined) {
    const text = `namespace ${closed.name} awaits its import; choose others with --namespace`;
    throw new CacheError("NOT_ENOUGH_REPLICAS", text);
  }
  const engine = createCacheEngine();
  let deadline: number | undefined;
  for (let slot = 0; slot < slotCount; ) {
    const image = await readShard(cache, target, slot as Slot, engine.open(scratchShard)).catch(
      (error: unknown) => {
        deadline ??= systemClock.now() + retryMs.total;
        if (!(error instanceof CacheError) || permanentErrors.includes(error.code)) throw error;
        if (systemClock.now() > deadline) throw error;
        return delay(retryMs.pause, undefined, { signal });
      },
    );
    if (image !== undefined) {
      await target.add(image);
      slot = image.slots.hi + 1;
      deadline = undefined;
    }
    engine.drop(scratchShard);
    while (engine.maintain());
  }
}

async function readShard(
  cache: CacheClient,
  target: RdbExport,
  slot: Slot,
  store: ShardStore,
): Promise<ShardImage> {
  const { signal, onProgress } = target.options;
  const request = { namespaces: target.names, slot, clusterVersion: supportedVersions.newest };
  const address = primaryOf(cache, slot);
  let waitedMs = 0;
  for (let part = 0, session = ""; waitedMs < acknowledgementMs.total; part++) {
    const reply = await cache.admin.exportShard(
      address,
      { session, part, ...request },
      { signal, timeoutMs: requestTimeoutMs },
    );
    const { frames, lastSlot, progress, wall } = reply;
    const last = reply.last as Sequence;
    session = reply.session;
    target.isLimitedByRoles ||= reply.limitedByRoles && target.options.namespaces === undefined;
    for (const { kind, body } of frames) {
      // Avoid Buffer, whose `slice` does not copy.
      applyFrame(store, { kind: kind ?? 0, body: new Uint8Array(body ?? []), last }, true);
    }
    onProgress(slot + progress * (lastSlot + 1 - slot), target.keys);
    const slots = { lo: slot, hi: lastSlot as Slot };
    if (reply.done) return { store, slots, last, time: reply.time as ShardTime, wall };
    if (frames.length > 0) continue;
    await delay(acknowledgementMs.pause, undefined, { signal });
    waitedMs += acknowledgementMs.pause;
  }
  throw new CacheError("NOT_ENOUGH_REPLICAS", `the replicas of slot ${slot} acknowledge nothing`);
}

function primaryOf({ map }: CacheClient, slot: Slot): string {
  const primary = map.shards.find(({ slots }) => slots.lo <= slot && slot <= slots.hi)?.primary;
  const address = primary && map.nodes.get(primary.node)?.address;
  if (address === undefined) throw new CacheError("NO_PRIMARY", `slot ${slot} has no primary`);
  return address;
}
