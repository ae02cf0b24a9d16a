// Writes a large file so that producing, writing and syncing its bytes overlap.

import { isOutOfSpace } from "./out-of-space.js";

/** The required part of a `FileHandle`. */
export type WritableFile = {
  write(bytes: Uint8Array): Promise<{ readonly bytesWritten: number }>;
  datasync(): Promise<void>;
  sync(): Promise<void>;
};

const defaultBlockBytes = 4 * 1024 * 1024;
/** Syncing as the file grows leaves little for the end, when time may be short. */
const blocksPerSync = 8;

/** A file cannot grow. Unlike after a failed sync, the bytes that it has are intact. */
export class OutOfSpaceError extends Error {
  override readonly name = "OutOfSpaceError";
}

/** Awaits a write of `length` bytes. @throws {OutOfSpaceError} */
export async function requireWritten(
  write: ReturnType<WritableFile["write"]>,
  length: number,
): Promise<void> {
  const { bytesWritten } = await write.catch((error: NodeJS.ErrnoException) => {
    throw isOutOfSpace(error) ? new OutOfSpaceError(error.message) : error;
  });
  if (bytesWritten < length) throw new OutOfSpaceError("short write; the disk may be full");
}

/** Await each call before the next. A failed write or sync rejects a later call. */
export class SequentialWriter {
  readonly #file: WritableFile;
  /** One block is filled while the other is written. New ones would cause full collections. */
  #block: Uint8Array;
  #otherBlock: Uint8Array;
  #filled = 0;
  #blocksWritten = 0;
  #writing: Promise<void> = Promise.resolve();
  #syncing: Promise<void> = Promise.resolve();

  constructor(file: WritableFile, blockBytes = defaultBlockBytes) {
    this.#file = file;
    this.#block = new Uint8Array(blockBytes);
    this.#otherBlock = new Uint8Array(blockBytes);
  }

  /** Resolves once the bytes are copied, so that the caller may reuse them. */
  async append(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length; ) {
      if (this.#filled === this.#block.length) await this.#flush();
      const piece = bytes.subarray(at, at + this.#block.length - this.#filled);
      this.#block.set(piece, this.#filled);
      this.#filled += piece.length;
      at += piece.length;
    }
  }

  /** Resolves once everything is durable. */
  async finish(): Promise<void> {
    await this.#flush();
    await this.#writing;
    // The kernel reports a write error only once, so a later sync may succeed despite it.
    await this.#syncing;
    await this.#file.sync();
  }

  async #flush(): Promise<void> {
    await this.#writing;
    this.#writing = awaitedLater(this.#write(this.#block.subarray(0, this.#filled)));
    [this.#block, this.#otherBlock] = [this.#otherBlock, this.#block];
    this.#filled = 0;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    await requireWritten(this.#file.write(bytes), bytes.length);
    if (++this.#blocksWritten % blocksPerSync !== 0) return;
    await this.#syncing;
    this.#syncing = awaitedLater(this.#file.datasync());
  }
}

/** Keeps an early rejection from counting as unhandled. */
function awaitedLater(promise: Promise<void>): Promise<void> {
  promise.catch(() => undefined);
  return promise;
}
