// DUMP and RESTORE, whose payloads are interchangeable with those of Redis.

import { concatBytes, emptyBytes } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { isError, ok, type Reply } from "../../protocol/resp/reply.js";
import { type KeyCommand, NotCopyable, sizeOf } from "../rdb/key-content.js";
import { DamagedFile, memorySource, RdbInput } from "../rdb/rdb-input.js";
import { RdbOutput } from "../rdb/rdb-output.js";
import { valueReaderOf } from "../rdb/rdb-values.js";
import { type ValueWriter, valueWriterOf } from "../rdb/value-writers.js";
import {
  type Args,
  bytesOf,
  CommandError,
  integerOf,
  syntaxError,
  unsupported,
  upper,
} from "../types/args.js";
import type { Items } from "../types/items.js";
import { type ItemCommand, itemCommands, syntaxProblem } from "./command.js";
import { invoke } from "./invoke.js";

type Lookup = (name: Uint8Array | undefined) => ItemCommand | undefined;

/** A payload ends with the RDB version and a checksum. */
const [versionBytes, checksumBytes] = [2, 8];
/** The oldest RDB version that supports each type, so that old servers can read the payload. */
const versions = { plain: 9, stream: 11, fieldExpiry: 12, firstValkey: 80 };
/** The number of collection bytes that cost as much as one element. */
const bytesPerElement = 32;
const badPayload = "ERR DUMP payload version or checksum are wrong";
const badFormat = "ERR Bad data format";

function dump(items: Items, [, key = emptyBytes]: Args): Reply {
  const kind = items.kind(key);
  if (kind === "none") return null;
  const value = { key, items: () => items, batchSize: Number.POSITIVE_INFINITY };
  const writer: ValueWriter =
    kind === "string"
      ? { type: 0, write: (output) => output.string(items.text(key) ?? emptyBytes) }
      : valueWriterOf(kind, value, "Redis");
  const chunks: Uint8Array[] = [];
  const output = new RdbOutput((bytes) => {
    items.work.charge(bytes.length / bytesPerElement);
    items.work.spendBytes(bytes.length);
    chunks.push(new Uint8Array(bytes));
  });
  writer.write(output.byte(writer.type));
  const version = writer.isVendorSpecific
    ? versions.fieldExpiry
    : versions[kind === "stream" ? kind : "plain"];
  output
    .byte(version)
    .raw(new Uint8Array(1 + checksumBytes))
    .flush();
  const payload = bufferOf(concatBytes(chunks));
  payload.writeBigUInt64LE(checksumOf(payload), payload.length - checksumBytes);
  return payload;
}

function restore(items: Items, args: Args, lookUp: Lookup): Reply {
  const [, key = emptyBytes, time, payload = emptyBytes] = args;
  const options = optionsOf(args);
  if (!options.has("REPLACE") && items.item(key) !== undefined) {
    throw new CommandError("BUSYKEY Target key name already exists.");
  }
  const ttl = integerOf(time);
  if (ttl < 0) throw new CommandError("ERR Invalid TTL value, must be >= 0");
  const parts = decode(items, bufferOf(payload));
  items.remove(key);
  for (const [name, ...rest] of parts) {
    const tail = rest.map((arg) =>
      typeof arg === "object" ? new Uint8Array(arg) : bytesOf(`${arg}`),
    );
    const request = [...name.split(" ").map(bytesOf), key, ...tail];
    const command = lookUp(request[0]);
    // This rolls back the whole atomic operation, including the parts already applied.
    if (!command || syntaxProblem(command, request) || isError(invoke(items, command, request))) {
      throw unsupported(badFormat);
    }
  }
  if (ttl > 0) items.expireIn(key, options.has("ABSTTL") ? ttl - items.wall : ttl);
  return ok;
}

/** IDLETIME and FREQ are accepted without effect. */
function optionsOf(args: Args): ReadonlySet<string> {
  const options = new Set<string>();
  for (let at = 4; at < args.length; at++) {
    const option = upper(args[at]);
    const hasValue = (option === "IDLETIME" || option === "FREQ") && at + 1 < args.length;
    if (hasValue) integerOf(args[++at]);
    else if (option !== "REPLACE" && option !== "ABSTTL") throw new CommandError(syntaxError);
    options.add(option);
  }
  return options;
}

/** The commands that recreate a value. @throws {CommandError} if the payload is malformed */
function decode({ work, wall }: Items, payload: Buffer): KeyCommand[] {
  work.charge(payload.length / bytesPerElement);
  const end = payload.length - versionBytes - checksumBytes;
  if (end < 1 || payload.readBigUInt64LE(end + versionBytes) !== checksumOf(payload)) {
    throw new CommandError(badPayload);
  }
  const vendor = payload.readUInt16LE(end) >= versions.firstValkey ? "Valkey" : "Redis";
  const input = new RdbInput(
    memorySource(payload.subarray(0, end)),
    () => wall,
    limits.longStepBytesMax,
  );
  const parts: KeyCommand[] = [];
  try {
    const type = input.byte();
    const read = valueReaderOf(type, vendor);
    if (read === undefined) throw new DamagedFile(`unknown type ${type}`);
    for (const part of read(input)) {
      work.spendBytes(sizeOf(part));
      work.charge(part.length / 2);
      parts.push(part);
    }
    if (input.offset < end) throw new DamagedFile("bytes after the value");
    // Only a hash whose fields have all expired may be empty.
    if (parts.length === 0 && type < 22) throw new DamagedFile("empty collection");
    return parts;
  } catch (error) {
    if (error instanceof CacheError) throw error;
    const isKnown = error instanceof DamagedFile || error instanceof NotCopyable;
    throw new CommandError(isKnown ? `${badFormat}: ${error.message}` : badFormat);
  }
}

function checksumOf(payload: Buffer): bigint {
  return new RdbInput(memorySource(payload), () => 0).checksum(payload.length - checksumBytes);
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** @param lookUp finds the commands with which RESTORE builds a value */
export function dumpCommands(lookUp: Lookup): ItemCommand[] {
  return itemCommands("generic", {
    dump: [2, "Returns a value in the RDB format.", { run: dump }],
    restore: [
      -4,
      "Creates a key from the output of DUMP.",
      { writes: true, run: (items, args) => restore(items, args, lookUp) },
    ],
  });
}
