// Remembers the shard sequence numbers (load stamps) of this process's recent reads. A write needs
// one to detect invalidations during its render, but Next.js starts some renders without a read:
// nested `unstable_cache`, "use cache" with root params, and on-demand revalidation. Tag
// invalidations reach all shards, so an earlier stamp of any slot works.

/** A load stamp of the slot of `prefix`, and the time by which it was taken. */
export type TakenStamp = { readonly prefix: string; readonly stamp: number; readonly at: number };

const stampsMax = 32;

export class RecentStamps {
  /** Oldest first. The very first stamp is never dropped. */
  readonly #stamps: TakenStamp[] = [];

  get first(): TakenStamp | undefined {
    return this.#stamps[0];
  }

  add(taken: TakenStamp): void {
    const stamps = this.#stamps;
    if (stamps.push(taken) <= stampsMax) return;
    // Drop the stamp whose removal leaves the smallest gap for its age, so that recent stamps stay
    // dense.
    const gaps = stamps
      .slice(2)
      .map(({ at }, before) => (at - (stamps[before]?.at ?? 0)) / (taken.at - at + 1));
    stamps.splice(1 + gaps.indexOf(Math.min(...gaps)), 1);
  }

  /** Returns the newest stamp taken at or before this time. */
  before(time: number): TakenStamp | undefined {
    return this.#stamps.findLast(({ at }) => at <= time);
  }
}
