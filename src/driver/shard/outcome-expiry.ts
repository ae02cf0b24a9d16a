// Discards the write results (outcomes) that primaries store to recognize retries, by age and by
// memory (PROTOCOL §5). A client that never sends `acked_up_to` would otherwise keep thousands in
// every shard.
//
// Invariant: an outcome is discarded only by a record, and only up to its client's floor, so
// replicas stay equal (I21) and a late retry is rejected instead of running again (I16).

import { after, type Duration, distantPast, type Instant } from "../../base/time.js";
import type { Sequence } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { noSequence } from "../../model/sequence.js";
import type { OutcomeCut } from "../../model/stored-outcomes.js";
import type { ShardDriver } from "./shard-driver.js";
import type { ShardTable } from "./shard-table.js";

const passIntervalMs = 100;
/** The resolution of ages. Expiry logs at most one record per client and shard in this time. */
const markIntervalMs = 15_000;
/** Keeps a pass within a few milliseconds. The next one continues its work. */
const cutsPerPassMax = 2048;
/** A pass frees more than the excess, so that a full node does not search its tables each time. */
const targetRatio = 0.75;
/** An idle session up to this size is left to expire as a whole, since a cut would prolong it. */
const smallSessionBytes = 1024;

/** A replica's last sequence at some time. Outcomes carry a sequence, but no time. */
type Mark = { readonly at: Instant; readonly last: Sequence };

type ShardCut = { readonly driver: ShardDriver; readonly cut: OutcomeCut };

export class OutcomeExpiry {
  readonly #shards: Pick<ShardTable, "all">;
  readonly #bytesMax: number;
  /** Oldest first. Backups keep marks too, so that a failover does not reset the ages. */
  readonly #marks = new WeakMap<ShardDriver, Mark[]>();
  #passAt: Instant = distantPast;
  #markAt: Instant = distantPast;
  #cutsLeft = 0;

  constructor(shards: Pick<ShardTable, "all">, bytesMax: number = limits.dedupeBytesMax) {
    this.#shards = shards;
    this.#bytesMax = bytesMax;
  }

  tick(now: Instant): void {
    if (now < this.#passAt) return;
    this.#passAt = after(now, passIntervalMs);
    this.#cutsLeft = cutsPerPassMax;
    const isMarkDue = now >= this.#markAt;
    if (isMarkDue) this.#markAt = after(now, markIntervalMs);
    let bytes = 0;
    for (const driver of this.#shards.all()) {
      if (driver.store.outcomes.bytes === 0) continue;
      if (isMarkDue) this.#mark(driver, now);
      if (!driver.replica.isPrimary()) continue;
      // ⚑ outcomes-expire
      this.#expire(driver, now);
      bytes += driver.store.outcomes.bytes;
    }
    // ⚑ outcomes-fit-budget
    if (bytes > this.#bytesMax) this.#shrink(now);
  }

  #mark(driver: ShardDriver, now: Instant): void {
    const marks = this.#marks.get(driver) ?? [];
    const last = driver.replica.last();
    if (marks.at(-1)?.last !== last) marks.push({ at: now, last });
    while (marks[1] !== undefined && now - marks[1].at >= limits.clientSessionMs) marks.shift();
    this.#marks.set(driver, marks);
  }

  #expire(driver: ShardDriver, now: Instant): void {
    const marks = this.#marks.get(driver) ?? [];
    const [oldest] = marks;
    if (oldest === undefined || now - oldest.at < limits.clientSessionMs) return;
    if (this.#cutsLeft === 0 || !driver.mayServe()) return;
    for (const cut of driver.store.outcomes.cutsThrough(oldest.last, smallSessionBytes)) {
      if (this.#cutsLeft === 0) return;
      this.#log(driver, cut, now);
    }
    marks.shift();
  }

  /** Takes outcomes that no client may retry any more, then those of the clients with the most. */
  #shrink(now: Instant): void {
    const primaries = [...this.#shards.all()].filter((driver) => driver.mayServe());
    const oldCuts = (driver: ShardDriver): OutcomeCut[] =>
      driver.store.outcomes.cutsThrough(this.#lastOlderThan(driver, limits.retryWindowMs, now));
    if (this.#cutToTarget(primaries, cutsIn(primaries, oldCuts), now) <= this.#bytesMax) return;
    // A client with few outcomes keeps them while others have many, even if that takes more passes.
    const halves = cutsIn(primaries, ({ store }) => store.outcomes.halvingCuts());
    const bytesMin = (halves[0]?.cut.clientBytes ?? 0) / 8;
    const large = halves.filter(({ cut }) => cut.clientBytes >= bytesMin);
    this.#cutToTarget(primaries, large, now);
  }

  /** Logs cuts until the primaries are at their target. Returns the bytes that they still use. */
  #cutToTarget(primaries: readonly ShardDriver[], cuts: readonly ShardCut[], now: Instant): number {
    let bytes = primaries.reduce((sum, { store }) => sum + store.outcomes.bytes, 0);
    for (const { driver, cut } of cuts) {
      if (bytes <= this.#bytesMax * targetRatio || this.#cutsLeft === 0) break;
      const before = driver.store.outcomes.bytes;
      this.#log(driver, cut, now);
      bytes -= before - driver.store.outcomes.bytes;
    }
    return bytes;
  }

  #lastOlderThan(driver: ShardDriver, ageMs: Duration, now: Instant): Sequence {
    return this.#marks.get(driver)?.findLast(({ at }) => now - at >= ageMs)?.last ?? noSequence;
  }

  #log(driver: ShardDriver, cut: OutcomeCut, now: Instant): void {
    this.#cutsLeft--;
    driver.logOutcomeCut(cut, now);
  }
}

/** The cuts of several shards, starting with the clients that use the most memory. */
function cutsIn(
  drivers: readonly ShardDriver[],
  cutsOf: (driver: ShardDriver) => OutcomeCut[],
): ShardCut[] {
  const cuts = drivers.flatMap((driver) => cutsOf(driver).map((cut) => ({ driver, cut })));
  return cuts.sort((a, b) => b.cut.clientBytes - a.cut.clientBytes);
}
