// For how long a node's budgets may stay exceeded because its shards have changed (ADR 24).

import { after, type Instant } from "../base/time.js";
import type { CacheEngine } from "../model/shard-store.js";

/** Milliseconds after the last change in which more shards may bring their shares. */
const overdraftMs = 30_000;

export class Overdrafts {
  readonly #engine: CacheEngine;
  /** undefined = there is none. */
  #until: Instant | undefined;

  constructor(engine: CacheEngine) {
    this.#engine = engine;
  }

  /** Runs a change by which copies may begin or cease to lead. */
  allowFor(change: () => void, now: Instant): void {
    if (this.#engine.reassign(change)) this.#until = after(now, overdraftMs);
  }

  /** Ends them when their time is up. */
  tick(now: Instant): void {
    if (this.#until === undefined || now < this.#until) return;
    this.#until = undefined;
    this.#engine.endOverdrafts();
  }
}
