// Matches a Next.js "use cache" write to the read that preceded it. One handler serves all
// requests, and a write carries only the start time of its render.

import type { RenderStart } from "./next-items.js";

const keysMax = 10_000;
const startsPerKeyMax = 16;
/** A render that starts more than this long after a read is unrelated to it. */
const delayMsMax = 10_000;

export class RenderStarts {
  /** Render starts by key, oldest first. Keys are ordered by their last read. */
  readonly #starts = new Map<string, RenderStart[]>();

  add(key: string, start: RenderStart): void {
    const starts = [...(this.#starts.get(key) ?? []), start];
    if (starts.length > startsPerKeyMax) dropClosest(starts);
    this.#starts.delete(key);
    this.#starts.set(key, starts);
    const [oldest = ""] = this.#starts.keys();
    if (this.#starts.size > keysMax) this.#starts.delete(oldest);
  }

  /** The last read that ended before a render began. An earlier read's stamp is safe as well. */
  before(key: string, timestamp: number): RenderStart | undefined {
    const start = this.#starts.get(key)?.findLast(({ at }) => at <= timestamp);
    return start !== undefined && timestamp - start.at <= delayMsMax ? start : undefined;
  }
}

/** Drops the read that is closest to its predecessor, which is then used in its place. */
function dropClosest(starts: RenderStart[]): void {
  const gaps = starts.slice(1, -1).map(({ at }, before) => at - (starts[before]?.at ?? 0));
  starts.splice(1 + gaps.indexOf(Math.min(...gaps)), 1);
}
