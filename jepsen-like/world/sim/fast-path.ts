// Sends simulated gets and sets through the fast path, as the listeners of a real node do.

import { viewOf } from "../../../src/base/byte-ranges.js";
import { concatBytes, utf8 } from "../../../src/base/bytes.js";
import type { Instant } from "../../../src/base/time.js";
import type { ShardFastPath } from "../../../src/driver/shard/fast-path.js";
import { lapsed } from "../../../src/driver/shard/refusals.js";
import { replyToRead } from "../../../src/driver/shard/replies.js";
import type { Respond } from "../../../src/driver/shard/shard-call.js";
import type {
  DataReply,
  DataRequest,
  GetRequest,
  SetReply,
} from "../../../src/model/data-request.js";
import type { NodeId, Sequence } from "../../../src/model/ids.js";
import { noClient, type PlainItem } from "../../../src/model/plain-item.js";
import type { FastPath } from "../../../src/service/fast-path.js";

/** Fills the item with a set. False = it has a rare field, or is another request. */
export function fillPlainSet(item: PlainItem, request: DataRequest): boolean {
  if (request.kind !== "set") return false;
  const { key, value, condition, tags, graceMs, loadStamp, identity } = request;
  if (condition.kind !== "none") return false;
  if (graceMs !== undefined || loadStamp !== undefined) return false;
  const frame = concatBytes([key, value, utf8(identity?.clientId ?? "")]);
  item.point(viewOf(frame), 0, key.length);
  item.valueAt = key.length;
  item.valueEnd = key.length + value.length;
  item.tags = tags;
  item.ttl = request.ttl;
  item.ttlJitterPct = request.ttlJitterPct;
  item.writeConcern = request.writeConcern;
  item.clientId = identity?.clientId ?? noClient;
  item.clientAt = item.valueEnd;
  item.clientEnd = frame.length;
  item.requestSeq = identity?.requestSeq ?? 0;
  item.ackedUpTo = identity?.ackedUpTo ?? 0;
  return true;
}

type PlainCall = {
  readonly self: NodeId;
  readonly epoch: number;
  readonly deadline: Instant;
  readonly respond: Respond;
};

/** Runs a request as a batch of one. False = it needs `execute`. */
export function runPlain(plain: FastPath, request: DataRequest, call: PlainCall): boolean {
  if (!plain.begin()) return false;
  const { item, now } = plain;
  const route = plain.routeOf(request.namespace);
  // What may wait goes either way by chance, so that both are tried.
  const isTaken = Math.floor(now * 1000) % 2 === 0;
  let reply: DataReply | undefined;
  if (route !== undefined && request.kind === "get" && isTaken && isPlainGet(request)) {
    item.point(viewOf(request.key), 0, request.key.length);
    const row = plain.read(route, call.epoch, false);
    reply = row && readReply(plain, row, call.self);
  } else if (route !== undefined && fillPlainSet(item, request) && item.clientId !== noClient) {
    const row = plain.write(route, call.epoch, isTaken);
    if (row !== undefined && item.insync) {
      row.awaitCopies(item, call.deadline, {
        release: (version: Sequence) => {
          call.respond({ ok: true, reply: setReply(plain, row, version) });
        },
        fail: (error) => call.respond({ ok: false, error }),
      });
      plain.end();
      return true;
    }
    reply = row && { ...setReply(plain, row, item.sequence), achieved: 1 };
  }
  const isValid = plain.end();
  if (reply === undefined || (!isValid && reply.kind === "get")) return false;
  call.respond(isValid ? { ok: true, reply } : { ok: false, error: lapsed() });
  return true;
}

function isPlainGet({ readMode, near, seen }: GetRequest): boolean {
  return (readMode ?? "linearizable") === "linearizable" && !near && seen === undefined;
}

function setReply(plain: FastPath, row: ShardFastPath, version: Sequence): SetReply {
  const fence = { sequence: version, ...originOf(plain, row) };
  return { kind: "set", status: "STORED", version, achieved: row.replica.achieved(version), fence };
}

function readReply(plain: FastPath, row: ShardFastPath, self: NodeId): DataReply {
  const { item, result } = plain;
  if (result.isHit) result.writtenAt = row.store.writtenAt(item, result.version);
  const reply = replyToRead(result, result.isHit, {
    now: item.time,
    last: result.isHit ? row.replica.last() : row.loadStamp(plain.now),
    servedBy: { node: self, role: "primary", lagMs: 0 },
    origin: originOf(plain, row),
  });
  const hot = row.uses.hint(item);
  return hot === undefined ? reply : { ...reply, hot };
}

function originOf({ mapVersion }: FastPath, { shard, replica }: ShardFastPath) {
  return { shard, epoch: replica.epoch(), mapVersion };
}
