// The values that a write-behind counter may have in the database, given its increments by one.

import type { Outcome } from "./row-model.js";

export class CounterModel {
  /** The values that the database has committed, in order. */
  readonly commits: (number | null)[] = [];
  /** What must arrive, and the most that may. */
  #least = 0;
  #most = 0;
  #inFlight = 0;
  #losses = 0;

  get state(): number {
    return this.commits.at(-1) ?? 0;
  }

  get isComplete(): boolean {
    return this.state >= this.#least;
  }

  get boundsText(): string {
    return `${this.#least} to ${this.#most}`;
  }

  /** Begins an increment. Returns a function that records its outcome. */
  begin(): (outcome: Outcome) => void {
    const losses = this.#losses;
    this.#most++;
    this.#inFlight++;
    return (outcome) => {
      this.#inFlight--;
      if (outcome === "refused") this.#most--;
      if (outcome === "acknowledged" && losses === this.#losses) this.#least++;
    };
  }

  noteLoss(): void {
    this.#losses++;
    this.#least = this.state;
    // The shard forgets the increments in flight, so their retries may count again.
    this.#most += this.#inFlight;
  }

  /** Describes the first commit that no increment explains. */
  unexplainedCommit(): string | undefined {
    let before = 0;
    for (const value of this.commits) {
      if (value === null || value < before) return `${value} overwrites ${before}`;
      if (value > this.#most) return `${value} exceeds the ${this.#most} increments`;
      before = value;
    }
    return undefined;
  }
}
