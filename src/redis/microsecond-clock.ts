// The replies of TIME. Rate limiters use its microseconds as unique ids, but the wall clock counts
// milliseconds, so calls within one millisecond get consecutive microseconds.

export class MicrosecondClock {
  #ms = 0;
  #micros = 0;

  /** Returns the seconds and microseconds for a wall time in milliseconds. */
  read(wall: number): [string, string] {
    const ms = Math.floor(wall);
    this.#micros = ms === this.#ms ? Math.min(999, this.#micros + 1) : 0;
    this.#ms = ms;
    return [String(Math.floor(ms / 1000)), String((ms % 1000) * 1000 + this.#micros)];
  }
}
