// Verifies the files of a LevelDB directory before LevelDB opens it. LevelDB itself silently drops
// a damaged record of its log and serves damaged tables, but a Raft node must not forget anything.
// Formats: doc/log_format.md, doc/table_format.md and db/version_edit.cc of LevelDB.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DecodeError, Reader } from "../base/binary.js";
import { concatBytes, fromUtf8 } from "../base/bytes.js";
import { crc32c } from "../base/checksum.js";
import { CacheError } from "../model/cache-error.js";

const blockBytes = 32_768;
const headerBytes = 7;
const footerBytes = 48;
const tableMagic = [0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb];

/** Types of a log's physical records. */
const fullType = 1;
const firstType = 2;
const lastType = 4;

/** Whether the directory contains a LevelDB database, complete or not. */
export function hasLevelFiles(directory: string): boolean {
  return existsSync(directory) && readdirSync(directory).some((name) => isLevelFile(name));
}

function isLevelFile(name: string): boolean {
  return name === "CURRENT" || /^MANIFEST-|\.(?:log|ldb|sst)$/.test(name);
}

/**
 * Reads every file that the database uses and compares all checksums.
 * @throws {CacheError} CORRUPT naming a damaged or missing file. A log that ends inside its last
 * record is valid, since a crash leaves it like that.
 */
export function checkLevelFiles(directory: string): void {
  const current = join(directory, "CURRENT");
  if (!existsSync(current)) throw corruptError(current, "it is missing");
  const manifestName = fromUtf8(readFileSync(current)).trim();
  const manifest = join(directory, manifestName);
  if (!/^MANIFEST-\d+$/.test(manifestName)) throw corruptError(current, "it names no manifest");
  if (!existsSync(manifest)) throw corruptError(manifest, "it is missing");
  const live = decodeOrThrow(manifest, () => readManifest(checkLog(manifest)));
  for (const [number, size] of live.tables) checkTable(directory, number, size);
  for (const name of readdirSync(directory)) {
    const number = /^(\d+)\.log$/.exec(name)?.[1];
    if (number === undefined || Number(number) < live.firstLog) continue;
    checkLog(join(directory, name));
  }
}

function corruptError(file: string, reason: string): CacheError {
  return new CacheError("CORRUPT", `${file} is damaged: ${reason}`);
}

function decodeOrThrow<T>(file: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof DecodeError) throw corruptError(file, error.message);
    throw error;
  }
}

/** LevelDB masks stored checksums, because checksums of data that contains checksums are weak. */
function maskCrc(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}

function u32(bytes: Uint8Array, at: number): number {
  return new DataView(bytes.buffer, bytes.byteOffset + at, 4).getUint32(0, true);
}

type PhysicalRecord = { readonly type: number; readonly data: Uint8Array; readonly end: number };

/** The physical record at `at`, or undefined when it is not intact. */
function recordAt(bytes: Uint8Array, at: number): PhysicalRecord | undefined {
  if (at + headerBytes > bytes.length) return undefined;
  const length = (bytes[at + 4] ?? 0) | ((bytes[at + 5] ?? 0) << 8);
  const type = bytes[at + 6] ?? 0;
  const end = at + headerBytes + length;
  if (type < fullType || type > lastType || end > bytes.length) return undefined;
  if (end > at - (at % blockBytes) + blockBytes) return undefined;
  if (maskCrc(crc32c(bytes.subarray(at + 6, end))) !== u32(bytes, at)) return undefined;
  return { type, data: bytes.subarray(at + headerBytes, end), end };
}

/**
 * Whether an intact record begins after `at`. Each write is synced before the next one begins, so a
 * crash can tear only the last record. An intact record after a bad one proves damage.
 */
function hasLaterRecord(bytes: Uint8Array, at: number): boolean {
  const nextBlock = at - (at % blockBytes) + blockBytes;
  const isRecordStart = (offset: number): boolean => {
    const record = recordAt(bytes, offset);
    return record !== undefined && (record.type === fullType || record.type === firstType);
  };
  for (let offset = at + 1; offset < Math.min(nextBlock, bytes.length); offset++) {
    if (isRecordStart(offset)) return true;
  }
  for (let block = nextBlock; block < bytes.length; block += blockBytes) {
    for (let record = recordAt(bytes, block); record !== undefined; ) {
      if (record.type === fullType || record.type === firstType) return true;
      record = recordAt(bytes, record.end);
    }
  }
  return false;
}

function checkLog(file: string): Uint8Array[] {
  const bytes = new Uint8Array(readFileSync(file));
  const records: Uint8Array[] = [];
  let parts: Uint8Array[] = [];
  let at = 0;
  while (at < bytes.length) {
    const left = blockBytes - (at % blockBytes);
    if (left < headerBytes) {
      at += left;
      continue;
    }
    const record = recordAt(bytes, at);
    if (record === undefined) {
      if (hasLaterRecord(bytes, at)) throw corruptError(file, `bad record at byte ${at}`);
      break;
    }
    if (record.type === fullType || record.type === firstType) parts = [];
    parts.push(record.data);
    if (record.type === fullType || record.type === lastType) records.push(concatBytes(parts));
    at = record.end;
  }
  return records;
}

type LiveFiles = { readonly tables: ReadonlyMap<number, number>; readonly firstLog: number };

/** The tables (number → size) and logs that are live according to the manifest. */
function readManifest(records: readonly Uint8Array[]): LiveFiles {
  const tables = new Map<number, number>();
  let firstLog = 0;
  for (const record of records) {
    const reader = new Reader(record);
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === 1) reader.bytes();
      else if (tag === 2) firstLog = reader.varint();
      else if (tag === 3 || tag === 4 || tag === 9) reader.varint();
      else if (tag === 5) {
        reader.varint();
        reader.bytes();
      } else if (tag === 6) {
        reader.varint();
        tables.delete(reader.varint());
      } else if (tag === 7) {
        reader.varint();
        const number = reader.varint();
        tables.set(number, reader.varint());
        reader.bytes();
        reader.bytes();
      } else throw new DecodeError(`unknown tag ${tag} in the manifest`);
    }
  }
  return { tables, firstLog };
}

function checkTable(directory: string, number: number, size: number): void {
  const stem = join(directory, String(number).padStart(6, "0"));
  const file = existsSync(`${stem}.ldb`) ? `${stem}.ldb` : `${stem}.sst`;
  if (!existsSync(file)) throw corruptError(`${stem}.ldb`, "it is missing");
  const bytes = new Uint8Array(readFileSync(file));
  if (bytes.length !== size)
    throw corruptError(file, `it has ${bytes.length} bytes, expected ${size}`);
  decodeOrThrow(file, () => {
    const footer = bytes.subarray(Math.max(0, bytes.length - footerBytes));
    if (tableMagic.some((byte, i) => footer[footerBytes - 8 + i] !== byte)) {
      throw new DecodeError("missing footer");
    }
    const handles = new Reader(footer);
    // The first block lists filters. A damaged filter hides keys, and older values would reappear.
    for (const names of [checkBlock(bytes, handles), checkBlock(bytes, handles)]) {
      for (const handle of handlesOf(names)) checkBlock(bytes, new Reader(handle));
    }
  });
}

/** Verifies the block at the next handle and returns its content. */
function checkBlock(bytes: Uint8Array, handle: Reader): Uint8Array {
  const offset = handle.varint();
  const size = handle.varint();
  const end = offset + size + 1;
  if (end + 4 > bytes.length)
    throw new DecodeError(`the block at byte ${offset} extends past the end of the file`);
  if (maskCrc(crc32c(bytes.subarray(offset, end))) !== u32(bytes, end)) {
    throw new DecodeError(`bad block at byte ${offset}`);
  }
  if (bytes[end - 1] !== 0) throw new DecodeError(`unexpected compressed block at byte ${offset}`);
  return bytes.subarray(offset, offset + size);
}

/** The values of an index block: one encoded handle each. */
function handlesOf(block: Uint8Array): Uint8Array[] {
  if (block.length < 4) throw new DecodeError("an index block has no restart points");
  const restarts = u32(block, block.length - 4);
  const end = block.length - 4 * (restarts + 1);
  if (end < 0) throw new DecodeError("an index block has too many restart points");
  const reader = new Reader(block.subarray(0, end));
  const handles: Uint8Array[] = [];
  while (reader.remaining > 0) {
    reader.varint();
    const keyBytes = reader.varint();
    const valueBytes = reader.varint();
    reader.raw(keyBytes);
    handles.push(reader.raw(valueBytes));
  }
  return handles;
}
