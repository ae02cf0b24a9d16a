// The interface to the files of the write-ahead log (PROTOCOL §21). It uses callbacks, so that the
// simulator needs no promises.

import type { StoreError } from "./log-store.js";

/** A folder of journal files that only an operator deletes. */
export type SetAsideJournal = { readonly path: string; readonly bytes: number };

/** Append-only files, named by increasing numbers. */
export type JournalFiles = {
  /** Changes whenever the operating system may have lost writes that were not synced. */
  readonly bootId: string;
  /** A 32-bit checksum, the same in every process. */
  checksum(bytes: Uint8Array): number;
  /** All files, in ascending order. */
  list(): readonly number[];
  /** Creates and opens a file with a number above all others. @throws {Error} if the disk fails */
  create(): number;
  /**
   * Returns once the bytes would survive a process crash. Does not retain the buffer.
   * @throws {Error} if the disk fails or is nearly full; a part may have been written
   */
  append(file: number, bytes: Uint8Array): void;
  /** Makes the file and everything appended before the call survive a power cut. */
  sync(file: number, done: (error: StoreError | undefined) => void): void;
  /** Closes a file for appends. It can still be synced. */
  close(file: number): void;
  /** Reads into a buffer that the caller owns. A short read indicates the end of the file. */
  read(
    file: number,
    range: { readonly at: number; readonly length: number },
    done: (result: Uint8Array | StoreError) => void,
  ): void;
  /** Deletes a closed file, in call order. If that fails, a later process deletes it. */
  remove(file: number): void;
  /**
   * A length that the file is known to have had on disk; 0 means unknown. It is stored elsewhere.
   */
  syncedBytes(file: number, done: (bytes: number | Error) => void): void;
  /**
   * Preserves closed files durably in a folder of this name, where `remove` does not affect them.
   */
  setAside(
    files: readonly number[],
    name: string,
    done: (error: StoreError | undefined) => void,
  ): void;
  /** The folders created by `setAside`. The list may be slightly stale. */
  listSetAside(): readonly SetAsideJournal[];
  /** The approximate free space. Cheap to call. */
  freeBytes(): number;
  /** The file's path, for log and error messages. */
  pathOf(file: number): string;
};
