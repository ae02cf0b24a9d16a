// Measures how long each health problem has lasted without interruption, so that brief ones raise
// no warning.

import type { Duration } from "../../base/time.js";

export class ConditionAges {
  #ages = new Map<string, Duration>();

  /**
   * Records the conditions that hold now, and forgets all others. A new one has the age 0.
   * @param doubtful conditions that may still hold. They keep their ages
   */
  update(conditions: Iterable<string>, elapsedMs: Duration, doubtful: Iterable<string> = []): void {
    const before = this.#ages;
    this.#ages = new Map();
    for (const key of doubtful) this.#ages.set(key, before.get(key) ?? 0);
    for (const key of conditions) {
      const age = before.get(key);
      this.#ages.set(key, age === undefined ? 0 : age + elapsedMs);
    }
  }

  hasLasted(condition: string, ms: Duration): boolean {
    return (this.#ages.get(condition) ?? -1) >= ms;
  }
}
