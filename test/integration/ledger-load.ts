// A load that records each key's acknowledged and indeterminate writes, so that every key can be
// verified after faults.
import { Outcomes, retry } from "../../cli/load/persistent.js";
import { CacheError, type CallOptions, type NamespaceClient } from "../../src/sdk/index.js";

/** A key's value, or undefined if it is absent. */
type Content = string | undefined;

type Entry = {
  /** The last state that was acknowledged. */
  acknowledged: Content;
  /** States that an operation of unknown outcome may have left. */
  readonly possible: Set<Content>;
};

/** The number of concurrent operations. */
const concurrency = 64;
/** The operation timeout, deliberately generous. */
const timeoutMs = 300_000;

/** Sets every key, overwrites or deletes some, and records the outcomes. */
export class LedgerLoad {
  readonly outcomes = new Outcomes();
  readonly #items: NamespaceClient<string>;
  readonly #prefix: string;
  readonly #keys: number;
  readonly #ledger = new Map<string, Entry>();
  readonly #retries = new Map<string, number>();
  #acknowledged = 0;
  #deleted = 0;

  constructor(options: {
    readonly items: NamespaceClient<string>;
    /** The prefix of all keys. */
    readonly prefix: string;
    readonly keys: number;
  }) {
    this.#items = options.items;
    this.#prefix = options.prefix;
    this.#keys = options.keys;
  }

  /** Operations acknowledged so far. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Deletes acknowledged so far. */
  get deleted(): number {
    return this.#deleted;
  }

  /** Retry counts by error code: "3 STALE_EPOCH, 1 NO_PRIMARY". */
  get retries(): string {
    const counts = [...this.#retries].map(([code, count]) => `${count} ${code}`);
    return counts.length === 0 ? "none" : counts.join(", ");
  }

  /** The fraction of keys started so far, from 0 to 1. */
  get progress(): number {
    return this.#ledger.size / this.#keys;
  }

  /** Runs the load to completion. */
  async run(): Promise<void> {
    let next = 0;
    const work = async (): Promise<void> => {
      while (next < this.#keys) await this.#exercise(next++);
    };
    await Promise.all(Array.from({ length: concurrency }, work));
  }

  /** Reads every key, and returns a line for each that differs from its acknowledged state. */
  async verify(): Promise<string[]> {
    const mismatches: string[] = [];
    const entries = this.#ledger.entries();
    const verify = async (): Promise<void> => {
      for (const [key, entry] of entries) {
        const { acknowledged, possible } = entry;
        const content = await this.#items.get(key, { timeoutMs: 20_000 });
        if (content === acknowledged || possible.has(content)) continue;
        mismatches.push(`${key} holds ${content}, acknowledged was ${acknowledged}`);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, verify));
    return mismatches;
  }

  /** Sets one key. Every third is then overwritten, and every fifth deleted. */
  async #exercise(number: number): Promise<void> {
    const key = `${this.#prefix}-${number}`;
    const entry: Entry = { acknowledged: undefined, possible: new Set() };
    this.#ledger.set(key, entry);
    const steps: Content[] = [`first-${number}`];
    if (number % 3 === 0) steps.push(`second-${number}`);
    if (number % 5 === 0) steps.push(undefined);
    for (const content of steps) {
      entry.possible.add(content);
      const write = (options: () => CallOptions) => this.#write(key, content, options());
      const done = await retry(write, this.outcomes, timeoutMs);
      // The outcome is indeterminate: the write stays possible, and no later one depends on it.
      if (!done) return;
      entry.possible.delete(content);
      entry.acknowledged = content;
      this.#acknowledged++;
      if (content === undefined) this.#deleted++;
    }
  }

  async #write(key: string, content: Content, base: CallOptions): Promise<void> {
    const onRetry = (error: CacheError): void => {
      this.#retries.set(error.code, (this.#retries.get(error.code) ?? 0) + 1);
      base.onRetry?.(error);
    };
    const options = { ...base, onRetry };
    if (content === undefined) {
      await this.#items.delete(key, options);
      return;
    }
    const { stored } = await this.#items.set(key, content, options);
    if (!stored) throw new CacheError("INTERNAL", `an unconditional set of ${key} was not stored`);
  }
}
