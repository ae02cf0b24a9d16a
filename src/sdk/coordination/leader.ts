// Leader election among application processes, built on a lock. One process runs the work, such as
// scheduled jobs, and another takes over when it exits, stalls or is partitioned.

import { setTimeout as delay } from "node:timers/promises";
import { invalid } from "../../model/cache-error.js";
import { notify } from "../events.js";
import type { Key } from "../item-fields.js";
import type { OptionNames } from "../option-names.js";
import { checkOptions } from "../unknown-options.js";
import { type Held, LockCall, type LockOptions, lockSettings } from "./lock.js";
import type { RequestSender } from "./request-sender.js";

/** Options of `leader`. */
export type LeaderOptions = Pick<LockOptions, "ttl" | "signal"> & {
  /** Called when this process gains or loses leadership. */
  readonly onChange?: ((isLeader: boolean) => void) | undefined;
  /** Called when the work fails or the election is unavailable. Default: a process warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
};

const optionNames: OptionNames<LeaderOptions> = {
  ttl: true,
  signal: true,
  onChange: true,
  onError: true,
};

/** Milliseconds that one attempt waits for the lock before the next one starts. */
const waitMs = 86_400_000;
/** The delay before campaigning again after a failure, which lets other processes win. */
const pauseMs = 1000;

/** This process's participation in a leader election. Stop it before the process exits. */
export class Leadership implements AsyncDisposable {
  #isLeader = false;
  readonly #stopped = new AbortController();
  readonly #ended: Promise<void>;

  /** @internal */
  constructor(
    sender: RequestSender,
    key: Key,
    work: (held: Held) => Promise<unknown> | unknown,
    options: LeaderOptions,
  ) {
    if (typeof work !== "function") {
      throw invalid("work must be a function: leader(key, work, options)");
    }
    checkOptions("leader", options, optionNames);
    const { ttl, signal, onChange, onError = warn } = options;
    const settings = lockSettings({ ttl, signal, wait: waitMs });
    const stop = this.#stopped.signal;
    const until = signal === undefined ? stop : AbortSignal.any([stop, signal]);
    const change = (isLeader: boolean): void => {
      if (this.#isLeader === isLeader) return;
      this.#isLeader = isLeader;
      if (onChange !== undefined) notify("onChange", () => onChange(isLeader));
    };
    const lead = async (held: Held): Promise<void> => {
      if (held.signal.aborted) return;
      change(true);
      // Another process may become leader before the work ends.
      onAbort(held.signal, () => change(false));
      try {
        await work(held);
        // Keep the lock: other processes would only repeat the work.
        if (!held.signal.aborted) await new Promise((resolve) => onAbort(held.signal, resolve));
      } finally {
        change(false);
      }
    };
    const campaign = async (): Promise<void> => {
      while (!until.aborted) {
        try {
          await new LockCall(sender, key, { ...settings, signal: until }).run(lead);
        } catch (error) {
          if (until.aborted) return;
          notify("onError", () => onError(error));
          await delay(pauseMs, undefined, { signal: until }).catch(() => undefined);
        }
      }
    };
    this.#ended = campaign();
  }

  /** Whether this process currently believes that it is the leader. */
  get isLeader(): boolean {
    return this.#isLeader;
  }

  /** Aborts the work, waits for it to end, and leaves the election. */
  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#ended;
  }

  /** Calls {@link stop}; supports `await using`. */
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
