// One process of many that does something, such as running the timed jobs. The next one takes over
// when it ends, stops or is cut off.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { tell } from "../events.js";
import type { Key } from "../item-fields.js";
import type { Ask } from "./ask.js";
import { type Held, LockCall, type LockOptions, lockSettings } from "./lock.js";

/** Options of `leader`. */
export type LeaderOptions = Pick<LockOptions, "ttl" | "signal"> & {
  /** Told whenever this process becomes the leader, and when it no longer is. */
  readonly onChange?: ((isLeader: boolean) => void) | undefined;
  /** Told why the work has failed, or why nobody can be elected now. Default: a warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
};

/** How long one wait for the leader's place may last; then it is tried anew. */
const waitMs = 86_400_000;
/** Milliseconds before this process tries again after a failure, so that others may be first. */
const restMs = 1000;

/** The part that this process takes in an election. Stop it when the process ends. */
export class Leadership implements AsyncDisposable {
  #isLeader = false;
  readonly #stopped = new AbortController();
  readonly #ended: Promise<void>;

  /** @internal */
  constructor(
    ask: Ask,
    key: Key,
    work: (held: Held) => Promise<unknown> | unknown,
    options: LeaderOptions,
  ) {
    if (typeof work !== "function") {
      throw new CacheError(
        "INVALID_ARGUMENT",
        "the work is a function: leader(key, work, options)",
      );
    }
    const { ttl, signal, onChange, onError = warn } = options;
    const settings = lockSettings({ ttl, signal, wait: waitMs });
    const stop = this.#stopped.signal;
    const until = signal === undefined ? stop : AbortSignal.any([stop, signal]);
    const change = (isLeader: boolean): void => {
      if (this.#isLeader === isLeader) return;
      this.#isLeader = isLeader;
      if (onChange !== undefined) tell("onChange", () => onChange(isLeader));
    };
    const lead = async (held: Held): Promise<void> => {
      if (held.signal.aborted) return;
      change(true);
      // Another process may lead by the time that the work has ended.
      onAbort(held.signal, () => change(false));
      try {
        await work(held);
        // The place is kept: other processes would only repeat the work.
        if (!held.signal.aborted) await new Promise((resolve) => onAbort(held.signal, resolve));
      } finally {
        change(false);
      }
    };
    const campaign = async (): Promise<void> => {
      while (!until.aborted) {
        try {
          await new LockCall(ask, key, { ...settings, signal: until }).run(lead);
        } catch (error) {
          if (until.aborted) return;
          tell("onError", () => onError(error));
          await delay(restMs, undefined, { signal: until }).catch(() => undefined);
        }
      }
    };
    this.#ended = campaign();
  }

  /** Whether this process is the leader now, as far as it knows. */
  get isLeader(): boolean {
    return this.#isLeader;
  }

  /** Aborts the work, waits for its end, and lets another process lead. */
  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

function onAbort(signal: AbortSignal, call: (value?: unknown) => void): void {
  signal.addEventListener("abort", () => call(), { once: true });
}

function warn(error: unknown): void {
  process.emitWarning(`leader: ${error instanceof Error ? error.message : String(error)}`);
}
