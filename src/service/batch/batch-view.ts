// The restricted view of a shard against which the fast path runs a Redis command. It reads in
// place, and may change one simple item. Anything else throws before it has had an effect, and the
// caller repeats the command on the general path. Hot path: `npm run bench -- mix`.

import { copyBytes } from "../../base/byte-pool.js";
import { viewOf } from "../../base/byte-ranges.js";
import { bytesEqual, emptyBytes, utf8 } from "../../base/bytes.js";
import { checkTtl } from "../../core/cache/write/request-check.js";
import { computeExpiry, isSooner } from "../../core/cache/write/ttl.js";
import type { BatchChange, ShardFastPath } from "../../driver/shard/fast-path.js";
import type { StepItem, StepItems, StepPages, StepWrite } from "../../model/atomic-operation.js";
import { CacheError } from "../../model/cache-error.js";
import type { RequestIdentity, TtlChoice } from "../../model/data-request.js";
import { noClient } from "../../model/fast-path-item.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { ValueEdit } from "../../model/value-edits.js";
import type { FastPath, FastPathRoute } from "../fast-path.js";

const keyBytesMax = 512;
const valueBytesMax = 16 * 1024;
const clientAt = keyBytesMax + valueBytesMax;
/** Shared, since capturing a stack trace costs more than the step. */
const declinedError = new CacheError("UNIMPLEMENTED", "the operation cannot run in a batch");

/** Leaves the current operation to the general path. */
export function decline(): never {
  throw declinedError;
}

/** The keys that an operation may use after its first. Only a read may use several. */
export type KeyScope = "key" | "slot" | "node";

/** A linked list, since most operations have one lookup and an array allocates room for many. */
type Lookup = {
  readonly shard: ShardFastPath;
  readonly isHit: boolean;
  readonly next: Lookup | undefined;
};

/** Also serves as the item of the current key, which is valid until another key is used. */
export class BatchView implements StepItems, StepItem {
  readonly mayDefer = true;
  readonly hasWaited = false;
  /** Set when a command reads pages. Its caller clears it. */
  hasReadPages = false;
  key: Uint8Array = emptyBytes;
  length = 0;
  version = 0 as Sequence;
  /**
   * The current key's primary. Undefined if it is remote, or local but not serving. The view is
   * then unusable.
   */
  primary: ShardFastPath | undefined = undefined;
  change: BatchChange | "patch" | undefined = undefined;
  readonly #batch: FastPath;
  /** The key, followed by the new value. The ID of the last client is at the end. */
  readonly #scratch = new Uint8Array(clientAt + 3 * limits.clientIdMax);
  #client = noClient;
  #clientEnd = clientAt;
  readonly #scratchView = viewOf(this.#scratch);
  /** Undefined until a stored value is read whole. */
  #value: Uint8Array | undefined = undefined;
  #edits: readonly ValueEdit[] = [];
  #route!: FastPathRoute;
  #scope: KeyScope = "key";
  #isRead = false;
  /** Undefined if the key has not been looked up. */
  #exists: boolean | undefined = undefined;
  /** In shard time; 0 means no expiry. */
  #expiry = 0 as ShardTime;
  /** The stored item's expiry: 0 if none or unknown, −1 if the item does not exist. */
  #storedExpiry = 0;
  #isCounting = false;
  /** Whether lookups are uses for eviction, and whether that of the current key was one. */
  #areUses = true;
  #isUsed = false;
  /** Whether the current command's lookup of the current key is counted. */
  #isCounted = false;
  /** The lookups that shards have counted for this operation, newest first. */
  #lookups: Lookup | undefined = undefined;

  constructor(batch: FastPath) {
    this.#batch = batch;
  }

  get shard(): ShardFastPath {
    return this.primary ?? decline();
  }

  /** Starts an operation. Returns false if no batch can use its first key. */
  open(route: FastPathRoute, key: Uint8Array, scope: KeyScope, isRead: boolean): boolean {
    this.#route = route;
    this.#scope = isRead ? scope : "key";
    this.#isRead = isRead;
    this.change = undefined;
    this.#lookups = undefined;
    return this.#select(key);
  }

  /**
   * Logs the change, if any, which invalidates the values that were read. Returns false if it is
   * declined.
   * @param replyCode the reply to a retry with the same identity
   */
  logWrite(identity?: RequestIdentity, replyCode = 0): boolean {
    if (this.change === undefined && identity === undefined) return true;
    const { item, now } = this.#batch;
    item.clientId = noClient;
    item.replyCode = replyCode;
    if (identity !== undefined) this.#setIdentity(identity);
    const isSet = this.change === "set";
    item.valueAt = item.keyEnd;
    item.valueEnd = item.keyEnd + (isSet ? this.length : 0);
    if (isSet) copyBytes(this.#scratch, item.valueAt, this.value);
    if (this.change !== "patch") return this.shard.change(this.change, item, this.#expiry, now);
    // Its record could not store the reply for a retry.
    // ⚑ forwarded-patch-is-a-step
    if (identity !== undefined) return false;
    return this.shard.patch(item, this.#edits, now);
  }

  #setIdentity(identity: RequestIdentity): void {
    if (identity.clientId !== this.#client) {
      const bytes = utf8(identity.clientId);
      this.#client = identity.clientId;
      this.#clientEnd = clientAt + bytes.length;
      this.#scratch.set(bytes, clientAt);
    }
    this.#batch.item.setIdentity(identity, clientAt, this.#clientEnd);
  }

  /** Removes the operation's lookups from the hit ratio. */
  uncount(): void {
    for (let lookup = this.#lookups; lookup !== undefined; lookup = lookup.next) {
      lookup.shard.store.uncount(this.#route.id, lookup.isHit);
    }
  }

  get namespace(): StepItems["namespace"] {
    return this.shard.store.configOf(this.#route.id) ?? decline();
  }

  get now(): ShardTime {
    return this.#stepTime(this.shard.replica.shardTime(this.#batch.now));
  }

  get last(): Sequence {
    return this.shard.replica.last();
  }

  get expiresAt(): ShardTime {
    return this.#expiry === 0 ? this.#expiry : this.#stepTime(this.#expiry);
  }

  get value(): Uint8Array {
    this.#value ??= this.range(0, this.length);
    return this.#value;
  }

  range(start: number, end: number): Uint8Array {
    if (this.#value !== undefined) return this.#value.subarray(start, end);
    const to = Math.min(end, this.length);
    if (to - start > valueBytesMax) decline();
    return this.#batch.result.range(Math.min(start, to), to);
  }

  get(key: Uint8Array): StepItem | undefined {
    // The edits are not applied to what this view reads.
    if (this.change === "patch") decline();
    if (key !== this.key) this.#switchToKey(key);
    if (this.#areUses && !this.#isUsed && this.change === undefined) this.#exists = undefined;
    this.#exists ??= this.#lookUp();
    if (this.#isCounting && !this.#isCounted) {
      this.shard.store.countRepeatLookup(this.#route.id, this.#exists);
      this.#recordCounted(this.#exists);
    }
    return this.#exists ? this : undefined;
  }

  pages(key: Uint8Array): StepPages | undefined {
    if (!this.#isRead) decline();
    this.hasReadPages = true;
    return this.get(key) && this.shard.store.pagesOfPlain(this.#batch.item);
  }

  set(key: Uint8Array, value: Uint8Array, { ttl, tags }: StepWrite): void {
    if (this.#isRead || tags.length > 0 || value.length > valueBytesMax) decline();
    // The record must show that the key was invalidated.
    if (this.change === "delete") decline();
    if (key !== this.key) this.#switchToKey(key);
    if (ttl !== "keep") this.#expireIn(ttl);
    else if (this.get(key) === undefined) this.#expireIn("default");
    this.#value = value;
    this.length = value.length;
    this.version = 0 as Sequence;
    this.#exists = true;
    this.change = "set";
  }

  patch(key: Uint8Array, edits: readonly ValueEdit[]): boolean {
    if (this.get(key) === undefined || this.length <= valueBytesMax) return false;
    if (this.#isRead || this.change !== undefined) decline();
    this.#edits = edits;
    this.change = "patch";
    return true;
  }

  expire(key: Uint8Array, ttl: TtlChoice): boolean {
    if (this.#isRead) decline();
    if (this.get(key) === undefined) return false;
    this.#expireIn(ttl);
    if (isSooner(this.#expiry, this.#storedExpiry)) this.awaitReplicas();
    this.change ??= "touch";
    return true;
  }

  delete(key: Uint8Array): boolean {
    if (this.#isRead || !this.shard.replica.acksAtOnce()) decline();
    const existed = this.get(key) !== undefined;
    this.#exists = false;
    this.change = "delete";
    return existed;
  }

  forwardsWrites(): boolean {
    return this.#route.record.config.link === "writes";
  }

  awaitReplicas(): void {
    if (!this.shard.replica.acksAtOnce()) decline();
  }

  countLookups(isOn: boolean, areUses: boolean): void {
    this.#areUses = areUses;
    this.#isCounting = isOn;
    this.#isCounted = false;
  }

  get tags(): readonly string[] {
    return decline();
  }

  get bytes(): number {
    return decline();
  }

  get frequency(): number {
    return decline();
  }

  readonly newPages = decline;
  readonly wait = decline;
  readonly keys = decline;
  readonly discard = decline;
  readonly allowOverLimit = decline;

  #switchToKey(key: Uint8Array): void {
    if (bytesEqual(key, this.key)) return;
    const { slot } = this.#batch;
    if (this.#scope === "key" || !this.#select(key)) decline();
    if (this.#scope === "slot" && this.#batch.slot !== slot) decline();
  }

  #select(key: Uint8Array): boolean {
    const { prefix } = this.#route;
    const length = prefix.length + key.length;
    if (key.length === 0 || length > keyBytesMax) return false;
    copyBytes(this.#scratch, 0, prefix);
    copyBytes(this.#scratch, prefix.length, key);
    this.#batch.item.setKeyRange(this.#scratchView, 0, length);
    this.primary = this.#batch.primary(this.#route, 0);
    this.key = key;
    this.#exists = undefined;
    this.#storedExpiry = 0;
    this.#isCounted = false;
    return true;
  }

  #recordCounted(isHit: boolean): void {
    this.#isCounted = true;
    this.#lookups = { shard: this.shard, isHit, next: this.#lookups };
  }

  #lookUp(): boolean {
    const { shard } = this;
    const { item, result, now } = this.#batch;
    const isServed = this.#isRead
      ? shard.read(item, result, now, false, this.#areUses)
      : shard.lookUp(item, result, now, false, this.#areUses);
    if (!isServed) decline();
    this.#isUsed = this.#areUses;
    const { isHit } = result;
    if (this.#isCounting) this.#recordCounted(isHit);
    else shard.store.uncount(this.#route.id, isHit);
    this.#storedExpiry = isHit ? result.expiresAt : -1;
    if (!isHit) return false;
    this.#value = undefined;
    this.length = result.length;
    this.version = result.version;
    this.#expiry = result.expiresAt;
    return true;
  }

  #expireIn(ttl: TtlChoice): void {
    if (checkTtl(ttl) !== undefined) decline();
    this.#expiry = computeExpiry({
      ttl,
      // An explicit TTL is exact.
      jitterPct: ttl === "default" ? undefined : 0,
      config: this.namespace.config,
      now: this.shard.replica.shardTime(this.#batch.now),
      hash: this.#batch.slot,
      last: this.last,
    });
  }

  #stepTime(time: ShardTime): ShardTime {
    return (time - this.shard.store.behindMs(this.#batch.slot)) as ShardTime;
  }
}
