// The fast path's representation of a get, or of a set without conditions or other rare
// fields. Key and value stay in the frame's buffer, and one reused object serves as request and
// record, so nothing is allocated. Hot path: `npm run bench -- mix`.

import { bytesIn, emptyView } from "../base/byte-ranges.js";
import type { Dedupe, MutationOutcome, SetRecord } from "./data-record.js";
import type { DataRequest, RequestIdentity, SetRequest, TtlChoice } from "./data-request.js";
import type { ClientId, NamespaceId, Sequence, ShardTime } from "./ids.js";
import type { WriteConcern } from "./namespace-config.js";
import { storedFingerprint } from "./write-fingerprint.js";

export const noTags: readonly string[] = [];
/** Consecutive sets usually have equal outcomes, and then share this object. */
let lastOutcome: MutationOutcome | undefined;
const noCondition = { kind: "none" } as const;

/** The client of a set that cannot be retried. */
export const noClient = "" as ClientId;

/** A write of one key that the fast path can leave to the engine's general evaluation. */
export type KeyWrite = Extract<DataRequest, { kind: "set" | "touch" | "increment" | "delete" }>;

/** A set with a load stamp is excluded, since its primary may first have to advance the stamp. */
export function isKeyWrite(request: DataRequest): request is KeyWrite {
  const { kind } = request;
  if (kind === "set") return request.loadStamp === undefined;
  return kind === "delete" || kind === "increment" || kind === "touch";
}

/** Listeners reuse the object, so it is valid only during the call that it is passed to. */
export class FastPathItem implements SetRecord, Dedupe {
  view: DataView = emptyView;
  keyAt = 0;
  keyEnd = 0;
  valueAt = 0;
  valueEnd = 0;
  namespace = 0 as NamespaceId;
  /** The key's hash as a signed integer, once a store has looked the key up. */
  hash = 0;
  /** The handle of the item that the store will overwrite; 0 if it must be looked up. */
  replacedHandle = 0;

  // Fields from the client's request.
  ttl: TtlChoice = "default";
  tags = noTags;
  ttlJitterPct: number | undefined = undefined;
  writeConcern: WriteConcern | undefined = undefined;
  clientId = noClient;
  /** The position of the client id in `view`. */
  clientAt = 0;
  clientEnd = 0;
  requestSeq = 0;
  ackedUpTo = 0;
  /** The load lease that a fill redeems; 0 for a set. */
  lease = 0 as Sequence;

  // Fields assigned by the primary.
  sequence = 0 as Sequence;
  time = 0 as ShardTime;
  stamp = 0 as Sequence;
  expiresAt = 0 as ShardTime;
  insync = false;
  isLoaded: true | undefined = undefined;
  /** Whether the outcome identifies the namespace. */
  hasFingerprint = false;
  /**
   * The reply to a forwarded Redis command (protocol/resp/reply-code.ts); 0 for a native set.
   */
  replyCode = 0;

  /**
   * The position of the whole record in `view` if it came from another node; otherwise both are 0.
   */
  recordAt = 0;
  recordEnd = 0;
  #key: Uint8Array | undefined = undefined;
  #value: Uint8Array | undefined = undefined;

  /** Points this object at another key. */
  setKeyRange(view: DataView, keyAt: number, keyEnd: number): void {
    // Storing a young object in an old one triggers a GC write barrier, and consecutive keys
    // usually share a frame.
    if (this.view !== view) this.view = view;
    this.keyAt = keyAt;
    this.keyEnd = keyEnd;
    this.replacedHandle = 0;
    this.#key = undefined;
    this.#value = undefined;
  }

  /** Like {@link setKeyRange}, for a decoded key. Those of one message usually share a buffer. */
  setKey({ buffer, byteOffset, length }: Uint8Array): void {
    const { view } = this;
    const isWhole = view.buffer === buffer && view.byteLength === buffer.byteLength;
    this.setKeyRange(isWhole ? view : new DataView(buffer), byteOffset, byteOffset + length);
  }

  /** @param at the offset of the client id in `view` */
  setIdentity({ clientId, requestSeq, ackedUpTo }: RequestIdentity, at: number, end: number): void {
    this.clientId = clientId;
    this.clientAt = at;
    this.clientEnd = end;
    this.requestSeq = requestSeq;
    this.ackedUpTo = ackedUpTo;
  }

  /** Converts this set to a general request. Key and value are views. */
  toRequest(namespace: string, condition: SetRequest["condition"] = noCondition): SetRequest {
    const { key, value, ttl, ttlJitterPct, writeConcern, clientId, requestSeq, ackedUpTo } = this;
    return {
      kind: "set",
      namespace,
      key,
      value,
      ttl,
      ttlJitterPct,
      tags: this.tags,
      graceMs: undefined,
      condition,
      writeConcern,
      loadStamp: undefined,
      identity: clientId === noClient ? undefined : { clientId, requestSeq, ackedUpTo },
    };
  }

  get key(): Uint8Array {
    this.#key ??= bytesIn(this.view, this.keyAt, this.keyEnd);
    return this.#key;
  }

  get value(): Uint8Array {
    this.#value ??= bytesIn(this.view, this.valueAt, this.valueEnd);
    return this.#value;
  }

  /** When used as an entry of a shard's stream, the item serves as its own record. */
  get record(): SetRecord {
    return this;
  }

  get encoded(): Uint8Array | undefined {
    return this.recordEnd === 0 ? undefined : bytesIn(this.view, this.recordAt, this.recordEnd);
  }

  get dedupe(): Dedupe | undefined {
    return this.clientId === noClient ? undefined : this;
  }

  get outcome(): MutationOutcome {
    const { expiresAt, replyCode: value } = this;
    const fingerprint = this.hasFingerprint ? storedFingerprint(this.namespace) : undefined;
    const last = lastOutcome;
    if (last?.value === value && last.expiresAt === expiresAt && last.fingerprint === fingerprint)
      return last;
    lastOutcome = { fingerprint, status: "STORED", value, expiresAt };
    return lastOutcome;
  }

  get kind(): "set" {
    return "set";
  }

  get graceMs(): number {
    return 0;
  }

  get sourceVersion(): number {
    return 0;
  }

  get pages(): undefined {
    return undefined;
  }
}
