// Detects truncation of the Raft store or a journal file, which would otherwise look like a crash.
// A small file beside it holds the number of synced batches or bytes. The file is updated after
// each sync but is not synced itself, so it can be ahead only if data was lost.

import { closeSync, openSync, readSync, writeSync } from "node:fs";
import { Reader, Writer } from "../base/binary.js";
import { crc32c } from "../base/checksum.js";

const markBytes = 12;

/** The number of the last batch known to be durable. */
export class SyncCounter {
  readonly #file: number;

  /** Opens the mark. Creates an empty one if there is none. */
  constructor(path: string) {
    this.#file = openMark(path);
  }

  /** The number, or 0 if it is missing or torn. */
  read(): number {
    const bytes = new Uint8Array(markBytes);
    return decodeMark(bytes.subarray(0, readSync(this.#file, bytes, 0, markBytes, 0)));
  }

  /** Replaces the number. The write goes to the page cache, so it does not wait for the disk. */
  write(batch: number): void {
    const number = new Writer(8).f64(batch).finish();
    const bytes = new Writer(markBytes).raw(number).u32(crc32c(number)).finish();
    writeSync(this.#file, bytes, 0, markBytes, 0);
  }

  close(): void {
    closeSync(this.#file);
  }
}

/** Decodes a mark file's contents. Returns 0 if they are torn. */
export function decodeMark(bytes: Uint8Array): number {
  if (bytes.length !== markBytes) return 0;
  const reader = new Reader(bytes);
  const batch = reader.f64();
  const intact = reader.u32() === crc32c(bytes.subarray(0, 8));
  return intact && Number.isSafeInteger(batch) && batch > 0 ? batch : 0;
}

function openMark(path: string): number {
  try {
    return openSync(path, "r+");
  } catch {
    return openSync(path, "w+");
  }
}
