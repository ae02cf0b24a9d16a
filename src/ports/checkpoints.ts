// The interface for reading and writing shutdown checkpoints, with one instance per process. It
// uses callbacks, so that the simulator needs no promises.

import type { StoreError } from "./log-store.js";

/** The replicas that the process before this one left, and room for those of this one. */
export type Checkpoints = {
  /** The last part of what was left; undefined when nothing was, or not all of it. */
  readonly summary: Uint8Array | undefined;
  /** Why the existing checkpoint cannot be used. */
  readonly damage?: string | undefined;
  /**
   * Gives every part but the last, in order, each as it was written; its bytes are valid during
   * the call. Stops when `take` returns false. `done` comes last, with an error when something is
   * damaged.
   */
  read(take: (part: Uint8Array) => boolean, done: (error: StoreError | undefined) => void): void;
  /** Frees the space of what was read. No later process could use it, and journals may need it. */
  discard?(): void;
  /**
   * Replaces what was left: takes part after part, as fast as the disk does; the last one is the
   * summary. `done` comes once all is durable, or nothing is.
   */
  write(parts: Iterator<Uint8Array>, done: (error: StoreError | undefined) => void): void;
};
