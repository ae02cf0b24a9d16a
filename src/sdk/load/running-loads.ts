// Tracks the loaders that are running, and how long their reads may wait for primaries (PROTOCOL
// §C4). A loader that requests its own key, directly or through other loaders, would wait for
// itself, so it gets an error instead.

import { AsyncLocalStorage } from "node:async_hooks";
import { invalid } from "../../model/cache-error.js";
import { type Key, keyBytes } from "../item-fields.js";
import type { Router } from "../map/router.js";
import { type InputCheck, LoaderInputs } from "./loader-inputs.js";
import { type Permit, PermitHolder } from "./permit.js";
import type { Provenance } from "./provenance.js";

/** A call's keys. If it `needsFresh`, it waits for a refresh only briefly, so cannot deadlock. */
type Wait = { readonly names: readonly string[]; readonly needsFresh: boolean };

type LoaderTerms = {
  readonly hardMs: number;
  /** How long the loader may run, if that differs from `hardMs`. */
  readonly limitMs?: number | undefined;
  readonly mayHaveTags: boolean;
  /** Whether callers get an older value while the loader runs. */
  readonly isRefresh: boolean;
  /** Set if the origin's concurrency is limited. */
  readonly permit?: Permit | undefined;
};

/** The longest wait for a fresh input while callers have no value and queue behind the load. */
const missWaitMsMax = 1024;
/** How long a finished load waits for the checks of its inputs. */
const checkWaitMsMax = 1000;

/** The enclosing loader of the current async context. */
const context = new AsyncLocalStorage<RunningLoader>();
const running = new Map<string, Set<RunningLoader>>();
const provisionalIds = new WeakMap<Router, string>();
let clients = 0;

/** Identifies a key across all clients of the same cluster. */
export function loadIdOf(router: Router, namespace: string, key: Key): string {
  let cluster = router.map.clusterId || provisionalIds.get(router);
  if (cluster === undefined) {
    cluster = `client ${++clients}`;
    provisionalIds.set(router, cluster);
  }
  return `${cluster} ${namespace} ${Buffer.from(keyBytes(key)).toString("latin1")}`;
}

export class RunningLoader {
  readonly awaits = new Set<Wait>();
  readonly isRefresh: boolean;
  /** How many loaders enclose this one. */
  readonly depth: number = depthWithin(currentLoader());
  /** Whether the loader set its first tag only after it had read the cache. */
  hasLateTags = false;
  readonly inputs = new LoaderInputs();
  isRunning = true;
  #mayHaveTags: boolean;
  readonly #loads: readonly string[];
  readonly #deadline: number;
  readonly #waitMsMax: number;
  /** The time left for all reads that need fresh values. Concurrent ones count once. */
  #freshBudgetMs: number;
  #freshReads = 0;
  #chargedAt = 0;
  readonly #permit: PermitHolder | undefined;
  readonly #timesOutAt: number;

  constructor(loads: readonly string[], terms: LoaderTerms) {
    const { hardMs, limitMs = hardMs, mayHaveTags, isRefresh, permit } = terms;
    this.#permit = permit && new PermitHolder(permit);
    this.#loads = loads;
    this.isRefresh = isRefresh;
    this.#mayHaveTags = mayHaveTags;
    this.#timesOutAt = performance.now() + limitMs;
    this.#deadline = this.#timesOutAt;
    this.#freshBudgetMs = hardMs / 3;
    this.#waitMsMax = isRefresh ? hardMs / 3 : missWaitMsMax;
    // The enclosing loader cannot go on without a missing value, so its deadline applies too.
    const outer = isRefresh ? undefined : currentLoader();
    if (outer !== undefined) this.#deadline = Math.min(this.#deadline, outer.#deadline);
  }

  /** Runs the loader, so that its calls to the cache are recognized, and settles its inputs. */
  async run<Result>(load: () => Promise<Result>): Promise<Result> {
    for (const name of this.#loads) {
      const others = running.get(name);
      if (others === undefined) running.set(name, new Set([this]));
      else others.add(this);
    }
    try {
      return await context.run(this, load);
    } finally {
      this.isRunning = false;
      this.#permit?.close();
      for (const name of this.#loads) {
        const others = running.get(name);
        others?.delete(this);
        if (others?.size === 0) running.delete(name);
      }
      // While async context is tracked, every promise of the process is slower.
      if (running.size === 0) context.disable();
      if (this.inputs.needsSettling) {
        // The fill, or an enclosing loader, needs some of the remaining time.
        const remainingMs = Math.max(0, this.#deadline - performance.now());
        await this.inputs.settle(Math.min(checkWaitMsMax, remainingMs / 2));
      }
    }
  }

  /** Whether further inputs can still decide if a tagged value is stored. */
  get verifiesInputs(): boolean {
    return this.#mayHaveTags && !this.inputs.isSuspect;
  }

  /**
   * Records a read of the cache. Returns how many milliseconds it may spend on getting a fresh
   * value from the primary, or 0 if it should behave like any other read.
   * @param isQuery CDC invalidates untagged values too, so every loader needs a fresh query result
   */
  beginRead(isQuery = false): number {
    // ⚑ read-makes-derived
    if (this.inputs.state === "none") this.inputs.state = "valid";
    if (!this.verifiesInputs && !isQuery) return 0;
    // The loader needs time to finish with a stale value.
    const remainingMs = this.#deadline - this.#charge(0);
    const limitMs = Math.min(this.#waitMsMax, remainingMs / 3);
    const waitMs = isQuery ? Math.max(1, limitMs) : Math.min(limitMs, this.#freshBudgetMs);
    // Rounded, because only callers with equal timeouts share a request.
    return waitMs < 1 ? 0 : 2 ** Math.floor(Math.log2(waitMs));
  }

  recordTags(): void {
    this.hasLateTags ||= !this.#mayHaveTags && this.inputs.state !== "none";
    this.#mayHaveTags = true;
  }

  /** Records the result of a read. An unconfirmed input is checked in the background. */
  recordInput(name: string, { status, validity, version }: Provenance, ask: InputCheck): void {
    if (!this.isRunning) return;
    const { inputs } = this;
    if (validity === "valid") {
      // ⚑ primary-confirms-copies
      if (this.verifiesInputs) inputs.confirm(name, version);
      return;
    }
    inputs.hasStaleValue ||= status === "STALE";
    if (validity === "invalidated" || inputs.state === "invalidated") inputs.state = "invalidated";
    else if (validity === "suspect" || version === undefined || !this.verifiesInputs) {
      inputs.state = "stale";
    } else if (!inputs.isConfirmed(name, version)) {
      // Either the budget is spent, or the primary was too slow and would be so again.
      this.#freshBudgetMs = 0;
      // ⚑ copy-is-checked
      inputs.check(name, version, ask);
    }
  }

  /** Records that this loader waits for some keys until `start`'s promise settles. */
  async track<Result>(wait: Wait, start: () => Promise<Result>): Promise<Result> {
    this.awaits.add(wait);
    if (wait.needsFresh) this.#charge(1);
    this.#permit?.beginWait();
    try {
      return await start();
    } finally {
      this.awaits.delete(wait);
      if (wait.needsFresh) this.#charge(-1);
      const resumed = this.#permit?.endWait(this.#timesOutAt);
      if (resumed !== undefined) await resumed;
    }
  }

  /** Updates the budget and the number of reads that use it. Returns the current time. */
  #charge(addedReads: number): number {
    const now = performance.now();
    if (this.#freshReads > 0) this.#freshBudgetMs -= now - this.#chargedAt;
    this.#freshReads += addedReads;
    this.#chargedAt = now;
    return now;
  }

  /** Whether a running load of the key waits for this loader, even if only briefly. */
  isAwaitedBy(name: string): boolean {
    return waitsFor({ names: [name], needsFresh: false }, this, true, new Set());
  }
}

/** The loader of the current async context. Work that outlives a loader is not part of it. */
export function currentLoader(): RunningLoader | undefined {
  const loader = running.size > 0 ? context.getStore() : undefined;
  return loader?.isRunning ? loader : undefined;
}

/** The depth of a load that this loader requests. */
export function depthWithin(outer: RunningLoader | undefined): number {
  return outer === undefined ? 0 : outer.depth + 1;
}

/**
 * Call this before a loader waits for a running load of a key.
 * @throws {CacheError} INVALID_ARGUMENT when that load waits for the loader
 */
export function checkNoDeadlock(name: string, loader: RunningLoader): void {
  if (!waitsFor({ names: [name], needsFresh: false }, loader, false, new Set())) return;
  const text = "deadlock: a loader requested the key that it is loading, and would wait for itself";
  throw invalid(`${text}; read from the origin instead`);
}

function waitsFor(
  { names, needsFresh }: Wait,
  loader: RunningLoader,
  countsBriefWaits: boolean,
  seen: Set<RunningLoader>,
): boolean {
  for (const entry of names.flatMap((name) => [...(running.get(name) ?? [])])) {
    if (seen.has(entry) || (needsFresh && entry.isRefresh && !countsBriefWaits)) continue;
    if (entry === loader) return true;
    seen.add(entry);
    for (const wait of entry.awaits) {
      if (waitsFor(wait, loader, countsBriefWaits, seen)) return true;
    }
  }
  return false;
}
