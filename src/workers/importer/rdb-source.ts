// Random access to the bytes of an RDB file, which is compressed if its name ends in `.gz`.

import { randomUUID } from "node:crypto";
import {
  appendFileSync,
  closeSync,
  createReadStream,
  fstatSync,
  openSync,
  readSync,
  unlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import type { RdbSource } from "../../redis/rdb/rdb-input.js";
import { messageOf } from "./connection.js";

/** @throws {Error} when the file cannot be opened or decompressed */
export async function fileSource(path: string): Promise<RdbSource & Disposable> {
  return sourceOf(path.endsWith(".gz") ? await decompressToTempFile(path) : openSync(path, "r"));
}

/** The content is read several times and may exceed memory, so it goes to a temporary file. */
async function decompressToTempFile(path: string): Promise<number> {
  const temporary = join(tmpdir(), `holdfast-import-${randomUUID()}`);
  const file = openSync(temporary, "wx+", 0o600);
  try {
    // Unlink it now, so that it is freed even if this process is killed.
    unlinkSync(temporary);
    await pipeline(
      createReadStream(path),
      createGunzip(),
      async (chunks: AsyncIterable<Buffer>) => {
        for await (const chunk of chunks) appendFileSync(file, chunk);
      },
    );
    return file;
  } catch (error) {
    closeSync(file);
    throw new Error(`decompressing it into ${tmpdir()} failed: ${messageOf(error)}`);
  }
}

function sourceOf(file: number): RdbSource & Disposable {
  const stats = fstatSync(file);
  if (!stats.isFile()) {
    closeSync(file);
    throw new Error("not a regular file");
  }
  const read = (offset: number, count: number): Buffer => {
    const bytes = Buffer.allocUnsafe(count);
    for (let filled = 0; filled < count; ) {
      const length = readSync(file, bytes, filled, count - filled, offset + filled);
      if (length === 0) throw new Error("the file was truncated while it was being read");
      filled += length;
    }
    return bytes;
  };
  return { size: stats.size, read, [Symbol.dispose]: () => closeSync(file) };
}
