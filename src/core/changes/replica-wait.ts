// Holds changes for a second invalidation after each database replica has replayed them. Until
// then, a loader that reads from the replica can cache the old row again.

import type { LogPosition } from "./log-position.js";
import { Targets } from "./targets.js";

type PendingChanges = {
  /** The position that the replica has to reach. */
  end: LogPosition;
  /** The position up to which no other change is pending. */
  until: LogPosition;
  readonly targets: Targets;
  /**
   * The batch of the second invalidation; undefined means that the replica does not have it yet.
   */
  batch: number | undefined;
};

/** The entry limit, beyond which changes are merged into the last entry. */
const entriesMax = 256;
/** An entry with more targets falls back to whole namespaces. */
const targetsMax = 10_000;

export class ReplicaWait {
  readonly #waiting: PendingChanges[] = [];
  #done: LogPosition;

  constructor(from: LogPosition) {
    this.#done = from;
  }

  /** The position up to which all changes were invalidated after the replica replayed them. */
  get done(): LogPosition {
    return this.#done;
  }

  /** The position that the replica has to reach next. */
  get awaited(): LogPosition | undefined {
    return this.#waiting.find(({ batch }) => batch === undefined)?.end;
  }

  /** Records the first invalidation of the changes that end at `end`. */
  add(end: LogPosition, targets: Targets): void {
    let last = this.#waiting.at(-1);
    if (targets.size === 0) {
      if (last === undefined) this.#done = end;
      else last.until = end;
      return;
    }
    if (last === undefined || last.batch !== undefined || this.#waiting.length < entriesMax) {
      last = { end, until: end, targets: new Targets(), batch: undefined };
      this.#waiting.push(last);
    }
    last.end = end;
    last.until = end;
    last.targets.addAll(targets);
    last.targets.limitTo(targetsMax);
  }

  /**
   * Records that the replica has replayed up to `position`. `send` takes targets and returns their
   * batch.
   */
  onReplayed(position: LogPosition, send: (targets: Targets) => number): void {
    for (const one of this.#waiting) {
      if (one.end > position) return;
      one.batch ??= send(one.targets);
    }
  }

  /** Removes the entries whose second invalidation is acknowledged. */
  dropAcked(isAcked: (batch: number) => boolean): void {
    for (let first = this.#waiting[0]; first?.batch !== undefined; first = this.#waiting[0]) {
      if (!isAcked(first.batch)) return;
      this.#done = first.until;
      this.#waiting.shift();
    }
  }
}
