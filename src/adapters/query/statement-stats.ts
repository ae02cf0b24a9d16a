// Counts hits and misses per statement, for reports and to bypass statements that rarely hit: a
// miss costs two requests to the cache on top of the query.

import type { CacheSource } from "../item-source.js";
import type { StatementStats } from "./query-types.js";
import { TextMap } from "./text-map.js";

/** The hit ratio is evaluated after this many lookups. */
const windowSize = 100;
/** The first miss of a key is discounted, since the cache may still be warming up. */
const coldMissWeight = 0.05;
const recentKeysMax = 1000;
/** The hit ratio at which caching pays off. For slow queries, the cost of a miss hardly matters. */
const hitRatioMin = { fast: 0.5, slow: 0.05 };
const slowMs = 20;
/** How long a statement is bypassed before it is probed again. */
const bypassMsMin = 5000;
const bypassMsMax = 80_000;

export class StatementRecord {
  readonly stats: { -readonly [Field in keyof StatementStats]: StatementStats[Field] };
  /** Hashes of the keys that have missed. */
  readonly #missed = new Set<number>();
  #window = { hits: 0, misses: 0, loads: 0, slowLoads: 0 };
  #bypassMs = bypassMsMin;
  #probeAt = 0;

  constructor(statement: string) {
    const counts = { hits: 0, misses: 0, bypasses: 0 };
    this.stats = { statement, ...counts, bypassReason: undefined, invalidatedBy: [] };
  }

  hitsRarely(now: number): boolean {
    return now < this.#probeAt;
  }

  recordHit(now: number): void {
    this.stats.hits++;
    this.#window.hits++;
    this.#evaluate(now);
  }

  /** @param key ends with a hash in base64url */
  recordMiss(key: string, loadMs: number, now: number): void {
    const hash = Buffer.from(key.slice(-8), "base64url").readUIntBE(0, 3);
    this.stats.misses++;
    this.#window.misses += this.#missed.has(hash) ? 1 : coldMissWeight;
    this.#window.loads++;
    if (loadMs >= slowMs) this.#window.slowLoads++;
    if (this.#missed.size >= recentKeysMax) this.#missed.clear();
    this.#missed.add(hash);
    this.#evaluate(now);
  }

  recordBypass(reason: string): void {
    this.stats.bypasses++;
    this.stats.bypassReason = reason;
  }

  #evaluate(now: number): void {
    const { hits, misses, loads, slowLoads } = this.#window;
    if (hits + misses < windowSize) return;
    this.#window = { hits: 0, misses: 0, loads: 0, slowLoads: 0 };
    if (hits / (hits + misses) >= hitRatioMin[2 * slowLoads > loads ? "slow" : "fast"]) {
      this.#bypassMs = Math.max(bypassMsMin, 0.75 * this.#bypassMs);
      return;
    }
    this.#probeAt = now + this.#bypassMs;
    this.#bypassMs = Math.min(bypassMsMax, 2 * this.#bypassMs);
    // The probe starts with a cold cache.
    this.#missed.clear();
  }
}

type Records = TextMap<StatementRecord>;

const byCache = new WeakMap<CacheSource, Set<WeakRef<Records>>>();
const cleanup = new FinalizationRegistry<() => void>((remove) => remove());

/** Creates the records of one database object. They are reported for as long as it is in use. */
export function statementRecords(cache: CacheSource): Records {
  const records = new TextMap((statement) => new StatementRecord(statement));
  const all = byCache.get(cache) ?? new Set();
  const reference = new WeakRef(records);
  byCache.set(cache, all.add(reference));
  cleanup.register(records, () => all.delete(reference));
  return records;
}

/**
 * How this process's statements have used the cache, the most frequent first. Each database object
 * reports up to 2,000 statements: `console.table(queryStats(cache))`.
 * @param cache as it was passed to `holdfastCache`
 */
export function queryStats(cache: CacheSource): StatementStats[] {
  const records = [...(byCache.get(cache) ?? [])].flatMap((one) => one.deref()?.values() ?? []);
  const total = ({ hits, misses, bypasses }: StatementStats): number => hits + misses + bypasses;
  return records.map(({ stats }) => ({ ...stats })).sort((one, other) => total(other) - total(one));
}
