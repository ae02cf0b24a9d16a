// Short exclusive locks (holds) on keys of this node's primaries, for RENAME and COPY between hash
// slots (PROTOCOL §16).
//
// Invariant: while a key is held, only its owner writes it. Reads, invalidations, expiry and
// eviction never wait. Holds are not replicated, so an owner must expect to lose one.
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
import { PlainItem } from "../../model/fast-path-item.js";
import type { NamespaceId } from "../../model/ids.js";
import { holdMs, type KeyHold } from "../../model/key-hold.js";
import { limits } from "../../model/limits.js";
import { unaliasEmptyKey } from "../../model/one-slot.js";
import type { MutationRequest, ShardStore } from "../../model/shard-store.js";
import { WaitQueue } from "../../model/wait-queue.js";
import type { Clock } from "../../ports/clock.js";
import type { Timer, Timers } from "../../ports/timers.js";
import { overloaded } from "./refusals.js";
import { deadlineOf, refuse, type ShardCall, withRemainingWait } from "./shard-call.js";

type Primary = {
  readonly store: Pick<ShardStore, "resolve">;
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
  /** Of its namespace. An operator's flush raises it instead of committing a write. */
  readonly generation: number | undefined;
};
type Change = PlainItem | readonly DataRecord[];
type Source = { readonly request: MutationRequest; readonly call: ShardCall };
type Waiter = Source & { readonly primary: Primary };

const checkMs = 20;
const resumedPerTurn = 512;
/**
 * The share of its remaining time that a request may wait, so that its rejection arrives in time.
 */
const waitFraction = 0.7;

export class KeyHolds {
  readonly #options: KeyHoldsOptions;
  /** Both are indexed by {@link nameOf}. */
  readonly #holds = new Map<string, Hold>();
  readonly #waiting = new WaitQueue<Waiter, string>(({ request }) => valueBytesOf(request));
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
    const until = after(call.now, holdMs);
    if (hold?.owner === owner) {
      hold.until = until;
      if (action !== "release") return true;
      this.#holds.delete(name);
      this.#resume(call.now, name);
      return true;
    }
    // A write is checked when it commits, so that a repeated one still gets its first result.
    const isRequired = action === "require" || action === "prepare-delete";
    if (isRequired && request.isRead) refuse(call, errorFor("hold-lost"));
    else if (action !== "acquire") return true;
    else if (hold !== undefined) this.#wait(name, { primary, request, call });
    else if (this.#holds.size >= limits.parkedRequestsMax) refuse(call, overloaded());
    else {
      const generation = generationOf(primary, request);
      this.#holds.set(name, { primary, owner, until, generation, isFlushed: false });
      this.#watchDeadlines();
      return true;
    }
    return false;
  }

  /** Whether a write needs a hold that its owner does not have. */
  isLost(primary: Primary, request: MutationRequest, change: Change): boolean {
    if (request.kind !== "step" || request.hold === undefined) return false;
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
      this.#resume(now);
      if (this.#holds.size + this.#waiting.length > 0) this.#watchDeadlines();
    });
  }

  /** Resumes the waiters of free keys in arrival order, up to the next owner of each key. */
  #resume(now: Instant, only?: string): void {
    const nextOwners = new Map<string, string | undefined>();
    const isReady = (waiter: Waiter, name: string): boolean => {
      const owner = holdOf(waiter)?.owner;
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
  return change instanceof PlainItem ? [change] : change.flatMap(flattenRecord);
}

function nameOf(namespace: NamespaceId | undefined, key: Uint8Array): string {
  return `${namespace} ${byteText(unaliasEmptyKey(key))}`;
}

function targetOf({ store }: Primary, { namespace, key }: StepRequest): string {
  return nameOf(store.resolve(namespace)?.id, key);
}

function generationOf({ store }: Primary, { namespace }: StepRequest): number | undefined {
  return store.resolve(namespace)?.generation;
}

function holdOf({ request }: Source): KeyHold | undefined {
  return request.kind === "step" ? request.hold : undefined;
}

function primaryChanged(): CacheError {
  return new CacheError("STALE_EPOCH", "the primary changed while the write awaited a rename");
}
