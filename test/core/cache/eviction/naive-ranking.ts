// The reference model of exact eviction orders: scored rows, sorted on demand.

type Row = { key: number; lastUsed: number; priority: number };

/** The eviction order: by last use, or by priority above an age that follows the victims. */
export class NaiveRanking {
  readonly #isLfu: boolean;
  #rows: Row[] = [];
  #clock = 0;
  #age = 0;
  /** Evictions since the age last rose: after many, new items start above it. */
  #evictionsAtAge = 0;

  constructor(byPriority: boolean) {
    this.#isLfu = byPriority;
  }

  request(key: number): void {
    const row = this.#rows.find((one) => one.key === key);
    if (row === undefined) {
      this.#rows.push({ key, lastUsed: ++this.#clock, priority: this.#age + this.#boost });
    } else {
      row.lastUsed = ++this.#clock;
      row.priority = Math.min(row.priority + 1, this.#age + 126);
    }
  }

  remove(key: number, evicted: boolean): void {
    const row = this.#rows.find((one) => one.key === key);
    if (row === undefined) return;
    this.#rows = this.#rows.filter((one) => one !== row);
    if (!evicted) return;
    // The age rises to the victim's priority, but never above that of a remaining item.
    const age = Math.min(row.priority, ...this.#rows.map((one) => one.priority));
    this.#evictionsAtAge = age === this.#age ? this.#evictionsAtAge + 1 : 0;
    this.#age = age;
  }

  get #boost(): number {
    return this.#evictionsAtAge > Math.max(64, this.#rows.length) ? 1 : 0;
  }

  /** The keys in eviction order. */
  keys(): number[] {
    const byUse = (a: Row, b: Row) => a.lastUsed - b.lastUsed;
    const byPriority = (a: Row, b: Row) => a.priority - b.priority || byUse(a, b);
    return [...this.#rows].sort(this.#isLfu ? byPriority : byUse).map((row) => row.key);
  }
}
