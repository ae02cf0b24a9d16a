// Runs a Redis client's DEL on the fast path of a local primary. Its reply waits for the backups,
// so it cannot join the connection's batch. Hot path: `npm run bench -- mix`.

import { viewOf } from "../../../base/byte-ranges.js";
import { after } from "../../../base/time.js";
import { leaseExpired } from "../../../driver/shard/refusals.js";
import type { CacheError } from "../../../model/cache-error.js";
import type { DataReply, DeleteRequest } from "../../../model/data-request.js";
import type { FastPath } from "../../../service/fast-path.js";
import { redisTimeoutMs } from "../../../service/request-context.js";
import type { MaybeAsync } from "../maybe-async.js";

/**
 * Returns undefined if the request needs the general path, and has had no effect.
 * @param onApplied called once later commands may start
 */
export function deleteLocally(
  batch: FastPath,
  request: DeleteRequest,
  onApplied?: () => void,
): MaybeAsync<DataReply | CacheError> | undefined {
  const route = batch.begin() ? batch.routeOf(request.namespace) : undefined;
  if (!route?.isBatchable || !route.allowsWrites) return undefined;
  const { item, now, mapVersion } = batch;
  item.setKeyRange(viewOf(request.key), 0, request.key.length);
  const shard = batch.primary(route, 0);
  const existed = shard?.apply(item, request, now)?.existed;
  if (shard === undefined || existed === undefined) return undefined;
  onApplied?.();
  const { replica } = shard;
  const { sequence } = item;
  const fence = { shard: shard.shard, epoch: replica.epoch(), mapVersion, sequence };
  const reply = (): DataReply => {
    return { kind: "delete", existed, achieved: replica.achieved(sequence), fence };
  };
  if (!item.insync) {
    batch.markServed();
    return batch.end() ? reply() : leaseExpired();
  }
  return new Promise((resolve) => {
    const waiter = { release: () => resolve(reply()), fail: resolve };
    shard.awaitReplicas(item, after(now, redisTimeoutMs(request)), waiter);
  });
}
