// Reads one file (segment) of the write-ahead log, and distinguishes an incomplete last write (a
// torn tail) from corruption (PROTOCOL §21).

import type { JournalFiles } from "../../ports/journal-files.js";
import type { StoreError } from "../../ports/log-store.js";
import { decodeFrame, type Frame, frameLength, prefixBytes } from "./segment-format.js";
import { awaitResult, type Task } from "./task.js";

export type SegmentRead = {
  readonly files: JournalFiles;
  readonly file: number;
  /** Stops at the first frame that starts here or later. */
  readonly bytesMax?: number;
  /** Receives each valid frame and the offset of its end. */
  readonly onFrame: (frame: Frame, end: number) => Task<void> | undefined;
};

/** The read size. The reader yields between blocks, so this also bounds event loop stalls. */
const blockBytes = 128 * 1024;

/**
 * Returns false if the valid frames are followed by anything but a torn tail.
 * @throws {Error} when the file cannot be read
 */
export function* readSegment({ files, file, onFrame, ...range }: SegmentRead): Task<boolean> {
  const bytesMax = range.bytesMax ?? Number.POSITIVE_INFINITY;
  let at = 0;
  for (let needed = prefixBytes; at < bytesMax; ) {
    const length = Math.max(needed, Math.min(blockBytes, bytesMax - at));
    let rest = yield* readBlock(files, file, at, length);
    if (rest.length < needed) return true;
    for (needed = prefixBytes; at < bytesMax && rest.length >= prefixBytes; ) {
      const frameBytes = frameLength(rest, files);
      if (frameBytes === undefined) return yield* isZeroFrom(files, file, at + prefixBytes);
      if (frameBytes > rest.length) {
        needed = frameBytes;
        break;
      }
      const frame = decodeFrame(rest.subarray(0, frameBytes), files);
      if (frame === undefined) return yield* isZeroFrom(files, file, at + frameBytes - 1);
      at += frameBytes;
      rest = rest.subarray(frameBytes);
      yield* onFrame(frame, at) ?? [];
    }
  }
  return true;
}

function* isZeroFrom(files: JournalFiles, file: number, from: number): Task<boolean> {
  for (let at = from; ; at += blockBytes) {
    const block = yield* readBlock(files, file, at, blockBytes);
    if (block.some((byte) => byte !== 0)) return false;
    if (block.length < blockBytes) return true;
  }
}

function* readBlock(
  files: JournalFiles,
  file: number,
  at: number,
  length: number,
): Task<Uint8Array> {
  const block = yield* awaitResult<Uint8Array | StoreError>((done) =>
    files.read(file, { at, length }, done),
  );
  if (block instanceof Uint8Array) return block;
  throw new Error(block.message);
}
