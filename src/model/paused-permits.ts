// Keeps nested loads from deadlocking on the limit of concurrent database loads (PROTOCOL §C5). A
// load that waits for nested ones lends them its permit. It may query while it waits, so only
// deeper loads may use that permit, which bounds the loaders at each depth.

export class PausedPermits {
  /** The number of paused loads by depth. A load that no other load encloses has depth 0. */
  readonly #counts = new Map<number, number>();
  #released = 0;

  add(depth: number): void {
    this.#counts.set(depth, (this.#counts.get(depth) ?? 0) + 1);
  }

  remove(depth: number): void {
    const count = (this.#counts.get(depth) ?? 0) - 1;
    if (count > 0) this.#counts.set(depth, count);
    else this.#counts.delete(depth);
    this.#released = Math.max(0, this.#released - 1);
  }

  /** The permits that a load of this depth must leave unused. */
  reservedFrom(depth: number): number {
    let reserved = 0;
    // ⚑ paused-permit-serves-deeper-loads
    for (const [other, count] of this.#counts) if (other >= depth) reserved += count;
    return depth === 0 ? reserved : Math.max(0, reserved - this.#released);
  }

  /**
   * Lets nested loads of any depth use one more permit. Paused loads may await a key whose loader
   * began at a lower depth, and whose own inner loads are therefore no deeper than they are.
   */
  releaseOne(): void {
    if (this.#released < this.reservedFrom(0)) this.#released++;
  }
}
