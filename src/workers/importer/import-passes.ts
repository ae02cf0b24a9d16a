// Repeats a one-time import from the beginning until one pass has copied all keys. A scan's cursor
// is meaningless after a restart of its server, and a shard can lose keys that were already
// written.

import { CacheError } from "../../model/cache-error.js";
import { NotCopyable } from "../../redis/rdb/key-content.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { confirmed } from "./cluster-side.js";
import { type KeyCount, skipCountHint } from "./key-count.js";
import type { WriteChecks } from "./key-writer.js";
import type { RedisServer } from "./redis-server.js";
import { withRetries } from "./retries.js";

type Counts = {
  copied: number;
  kept: number;
  expired: number;
  skipped: number;
  readonly skippedKeys: string[];
};

export type PassDeps = {
  readonly cache: CacheClient;
  /** The source's databases, unless it is a file. */
  readonly servers: readonly RedisServer[];
  /** One for each of those, unless the operator has waived the check. */
  readonly counts: readonly KeyCount[];
  readonly targets: readonly { readonly server: RedisServer; readonly report: Counts }[];
  /** The number of keys when the import began. */
  readonly total: number;
  readonly onWarning: (text: string) => void;
};

/** Values that change whenever the source may have hidden keys, or the cluster lost some. */
type Tokens = { readonly source: string; readonly cluster: string };

const passesMax = 5;
const keepAliveMs = 500;

export class ImportPasses {
  /** Keeps a collection from appearing without the parts that either side has lost. */
  readonly checks: WriteChecks = {
    beforeCommit: async (isStaged) => {
      if (isStaged && this.#interruption(await this.#readTokens()) !== undefined)
        throw new NotCopyable("the import was interrupted while this key was being written");
    },
  };
  readonly #deps: PassDeps;
  #tokens: Tokens = { source: "", cluster: "" };

  constructor(deps: PassDeps) {
    this.#deps = deps;
  }

  /** @throws {CacheError} ORIGIN_FAILED if every pass is interrupted, or the source loses keys */
  async repeat(pass: () => Promise<void>): Promise<void> {
    using _keepAlive = this.#keepAlive();
    const reports = this.#deps.targets.map(({ report }) => report);
    let earlier: readonly Counts[] = [];
    let hasLostKeys = false;
    this.#tokens = await withRetries(() => this.#readTokens());
    for (let count = 1; ; count++) {
      await pass();
      for (const [at, counts] of earlier.entries()) recount(reports[at], counts, hasLostKeys);
      const tokens = await withRetries(() => this.#readTokens());
      const interruption = this.#interruption(tokens);
      const cause = interruption ?? (await withRetries(() => this.#shortfall()));
      // ⚑ interrupted-pass-is-repeated
      if (cause === undefined) return;
      if (count === passesMax) {
        const text = `the import is incomplete: ${cause} in each of ${passesMax} passes`;
        const remedy = interruption ? "run it again" : skipCountHint;
        throw new CacheError("ORIGIN_FAILED", `${text}; ${remedy}`);
      }
      if (tokens.source !== this.#tokens.source) await this.#requireIntactSource();
      this.#deps.onWarning(`${cause}; copying all keys again`);
      hasLostKeys = tokens.cluster !== this.#tokens.cluster;
      earlier = reports.map(reset);
      this.#tokens = tokens;
    }
  }

  /** A server may close the connection of a database that waits for its turn. */
  #keepAlive(): Disposable {
    const { servers, targets } = this.#deps;
    const ping = (): void => {
      for (const one of [...servers, ...targets.map(({ server }) => server)])
        one.callAll("PING").catch(() => undefined);
    };
    const timer = setInterval(ping, keepAliveMs).unref();
    return { [Symbol.dispose]: () => clearInterval(timer) };
  }

  #interruption({ source, cluster }: Tokens): string | undefined {
    if (source !== this.#tokens.source) return "the source server reconnected or moved slots";
    return cluster === this.#tokens.cluster ? undefined : "the cluster may have lost keys";
  }

  async #shortfall(): Promise<string | undefined> {
    return (await Promise.all(this.#deps.counts.map((one) => one.shortfall()))).find(Boolean);
  }

  async #readTokens(): Promise<Tokens> {
    const { cache, servers, targets } = this.#deps;
    await Promise.all(servers.map((one) => one.discover()));
    const losses = await confirmed((options) => cache.admin.losses(options));
    const lastEpoch = losses.reduce((last, { toEpoch }) => Math.max(last, toEpoch), 0);
    return {
      source: servers.map(({ disconnects, layout }) => `${disconnects} ${layout}`).join(),
      // An outage makes evictable items stale without a loss record, but ends every connection.
      cluster: [lastEpoch, ...targets.map(({ server }) => server.disconnects)].join(),
    };
  }

  /** A pass over a source that has restarted without its data would succeed. */
  async #requireIntactSource(): Promise<void> {
    const { servers, total } = this.#deps;
    if (total === 0) return;
    const counts = await Promise.all(servers.map((one) => withRetries(() => one.count())));
    const left = counts.reduce((sum, count) => sum + count, 0);
    if (left >= total / 2) return;
    throw new CacheError(
      "ORIGIN_FAILED",
      `the import is incomplete: the source server had ${total} keys, but has ${left} after an ` +
        "interruption; restore its data, and run the import again",
    );
  }
}

/** Clears the counts for another pass, and returns their values. */
function reset(report: Counts): Counts {
  const counts = { ...report };
  Object.assign(report, { copied: 0, kept: 0, expired: 0, skipped: 0 });
  report.skippedKeys.length = 0;
  return counts;
}

/** A repeated pass finds the keys of the earlier ones, which count as copied, not as kept. */
function recount(report: Counts | undefined, earlier: Counts, hasLostKeys: boolean): void {
  if (report === undefined) return;
  const ownKeys = hasLostKeys ? report.kept - earlier.kept : earlier.copied;
  const moved = Math.max(0, Math.min(report.kept, ownKeys));
  report.copied += moved;
  report.kept -= moved;
}
