// Serves reads in a Redis database that has no namespace yet. Only a write creates one.

import { setTimeout } from "node:timers";
import { replyTo, replyToRead } from "../../../driver/shard/replies.js";
import type { Respond } from "../../../driver/shard/shard-call.js";
import { CacheError } from "../../../model/cache-error.js";
import type { GetRequest, StepRequest } from "../../../model/data-request.js";
import type { NodeId, ShardTime } from "../../../model/ids.js";
import { ReadResult } from "../../../model/read-result.js";
import { noSequence } from "../../../model/sequence.js";
import type { ShardMap } from "../../../model/shard-map.js";
import type { CacheEngine } from "../../../model/shard-store.js";
import { slotOf } from "../../../model/slot.js";

/** Milliseconds after which a blocked reader checks again whether the database exists. */
const pollMs = 50;

export type UnusedDatabaseParts = {
  readonly self: NodeId;
  readonly engine: Pick<CacheEngine, "evaluateEmpty">;
  readonly map: () => ShardMap;
};

export function readUnusedDatabase(
  request: GetRequest | StepRequest,
  { self, engine, map }: UnusedDatabaseParts,
  respond: Respond,
): void {
  const { shards, slotTable, mapVersion } = map();
  const shard = shards[slotTable[slotOf(request.key)] ?? -1];
  if (shard === undefined) {
    respond({ ok: false, error: new CacheError("NO_PRIMARY", "the cluster has no shards yet") });
    return;
  }
  const origin = { shard: shard.id, epoch: shard.epoch, mapVersion };
  const now = 0 as ShardTime;
  if (request.kind === "get") {
    const servedBy = { node: self, role: "primary", lagMs: 0 } as const;
    const context = { now, last: noSequence, servedBy, origin };
    respond({ ok: true, reply: replyToRead(new ReadResult(), false, context) });
    return;
  }
  const evaluation = engine.evaluateEmpty(request);
  if (evaluation.kind !== "answer") {
    const { code, message } =
      evaluation.kind === "refuse"
        ? evaluation
        : ({ code: "INTERNAL", message: "a read-only command tried to modify an item" } as const);
    respond({ ok: false, error: new CacheError(code, message) });
    return;
  }
  const fence = { ...origin, sequence: noSequence };
  const context = { fence, sequence: noSequence, achieved: 0, now, slots: shard.slots };
  const reply = replyTo(request, { ...evaluation, version: noSequence }, context);
  const waitMs = evaluation.awaits === undefined ? 0 : (request.waitMs ?? 0);
  if (waitMs === 0) respond({ ok: true, reply });
  else setTimeout(() => respond({ ok: true, reply }), Math.min(pollMs, waitMs));
}
