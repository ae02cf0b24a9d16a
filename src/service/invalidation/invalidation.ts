// Invalidates keys, tags or a whole namespace on every affected shard, and returns a receipt with
// the result for each shard (PROTOCOL §9).

import { after, type Instant } from "../../base/time.js";
import { isIrreplaceable } from "../../core/control/commands/policy.js";
import type { AllowedNamespaces } from "../../model/access.js";
import { countProblem, type Problem, tagsProblem } from "../../model/argument-check.js";
import { CacheError } from "../../model/cache-error.js";
import type { InvalidateShardRequest } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import { linkCoverageVersion } from "../../model/links.js";
import type { ShardMap, SlotRange } from "../../model/shard-map.js";
import { slotOf } from "../../model/slot.js";
import type { TraceContext } from "../../model/trace-context.js";
import type { AdminService } from "../admin/admin-service.js";
import type { CacheService } from "../cache-service.js";
import type { DataNode } from "../data-node.js";
import type { Sender, WaitOptions } from "../request-context.js";
import { SingleSlotNamespaces } from "../single-slot-namespaces.js";
import { DeliveryObserver } from "./delivery-status.js";
import { FanOut } from "./fan-out.js";
import { forEachNamespace, hasFailed, latestParts } from "./namespace-lists.js";
import { PeerPolls } from "./peer-polls.js";
import { partOf, type ReceiptPart } from "./receipt-part.js";
import { appliedMsOf, Receipts } from "./receipts.js";
import { RoundCoordinator } from "./round-coordinator.js";
import { RoundNotices } from "./round-notices.js";
import { Rounds } from "./rounds.js";
import { Subscriptions } from "./subscriptions.js";

/** The targets of an invalidation: keys, tags or the whole namespace. */
export type Invalidation = WaitOptions & {
  readonly namespace: string;
  /** For tags: all namespaces to invalidate in one round, including `namespace`. */
  readonly namespaces?: readonly string[] | undefined;
  readonly keys: readonly Uint8Array[];
  readonly tags: readonly string[];
  readonly wholeNamespace: boolean;
  /** Whether the items may still be served as stale, within their grace period. */
  readonly soft: boolean;
  /** For keys and tags: affects only items that can be loaded again. */
  readonly copyOnly?: true | undefined;
  /** For tags: only the shards that own these slots. */
  readonly slots?: readonly SlotRange[] | undefined;
  /**
   * The replicas that the call waits for: the primaries, all in-sync replicas, all replicas in the
   * caller's region, or all replicas and near caches.
   */
  readonly wait: "PRIMARY" | "IN_SYNC" | "REGION" | "ALL";
  /** Whether it is withheld from linked clusters, and does not wait for them. */
  readonly local?: InvalidateShardRequest["local"];
  readonly fromLink?: boolean;
  /** The namespaces that the caller may write; undefined means all. See invalidator-limits.ts. */
  readonly writable?: AllowedNamespaces | undefined;
  /** The caller's connection, whose waiting writes are not overtaken. */
  readonly sender?: Sender | undefined;
  /** The caller's region, if specified. Default: that of this node. */
  readonly region?: string;
  /** The caller's trace context, for logging. */
  readonly trace?: TraceContext | undefined;
};

/** The result of an invalidation. It is `complete` if all affected slots confirmed it. */
export type InvalidationReceipt = {
  /** For {@link Receipts.trace}. */
  readonly id: string;
  readonly complete: boolean;
  readonly parts: readonly ReceiptPart[];
  /** For each node that was waited for, milliseconds until it had applied everything. */
  readonly appliedMs: ReadonlyMap<string, number>;
  /** Those of the requested `namespaces` that exist. */
  readonly namespaces?: readonly string[];
  /** With `copyOnly`: the keys of a list whose items were kept. */
  readonly kept?: readonly Uint8Array[];
  /** For keys: how many had an item. */
  readonly existed?: number | undefined;
  /** Whether a link's flush was not applied; see import/missed-flushes.ts. */
  readonly isSkipped?: boolean;
};

/** An incomplete invalidation returns a receipt. An invalid request returns an error. */
export type InvalidationResult =
  | { readonly ok: true; readonly receipt: InvalidationReceipt }
  | { readonly ok: false; readonly error: CacheError };

type Start = { readonly startedAt: Instant; readonly shards: ShardMap["shards"] };

/** How long an invalidation is tracked for tracing when no caller waits for it. */
const traceMs = 10_000;
/** Milliseconds of the caller's time that are reserved for the response. */
const responseReserveMs = 50;
/** Keys are hashed and copied several times, so very long ones are deleted over several turns. */
const keyBytesPerTurn = 512 * 1024;

export class InvalidationService {
  readonly #node: DataNode;
  readonly #cache: CacheService;
  readonly #coordinator: RoundCoordinator;
  readonly #rounds: Rounds<Invalidation, InvalidationResult>;
  /**
   * Invalidations that wait for more than the in-sync replicas, which must not delay the others.
   */
  readonly #slowRounds: Rounds<Invalidation, InvalidationResult>;
  #isStopped = false;
  readonly #slots: SingleSlotNamespaces;
  /** The near caches that subscribe to this node's shards. */
  readonly subscriptions: Subscriptions;
  readonly polls: PeerPolls;
  /** The invalidations that this node coordinated. */
  readonly receipts: Receipts;

  constructor(node: DataNode, cache: CacheService, control: Pick<AdminService, "read">) {
    this.#node = node;
    this.#cache = cache;
    this.#slots = new SingleSlotNamespaces(() => node.state.namespaces);
    this.subscriptions = new Subscriptions(node);
    this.polls = new PeerPolls(node);
    const observer = new DeliveryObserver(node, this.subscriptions);
    const notices = new RoundNotices(node);
    const fanOut = new FanOut(node, cache, observer, notices);
    this.#coordinator = new RoundCoordinator({ node, fanOut, notices, control });
    this.receipts = new Receipts(node, observer);
    this.#rounds = new Rounds(node.timers, (round, respond) => this.#run(round, respond));
    this.#slowRounds = new Rounds(node.timers, (round, respond) => this.#run(round, respond));
    node.onStop(() => {
      this.#isStopped = true;
      this.#rounds.flush();
      this.#slowRounds.flush();
    });
  }

  /** Invalidates the targets. Calls `respond` once, by the deadline at the latest. */
  invalidate(invalidation: Invalidation, respond: (result: InvalidationResult) => void): void {
    const { trace } = invalidation;
    this.#begin(
      invalidation,
      trace === undefined ? respond : this.#withTraceLog(trace, invalidation, respond),
    );
  }

  /** Wraps `respond` to log the invalidation with its trace. */
  #withTraceLog(
    trace: TraceContext,
    { namespace, keys, tags }: Invalidation,
    respond: (result: InvalidationResult) => void,
  ): (result: InvalidationResult) => void {
    const startedAt = this.#node.clock.now();
    return (result) => {
      const requestFields = {
        operation: "invalidate",
        namespace,
        keys: keys.length,
        tags: tags.length,
      };
      const failed = result.ok ? result.receipt.parts.find((part) => part.error) : result;
      this.#node.traced.log({ trace, startedAt, error: failed?.error, requestFields });
      respond(result);
    };
  }

  #begin(invalidation: Invalidation, respond: (result: InvalidationResult) => void): void {
    let problem = problemOf(invalidation);
    for (const namespace of invalidation.namespaces ?? [invalidation.namespace])
      problem ??= this.#cleanupProblem(namespace, invalidation);
    if (problem !== undefined) {
      respond({ ok: false, error: new CacheError(problem.code, problem.message) });
      return;
    }
    if (this.#cache.pacer.isPacing) this.#sendEarlierWrites(invalidation);
    if (invalidation.tags.length === 0 || this.#isStopped) this.#run(invalidation, respond);
    else {
      const rounds = waitsBeyondInSync(invalidation) ? this.#slowRounds : this.#rounds;
      rounds.add(groupOf(invalidation), invalidation, respond);
    }
  }

  /** A set that waits for a saturated link would store its item after the invalidation. */
  #sendEarlierWrites({ sender, namespace, namespaces, keys, tags }: Invalidation): void {
    // The deletes of keys see to this themselves.
    if (sender === undefined || keys.length > 0) return;
    const [names, targets] = [new Set(namespaces ?? [namespace]), new Set(tags)];
    this.#cache.sendWaitingWrites(sender, (write) => {
      if (!names.has(write.namespace)) return false;
      return targets.size === 0 || ("tags" in write && write.tags.some((tag) => targets.has(tag)));
    });
  }

  /** The namespace's settings decide for tags. For a key, its primary checks the item. */
  #cleanupProblem(
    namespace: string,
    { copyOnly, tags }: Invalidation,
  ): Pick<CacheError, "code" | "message"> | undefined {
    if (!copyOnly || tags.length === 0) return undefined;
    const config = this.#node.state.namespaces.get(namespace)?.config;
    if (config === undefined || !isIrreplaceable(config)) return undefined;
    // A refusal is final, so a node that has just started must not base one on its old state.
    if (this.#node.leasedShards(this.#node.clock.now(), 0) === undefined) {
      return { code: "NO_PRIMARY", message: "this node has no lease from the cluster" };
    }
    const message = "the items were kept, since they may be unevictable or unflushed";
    return { code: "INVALID_ARGUMENT", message };
  }

  #run(invalidation: Invalidation, respond: (result: InvalidationResult) => void): void {
    const { namespace, namespaces, keys, tags, soft, copyOnly, slots } = invalidation;
    const { shards } = this.#node.map();
    const start = { startedAt: this.#node.clock.now(), shards };
    if (keys.length > 0) {
      this.#deleteKeys(invalidation, (parts, found) => {
        this.#finish(invalidation, start, parts, (result) => {
          respond(result.ok ? { ok: true, receipt: { ...found, ...result.receipt } } : result);
        });
      });
    } else if (shards.length === 0) {
      respond({ ok: false, error: new CacheError("NO_PRIMARY", "the cluster has no shards yet") });
    } else {
      const wait = invalidation.wait === "PRIMARY" ? "PRIMARY" : "IN_SYNC";
      const links = this.#scopeOf(invalidation);
      const scope = copyOnly ? { copyOnly, ...links } : links;
      const requests = (namespaces ?? [namespace]).map(
        (name) => ({ kind: "invalidate", namespace: name, tags, wait, soft, ...scope }) as const,
      );
      const waiting = waitOptionsOf(invalidation);
      const isBarrier = waitsBeyondInSync(invalidation);
      this.#coordinator.run(requests, { waiting, isBarrier, slots }, (results) => {
        const existing = namespaces
          ?.map((name, at) => ({ name, parts: results[at] ?? [] }))
          .filter(({ parts }) => hasFailed(parts) || parts.every(({ error }) => !error));
        if (existing?.length) this.#finishEach(invalidation, start, existing, respond);
        else this.#finish(invalidation, start, results[0] ?? [], respond);
      });
    }
  }

  #finishEach(
    invalidation: Invalidation,
    start: Start,
    namespaces: readonly { readonly name: string; readonly parts: readonly ReceiptPart[] }[],
    respond: (result: InvalidationResult) => void,
  ): void {
    const names = namespaces.map(({ name }) => name);
    forEachNamespace(
      namespaces,
      ({ name, parts }, end: typeof respond) =>
        this.#finish({ ...invalidation, namespace: name }, start, parts, end),
      (results) => respond(combinedResult(names, results)),
    );
  }

  #deleteKeys(
    invalidation: Invalidation,
    done: (
      parts: readonly ReceiptPart[],
      found: Pick<InvalidationReceipt, "kept" | "existed">,
    ) => void,
  ): void {
    const { namespace, keys, soft, copyOnly, sender } = invalidation;
    const options = { mayForward: true, epoch: 0, sender, ...waitOptionsOf(invalidation) };
    const scope = this.#scopeOf(invalidation);
    const parts: ReceiptPart[] = [];
    const kept: Uint8Array[] = [];
    let existed = 0;
    const batch = this.#cache.newBatch();
    const deleteKey = (clientKey: Uint8Array): void => {
      const key = this.#slots.storedKey(namespace, clientKey);
      const request = { kind: "delete", namespace, key, soft, copyOnly, ...scope } as const;
      batch.execute(request, options, (executed) => {
        const isKept = copyOnly && !executed.ok && executed.error.code === "INVALID_ARGUMENT";
        if (isKept && keys.length > 1) kept.push(clientKey);
        else parts.push(partOf(this.#node.map(), slotsOfKey(key), executed));
        if (executed.ok && executed.reply.kind === "delete" && executed.reply.existed) existed++;
        if (parts.length + kept.length < keys.length) return;
        done(parts, kept.length > 0 ? { kept, existed } : { existed });
      });
    };
    const deleteFrom = (start: number): void => {
      let [at, bytes] = [start, 0];
      for (let key = keys[at]; key !== undefined && bytes < keyBytesPerTurn; key = keys[++at]) {
        bytes += key.length;
        deleteKey(key);
      }
      batch.end();
      if (at < keys.length) this.#node.timers.after(0, () => deleteFrom(at));
    };
    deleteFrom(0);
  }

  /**
   * Runs once all shards have responded, and waits for any further replicas that `wait` requires.
   */
  #finish(
    invalidation: Invalidation,
    { startedAt, shards }: Start,
    parts: readonly ReceiptPart[],
    respond: (result: InvalidationResult) => void,
  ): void {
    const { namespace, wait, deadline } = invalidation;
    const isAwaited = waitsBeyondInSync(invalidation);
    // A repeated round may have run on other shards than the first.
    const isDelivered = (part: ReceiptPart): boolean =>
      part.isDelivered && part.epoch === shards[part.shard]?.epoch;
    if (!isAwaited && parts.every(isDelivered)) {
      const id = this.receipts.addDelivered({ namespace, startedAt, parts }, shards);
      respond({ ok: true, receipt: receiptOf(id, parts, new Map()) });
      return;
    }
    // One shard's refusal says nothing about other shards, which may have applied the invalidation.
    const errors = parts.flatMap(({ error }) => error ?? []);
    // ⚑ unknown-before-refused
    const failed =
      errors.find(({ outcome }) => outcome === "indeterminate") ??
      errors.find(({ code }) => code !== "UNKNOWN_NAMESPACE") ??
      errors[0];
    const applied = parts.filter((part) => part.error === undefined);
    if (failed !== undefined && applied.length === 0) {
      respond({ ok: false, error: failed });
      return;
    }
    const region = wait === "REGION" ? this.#regionOf(invalidation) : undefined;
    const until = after(isAwaited ? deadline : startedAt, isAwaited ? -responseReserveMs : traceMs);
    const isKeysOnly = invalidation.tags.length === 0 && !invalidation.wholeNamespace;
    const details = {
      namespace,
      isKeysOnly,
      isFlush: invalidation.wholeNamespace,
      isLocal: Boolean(invalidation.local),
      startedAt,
      parts: applied,
      region,
    };
    const tracked = { ...details, isAwaited, deadline: until };
    const id = this.receipts.track(tracked, (receiptId, missing, trace) => {
      if (!isAwaited) return;
      const confirmed = parts.map((part) => withMissing(part, missing.get(part.shard)));
      respond({ ok: true, receipt: receiptOf(receiptId, confirmed, appliedMsOf(trace)) });
    });
    if (!isAwaited) respond({ ok: true, receipt: receiptOf(id, parts, new Map()) });
  }

  #scopeOf({ local }: Invalidation): Pick<Invalidation, "local"> {
    const isUnknown = local === "cdc" && this.#node.state.clusterVersion < linkCoverageVersion;
    return local ? { local: isUnknown || local } : {};
  }

  /** Prefers the caller's region, since the caller may be connected to a node in another one. */
  #regionOf({ region }: Invalidation): string | undefined {
    const { nodes } = this.#node.map();
    const isAvailable = [...nodes.values()].some((one) => {
      return one.region === region && one.state !== "GONE";
    });
    return isAvailable ? region : nodes.get(this.#node.self)?.region;
  }
}

function groupOf(invalidation: Invalidation): string {
  const { namespace, soft, wait, local = false, region = "", waitsForFailover } = invalidation;
  return JSON.stringify([
    invalidation.namespaces ?? namespace,
    soft,
    wait,
    local,
    region,
    waitsForFailover,
    invalidation.copyOnly,
    invalidation.slots,
  ]);
}

function waitOptionsOf({ deadline, waitsForFailover, isAwaited }: Invalidation): WaitOptions {
  return { deadline, waitsForFailover, isAwaited };
}

function waitsBeyondInSync({ wait }: Invalidation): boolean {
  return wait === "REGION" || wait === "ALL";
}

function slotsOfKey(key: Uint8Array): SlotRange {
  const slot = slotOf(key);
  return { lo: slot, hi: slot };
}

function receiptOf(
  id: string,
  parts: readonly ReceiptPart[],
  appliedMs: ReadonlyMap<string, number>,
): InvalidationReceipt {
  const complete = parts.every((part) => part.error === undefined);
  const sorted = [...parts].sort((a, b) => a.slots.lo - b.slots.lo);
  return { id, complete, parts: sorted, appliedMs };
}

/** The result for several namespaces. Its receipt has the id of the last one's. */
function combinedResult(
  namespaces: readonly string[],
  results: readonly InvalidationResult[],
): InvalidationResult {
  const failed = results.find((result) => !result.ok);
  const hadEffect = results.some((result) => result.ok || result.error.outcome !== "refused");
  if (failed !== undefined && hadEffect) {
    const text = `the invalidation may have reached only some namespaces: ${failed.error.message}`;
    return { ok: false, error: new CacheError("INDETERMINATE", text) };
  }
  if (failed !== undefined) return failed;
  const receipts = results.flatMap((result) => (result.ok ? result.receipt : []));
  const appliedMs = new Map<string, number>();
  for (const [node, ms] of receipts.flatMap((receipt) => [...receipt.appliedMs]))
    appliedMs.set(node, Math.max(ms, appliedMs.get(node) ?? 0));
  const parts = latestParts(receipts.flatMap((receipt) => receipt.parts));
  const receipt = receiptOf(receipts.at(-1)?.id ?? "", parts, appliedMs);
  return { ok: true, receipt: { namespaces, ...receipt } };
}

/** The part, with an error if nodes or near caches did not confirm. */
function withMissing(part: ReceiptPart, missing: readonly string[] = []): ReceiptPart {
  if (part.error !== undefined || missing.length === 0) return part;
  const text = `${missing.join(", ")} did not confirm the invalidation`;
  return { ...part, missing, error: new CacheError("INDETERMINATE", text) };
}

export function problemOf({ keys, tags, wholeNamespace }: Invalidation): Problem | undefined {
  const kinds = Number(keys.length > 0) + Number(tags.length > 0) + Number(wholeNamespace);
  if (kinds !== 1) {
    const message = "specify exactly one of keys, tags or the whole namespace";
    return { code: "INVALID_ARGUMENT", message };
  }
  const max = limits.invalidateTargetsMax;
  return countProblem("keys", keys.length, max) ?? tagsProblem(tags, max);
}
