// The in-memory store behind `FakeCache`. It executes operations like a single-node cluster without
// memory limits, on a clock that the test controls.

import { fromUtf8, utf8 } from "../base/bytes.js";
import { cache } from "../gen/messages.js";
import {
  assertValid,
  namespaceProblem,
  numberProblem,
  tagsProblem,
} from "../model/argument-check.js";
import { CacheError, invalid } from "../model/cache-error.js";
import {
  buildLimitRequest,
  buildLockRequest,
  type CoordinationRequest,
  coordinate,
  decodeResponse,
  encodeRequest,
} from "../model/coordination/coordinate.js";
import { matchesGlob } from "../model/glob.js";
import type { Sequence, ShardTime } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { defaultNamespaceName } from "../model/namespace-config.js";
import { keptTtl, touchWithoutTtlText } from "../model/ttl-protection.js";
import type { InvalidateTargets } from "./invalidator.js";
import type { PageRequest } from "./key-scanner.js";

type Item = {
  readonly value: Uint8Array;
  readonly version: number;
  readonly writtenAt: number;
  /** Infinity if the item never expires. */
  readonly expiresAt: number;
  /** The time of the first soft invalidation; Infinity if there was none. */
  readonly softInvalidatedAt: number;
  readonly graceMs: number;
  /** Whether this is a negative entry, which plain reads treat as a miss. */
  readonly isNegative: boolean;
  /** The tags and the namespace that can invalidate it: see {@link scopesOf}. */
  readonly scopes: readonly string[];
  readonly sourceVersion: number;
};

type Maybe<T> = T | null | undefined;
type ItemRef = { readonly namespace: string; readonly key: Uint8Array };
type TtlFields = { readonly ttlMs?: Maybe<number>; readonly noTtl?: Maybe<boolean> };
/** Fields that sets and fills share. */
type StoreFields = Pick<cache.v1.SetRequest, "tags" | "ttlJitterPct" | "graceMs">;

const { FillResponse, GetRequest, GetResponse, SetResponse, TouchResponse } = cache.v1;
const { LeaseMode } = GetRequest;

/** A renewal holds back only other refreshes. */
type FakeLease = { readonly stamp: number; readonly until: number; renewedUntil?: number };

/** The negative caching TTL, which matches a new namespace's default. */
export const negativeMs = 1000;
const never = Number.POSITIVE_INFINITY;

export class FakeStore {
  readonly #namespaces: Set<string>;
  /** Whether namespaces are created on first use. */
  readonly #autoCreates: boolean;
  readonly #items = new Map<string, Item>();
  /** The last invalidation of each key and scope. Values loaded earlier are rejected. */
  readonly #stamps = new Map<string, number>();
  /** Load leases by key: while one runs, no other caller loads the key. */
  readonly #leases = new Map<string, FakeLease>();
  #sequence = 1;
  /** Milliseconds since the fake was created. */
  now = 0;

  /** @param namespaces the existing namespaces; if undefined, any name is accepted */
  constructor(namespaces: readonly string[] | undefined) {
    this.#autoCreates = namespaces === undefined;
    this.#namespaces = new Set(namespaces ?? [defaultNamespaceName]);
  }

  get namespaces(): readonly string[] {
    return [...this.#namespaces];
  }

  /** Executes one operation. @throws {CacheError} when it is rejected */
  execute(operation: cache.v1.SessionOperation): cache.v1.SessionResult.$Properties {
    const { get, set, touch, increment, fill, limit, lock } = operation;
    const removed = operation.delete;
    if (get) return { get: this.#get(get) };
    if (set) return { set: this.#set(set) };
    if (removed) return { delete: this.#delete(removed) };
    if (touch) return { touch: this.#touch(touch) };
    if (increment) return { increment: this.#increment(increment) };
    if (fill) return { fill: this.#fill(fill) };
    if (limit) return { limit: this.#coordinate(limit, buildLimitRequest(limit)) };
    if (lock) return { lock: this.#coordinate(lock, buildLockRequest(lock)) };
    throw new CacheError("UNIMPLEMENTED", `FakeCache does not support ${operation.operation}`);
  }

  /**
   * Deletes the targets, or makes them stale with `soft`. Returns the sequence of the invalidation.
   * @throws {CacheError} INVALID_ARGUMENT, UNKNOWN_NAMESPACE
   */
  invalidate(namespace: string, { keys, tags }: InvalidateTargets, soft = false): number {
    this.#requireNamespace(namespace);
    assertValid(tagsProblem(tags, Number.POSITIVE_INFINITY));
    const at = ++this.#sequence;
    for (const key of keys) {
      const name = nameOf({ namespace, key });
      this.#stamps.set(name, at);
      this.#leases.delete(name);
      this.#invalidateItem(name, soft, "expiresAt");
    }
    const isFlush = keys.length + tags.length === 0;
    const scopes = new Set(
      isFlush ? [namespaceScope(namespace)] : tags.map((tag) => tagScope(namespace, tag)),
    );
    for (const scope of scopes) this.#stamps.set(scope, at);
    for (const [name, item] of scopes.size === 0 ? [] : this.#items) {
      if (item.scopes.some((scope) => scopes.has(scope)))
        this.#invalidateItem(name, soft, "softInvalidatedAt");
    }
    return at;
  }

  /** The live keys that match. @throws {CacheError} UNKNOWN_NAMESPACE */
  keys({ namespace, prefix, pattern }: PageRequest): Uint8Array[] {
    this.#requireNamespace(namespace);
    const namePrefix = nameOf({ namespace, key: prefix });
    return [...this.#items.keys()]
      .filter((name) => name.startsWith(namePrefix))
      .map((name) => Buffer.from(name.slice(namePrefix.length - prefix.length), "latin1"))
      .filter((key) => pattern.length === 0 || matchesGlob(pattern, key))
      .filter((key) => this.#liveItem({ namespace, key }) !== undefined);
  }

  /** @param field as on a node, the soft invalidation of a key makes its item expire */
  #invalidateItem(name: string, soft: boolean, field: "expiresAt" | "softInvalidatedAt"): void {
    const item = this.#items.get(name);
    // A row that was missing from the origin may exist by now.
    if (!soft || item === undefined || item.isNegative) this.#items.delete(name);
    else this.#items.set(name, { ...item, [field]: Math.min(item[field], this.now) });
  }

  #get(request: cache.v1.GetRequest): cache.v1.GetResponse.$Properties {
    if (request.renew) return this.#renew(request, request.renew);
    const item = this.#liveItem(request);
    const { Status } = GetResponse;
    if (item !== undefined) {
      return { status: Status.HIT, ...this.#contentsOf(item), ...ttlOf(item, this.now) };
    }
    const old = this.#itemInGrace(request);
    const fence = { sequence: this.#sequence };
    const isLoad = request.lease !== LeaseMode.NONE || request.acceptStale;
    if (old?.isNegative && isLoad) return { status: Status.NEGATIVE, fence };
    const whenStale = request.lease === LeaseMode.IF_MISS_OR_STALE;
    const stale = old?.isNegative || !(request.acceptStale || whenStale) ? undefined : old;
    const wantsLease = request.lease !== LeaseMode.NONE && (stale === undefined || whenStale);
    const lease = wantsLease ? this.#lease(request, stale !== undefined) : undefined;
    if (stale !== undefined && (lease !== undefined || request.acceptStale)) {
      const onlyExpired = stale.softInvalidatedAt === never ? { ttlMs: 0 } : {};
      return { status: Status.STALE, ...this.#contentsOf(stale), ...onlyExpired, ...lease };
    }
    if (wantsLease && lease === undefined) return { status: Status.LOADING, fence };
    return { status: Status.MISS, loadStamp: this.#sequence, fence, ...lease };
  }

  /** Grants the key's load lease, unless another caller holds it. */
  #lease(
    request: cache.v1.GetRequest,
    isRefresh: boolean,
  ): { lease: cache.v1.Lease.$Properties } | undefined {
    const { namespace, leaseMs } = request;
    const existing = this.#leases.get(nameOf(request));
    const isRevoked = (existing?.stamp ?? 0) < (this.#stamps.get(namespaceScope(namespace)) ?? 0);
    const until = Math.max(existing?.until ?? 0, (isRefresh && existing?.renewedUntil) || 0);
    if (until > this.now && !isRevoked) return undefined;
    const stamp = ++this.#sequence;
    this.#leases.set(nameOf(request), { stamp, until: this.now + leaseMs });
    const renewableMs = isRefresh ? limits.loadLeaseMsMax : 0;
    return { lease: { token: utf8(`${stamp}`), stamp, expiresMs: leaseMs, renewableMs } };
  }

  #renew(request: cache.v1.GetRequest, token: Uint8Array): cache.v1.GetResponse.$Properties {
    const lease = this.#leases.get(nameOf(request));
    if (lease?.stamp === Number(fromUtf8(token))) lease.renewedUntil = this.now + request.leaseMs;
    return { status: GetResponse.Status.MISS };
  }

  #fill(request: cache.v1.FillRequest): cache.v1.FillResponse.$Properties {
    const { Status } = FillResponse;
    checkStoreFields(request);
    const stamp = this.#leases.get(nameOf(request))?.stamp;
    const isHeld = stamp !== undefined && `${stamp}` === fromUtf8(request.token);
    if (!isHeld) return { status: Status.SUPERSEDED, achieved: 1 };
    this.#leases.delete(nameOf(request));
    if (request.failed) return { status: Status.ENDED, achieved: 1 };
    const { namespace, tags, graceMs, notFound } = request;
    const scopes = scopesOf(namespace, tags);
    if (this.#isInvalidatedSince([nameOf(request), ...scopes], stamp))
      return { status: Status.SUPERSEDED, achieved: 1 };
    const metadata = notFound
      ? { expiresAt: this.now, graceMs: request.ttlMs || negativeMs, isNegative: true }
      : { expiresAt: this.#expiry(request), graceMs: graceMs ?? 0, isNegative: false };
    const value = request.value ?? new Uint8Array();
    const version = this.#put(request, { value, scopes, sourceVersion: 0, ...metadata });
    return { status: Status.STORED, version, achieved: 1 };
  }

  #contentsOf({ value, version, writtenAt }: Item): cache.v1.GetResponse.$Properties {
    return { value, version, ageMs: this.now - writtenAt, fence: { sequence: version } };
  }

  #set(request: cache.v1.SetRequest): cache.v1.SetResponse.$Properties {
    checkStoreFields(request);
    const existing = this.#liveItem(request);
    const { loadStamp, condition, namespace, tags, value, graceMs } = request;
    const scopes = scopesOf(namespace, tags);
    const checked = request.ignoreDeletes ? scopes : [nameOf(request), ...scopes];
    const isNewer = (this.#items.get(nameOf(request))?.version ?? 0) > loadStamp;
    const keepsNewer = isNewer && !condition && !request.ignoreDeletes;
    const isLate = loadStamp > 0 && (keepsNewer || this.#isInvalidatedSince(checked, loadStamp));
    if (isLate || !isConditionMet(condition, existing)) {
      const version = existing?.version ?? 0;
      return { status: SetResponse.Status.CONDITION_NOT_MET, version, achieved: 1 };
    }
    const kept = request.ttlMs === keptTtl ? existing : undefined;
    const version = this.#put(request, {
      value,
      scopes: kept !== undefined && tags.length === 0 ? kept.scopes : scopes,
      graceMs: graceMs ?? kept?.graceMs ?? 0,
      isNegative: false,
      expiresAt: kept?.expiresAt ?? this.#expiry(request),
      sourceVersion: condition?.sourceVersion ?? existing?.sourceVersion ?? 0,
    });
    return { status: SetResponse.Status.STORED, version, achieved: 1 };
  }

  #delete(request: cache.v1.DeleteRequest): cache.v1.DeleteResponse.$Properties {
    const existed = this.#liveItem(request) !== undefined;
    const sequence = this.invalidate(request.namespace, { keys: [request.key], tags: [] });
    return { existed, achieved: 1, fence: { sequence } };
  }

  #touch(request: cache.v1.TouchRequest): cache.v1.TouchResponse.$Properties {
    const item = this.#liveItem(request);
    if (item === undefined) return { status: TouchResponse.Status.MISS, achieved: 1 };
    if (!request.ttlMs && !request.noTtl && item.expiresAt !== never)
      throw invalid(touchWithoutTtlText);
    const touched = { ...item, expiresAt: this.#expiry(request) };
    this.#items.set(nameOf(request), touched);
    return { status: TouchResponse.Status.TOUCHED, achieved: 1, ...ttlOf(touched, this.now) };
  }

  #increment(request: cache.v1.IncrementRequest): cache.v1.IncrementResponse.$Properties {
    const existing = this.#liveItem(request);
    const { namespace, initial, delta } = request;
    const value = sumOf(existing === undefined ? initial : integerOf(existing.value), delta ?? 1);
    const metadata = existing ?? {
      expiresAt: this.#expiry(request),
      scopes: scopesOf(namespace, []),
      graceMs: 0,
      isNegative: false,
      sourceVersion: 0,
    };
    const version = this.#put(request, { ...metadata, value: utf8(`${value}`) });
    return { value, version, achieved: 1, ...ttlOf(metadata, this.now) };
  }

  /** Rate limits and locks behave as in a cluster, in every namespace. */
  #coordinate(name: ItemRef, request: CoordinationRequest): object {
    const { key, namespace } = name;
    const unbounded = { ttlMaxMs: 0, ttlJitterPct: 0 };
    const config = {
      eviction: "none",
      writeConcern: "insync",
      minInSync: 2,
      ...unbounded,
    } as const;
    const scopes = scopesOf(namespace, []);
    const metadata = { scopes, graceMs: 0, isNegative: false, sourceVersion: 0 };
    const result = coordinate(encodeRequest(request), {
      namespace: { name: namespace, config },
      key,
      now: this.now as ShardTime,
      last: this.#sequence as Sequence,
      get: () => {
        const item = this.#liveItem(name);
        if (item === undefined) return undefined;
        const { value, version } = item;
        const rest = { expiresAt: 0 as ShardTime, bytes: 0, frequency: 0, tags: [] };
        const range = (start: number, end: number) => value.subarray(start, end);
        return { value, length: value.length, range, version: version as Sequence, ...rest };
      },
      set: (_key, value, { ttl }) => {
        this.#put(name, { ...metadata, value, expiresAt: this.now + Number(ttl) });
      },
      delete: () => this.#items.delete(nameOf(name)),
      expire: () => false,
    });
    return decodeResponse(result);
  }

  #put(name: ItemRef, item: Omit<Item, "version" | "writtenAt" | "softInvalidatedAt">): number {
    const version = ++this.#sequence;
    this.#leases.delete(nameOf(name));
    const written = { version, writtenAt: this.now, softInvalidatedAt: never };
    this.#items.set(nameOf(name), { ...item, ...written });
    return version;
  }

  #liveItem(name: ItemRef): Item | undefined {
    const item = this.#itemInGrace(name);
    return item === undefined || staleFrom(item) <= this.now ? undefined : item;
  }

  /** An item that is fresh or within its grace period. */
  #itemInGrace(name: ItemRef): Item | undefined {
    this.#requireNamespace(name.namespace);
    const item = this.#items.get(nameOf(name));
    return item === undefined || staleFrom(item) + item.graceMs <= this.now ? undefined : item;
  }

  /** Whether an invalidation came after the value's load began. */
  #isInvalidatedSince(scopes: readonly string[], loadStamp: number): boolean {
    return scopes.some((one) => (this.#stamps.get(one) ?? 0) > loadStamp);
  }

  #expiry({ ttlMs }: TtlFields): number {
    return ttlMs ? this.now + ttlMs : never;
  }

  #requireNamespace(namespace: string): void {
    if (this.#namespaces.has(namespace)) return;
    assertValid(namespaceProblem(namespace));
    if (!this.#autoCreates)
      throw new CacheError("UNKNOWN_NAMESPACE", `namespace "${namespace}" does not exist`);
    this.#namespaces.add(namespace);
  }
}

/** @throws {CacheError} INVALID_ARGUMENT for the same values that a node refuses */
function checkStoreFields({ tags, ttlJitterPct, graceMs }: StoreFields): void {
  assertValid(
    numberProblem("ttl_jitter_pct", ttlJitterPct ?? 0, 0, 100) ??
      tagsProblem(tags) ??
      numberProblem("grace_ms", graceMs ?? 0, 0, limits.ttlMsMax),
  );
}

/** @throws {CacheError} NOT_AN_INTEGER */
function integerOf(value: Uint8Array): number {
  const text = fromUtf8(value);
  const number = /^(0|-?[1-9]\d*)$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new CacheError("NOT_AN_INTEGER", "the value is not a decimal integer");
}

/** @throws {CacheError} NOT_AN_INTEGER */
function sumOf(before: number, delta: number): number {
  if (Number.isSafeInteger(before + delta)) return before + delta;
  throw new CacheError("NOT_AN_INTEGER", `${before} + ${delta} is not a safe integer`);
}

function isConditionMet(condition: Maybe<cache.v1.Condition>, existing: Item | undefined): boolean {
  if (!condition) return true;
  if (condition.ifAbsent) return existing === undefined;
  if (condition.ifPresent) return existing !== undefined;
  // An absent item matches no version, not even 0.
  if (typeof condition.ifVersion === "number") return existing?.version === condition.ifVersion;
  return (existing?.sourceVersion ?? 0) <= (condition.sourceVersion ?? 0);
}

function ttlOf({ expiresAt }: Pick<Item, "expiresAt">, now: number): { ttlMs?: number } {
  return expiresAt === never ? {} : { ttlMs: expiresAt - now };
}

function nameOf({ namespace, key }: ItemRef): string {
  return `${namespace} key ${Buffer.from(key).toString("latin1")}`;
}

/** The scopes, besides its key, by which a value with these tags can be invalidated. */
function scopesOf(namespace: string, tags: readonly string[]): readonly string[] {
  return [namespaceScope(namespace), ...tags.map((tag) => tagScope(namespace, tag))];
}

function namespaceScope(namespace: string): string {
  return `${namespace} all`;
}

function tagScope(namespace: string, tag: string): string {
  return `${namespace} tag ${tag}`;
}

function staleFrom({ expiresAt, softInvalidatedAt }: Item): number {
  return Math.min(expiresAt, softInvalidatedAt);
}
