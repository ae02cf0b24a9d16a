// Protects the database when `getOrLoad` has to bypass the cache, as in an outage: limits the rate
// and concurrency of a namespace's loads, and reuses their results.

import { setTimeout as delay } from "node:timers/promises";
import type { Key } from "../item-fields.js";
import { busyError } from "./claims.js";
import type { EndLoad } from "./fallback-values.js";
import type { LoadHost } from "./load-calls.js";
import type { LoadSettings } from "./load-options.js";
import type { Permit } from "./permit.js";

export class UncachedLoads<Value> {
  readonly #host: LoadHost<Value>;

  constructor(host: LoadHost<Value>) {
    this.#host = host;
  }

  /** An earlier result that this caller may reuse. */
  find(key: Key, settings: LoadSettings<Value>): { readonly value: Value | undefined } | undefined {
    const { fallback, now } = this.#host.parts;
    return fallback.values.find(this.#host, key, { now: now(), ageMsMax: this.#reuseMs(settings) });
  }

  /** Call this just before the loader. */
  begin(key: Key, settings: LoadSettings<Value>): EndLoad {
    const { name, parts } = this.#host;
    const end = parts.fallback.values.beginLoad(name, key, parts.now());
    return this.#reuseMs(settings) > 0 ? end : () => end();
  }

  /**
   * Loads with limited concurrency, and at the rate that the nodes last allowed.
   * @throws {CacheError} ORIGIN_BUSY if the load could not start in time
   */
  async run<Result>(
    key: Key,
    load: (permit: Permit) => Promise<Result>,
    { hardMs }: LoadSettings<Value>,
    depth: number,
  ): Promise<Result> {
    const delayMs = this.reserveDelayMs(hardMs);
    if (delayMs > 0) await this.awaitTurn(key, delayMs);
    return this.#host.parts.fallback.permits.run(load, { timeoutMs: hardMs, depth });
  }

  /** Waits for a reserved turn. Returns true if the key can be cached again. */
  async awaitTurn(key: Key, delayMs: number): Promise<boolean> {
    const { name, parts } = this.#host;
    // Responses from other shards must not end the wait.
    if (parts.outages?.isBypassed(name, key) !== true) return parts.fallback.pause(delayMs);
    await delay(delayMs);
    return !parts.outages.isBypassed(name, key);
  }

  /** How long the next load has to wait. @throws {CacheError} ORIGIN_BUSY if that is too long */
  reserveDelayMs(hardMs: number): number {
    const { name, parts } = this.#host;
    const delayMs = parts.fallback.limiterOf(name).take(parts.now(), hardMs);
    if (delayMs === undefined) throw busyError(hardMs);
    return delayMs;
  }

  #reuseMs({ outageMs }: LoadSettings<Value>): number {
    return outageMs ?? this.#host.fallbackTtlMs();
  }
}
