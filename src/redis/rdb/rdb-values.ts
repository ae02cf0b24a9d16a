// Decoders for the value types of an RDB file, by type number. Values are read lazily, as their
// chunks are consumed.

import {
  type Arg,
  batchCommands,
  type Field,
  fieldCommands,
  type KeyCommand,
  NotCopyable,
} from "./key-content.js";
import { intset, listpack, ziplist, zipmap } from "./packed-lists.js";
import { DamagedFile, memorySource, RdbInput } from "./rdb-input.js";
import { readStream } from "./rdb-stream.js";

/** Type numbers from 22 on differ between Redis and Valkey. */
export type Vendor = "Redis" | "Valkey";

/** @throws {NotCopyable} after it has read the whole value */
type ValueReader = (input: RdbInput) => Iterable<KeyCommand>;

const fieldBatchSize = 500;

function* readCounted<T>(input: RdbInput, read: () => T): Iterable<T> {
  for (let left = input.length(); left > 0; left--) yield read();
}

function* inGroupsOf(args: readonly Buffer[], size: number): Iterable<Buffer[]> {
  if (args.length % size !== 0) throw new DamagedFile("incomplete packed collection");
  for (let at = 0; at < args.length; at += size) yield args.slice(at, at + size);
}

/** Reads a collection packed into one string, with `size` entries per element. */
function packedReader(
  name: string,
  unpack: (bytes: Buffer) => Buffer[],
  size: number,
): ValueReader {
  return function* (input) {
    const elements = [...inGroupsOf(unpack(input.string()), size)];
    // The file has each score after its member.
    yield* batchCommands(name, name === "ZADD" ? elements.map((pair) => pair.reverse()) : elements);
  };
}

function stringsReader(name: string, size: number): ValueReader {
  return function* (input) {
    const element = () => Array.from({ length: size }, () => input.string());
    yield* batchCommands(name, readCounted(input, element));
  };
}

function zsetReader(score: (input: RdbInput) => Arg): ValueReader {
  return function* (input) {
    const element = () => [input.string(), score(input)].reverse();
    yield* batchCommands("ZADD", readCounted(input, element));
  };
}

function binaryScore(input: RdbInput): Arg {
  return String(input.bytes(8).readDoubleLE()).replace("Infinity", "inf");
}

function textScore(input: RdbInput): Arg {
  const length = input.byte();
  return ["nan", "inf", "-inf"][length - 253] ?? input.bytes(length);
}

function quicklist(node: (input: RdbInput) => Buffer[]): ValueReader {
  function* elements(input: RdbInput): Iterable<Buffer[]> {
    for (const args of readCounted(input, () => node(input))) yield* inGroupsOf(args, 1);
  }
  return (input) => batchCommands("RPUSH", elements(input));
}

/** A large element has a node of its own. */
function listNode(input: RdbInput): Buffer[] {
  const isPlain = input.length() === 1;
  return isPlain ? [input.string()] : listpack(input.string());
}

function* expiringHash({ wall }: RdbInput, fields: Iterable<Field>): Iterable<KeyCommand> {
  const batch: Field[] = [];
  for (const field of fields) {
    if (batch.push(field) === fieldBatchSize) yield* fieldCommands(batch.splice(0), wall());
  }
  yield* fieldCommands(batch, wall());
}

/** Release candidates of Redis 7.4 wrote absolute times, without the earliest one in front. */
function* redisFields(input: RdbInput, hasEarliest: boolean): Iterable<Field> {
  const earliest = hasEarliest ? input.time() : 1;
  yield* readCounted(input, () => {
    const delta = input.length();
    const expiresAt = delta === 0 ? undefined : earliest + delta - 1;
    return { expiresAt, name: input.string(), value: input.string() };
  });
}

function* redisPackedFields(input: RdbInput, hasEarliest: boolean): Iterable<Field> {
  if (hasEarliest) input.time();
  for (const [name = "", value = "", time] of inGroupsOf(listpack(input.string()), 3)) {
    yield { name, value, expiresAt: Number(String(time)) || undefined };
  }
}

function valkeyFields(input: RdbInput): Iterable<Field> {
  return readCounted(input, () => {
    const [name, value, time] = [input.string(), input.string(), input.time()];
    return { name, value, expiresAt: time < 0 ? undefined : time };
  });
}

/** Skips module data, which consists of type-tagged values and an end marker. */
export function skipModuleData(input: RdbInput): void {
  for (let kind = input.length(); kind !== 0; kind = input.length()) {
    if (kind <= 2) input.length();
    else if (kind <= 4) input.bytes(kind === 3 ? 4 : 8);
    else if (kind === 5) input.string();
    else throw new DamagedFile("malformed module data");
  }
}

// biome-ignore lint/correctness/useYield: like every reader, it must read lazily
function* moduleValue(input: RdbInput): Iterable<KeyCommand> {
  // A module id has nine 6-bit characters and a 10-bit version.
  const id = Buffer.alloc(8);
  id.writeBigUInt64BE(input.bigLength());
  skipModuleData(input);
  throw new NotCopyable(`module type ${id.toString("base64url").slice(0, 9)} is not supported`);
}

const common: Readonly<Record<number, ValueReader>> = {
  *0(input) {
    yield ["SET", input.string()];
  },
  1: stringsReader("RPUSH", 1),
  2: stringsReader("SADD", 1),
  3: zsetReader(textScore),
  4: stringsReader("HSET", 2),
  5: zsetReader(binaryScore),
  7: moduleValue,
  9: packedReader("HSET", zipmap, 2),
  10: packedReader("RPUSH", ziplist, 1),
  11: packedReader("SADD", intset, 1),
  12: packedReader("ZADD", ziplist, 2),
  13: packedReader("HSET", ziplist, 2),
  14: quicklist((input) => ziplist(input.string())),
  15: (input) => readStream(input, 1),
  16: packedReader("HSET", listpack, 2),
  17: packedReader("ZADD", listpack, 2),
  18: quicklist(listNode),
  19: (input) => readStream(input, 2),
  20: packedReader("SADD", listpack, 1),
  21: (input) => readStream(input, 3),
};

const vendorTypes: Readonly<Record<Vendor, typeof common>> = {
  Redis: {
    22: (input) => expiringHash(input, redisFields(input, false)),
    23: (input) => expiringHash(input, redisPackedFields(input, false)),
    24: (input) => expiringHash(input, redisFields(input, true)),
    25: (input) => expiringHash(input, redisPackedFields(input, true)),
    26: (input) => readStream(input, 4),
    27: (input) => readStream(input, 5),
  },
  Valkey: { 22: (input) => expiringHash(input, valkeyFields(input)) },
};

/** Returns undefined for an unknown type, whose value cannot be skipped either. */
export function valueReaderOf(type: number, vendor: Vendor): ValueReader | undefined {
  return common[type] ?? vendorTypes[vendor][type];
}

/** A DUMP payload ends with the RDB version and a checksum. */
const dumpFooterBytes = 10;
const firstValkeyVersion = 80;
const fieldExpiryTypes = [22, 23, 24, 25];

/**
 * Decodes the reply of DUMP. Undefined means the key must be read with commands: its encoding is
 * unknown, or contains expiry times that are only valid on the server's clock.
 */
export function decodeDump(
  { buffer, byteOffset, length }: Uint8Array,
  wall: () => number,
): Iterable<KeyCommand> | undefined {
  if (length <= dumpFooterBytes) return undefined;
  const payload = Buffer.from(buffer, byteOffset, length);
  const version = payload.readUInt16LE(length - dumpFooterBytes);
  const input = new RdbInput(memorySource(payload.subarray(0, -dumpFooterBytes)), wall);
  const type = input.byte();
  // Some compatible servers have a format of their own.
  if (version === 0 || version > 0xff || fieldExpiryTypes.includes(type)) return undefined;
  return valueReaderOf(type, version >= firstValkeyVersion ? "Valkey" : "Redis")?.(input);
}
