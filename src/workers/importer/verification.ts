// Verifies that both sides of a live migration have the same keys before a cutover or a rollback
// (PROTOCOL §19). Change tracking alone proves nothing: Redis omits some changes, such as XACK and
// SWAPDB, and a target can lose keys.

import { setTimeout as delay } from "node:timers/promises";
import { displayKey } from "../../base/display-key.js";
import { ServerError } from "../../protocol/resp/reply-parser.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { textOf } from "./connection.js";
import type { Copier } from "./copier.js";
import { evictionsOf } from "./databases.js";
import { KeyCount, skipCountHint } from "./key-count.js";
import { isTransient } from "./key-writer.js";
import type { PageFetcher, RedisServer, ServerPair } from "./redis-server.js";
import type { SourceGuard } from "./source-guard.js";

/** The side that is about to become authoritative. */
export type Target = {
  readonly name: string;
  /** The setting that limits its memory. */
  readonly limit: string;
  /** Returns a token that changes whenever it may have lost keys. */
  readonly lossToken: () => Promise<string>;
};

export type VerificationDeps = ServerPair & {
  readonly copier: Copier;
  /** Present for a rollback. */
  readonly guard: SourceGuard | undefined;
  readonly target: Target;
  /** Whether the scan of `from` is compared with its key count. */
  readonly isCounted: boolean;
  /** Throws if the operator has cancelled the request, or copying has stopped. */
  readonly throwIfCancelled: () => void;
};

export const incompleteHint = "; use --allow-incomplete to continue without those keys";

const passesMax = 5;
/** Missing keys are copied again, so verification fails only if the loss recurs. */
const attemptsMax = 2;
/** Milliseconds by which a copy may expire before its original. */
const expiryToleranceMs = 2000;

export function clusterTarget(cache: CacheClient, namespace: string): Target {
  const lossToken = async (): Promise<string> => {
    const [{ generation }, evictions] = await Promise.all([
      cache.admin.namespace(namespace),
      evictionsOf(cache, namespace),
    ]);
    return [generation, evictions, ...cache.map.shards.map(({ epoch }) => epoch)].join();
  };
  return { name: "the namespace", limit: "max_bytes", lossToken };
}

/** @param allowsEviction whether evictions may go unnoticed, if the server does not report them */
export function sourceTarget(server: RedisServer, allowsEviction: boolean): Target {
  const lossToken = async (): Promise<string> => {
    const info = await server.callAll("INFO", "all").catch((error: unknown) => {
      if (!(error instanceof ServerError) || isTransient(error)) throw error;
      if (allowsEviction) return [];
      const problem = `cannot check whether the source evicts keys (${error.message})`;
      throw new Error(`${problem}; grant its user +info, or use --allow-eviction`);
    });
    const counters = /^(?:run_id:|evicted_keys:|cmdstat_(?:flushall|flushdb|swapdb):calls=)\w+/gm;
    return [server.disconnects, info.map(textOf).join("\n").match(counters)?.sort()].join();
  };
  return { name: "the source server", limit: "maxmemory", lossToken };
}

/** Call `recopy`, `check` and `confirm` in this order. Each throws the reason for a refusal. */
export class Verification {
  readonly #deps: VerificationDeps;
  readonly #count: KeyCount | undefined;
  #lossToken: string | undefined;

  constructor(deps: VerificationDeps) {
    this.#deps = deps;
    this.#count = deps.isCounted ? new KeyCount(deps.from) : undefined;
  }

  /** Copies every key again, and removes those that only the target has. */
  async recopy(): Promise<void> {
    const { copier, from, to, throwIfCancelled } = this.#deps;
    await Promise.all([from.callAll("PING"), to.callAll("PING")]);
    const denial = await this.#count?.denial();
    if (denial !== undefined) throw new Error(denial);
    copier.requestFullPass();
    const lastPass = copier.passes + passesMax;
    while (!copier.isComplete) {
      throwIfCancelled();
      if (copier.passes > lastPass) {
        const cause =
          copier.recentError ?? "flushes, tag invalidations or failovers keep restarting the copy";
        throw new Error(`cannot finish copying all keys: ${cause}`);
      }
      await Promise.all([from.callAll("PING"), to.callAll("PING"), delay(50)]);
    }
    await copier.drain();
  }

  /** Checks that the target has kept every key. */
  async check(): Promise<void> {
    const { copier, target } = this.#deps;
    for (let attempt = 1; ; attempt++) {
      this.#throwIfSkipped();
      this.#lossToken = await target.lossToken();
      const problem = await this.#findMissing();
      const isLast = attempt === attemptsMax;
      if (isLast && problem !== undefined) throw new Error(problem);
      await copier.drain();
      if (isLast || (problem === undefined && this.#lossToken === (await target.lossToken())))
        return;
    }
  }

  /** Checks, while requests are held, that nothing was lost since `check` began. */
  async confirm(): Promise<void> {
    const { name, limit, lossToken } = this.#deps.target;
    this.#throwIfSkipped();
    if (this.#lossToken === (await lossToken())) return;
    const event = `${name} had evictions, a flush or a failover during the verification`;
    throw new Error(`${event}; check its ${limit} and try again${incompleteHint}`);
  }

  #throwIfSkipped(): void {
    const { copier } = this.#deps;
    const [example] = copier.skippedExamples(1);
    if (example === undefined) return;
    throw new Error(
      `${copier.skipped.size} keys cannot be copied, for example ${example}${incompleteHint}`,
    );
  }

  /**
   * Yields the keys that the target lacks, with the number of keys that were looked up.
   * @param onRestart called before a scan that was too short is repeated
   */
  async *missingKeys(
    onRestart?: () => void,
  ): AsyncIterable<readonly [readonly Uint8Array[], number]> {
    const { from, copier, guard, throwIfCancelled } = this.#deps;
    const fetchPage: PageFetcher = (cursor, fetch) =>
      this.#count?.observe(cursor, fetch) ?? fetch();
    for (let scans = 1; ; scans++) {
      for await (const page of from.keyPages(fetchPage)) {
        throwIfCancelled();
        const keys = page.filter((key) => !guard?.isStopped(key));
        yield [await copier.findUnchanged(keys, (one) => isMissing(this.#deps, one)), keys.length];
      }
      const shortfall = await this.#count?.shortfall();
      if (shortfall === undefined) return;
      if (scans === passesMax) throw new Error(`${shortfall}; ${skipCountHint}`);
      onRestart?.();
    }
  }

  /** Queues the missing keys for copying, and describes them. */
  async #findMissing(): Promise<string | undefined> {
    const { copier, target } = this.#deps;
    let [total, missing, example] = [0, 0, ""];
    const reset = (): void => {
      [total, missing] = [0, 0];
    };
    for await (const [keys, count] of this.missingKeys(reset)) {
      total += count;
      for (const key of keys) {
        missing++;
        example ||= displayKey(key);
        copier.onKeyChanged(key);
      }
    }
    if (missing === 0) return undefined;
    const finding = `${target.name} is missing ${missing} of ${total} keys, for example ${example}`;
    return `${finding}; its ${target.limit} may be too small${incompleteHint}`;
  }
}

/** Whether `to` lacks a key that `from` has, and that is not about to expire. */
export async function isMissing({ from, to }: ServerPair, key: Uint8Array): Promise<boolean> {
  if ((await to.call(key, "EXISTS", key)) === 1) return false;
  const ttlMs = Number(await from.call(key, "PTTL", key));
  return ttlMs === -1 || ttlMs > expiryToleranceMs;
}
