// Encodes the read that `getOrLoad` sends, and decodes its response, which may grant the exclusive
// right to load the missing key (a load lease).

import { cache } from "../../gen/messages.js";
import type { CacheError } from "../../model/cache-error.js";
import type { Slot } from "../../model/ids.js";
import type { FrameReader } from "../../protocol/wire/frame-reader.js";
import type { FrameWriter } from "../../protocol/wire/frame-writer.js";
import { ReplyFrame, type ResultFrame, resultField } from "../../protocol/wire/reply-frames.js";
import { type AttemptFields, writeGet } from "../../protocol/wire/request-frames.js";
import { decodeValue, expectField, type Operation, type ReadFields } from "../call/operation.js";
import type { Codec } from "../codec.js";
import type { Key } from "../item-fields.js";
import type { HotNamespace } from "../near/hot-keys.js";
import { type NearReply, type NearStoreCallback, nearReplyOf } from "../near/near-reader.js";

const { GetResponse } = cache.v1;
const { Status } = GetResponse;

/** The cache's response to a caller that can load the value. */
export type Claim<Value> = {
  /** UNREADABLE means the codec cannot read a value that no other caller is replacing. */
  readonly status: "HIT" | "STALE" | "MISS" | "NEGATIVE" | "LOADING" | "UNREADABLE";
  /** Only with HIT and STALE. */
  readonly value: Value | undefined;
  /** The version of the value. */
  readonly version?: number;
  /** With STALE from the primary: the value has expired, but none of its tags was invalidated. */
  readonly isOnlyExpired?: boolean;
  /** With HIT: a partitioned region has served a value of unknown age. */
  readonly isCutOff?: boolean;
  /** The lease, if this caller should load the value. */
  readonly token: Uint8Array | undefined;
  readonly loadStamp: number;
  /** With a lease: milliseconds that the load may take; the node may allow less than requested. */
  readonly leaseMs?: number | undefined;
  /** With a lease: whether it comes with a permit that the loader can give up for a while. */
  readonly isPausable?: boolean | undefined;
  /** With the lease for a refresh: milliseconds that it may take if it renews the lease, or 0. */
  readonly renewableMs?: number | undefined;
  /** With LOADING: no caller is loading the value, because the origin's load limit is reached. */
  readonly originBusy?: boolean;
  /** With MISS: why this user may read but not store the value. */
  readonly denial?: CacheError;
  /**
   * With STALE: a replica has served the read, and only the primary can grant the lease to refresh
   * it.
   */
  readonly needsLease?: boolean;
  /** Whether a near cache or replica responded, which may lack an acknowledged invalidation. */
  readonly mayLag?: boolean;
};

const fastReply = new ReplyFrame();

const statuses: Readonly<Record<number, Claim<unknown>["status"]>> = {
  [Status.HIT]: "HIT",
  [Status.STALE]: "STALE",
  [Status.MISS]: "MISS",
  [Status.NEGATIVE]: "NEGATIVE",
  [Status.LOADING]: "LOADING",
};

/** The response of a nearby replica as a claim. It never has a lease. */
export function nearbyClaim<Value>(reply: ReplyFrame, value: Value | undefined): Claim<Value> {
  const status = statuses[reply.status] ?? "MISS";
  const { version } = reply;
  if (status !== "STALE") return { ...laggingHit, status, value, version };
  // A nonzero TTL indicates a partitioned region, which cannot refresh the value.
  return reply.ttlMs === 0
    ? { ...laggingHit, status, value, version, needsLease: true }
    : { ...laggingHit, value, version, isCutOff: true };
}

export type NearValue = { readonly value: unknown; readonly version: number };

/** A value of the near cache as a claim. */
export function nearClaim<Value>({ value, version }: NearValue): Claim<Value> {
  return { ...laggingHit, value: value as Value, version };
}

/** Callbacks for claim responses. One object serves all claims of a namespace. */
export type ClaimHandlers<Value> = {
  readonly codec: Codec<Value>;
  readonly hot?: HotNamespace | undefined;
  /** Records a shard sequence number that the caller has observed. */
  readonly onSequence: (slot: Slot, sequence: number) => void;
  /** Receives the tags in a response. */
  readonly onTags?: (key: Key, tags: readonly string[]) => void;
  /** Called when the codec cannot read a value. */
  readonly onUnreadable: (error: unknown) => void;
  /** Receives a node's share of the loads per second allowed while the cache is unreachable. */
  readonly onLoadRate: (node: string, perSecond: number) => void;
  /** Called with a lease that arrived after the caller stopped waiting. */
  readonly release: (key: Key, token: Uint8Array) => void;
};

export class LoadOperation<Value> implements Operation<Claim<Value>> {
  readonly kind = "get";
  readonly requestSeq = 0;
  readonly anyReplica = false;
  readonly slot: Slot;
  readonly waitMs: number;
  readonly #handlers: ClaimHandlers<Value>;
  readonly #request: ReadFields;
  readonly #cacheLocally: NearStoreCallback<Value> | undefined;

  /** @param keep stores a hit in the near cache */
  constructor(
    handlers: ClaimHandlers<Value>,
    request: ReadFields,
    keep: NearStoreCallback<Value> | undefined,
  ) {
    this.slot = request.item.slot;
    this.waitMs = request.load?.waitMs ?? 0;
    this.#handlers = handlers;
    this.#request = request;
    this.#cacheLocally = keep;
  }

  write(to: FrameWriter, attempt: AttemptFields): void {
    writeGet(to, attempt, this.#request);
  }

  read(from: FrameReader, result: ResultFrame, node: string): Claim<Value> {
    expectField(result, resultField.get, this.kind);
    const handlers = this.#handlers;
    from.at = result.at;
    if (fastReply.readGet(from, result.end) && fastReply.status === Status.HIT) {
      if (fastReply.hotMs !== 0) handlers.hot?.recordHint(this.#request.key, this.slot, fastReply);
      handlers.onSequence(this.slot, fastReply.version);
      if (this.#request.near) handlers.onTags?.(this.#request.key, fastReply.tags);
      return this.#withValue(hit, fastReply, node, from);
    }
    return this.#readGenerated(from, result, node);
  }

  #readGenerated(from: FrameReader, result: ResultFrame, node: string): Claim<Value> {
    const handlers = this.#handlers;
    const reply = this.#decode(from, result);
    const status = statuses[reply.status] ?? "MISS";
    handlers.onSequence(this.slot, Math.max(reply.version, reply.fence?.sequence ?? 0));
    handlers.onLoadRate(node, reply.loadRate);
    handlers.onTags?.(this.#request.key, reply.tags);
    const { loadStamp, originBusy, lease } = reply;
    const leaseField = lease
      ? {
          leaseMs: lease.expiresMs,
          isPausable: lease.pausable === true,
          renewableMs: lease.renewableMs,
        }
      : {};
    const claim = {
      status,
      value: undefined,
      token: tokenOf(reply),
      loadStamp,
      ...leaseField,
      originBusy,
    };
    if (status !== "HIT" && status !== "STALE") return claim;
    return this.#withValue(claim, nearReplyOf(reply), reply.servedBy?.node || node, reply.value);
  }

  /** Adds the value to the claim, or changes the claim's status if the codec cannot read it. */
  #withValue(
    { status, token, loadStamp, leaseMs, isPausable, renewableMs }: Claim<Value>,
    near: NearReply,
    node: string,
    from: FrameReader | Uint8Array,
  ): Claim<Value> {
    const { codec, onUnreadable } = this.#handlers;
    let value: Value;
    try {
      const isBytes = ArrayBuffer.isView(from);
      value = isBytes ? codec.decode(new Uint8Array(from)) : decodeValue(from, fastReply, codec);
    } catch (error) {
      onUnreadable(error);
      return {
        status: unreadableStatus(status, token),
        value: undefined,
        token,
        loadStamp,
        leaseMs,
        isPausable,
      };
    }
    if (status === "HIT") this.#cacheLocally?.(near, value, node);
    const isOnlyExpired = status === "STALE" && near.ttlMs === 0;
    const { version } = near;
    return {
      status,
      value,
      version,
      isOnlyExpired,
      token,
      loadStamp,
      leaseMs,
      isPausable,
      renewableMs,
    };
  }

  onUndelivered(from: FrameReader, result: ResultFrame): void {
    if (result.field !== resultField.get) return;
    const token = tokenOf(this.#decode(from, result));
    if (token !== undefined) this.#handlers.release(this.#request.key, token);
  }

  #decode(from: FrameReader, result: ResultFrame): cache.v1.GetResponse {
    expectField(result, resultField.get, this.kind);
    return GetResponse.decode(from.buffer.subarray(result.at, result.end));
  }
}

/** A hit without a lease. */
const hit = { status: "HIT", value: undefined, token: undefined, loadStamp: 0 } as const;
const laggingHit = { mayLag: true, version: 0, ...hit } as const;

/** The status of a claim with an unreadable value. A stale one is being loaded elsewhere. */
function unreadableStatus(
  status: Claim<unknown>["status"],
  token: Uint8Array | undefined,
): Claim<unknown>["status"] {
  if (token !== undefined) return "MISS";
  return status === "STALE" ? "LOADING" : "UNREADABLE";
}

/** A copy, since the frame is reused. */
function tokenOf({ lease }: cache.v1.GetResponse): Uint8Array | undefined {
  return lease?.token ? new Uint8Array(lease.token) : undefined;
}
