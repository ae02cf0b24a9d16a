// Writes an RDB file under a temporary name, and renames it once it is complete and synced.

import { randomUUID } from "node:crypto";
import {
  closeSync,
  fstatSync,
  fsyncSync,
  openSync,
  readSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { utf8 } from "../../base/bytes.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { renameDurably } from "../../platform/sync-path.js";
import { systemClock } from "../../platform/system-clock.js";
import { RdbInput } from "../../redis/rdb/rdb-input.js";
import { opcodes } from "../../redis/rdb/rdb-layout.js";
import { RdbOutput } from "../../redis/rdb/rdb-output.js";

/** The headers have equal length, so the correct one can be written at the end. */
export const formats = { common: "REDIS0011", Redis: "REDIS0012", Valkey: "VALKEY080" } as const;

/** The size of an export, and its first nine bytes. */
export type WrittenFile = { readonly bytes: number; readonly format: string };

/** If the disk fails, this class and its output throw a CacheError. */
export class ExportFile implements Disposable {
  readonly output = new RdbOutput((bytes) => this.#append(bytes));
  readonly #path: string;
  readonly #temporary: string;
  readonly #descriptor: number;
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
    this.#temporary = `${path}.${randomUUID().slice(0, 8)}.partial`;
    this.#descriptor = this.#withErrorMapping(() => {
      // A rename would replace a device or a pipe.
      if (statSync(path, { throwIfNoEntry: false })?.isFile() === false)
        throw new Error("not a regular file");
      return openSync(this.#temporary, "wx+", 0o600);
    });
    this.output.raw(utf8(formats.common));
  }

  finish(format: string): WrittenFile {
    const file = this.#descriptor;
    this.output.byte(opcodes.end).flush();
    return this.#withErrorMapping(() => {
      writeSync(file, format, 0);
      const { size } = fstatSync(file);
      const read = (offset: number, count: number): Buffer => {
        const bytes = Buffer.allocUnsafe(count);
        if (readSync(file, bytes, 0, count, offset) < count) throw new Error("it was truncated");
        return bytes;
      };
      const checksum = Buffer.alloc(8);
      checksum.writeBigUInt64LE(new RdbInput({ size, read }, systemClock.wall).checksum(size));
      this.#append(checksum);
      fsyncSync(file);
      renameDurably(this.#temporary, this.#path);
      return { bytes: size + checksum.length, format };
    });
  }

  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    closeSync(this.#descriptor);
    rmSync(this.#temporary, { force: true });
  }

  #append(bytes: Uint8Array): void {
    this.#withErrorMapping(() => {
      for (let at = 0; at < bytes.length; ) at += writeSync(this.#descriptor, bytes, at);
    });
  }

  #withErrorMapping<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (error instanceof CacheError) throw error;
      const { code, message } = error as NodeJS.ErrnoException;
      throw invalid(`cannot write ${this.#path}: ${code ?? message}`);
    }
  }
}
