// The interface for reading and writing shutdown checkpoints, with one instance per process. It
// uses callbacks, so that the simulator needs no promises.

import type { StoreError } from "./log-store.js";

/** Calls `step` until it returns false, and lets other work run in between. */
export type StepScheduler = (step: () => boolean) => void;

export type CheckpointContents = {
  /** The approximate size without evictable items. */
  readonly essentialBytes?: number;
  /** Whether there is time to wait for the disk before the first part. */
  readonly canWait?: () => boolean;
  /**
   * The parts, each valid only until the next one is requested.
   * @param roomBytes the free space, less what the Raft log needs
   */
  parts(roomBytes: number): Iterable<Uint8Array>;
  /** The last part. It follows the first `partCount` others: all, unless a write failed. */
  summary(partCount: number): Uint8Array;
};

/** `isUnreadable` means that the system refused the read, so that the data may be intact. */
export type ReadError = StoreError & { readonly isUnreadable?: boolean };

/** Reads the previous process's checkpoint, and stores this process's. */
export type Checkpoints = {
  /** The checkpoint's last part; undefined if the checkpoint is missing or incomplete. */
  readonly summary: Uint8Array | undefined;
  /** Why the existing checkpoint cannot be used. */
  readonly damage?: string | undefined;
  /** Set while reading the summary fails, and is retried. `summary` may change when it ends. */
  readonly pending?: string | undefined;
  /**
   * Passes every part except the last to `onPart`, in order; the bytes are valid only during the
   * call. Stops when `onPart` returns false. Finally calls `done`, with an error if the data is
   * damaged or unreadable.
   * @param schedule paces the parts that were read together. Default: they are passed at once.
   */
  read(
    onPart: (part: Uint8Array) => boolean,
    done: (error: ReadError | undefined) => void,
    schedule?: StepScheduler,
  ): void;
  /**
   * Deletes the loaded checkpoint. No later process could use it, and journals may need the space.
   */
  discard?(): void;
  /** Writes a further checkpoint for an operator, which no process loads. It blocks until done. */
  setAside?(contents: CheckpointContents): void;
  /**
   * Replaces the checkpoint, consuming parts at the disk's pace.
   * `done` is called once the checkpoint is durable or has failed.
   */
  write(contents: CheckpointContents, done: (error: StoreError | undefined) => void): void;
};
