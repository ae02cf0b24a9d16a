// The reference model of eviction orders: arrays of scored keys, sorted on demand.
import type { EvictionPolicy } from "../../../../src/model/namespace-config.js";

/** `uses` counts accesses since insertion; `priority` is what `lfu` sorts by. */
type Row = { readonly key: string; lastUsed: number; uses: number; priority: number };

/** The limits on the `lru` use count, and on how far an `lfu` priority may exceed the cache age. */
const usesMax = 3;
const priorityLeadMax = 126;
/** Keys migrated to a new policy on every change. */
const migratedPerStep = 8;

/** One policy's ranking: `lru`, `lfu` with aging, or `none` (as lru, for dead items). */
class Ranking {
  readonly #isLfu: boolean;
  #rows: Row[] = [];
  #newest = 0;
  #oldest = 0;
  #age = 0;

  constructor(policy: EvictionPolicy) {
    this.#isLfu = policy === "lfu";
  }

  /** The keys in eviction order. */
  keys(): string[] {
    const byUse = (a: Row, b: Row) => a.lastUsed - b.lastUsed;
    const byPriority = (a: Row, b: Row) => a.priority - b.priority || byUse(a, b);
    return [...this.#rows].sort(this.#isLfu ? byPriority : byUse).map(({ key }) => key);
  }

  has(key: string): boolean {
    return this.#find(key) !== undefined;
  }

  /** How often a key was used, as a new policy sees it. */
  frequency(key: string): number {
    const { uses = 0, priority = 0 } = this.#find(key) ?? {};
    return this.#isLfu ? Math.min(15, priority - this.#age + 1) : 1 + uses;
  }

  add(key: string, frequency = 0): void {
    this.#put(key, ++this.#newest, frequency);
  }

  /** Inserts the key as the least recently used. */
  addColdest(key: string, frequency: number): void {
    this.#put(key, --this.#oldest, frequency);
  }

  hit(key: string): void {
    const row = this.#find(key);
    if (row === undefined) return;
    row.lastUsed = ++this.#newest;
    row.uses = Math.min(usesMax, row.uses + 1);
    // Increment the current priority, not the total count, so that formerly hot items age.
    row.priority = Math.min(row.priority + 1, this.#age + priorityLeadMax);
  }

  remove(key: string, evicted: boolean): void {
    const row = this.#find(key);
    this.#rows = this.#rows.filter((one) => one !== row);
    if (row === undefined || !evicted) return;
    // The age rises to the victim's priority, but never above that of a remaining item.
    this.#age = Math.min(row.priority, ...this.#rows.map((one) => one.priority));
  }

  #find(key: string): Row | undefined {
    return this.#rows.find((one) => one.key === key);
  }

  #put(key: string, lastUsed: number, frequency: number): void {
    const uses = Math.max(1, frequency) - 1;
    this.#rows.push({ key, lastUsed, uses: Math.min(usesMax, uses), priority: this.#age + uses });
  }
}

/** A reference model of the eviction order, including during a change of policy. */
export class NaiveOrder {
  #policy: EvictionPolicy;
  #activePolicy: EvictionPolicy;
  #ranking: Ranking;
  /** The previous policy's ranking. Its remaining items are colder than all migrated ones. */
  #previous: Ranking | undefined;

  constructor(policy: EvictionPolicy) {
    this.#policy = policy;
    this.#activePolicy = policy;
    this.#ranking = new Ranking(policy);
  }

  insert(key: string): void {
    this.#ranking.add(key);
    this.#migrate();
  }

  hit(key: string): void {
    if (this.#previous?.has(key)) {
      const frequency = this.#previous.frequency(key);
      this.#previous.remove(key, false);
      this.#ranking.add(key, frequency);
    }
    this.#ranking.hit(key);
    this.#migrate();
  }

  remove(key: string, evicted: boolean): void {
    const ranking = this.#previous?.has(key) ? this.#previous : this.#ranking;
    ranking.remove(key, evicted);
    this.#migrate();
  }

  /** The keys in eviction order. */
  keys(): string[] {
    return [...(this.#previous?.keys() ?? []), ...this.#ranking.keys()];
  }

  switchTo(policy: EvictionPolicy): void {
    this.#policy = policy;
    if (this.#previous === undefined) this.#startMigration();
  }

  #startMigration(): void {
    if (this.#policy === this.#activePolicy) return;
    this.#activePolicy = this.#policy;
    if (this.#ranking.keys().length > 0) this.#previous = this.#ranking;
    this.#ranking = new Ranking(this.#policy);
  }

  #migrate(): void {
    const before = this.#previous;
    if (before === undefined) return;
    for (const key of before.keys().toReversed().slice(0, migratedPerStep)) {
      const frequency = before.frequency(key);
      before.remove(key, false);
      this.#ranking.addColdest(key, frequency);
    }
    if (before.keys().length > 0) return;
    this.#previous = undefined;
    this.#startMigration();
  }
}
