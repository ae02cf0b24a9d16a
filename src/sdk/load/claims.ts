// How a caller gets the right to load a key: it asks the cache, waits for another caller's load,
// and loads without the cache if the cache is unavailable.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { type BackoffOptions, backoffDelay } from "../call/retry-policy.js";
import type { Key } from "../item-fields.js";
import type { LoadCalls, LoadHome } from "./load-calls.js";
import { type Claim, hit } from "./load-operations.js";
import type { LoadSettings } from "./load-options.js";
import { checkEnds, isInLoader, nameOfLoad } from "./running-loads.js";
import type { SharedByKey } from "./shared-by-key.js";

/** Backoff after a node had no room for a waiting caller; it spreads the retries. */
const crowdedBackoff: BackoffOptions = { initialMs: 50, maxMs: 1000, random: Math.random };
/** Errors in the caller's own arguments. Loading without the cache would only hide them. */
const ownErrors: ReadonlySet<string> = new Set([
  "INVALID_ARGUMENT",
  "KEY_TOO_LARGE",
  "UNKNOWN_NAMESPACE",
]);

/** Another caller loads the value, or may do so. */
const loading: Claim<never> = {
  status: "LOADING",
  value: undefined,
  token: undefined,
  loadStamp: 0,
};

export class Claims<Value> {
  readonly #home: LoadHome<Value>;
  readonly #calls: LoadCalls<Value>;
  readonly #scouts: SharedByKey<Promise<unknown>>;

  constructor(home: LoadHome<Value>, calls: LoadCalls<Value>) {
    this.#home = home;
    this.#scouts = home.parts.fallback.scoutsOf(home.name);
    this.#calls = calls;
  }

  /**
   * The first question, which the node answers at once: a caller that waits for a load cannot tell
   * a silent node from a busy one. For each key, one caller of this client asks in this way, and
   * its answer tells the others that they may wait. So a stampede costs no more requests than it
   * has callers. Returns undefined as {@link ask} does.
   */
  first(key: Key, settings: LoadSettings<Value>): Promise<Claim<Value> | undefined> {
    const scouts = this.#scouts;
    const ahead = scouts.find(key, settings);
    if (ahead !== undefined) {
      return ahead.then((claim) => (claim === undefined ? undefined : loading));
    }
    const asked = this.ask(key, settings);
    scouts.add(key, settings, asked);
    return asked.then(
      (claim) => {
        scouts.delete(key, asked);
        return claim;
      },
      (error: unknown) => {
        scouts.delete(key, asked);
        throw error;
      },
    );
  }

  /**
   * Asks for a value, or for the lease to load it. Returns undefined when the cache is unavailable
   * and the caller may load without it.
   * @param waitMs how long to wait for another caller's load. Default: not at all
   * @throws {CacheError} errors in the caller's arguments; with `strict`, any error
   */
  ask(key: Key, settings: LoadSettings<Value>, waitMs = 0): Promise<Claim<Value> | undefined> {
    const isNear = waitMs === 0 && !this.#home.parts.outage.isOn;
    const reading = isNear ? this.#findNearby(key, settings) : undefined;
    if (reading === undefined) return this.#askPrimary(key, settings, waitMs);
    return reading.then((claim) => claim ?? this.#askPrimary(key, settings, waitMs));
  }

  /** Not an async function: `getOrLoad` is as fast as its hits, and each promise costs time. */
  #askPrimary(
    key: Key,
    settings: LoadSettings<Value>,
    waitMs: number,
  ): Promise<Claim<Value> | undefined> {
    const { fallback, outage, now } = this.#home.parts;
    // Another operation has already found that the cluster is out of reach.
    if (outage.isOn && !fallback.isOpen) fallback.failed(now(), Number.POSITIVE_INFINITY);
    if (!settings.strict && fallback.isOpen) {
      if (fallback.mayProbe(now())) void this.#probe(key, settings);
      return Promise.resolve(undefined);
    }
    const askedAt = now();
    return this.#calls.claim(key, settings, waitMs).then(
      (claim) => {
        fallback.worked();
        return claim;
      },
      (error: unknown) => this.#noteTrouble(error, settings, askedAt),
    );
  }

  /** The cache has failed, and the caller may load without it. @throws the error if it may not */
  #noteTrouble(error: unknown, settings: LoadSettings<Value>, askedAt: number): undefined {
    const { name: namespace, parts } = this.#home;
    const { fallback, now, events } = parts;
    const isOwn = !(error instanceof CacheError) || ownErrors.has(error.code);
    if (settings.strict || isOwn) throw error;
    // With less time than a node may take, a missing answer says nothing about the node.
    const isHasty = settings.hardMs < parts.settings.tryTimeoutMs;
    if (!isHasty || error.code === "NO_PRIMARY") fallback.failed(now(), now() - askedAt);
    events.emit("loadTrouble", { namespace, what: "no-cache", error });
    return undefined;
  }

  /** A value from a copy near by. Only a miss goes on to the primary, for the lease. */
  #findNearby(
    key: Key,
    settings: LoadSettings<Value>,
  ): Promise<Claim<Value> | undefined> | undefined {
    const { nearby, parts } = this.#home;
    const reading = nearby(key, Math.min(parts.settings.timeoutMs, settings.hardMs));
    return reading?.then(
      ({ status, value }) => (status === "HIT" ? { ...hit, value } : undefined),
      // The claim will fail too, and say why.
      () => undefined,
    );
  }

  /** Checks whether the cache is available again. No caller waits for this. */
  async #probe(key: Key, settings: LoadSettings<Value>): Promise<void> {
    const { fallback, now } = this.#home.parts;
    try {
      this.#calls.giveBack(key, await this.#calls.claim(key, settings, 0));
      fallback.worked();
    } catch {
      fallback.failed(now(), 0);
    }
  }

  /**
   * Goes on from a first answer until other callers' loads have ended, so that it never returns
   * LOADING.
   * @param begunAt when the first question was asked, by `performance.now()`
   * @throws {CacheError} DEADLINE_EXCEEDED when they took longer than `hardTimeout`
   * @throws {CacheError} ORIGIN_BUSY when the origin's budget was used up for so long
   * @throws {CacheError} INVALID_ARGUMENT when the other load waits for this caller
   */
  async settle(
    key: Key,
    settings: LoadSettings<Value>,
    first: Claim<Value> | undefined,
    begunAt: number,
  ): Promise<Claim<Value> | undefined> {
    const until = begunAt + settings.hardMs;
    let claim = first;
    for (let refused = 1; claim?.status === "LOADING"; ) {
      if (isInLoader()) checkEnds(nameOfLoad(this.#home.parts.router, this.#home.name, key));
      const askedAt = performance.now();
      const waitMs = Math.ceil(until - askedAt);
      if (waitMs <= 0 && claim.originBusy) throw busyError(settings.hardMs);
      if (waitMs <= 0) {
        const text = `another caller loads the key and was not done in ${settings.hardMs} ms`;
        throw new CacheError("DEADLINE_EXCEEDED", text);
      }
      claim = await this.ask(key, settings, waitMs);
      const left = until - performance.now();
      // The answer came early: the node has no room for another waiting caller.
      if (claim?.status === "LOADING" && left > waitMs / 2) {
        await delay(Math.min(left, backoffDelay(refused++, crowdedBackoff)));
      }
    }
    return claim;
  }
}

/** The origin's budget was used up for the caller's whole time. */
export function busyError(hardMs: number): CacheError {
  const text = `the budget of the namespace's origin allowed no load within ${hardMs} ms`;
  return new CacheError("ORIGIN_BUSY", text);
}
