// Short exclusive locks (holds) on keys of this node's primaries, for RENAME, COPY and transactions
// between hash slots (PROTOCOL §16).
//
// Invariant: while a key is held, only its owner changes it, and no other transaction or writing
// step reads it. Plain reads, invalidations, expiry and eviction never wait. Holds are not
// replicated, so an owner must expect to lose one.
//
//   free ── acquire ──→ held ── release, deadline or end of the epoch ──→ free

import { byteText, emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { type DataRecord, flattenRecord } from "../../model/data-record.js";
import {
  type DataRequest,
  type RequestIdentity,
  type StepRequest,
  valueBytesOf,
} from "../../model/data-request.js";
import { errorFor } from "../../model/error-reason.js";
import { FastPathItem } from "../../model/fast-path-item.js";
import type { NamespaceId } from "../../model/ids.js";
import { holdMs, type KeyHold } from "../../model/key-hold.js";
import { limits } from "../../model/limits.js";
import { unaliasEmptyKey } from "../../model/one-slot.js";
import type { MutationRequest, ShardStore, UsedKeys } from "../../model/shard-store.js";
import { WaitQueue } from "../../model/wait-queue.js";
import type { Clock } from "../../ports/clock.js";
import type { Timer, Timers } from "../../ports/timers.js";
import { overloaded } from "./refusals.js";
import { deadlineOf, refuse, type ShardCall, withRemainingWait } from "./shard-call.js";

type Primary = {
  readonly store: Pick<ShardStore, "resolve">;
  readonly replica: { releasing(): boolean };
  mayServe(): boolean;
  /** Returns false, without a response, when it may not serve now. */
  execute(request: DataRequest, call: ShardCall): boolean;
};

export type KeyHoldsOptions = { readonly clock: Clock; readonly timers: Timers };

type Hold = {
  readonly primary: Primary;
  readonly owner: string;
  until: Instant;
  /** Whether its namespace was flushed, so that its owner may carry an invalidated value. */
  isFlushed: boolean;
  /** Of its namespace. An operator's flush raises it instead of logging a write. */
  readonly generation: number | undefined;
  /** Whether {@link KeyHolds.take} has granted or confirmed it, rather than only a step. */
  isTaken: boolean;
};
type Target = Pick<StepRequest, "namespace" | "key">;
/** A handover that waits for the transactions on its shard. */
type Drain = { readonly until: Instant; readonly proceed: () => void };
type Change = FastPathItem | readonly DataRecord[];
type Source = {
  readonly request: MutationRequest;
  readonly call: ShardCall;
  readonly used?: UsedKeys | undefined;
};
type Waiter = Source & { readonly primary: Primary };

const checkMs = 20;
const resumedPerTurn = 512;
const drainMsMax = 1000;
/**
 * The share of its remaining time that a request may wait, so that its rejection arrives in time.
 */
const waitFraction = 0.7;

export class KeyHolds {
  readonly #options: KeyHoldsOptions;
  /** Both are indexed by {@link nameOf}. */
  readonly #holds = new Map<string, Hold>();
  readonly #waiting = new WaitQueue<Waiter, string>(({ request }) => valueBytesOf(request));
  readonly #drains = new Map<Primary, Drain>();
  #timer: Timer | undefined;

  constructor(options: KeyHoldsOptions) {
    this.#options = options;
  }

  /** Performs a step's action. Returns false if the step now waits, or has been rejected. */
  admit(
    primary: Primary,
    request: StepRequest,
    { owner, action }: KeyHold,
    call: ShardCall,
  ): boolean {
    const name = targetOf(primary, request);
    const hold = this.#holds.get(name);
    if (hold?.owner === owner) {
      hold.until = after(call.now, holdMs);
      if (action === "release") this.#free(name, call.now);
      return true;
    }
    // A write is checked when it is logged, so that a repeated one still gets its first result.
    const isRequired = action === "require" || action === "prepare-delete";
    if (isRequired && request.isRead) refuse(call, errorFor("hold-lost"));
    else if (action !== "acquire") return true;
    else if (hold !== undefined || this.#drains.has(primary))
      this.#wait(name, { primary, request, call });
    else if (this.#grant(name, primary, request, owner, call.now) !== undefined) return true;
    else refuse(call, overloaded());
    return false;
  }

  /** Takes or renews a transaction's hold. Returns false if it would have to wait. */
  take(primary: Primary, target: Target, owner: string, now: Instant): boolean {
    if (!primary.mayServe() || this.#drains.has(primary)) return false;
    if (primary.store.resolve(target.namespace) === undefined) return false;
    const name = targetOf(primary, target);
    const hold = this.#holds.get(name) ?? this.#grant(name, primary, target, owner, now);
    // ⚑ held-key-is-not-taken
    if (hold?.owner !== owner) return false;
    hold.until = after(now, holdMs);
    hold.isTaken = true;
    return true;
  }

  /** Returns false if the owner does not have the hold. */
  renew(primary: Primary, target: Target, owner: string, now: Instant): boolean {
    const hold = this.#holds.get(targetOf(primary, target));
    if (hold?.owner === owner) hold.until = after(now, holdMs);
    return hold?.owner === owner;
  }

  /**
   * Ends a transaction's hold. Returns whether it has lasted since it was taken. The caller has
   * checked the node's lease, so only a handover can have given the shard another primary.
   */
  release(primary: Primary, target: Target, owner: string, now: Instant): boolean {
    const name = targetOf(primary, target);
    const hold = this.#holds.get(name);
    if (hold?.owner !== owner) return false;
    this.#free(name, now);
    // A delayed duplicate of a step may have acquired the key again after the hold was lost.
    // ⚑ restored-hold-is-lost
    return hold.isTaken && !primary.replica.releasing();
  }

  /** Grants no more holds on a shard, and calls `proceed` once its transactions have ended. */
  drain(primary: Primary, now: Instant, proceed: () => void): void {
    if (this.#drains.has(primary)) return;
    // ⚑ handover-awaits-transactions
    if (this.#hasTransactions(primary)) {
      this.#drains.set(primary, { until: after(now, drainMsMax), proceed });
    } else proceed();
  }

  /** Whether a write needs a hold that its owner does not have. */
  isLost(primary: Primary, request: MutationRequest, change: Change): boolean {
    if (request.kind !== "step" || request.hold === undefined) return false;
    if (request.hold.action === "transact") return false;
    const hold = this.#holds.get(targetOf(primary, request));
    if (hold?.owner !== request.hold.owner) return true;
    const isFlushed = hold.isFlushed || hold.generation !== generationOf(primary, request);
    return isFlushed && recordsOf(change).some(({ kind }) => kind === "set");
  }

  /** Whether a write changes a key that another owner holds. With a `source`, it then waits. */
  blocks(primary: Primary, change: Change, source?: Source): boolean {
    if (this.#holds.size === 0) return false;
    // The native delete is how applications and links invalidate a key.
    // ⚑ invalidation-ignores-hold
    if (source?.request.kind === "delete") return false;
    const owner = source && holdOf(source)?.owner;
    for (const record of recordsOf(change)) {
      if (
        record.kind === "invalidate-namespace" ||
        record.kind === "link-gap" ||
        (record.kind === "soften" && record.tag === "")
      ) {
        this.#markFlushed(record.namespace);
      }
      if (record.kind !== "set" && record.kind !== "delete" && record.kind !== "touch") continue;
      const name = nameOf(record.namespace, record.key);
      const hold = this.#holds.get(name);
      if (hold === undefined || hold.owner === owner) continue;
      if (source !== undefined)
        this.#wait(name, { primary, request: source.request, call: source.call });
      return true;
    }
    // ⚑ write-awaits-key-it-reads
    return source !== undefined && this.blocksUse(primary, source);
  }

  /** Whether a transaction or a writing step has used another owner's key. It then waits. */
  blocksUse(primary: Primary, { request, call, used }: Source): boolean {
    if (this.#holds.size === 0 || request.kind !== "step" || used === undefined) return false;
    if (request.isRead && request.hold?.action !== "transact") return false;
    const namespace = primary.store.resolve(request.namespace)?.id;
    for (const { key } of used) {
      const name = nameOf(namespace, key);
      const hold = this.#holds.get(name);
      if (hold === undefined || hold.owner === request.hold?.owner) continue;
      this.#wait(name, { primary, request, call });
      return true;
    }
    return false;
  }

  /** Ends the holds and waits of a replica whose epoch has ended. */
  abort(primary: Primary): void {
    for (const [name, hold] of this.#holds) if (hold.primary === primary) this.#holds.delete(name);
    this.#reject((waiter) => waiter.primary === primary, primaryChanged);
  }

  /** Rejects a blocking command whose client has disconnected, so that it pops nothing later. */
  cancel({ clientId, requestSeq }: Pick<RequestIdentity, "clientId" | "requestSeq">): void {
    const matches = ({ request }: Waiter): boolean =>
      request.kind === "step" &&
      request.identity?.clientId === clientId &&
      request.identity.requestSeq === requestSeq;
    this.#reject(matches, primaryChanged);
  }

  /** Returns undefined if the node has too many holds. */
  #grant(
    name: string,
    primary: Primary,
    target: Target,
    owner: string,
    now: Instant,
  ): Hold | undefined {
    if (this.#holds.size >= limits.keyHoldsMax) return undefined;
    const [until, generation] = [after(now, holdMs), generationOf(primary, target)];
    const hold = { primary, owner, until, generation, isFlushed: false, isTaken: false };
    this.#holds.set(name, hold);
    this.#watchDeadlines();
    return hold;
  }

  #free(name: string, now: Instant): void {
    this.#holds.delete(name);
    if (this.#waiting.has(name)) this.#resume(now, name);
  }

  #hasTransactions(primary: Primary): boolean {
    for (const hold of this.#holds.values())
      if (hold.isTaken && hold.primary === primary) return true;
    return false;
  }

  #markFlushed(namespace: NamespaceId): void {
    const prefix = nameOf(namespace, emptyBytes);
    for (const [name, hold] of this.#holds) hold.isFlushed ||= name.startsWith(prefix);
  }

  #wait(name: string, waiter: Waiter): void {
    waiter.call.onLong?.();
    if (!this.#waiting.add(waiter, name)) refuse(waiter.call, overloaded());
  }

  #reject(matches: (waiter: Waiter) => boolean, error: () => CacheError): void {
    for (const { call } of this.#waiting.take(matches)) refuse(call, error());
  }

  #watchDeadlines(): void {
    this.#timer ??= this.#options.timers.after(checkMs, () => {
      this.#timer = undefined;
      const now = this.#options.clock.now();
      // ⚑ hold-expires
      for (const [name, { until }] of this.#holds) if (until <= now) this.#holds.delete(name);
      const isOverdue = ({ call }: Waiter): boolean =>
        now - call.now >= (deadlineOf(call) - call.now) * waitFraction;
      this.#reject(isOverdue, () => errorFor("long-step-timeout"));
      for (const [primary, { until, proceed }] of this.#drains) {
        if (now < until && this.#hasTransactions(primary)) continue;
        this.#drains.delete(primary);
        proceed();
      }
      this.#resume(now);
      if (this.#holds.size + this.#waiting.length > 0) this.#watchDeadlines();
    });
  }

  /** Resumes the waiters of free keys in arrival order, up to the next owner of each key. */
  #resume(now: Instant, only?: string): void {
    const nextOwners = new Map<string, string | undefined>();
    const isReady = (waiter: Waiter, name: string): boolean => {
      const hold = holdOf(waiter);
      const owner = hold?.action === "acquire" ? hold.owner : undefined;
      if (nextOwners.get(name) === undefined) nextOwners.set(name, owner);
      // A resent request must not wait behind its own first attempt.
      return nextOwners.get(name) === owner;
    };
    const isFree = (name: string): boolean =>
      only === undefined ? !this.#holds.has(name) : name === only;
    for (const { primary, request, call } of this.#waiting.take(isReady, resumedPerTurn, isFree)) {
      const resumed = { ...call, now, deadline: deadlineOf(call) };
      const isAccepted =
        call.isAwaited?.() !== false &&
        primary.execute(withRemainingWait(request, call.now, now), resumed);
      if (!isAccepted) refuse(call, primaryChanged());
    }
  }
}

function recordsOf(change: Change): readonly DataRecord[] {
  return change instanceof FastPathItem ? [change] : change.flatMap(flattenRecord);
}

function nameOf(namespace: NamespaceId | undefined, key: Uint8Array): string {
  return `${namespace} ${byteText(unaliasEmptyKey(key))}`;
}

function targetOf({ store }: Primary, { namespace, key }: Target): string {
  return nameOf(store.resolve(namespace)?.id, key);
}

function generationOf({ store }: Primary, { namespace }: Target): number | undefined {
  return store.resolve(namespace)?.generation;
}

function holdOf({ request }: Source): KeyHold | undefined {
  return request.kind === "step" ? request.hold : undefined;
}

function primaryChanged(): CacheError {
  return new CacheError("STALE_EPOCH", "the primary changed while the request awaited a held key");
}
