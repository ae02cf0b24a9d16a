// The data operations (get, set, delete and others): how each is encoded into a request frame, and
// how its response is decoded.

import { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import type { Slot } from "../../model/ids.js";
import type { TraceContext } from "../../model/trace-context.js";
import type { FrameReader } from "../../protocol/wire/frame-reader.js";
import type { FrameWriter } from "../../protocol/wire/frame-writer.js";
import { ReplyFrame, type ResultFrame, resultField } from "../../protocol/wire/reply-frames.js";
import {
  type AttemptFields,
  type DeleteFields,
  type GetFields,
  type SetFields,
  writeDelete,
  writeGet,
  writeSet,
} from "../../protocol/wire/request-frames.js";
import type { Codec } from "../codec.js";
import type { Key } from "../item-fields.js";
import type { HotNamespace } from "../near/hot-keys.js";
import { type NearStoreCallback, nearReplyOf } from "../near/near-reader.js";
import type { ItemBytes } from "./item-bytes.js";

export type OperationKind = "get" | "set" | "delete" | keyof RareRequests;

/** An operation whose response decodes to `Result`. */
export type Operation<Result = unknown> = {
  readonly kind: OperationKind;
  readonly slot: Slot;
  /** Identifies a mutation that must take effect at most once. 0 if it may be repeated. */
  readonly requestSeq: number;
  /** Whether a backup may serve the read. */
  readonly anyReplica: boolean;
  /** Whether its key is hot, so that reads are spread over all nodes. */
  readonly spreads?: boolean;
  /** Writes it as one operation of a SessionRequest. */
  write(to: FrameWriter, attempt: AttemptFields): void;
  /**
   * Decodes the response, which is attributed to `node` unless it names another.
   * @throws {FrameError} when it is malformed; any error of the application's codec
   */
  read(from: FrameReader, result: ResultFrame, node: string): Result;
  /** How long the request may block at the node. */
  readonly waitMs?: number;
  /** Whether the request is so large that other operations should not queue behind it. */
  readonly isLarge?: boolean;
  /** Whether it has its own stream, so that it neither queues behind others nor slows them. */
  readonly hasOwnStream?: boolean;
  /** Called when the response arrives after the caller has stopped waiting. */
  onUndelivered?(from: FrameReader, result: ResultFrame): void;
};

export function isMutation(kind: OperationKind): boolean {
  return kind !== "get";
}

/** The minimum size in bytes of a large value. */
const largeBytes = 64 * 1024;

const reply = new ReplyFrame();
const { DeleteResponse, GetResponse, SetResponse } = cache.v1;

/**
 * Builds the result of a read from its reply. The reply object is reused for the next read.
 * @param value undefined on a miss; `status` gives the kind
 * @param node the node that responded
 */
export type ReadReply<Value, Result> = (
  reply: ReplyFrame,
  value: Value | undefined,
  node: string,
) => Result;

/** The newest state that a session has seen of each slot's shard. */
export type SessionPositions = {
  /** The token for a read of this slot. */
  tokenOf(slot: Slot): Uint8Array;
  /** The last sequence in the token. */
  last(slot: Slot): number;
  /**
   * Records a successful read with a token up to this sequence, which proves that nothing was lost.
   */
  confirm(slot: Slot, upTo: number): void;
  /** Records the shard sequence number of a reply. */
  note(slot: Slot, sequence: number): void;
};

/** The conditions under which a backup may serve a read, besides those in its fields. */
export type ReplicaRead = {
  readonly seen?: SessionPositions | undefined;
  /** For a caller that can load the value; receives GetResponse.load_rate. */
  readonly onLoadRate?: (node: string, perSecond: number) => void;
};

/** Fields that only some reads have. */
export type ReadExtras<Value> = {
  readonly replicaRead?: ReplicaRead | undefined;
  /** Stores the result in the near cache. */
  readonly keep?: NearStoreCallback<Value> | undefined;
  /** See {@link Operation}. */
  readonly spreads?: boolean;
};

const noExtras = {};

/** The fields of a read, and its key in its original form, which is never mutated. */
export type ReadFields = GetFields & { readonly item: ItemBytes; readonly key: Key };

export class GetOperation<Value, Result> implements Operation<Result> {
  readonly kind = "get";
  readonly requestSeq = 0;
  readonly slot: Slot;
  readonly #fields: ReadFields;
  readonly #codec: Codec<Value>;
  readonly #result: ReadReply<Value, Result>;
  readonly #replicaRead: ReplicaRead | undefined;
  readonly #keep: NearStoreCallback<Value> | undefined;
  readonly #hot: HotNamespace | undefined;
  readonly spreads: boolean;
  /** The session sequence that the first attempt sent. */
  #sentSequence: number | undefined;

  constructor(
    fields: ReadFields,
    codec: Codec<Value>,
    result: ReadReply<Value, Result>,
    { replicaRead, keep, spreads = false }: ReadExtras<Value> = noExtras,
    hot?: HotNamespace,
  ) {
    this.spreads = spreads;
    this.#hot = hot;
    this.slot = fields.item.slot;
    this.#replicaRead = replicaRead;
    this.#keep = keep;
    this.#fields = fields;
    this.#codec = codec;
    this.#result = result;
  }

  get anyReplica(): boolean {
    return this.#replicaRead !== undefined;
  }

  write(to: FrameWriter, attempt: AttemptFields): void {
    const seen = this.#replicaRead?.seen;
    this.#sentSequence ??= seen?.last(this.slot);
    writeGet(to, attempt, this.#fields, seen?.tokenOf(this.slot));
  }

  read(from: FrameReader, result: ResultFrame, node: string): Result {
    expectField(result, resultField.get, this.kind);
    from.at = result.at;
    if (this.#sentSequence !== undefined)
      this.#replicaRead?.seen?.confirm(this.slot, this.#sentSequence);
    if (!reply.readGet(from, result.end)) return this.#readGenerated(from, result, node);
    if (reply.status !== GetResponse.Status.HIT) return this.#result(reply, undefined, node);
    if (reply.hotMs !== 0) this.#hot?.recordHint(this.#fields.key, this.slot, reply);
    const value = decodeValue(from, reply, this.#codec);
    this.#keep?.(reply, value, node);
    return this.#result(reply, value, node);
  }

  /** Reads a response with rare fields, for example one served by another node. */
  #readGenerated(from: FrameReader, result: ResultFrame, node: string): Result {
    const full = GetResponse.decode(from.buffer.subarray(result.at, result.end));
    reply.status = full.status;
    reply.version = full.version;
    reply.ttlMs = full.ttlMs ?? -1;
    reply.ageMs = full.ageMs;
    reply.loadStamp = full.loadStamp;
    reply.tags = full.tags;
    this.#replicaRead?.seen?.note(this.slot, full.fence?.sequence ?? 0);
    this.#replicaRead?.onLoadRate?.(node, full.loadRate);
    const isHit = full.status === GetResponse.Status.HIT;
    // A partitioned region may return a value of any age if the namespace allows it.
    const hasValue = isHit || full.status === GetResponse.Status.STALE;
    const value = hasValue ? this.#codec.decode(new Uint8Array(full.value)) : undefined;
    const servedBy = full.servedBy?.node || node;
    if (full.hotMs !== 0) {
      const isFromReplica = full.servedBy?.role === cache.v1.ServedBy.Role.BACKUP;
      const { hotMs, hot } = full;
      this.#hot?.recordHint(this.#fields.key, this.slot, { hotMs, hot, isFromReplica });
    }
    if (isHit) this.#keep?.(nearReplyOf(full), value as Value, servedBy);
    return this.#result(reply, value, servedBy);
  }
}

/** The result of `set`. */
export type SetResult = {
  /** Whether the value was stored; false if a condition or `loadStamp` prevented it. */
  readonly stored: boolean;
  /** The version of the stored item, or of the item that failed the condition (0 if absent). */
  readonly version: number;
  /** The number of replicas, including the primary, that had the write at acknowledgment. */
  readonly achieved: number;
};

/** A write. */
export class SetOperation implements Operation<SetResult> {
  readonly kind = "set";
  readonly anyReplica = false;
  readonly slot: Slot;
  readonly requestSeq: number;
  readonly isLarge: boolean;
  readonly #fields: SetFields;
  readonly #ownWrites: Pick<SessionPositions, "note"> | undefined;

  /** @param ownWrites records the write for read-your-writes */
  constructor(
    fields: SetFields & { readonly item: ItemBytes },
    ownWrites?: Pick<SessionPositions, "note">,
  ) {
    this.slot = fields.item.slot;
    this.#ownWrites = ownWrites;
    this.requestSeq = fields.requestSeq;
    this.isLarge = fields.item.length >= largeBytes;
    this.#fields = fields;
  }

  write(to: FrameWriter, attempt: AttemptFields): void {
    writeSet(to, attempt, this.#fields);
  }

  read(from: FrameReader, result: ResultFrame): SetResult {
    expectField(result, resultField.set, this.kind);
    from.at = result.at;
    const { Status } = SetResponse;
    if (reply.readSet(from, result.end)) {
      const { status, version, achieved } = reply;
      this.#ownWrites?.note(this.slot, version);
      return { stored: status === Status.STORED, version, achieved };
    }
    const full = SetResponse.decode(from.buffer.subarray(result.at, result.end));
    const { status, version, achieved } = full;
    this.#ownWrites?.note(this.slot, version);
    return { stored: status === Status.STORED, version, achieved };
  }
}

/** A delete, whose result is whether the item existed. */
export class DeleteOperation implements Operation<boolean> {
  readonly kind = "delete";
  readonly anyReplica = false;
  readonly slot: Slot;
  readonly requestSeq: number;
  readonly #fields: DeleteFields;
  readonly #onDeleted: (sequence: number | undefined) => void;

  constructor(
    fields: DeleteFields & { readonly item: ItemBytes },
    onDeleted: (sequence: number | undefined) => void,
  ) {
    this.slot = fields.item.slot;
    this.requestSeq = fields.requestSeq;
    this.#fields = fields;
    this.#onDeleted = onDeleted;
  }

  write(to: FrameWriter, attempt: AttemptFields): void {
    writeDelete(to, attempt, this.#fields);
  }

  read(from: FrameReader, result: ResultFrame): boolean {
    expectField(result, resultField.delete, this.kind);
    const { existed, fence } = DeleteResponse.decode(from.buffer.subarray(result.at, result.end));
    this.#onDeleted(fence?.sequence);
    return existed;
  }
}

/** Infrequent requests, which use the slower generated codec. */
type RareRequests = {
  readonly touch: cache.v1.TouchRequest.$Properties;
  readonly increment: cache.v1.IncrementRequest.$Properties;
  readonly fill: cache.v1.FillRequest.$Properties;
  readonly limit: cache.v1.LimitRequest.$Properties;
  readonly lock: cache.v1.LockRequest.$Properties;
};

type RareReplies = {
  readonly touch: cache.v1.TouchResponse;
  readonly increment: cache.v1.IncrementResponse;
  readonly fill: cache.v1.FillResponse;
  readonly limit: cache.v1.LimitResponse;
  readonly lock: cache.v1.LockResponse;
};

export class RareOperation<Kind extends keyof RareRequests, Result> implements Operation<Result> {
  readonly kind: Kind;
  readonly anyReplica = false;
  readonly slot: Slot;
  readonly requestSeq: number;
  readonly isLarge: boolean;
  readonly waitMs?: number;
  readonly #request: RareRequests[Kind];
  readonly #result: (reply: RareReplies[Kind]) => Result;

  constructor(
    kind: Kind,
    slot: Slot,
    request: RareRequests[Kind],
    result: (reply: RareReplies[Kind]) => Result,
  ) {
    this.kind = kind;
    this.slot = slot;
    this.requestSeq = "requestSeq" in request ? (request.requestSeq ?? 0) : 0;
    this.isLarge = "value" in request && (request.value?.length ?? 0) >= largeBytes;
    if ("waitMs" in request && request.waitMs) this.waitMs = request.waitMs;
    this.#request = request;
    this.#result = result;
  }

  write(to: FrameWriter, attempt: AttemptFields): void {
    const { tag, deadlineMs, epoch, ackedUpTo, trace } = attempt;
    const acked = this.requestSeq === 0 ? {} : { ackedUpTo };
    const request = { [this.kind]: { epoch, ...acked, ...this.#request } };
    writeGenerated(to, { tag, deadlineMs, ...traceField(trace), ...request });
  }

  read(from: FrameReader, result: ResultFrame): Result {
    expectField(result, resultField[this.kind], this.kind);
    const bytes = from.buffer.subarray(result.at, result.end);
    const classes = {
      touch: cache.v1.TouchResponse,
      increment: cache.v1.IncrementResponse,
      fill: cache.v1.FillResponse,
      limit: cache.v1.LimitResponse,
      lock: cache.v1.LockResponse,
    } as const;
    return this.#result(classes[this.kind].decode(bytes) as RareReplies[Kind]);
  }
}

/** The value of a hit. @throws any error of the application's codec */
export function decodeValue<Value>(
  from: FrameReader,
  { valueAt, valueEnd }: ReplyFrame,
  codec: Codec<Value>,
): Value {
  // Not destructured: the codec may be an object whose methods use `this`.
  if (codec.decodeRange === undefined) return codec.decode(from.copy(valueAt, valueEnd));
  return codec.decodeRange(from.buffer, valueAt, valueEnd);
}

function traceField(trace: TraceContext | undefined): { readonly trace?: Uint8Array } {
  return trace === undefined ? {} : { trace };
}

/** Encodes an operation with the generated codec. */
export function writeGenerated(
  to: FrameWriter,
  operation: cache.v1.SessionOperation.$Properties,
): void {
  to.bytes(0x0a, cache.v1.SessionOperation.encode(operation).finish());
}

/** @throws {CacheError} INTERNAL when the result belongs to another kind of operation */
export function expectField(result: ResultFrame, field: number, kind: OperationKind): void {
  if (result.field === field) return;
  throw new CacheError("INTERNAL", `unexpected field ${result.field} in the response to ${kind}`);
}
