// For a client that has switched to another region's cluster, which may still hold values that the
// client replaced before: remembers which keys it has overwritten or invalidated there since, so
// that it can trust those again. Its memory is bounded. No I/O.

/** The heap memory of an entry besides its characters. */
const entryOverheadBytes = 96;

export class RenewedKeys {
  readonly #bytesMax: number;
  /** Two generations approximate LRU order without reordering a Map on every read. */
  #recent = new Map<string, number>();
  #older = new Map<string, number>();
  #recentBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** @param at when the request was sent */
  add(namespace: string, key: string, at: number): void {
    this.#put(`${namespace} ${key}`, at);
  }

  isRenewedAfter(namespace: string, key: string, time: number): boolean {
    const name = `${namespace} ${key}`;
    const at = this.#recent.get(name) ?? this.#older.get(name);
    if (at === undefined) return false;
    this.#put(name, at);
    // ⚑ renewal-follows-the-overflow
    return at > time;
  }

  clear(): void {
    if (this.#recentBytes === 0) return;
    this.#recent.clear();
    this.#older.clear();
    this.#recentBytes = 0;
  }

  #put(name: string, at: number): void {
    if (!this.#recent.has(name)) {
      if (this.#recentBytes >= this.#bytesMax / 2) {
        this.#older = this.#recent;
        this.#recent = new Map();
        this.#recentBytes = 0;
      }
      this.#recentBytes += name.length + entryOverheadBytes;
    }
    this.#recent.set(name, at);
  }
}
