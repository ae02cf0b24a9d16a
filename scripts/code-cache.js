// The file format of the build's V8 code caches: V8's data, then a CRC-32 of the source and that
// data. V8 compares only the source's length, so it would ignore an edit of the bundle, and crash
// on a damaged cache.
import { writeFileSync } from "node:fs";
import { crc32 } from "node:zlib";

/** @param source the content of the bundle's file */
export function writeCodeCache(path, script, source) {
  const data = script.createCachedData();
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(crc32(data, crc32(source)));
  writeFileSync(path, Buffer.concat([data, checksum]));
}

/**
 * Returns V8's data, or undefined if the cache is unusable. The generated loaders contain this
 * function's text, so it must use nothing else from this module.
 */
export function readCodeCache(require, path, source) {
  const zlib = require("node:zlib");
  try {
    const file = require("node:fs").readFileSync(path);
    const data = file.subarray(0, -4);
    const isIntact = file.readUInt32LE(data.length) === zlib.crc32(data, zlib.crc32(source));
    return isIntact ? data : undefined;
  } catch {
    return undefined;
  }
}
