// The shutdown checkpoint file. It is written atomically (temporary file, sync, rename), and every
// part has a checksum. The summary at its end is read on opening, the other parts on demand.

import { closeSync, fsyncSync, openSync, writeFileSync } from "node:fs";
import { type FileHandle, open, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { crc32 } from "node:zlib";
import type { CheckpointContents, Checkpoints, StepScheduler } from "../ports/checkpoints.js";
import type { StoreError } from "../ports/log-store.js";
import { freeBytesIn } from "./free-space.js";
import { OutOfSpaceError, requireWritten, SequentialWriter } from "./sequential-writer.js";
import { renameDurably, syncPath } from "./sync-path.js";

const fileName = "copies";
/** Length and checksum before each part. */
const headerBytes = 8;
/** The trailer: the last part's length, and a magic number that marks a complete file. */
const trailerBytes = 8;
const trailerMagic = 0x68_66_63_31;
/** Far larger than any part, including the summary of all shards. */
const partBytesMax = 512 * 1024 * 1024;
/** The read size. It is large because each wait for the disk is expensive on a busy node. */
const readBytes = 4 * 1024 * 1024;
/** The space for the summary, and for the Raft entries of a stop and a start. */
const spareBytes = 1024 * 1024;

/** Errors that may pass by themselves: a remounted volume, or a lack of file descriptors. */
const transientCodes: readonly unknown[] = ["EROFS", "EMFILE", "ENFILE"];
const retryMs = 100;

export type CheckpointFile = Checkpoints & {
  /** Why the system refused to read the summary. The file may then be intact, despite `damage`. */
  readonly refusal: NodeJS.ErrnoException | undefined;
};

type Summary = Partial<Pick<CheckpointFile, "summary" | "damage" | "refusal">> & {
  /** Where the last part begins. */
  readonly at?: number;
};

/** Opens the previous process's checkpoint in a data directory, if there is one. */
export async function openCheckpoints(directory: string): Promise<CheckpointFile> {
  const path = join(directory, fileName);
  const summary = await readSummary(path);
  let discarded: Promise<void> = Promise.resolve();
  return {
    summary: summary?.summary,
    damage: summary?.damage,
    refusal: summary?.refusal,
    read(onPart, done, schedule = runAtOnce) {
      readParts(path, summary?.at ?? 0, onPart, schedule).then(
        () => done(undefined),
        (error: unknown) => done({ ...storeErrorOf(error), isUnreadable: isSystemError(error) }),
      );
    },
    discard() {
      // The next `write` tries again.
      discarded = rm(path, { force: true })
        .then(() => syncPath(directory))
        .catch(() => undefined);
    },
    write(contents, done) {
      discarded
        .then(() => writeCheckpoint(path, contents))
        .then(
          () => done(undefined),
          (error: unknown) => done(storeErrorOf(error)),
        );
    },
  };
}

function storeErrorOf(error: unknown): StoreError {
  return { message: error instanceof Error ? error.message : String(error) };
}

/** Whether a system call failed, which says nothing about the file's contents. */
function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && "syscall" in error;
}

/** The last part, or why there is none; undefined when there is no file. */
async function readSummary(path: string): Promise<Summary | undefined> {
  let file: FileHandle | undefined;
  try {
    file = await open(path, "r");
    const { size } = await file.stat();
    const end = await readBytesAt(file, Math.max(0, size - trailerBytes), trailerBytes);
    if (end.readUInt32LE(4) !== trailerMagic) return { damage: "the file is truncated" };
    const at = size - trailerBytes - headerBytes - end.readUInt32LE(0);
    return { summary: await readPartAt(file, at), at };
  } catch (error) {
    const refusal = isSystemError(error) ? error : undefined;
    if (refusal?.code === "ENOENT") return undefined;
    return { damage: storeErrorOf(error).message, refusal };
  } finally {
    await file?.close();
  }
}

async function readParts(
  path: string,
  end: number,
  onPart: (part: Uint8Array) => boolean,
  schedule: StepScheduler,
): Promise<void> {
  const file = await open(path, "r");
  try {
    // Two buffers alternate. New ones for each block would keep the garbage collector busy.
    const buffers = [Buffer.alloc(0), Buffer.alloc(0)];
    const blockAt = (at: number, bytesMin: number): Promise<Buffer> | undefined => {
      if (at >= end) return undefined;
      const length = Math.min(Math.max(readBytes, bytesMin), end - at);
      const free = buffers.shift();
      const buffer = free && free.length >= length ? free : Buffer.allocUnsafeSlow(length);
      buffers.push(buffer);
      const block = readFully(file, at, buffer.subarray(0, length));
      // The next iteration, if any, awaits this promise.
      block.catch(() => undefined);
      return block;
    };
    // Read the next block while this one's parts are processed.
    for (let at = 0, nextBlock = blockAt(0, 0); nextBlock !== undefined; ) {
      const block: Buffer = await nextBlock;
      const { parts, bytes, nextBytes } = parseBlock(block, at);
      if (at + bytes < end && at + bytes + nextBytes > end) {
        throw new Error("the last part is incomplete");
      }
      nextBlock = blockAt(at + bytes, nextBytes);
      const isWanted = await everyInSteps(parts, schedule, ({ part, checksum }) => {
        if (crc32(part) !== checksum) throw new Error(`damaged at byte ${at}`);
        at += headerBytes + part.length;
        return onPart(part);
      });
      if (!isWanted) return;
    }
  } finally {
    await file.close();
  }
}

function runAtOnce(step: () => boolean): void {
  while (step());
}

/** Like `Array.every`, with one element per step. */
function everyInSteps<T>(
  elements: readonly T[],
  schedule: StepScheduler,
  visit: (element: T) => boolean,
): Promise<boolean> {
  const rest = elements.values();
  return new Promise((resolve, reject) => {
    schedule(() => {
      try {
        const next = rest.next();
        if (next.done !== true && visit(next.value)) return true;
        resolve(next.done === true);
      } catch (error) {
        reject(error);
      }
      return false;
    });
  });
}

type Block = {
  readonly parts: readonly { readonly part: Uint8Array; readonly checksum: number }[];
  /** The bytes used in the block, and the minimum that the following part needs. */
  readonly bytes: number;
  readonly nextBytes: number;
};

/** Parses the complete parts of a block that starts at this file offset. */
function parseBlock(block: Buffer, at: number): Block {
  const parts: Block["parts"][number][] = [];
  for (let bytes = 0; ; ) {
    const length = bytes + headerBytes <= block.length ? block.readUInt32LE(bytes) : 0;
    if (length > partBytesMax) throw new Error(`damaged at byte ${at + bytes}`);
    const nextBytes = headerBytes + length;
    if (bytes + nextBytes > block.length) return { parts, bytes, nextBytes };
    const part = new Uint8Array(block.buffer, block.byteOffset + bytes + headerBytes, length);
    parts.push({ part, checksum: block.readUInt32LE(bytes + 4) });
    bytes += nextBytes;
  }
}

/** @throws {Error} when the part is corrupt */
async function readPartAt(file: FileHandle, at: number): Promise<Uint8Array> {
  const head = await readBytesAt(file, at, headerBytes);
  const length = head.readUInt32LE(0);
  if (length > partBytesMax) throw new Error(`damaged at byte ${at}`);
  const part = await readBytesAt(file, at + headerBytes, length);
  if (crc32(part) !== head.readUInt32LE(4)) throw new Error(`damaged at byte ${at}`);
  return part;
}

function readBytesAt(file: FileHandle, at: number, length: number): Promise<Buffer> {
  return readFully(file, at, Buffer.allocUnsafeSlow(length));
}

async function readFully(file: FileHandle, at: number, bytes: Buffer): Promise<Buffer> {
  const { length } = bytes;
  for (let filled = 0; filled < length; ) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, at + filled);
    if (bytesRead === 0) throw new Error(`unexpected end of file at byte ${at + filled}`);
    filled += bytesRead;
  }
  return bytes;
}

async function writeCheckpoint(path: string, contents: CheckpointContents): Promise<void> {
  const directory = dirname(path);
  // The old checkpoint is used up, so it just takes space.
  await whenPossible(contents, () => rm(path, { force: true }));
  const temporary = `${path}.new`;
  // A leftover file would keep its mode.
  await whenPossible(contents, () => rm(temporary, { force: true }));
  // Opening the Raft log may rewrite it.
  const reserveBytes = spareBytes + (await bytesIn(join(directory, "raft")));
  const roomIn = (bytes: number): number => Math.max(bytes - reserveBytes, bytes / 2);
  const file = await whenPossible(contents, () => open(temporary, "w", 0o600));
  try {
    const parts = contents.parts(roomIn(freeBytesIn(directory)));
    const ends: number[] = [];
    try {
      await writeParts(file, parts, ends);
      await writeSummary(file, contents, ends);
    } catch (error) {
      // Quotas, size limits and other writers do not show in the free space.
      if (!(error instanceof OutOfSpaceError)) throw error;
      const roomBytes = roomIn((await file.stat()).size);
      const kept = ends.filter((end) => end <= roomBytes);
      await file.truncate(kept.at(-1) ?? 0);
      await writeSummary(file, contents, kept);
    }
    await file.sync();
    await file.close();
    await whenPossible(contents, () => rename(temporary, path));
    await whenPossible(contents, () => syncPath(directory));
  } catch (error) {
    await file.close().catch(() => undefined);
    await rm(temporary, { force: true }).catch(() => undefined);
    throw error;
  }
}

/** Repeats an operation after a transient error, as long as the stop has time to spare. */
export async function whenPossible<Result>(
  { canWait }: Pick<CheckpointContents, "canWait">,
  operation: () => Result | Promise<Result>,
): Promise<Result> {
  for (; ; await delay(retryMs)) {
    try {
      return await operation();
    } catch (error) {
      const isTransient = isSystemError(error) && transientCodes.includes(error.code);
      if (!isTransient || !canWait?.()) throw error;
    }
  }
}

/** Writes a whole checkpoint without yielding, for replicas that are about to change. */
export function writeCheckpointBlocking(directory: string, contents: CheckpointContents): void {
  const path = join(directory, fileName);
  const file = openSync(`${path}.new`, "w", 0o600);
  try {
    let count = 0;
    for (const part of contents.parts(Number.POSITIVE_INFINITY)) {
      writeFileSync(file, Buffer.concat([headerOf(part), part]));
      count++;
    }
    writeFileSync(file, withTrailer(contents.summary(count)));
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  renameDurably(`${path}.new`, path);
}

/** @param ends receives the offset at which each part ends */
async function writeParts(
  file: FileHandle,
  parts: Iterable<Uint8Array>,
  ends: number[],
): Promise<void> {
  const writer = new SequentialWriter(file);
  for (const part of parts) {
    ends.push((ends.at(-1) ?? 0) + headerBytes + part.length);
    await writer.append(headerOf(part));
    await writer.append(part);
    // Yield between parts, so that the node can do other work.
    await new Promise(setImmediate);
  }
  await writer.finish();
}

async function writeSummary(
  file: FileHandle,
  contents: CheckpointContents,
  ends: readonly number[],
): Promise<void> {
  const bytes = withTrailer(contents.summary(ends.length));
  await requireWritten(file.write(bytes, 0, bytes.length, ends.at(-1) ?? 0), bytes.length);
}

function headerOf(part: Uint8Array): Buffer {
  return twoNumbers(part.length, crc32(part));
}

function withTrailer(summary: Uint8Array): Buffer {
  return Buffer.concat([headerOf(summary), summary, twoNumbers(summary.length, trailerMagic)]);
}

function twoNumbers(first: number, second: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeUInt32LE(first, 0);
  bytes.writeUInt32LE(second, 4);
  return bytes;
}

/** The size of a directory's files. Those that are deleted meanwhile do not count. */
async function bytesIn(directory: string): Promise<number> {
  let bytes = 0;
  for (const name of await readdir(directory).catch(() => [])) {
    bytes += (await stat(join(directory, name)).catch(() => undefined))?.size ?? 0;
  }
  return bytes;
}
