// Redis bitmap commands, such as SETBIT, BITCOUNT, BITOP and BITFIELD. Bit 0 is the most
// significant bit of the first byte.

import { emptyBytes } from "../../base/bytes.js";
import { padded, type ValueEdit } from "../../model/value-edits.js";
import type { Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bigintOf,
  CommandError,
  integerOf,
  requireLength,
  syntaxError,
  upper,
} from "../types/args.js";
import type { Items } from "../types/items.js";
import { everyKey, itemCommands } from "./command.js";

const none = emptyBytes;
const invalidOffset = "ERR bit offset is not an integer or out of range";

function bitAt(value: Uint8Array, at: number): 0 | 1 {
  return ((value[at >>> 3] ?? 0) >> (7 - (at & 7))) & 1 ? 1 : 0;
}

function putBit(value: Uint8Array, at: number, bit: number): void {
  const mask = 1 << (7 - (at & 7));
  const byte = value[at >>> 3] ?? 0;
  value[at >>> 3] = bit === 1 ? byte | mask : byte & ~mask;
}

/** @throws {CommandError} when the offset is out of range */
function offsetOf(arg: Uint8Array | undefined): number {
  const offset = Number(bigintOf(arg, invalidOffset));
  if (offset < 0) throw new CommandError(invalidOffset);
  requireLength((offset + 1) / 8, invalidOffset);
  return offset;
}

/** A copy of the bytes that hold `width` bits from an offset on, padded with zeros. */
function bytesAround(items: Items, key: Uint8Array, offset: number, width: number): ValueEdit {
  const [at, end] = [offset >>> 3, Math.ceil((offset + width) / 8)];
  return { at, bytes: padded(items.textRange(key, at, end), end - at) };
}

function setbit(items: Items, [, key = none, offsetArg, given]: Args): Reply {
  const offset = offsetOf(offsetArg);
  const invalidBit = "ERR bit is not an integer or out of range";
  const bit = Number(bigintOf(given, invalidBit));
  if (bit !== 0 && bit !== 1) throw new CommandError(invalidBit);
  const part = bytesAround(items, key, offset, 1);
  const old = bitAt(part.bytes, offset & 7);
  putBit(part.bytes, offset & 7, bit);
  items.editText(key, [part]);
  return old;
}

/** The bits between two offsets, which may be in bytes, and relative to the end. */
function bitsBetween(
  bytes: number,
  { from, to, unit }: { readonly from: number; readonly to: number; readonly unit: string },
): readonly [from: number, end: number] {
  if (!["", "BYTE", "BIT"].includes(unit)) throw new CommandError(syntaxError);
  const width = unit === "BIT" ? 1 : 8;
  const length = (bytes * 8) / width;
  const fromStart = (at: number) => Math.max(0, at < 0 ? length + at : at);
  const end = Math.min(fromStart(to), length - 1) + 1;
  return [Math.min(fromStart(from), end) * width, end * width];
}

/** The number of bits that are set in each byte. */
const popCounts = Uint8Array.from(
  { length: 256 },
  (_, byte) => byte.toString(2).replace(/0/g, "").length,
);

function bitcount(items: Items, args: Args): Reply {
  const [, key = none, start, stop, unit] = args;
  if (args.length === 3 || args.length > 5) throw new CommandError(syntaxError);
  const [from, to] = start === undefined ? [0, -1] : [integerOf(start), integerOf(stop)];
  const [first, last] = bitsBetween(items.textLength(key) ?? 0, { from, to, unit: upper(unit) });
  if (from < 0 && to < 0 && from > to) return 0;
  const value = items.textRange(key, first >>> 3, Math.ceil(last / 8));
  const end = last - (first & ~7);
  let at = first & 7;
  let count = 0;
  for (; at < end && (at & 7) !== 0; at++) count += bitAt(value, at);
  for (; at + 8 <= end; at += 8) count += popCounts[value[at >>> 3] ?? 0] ?? 0;
  for (; at < end; at++) count += bitAt(value, at);
  return count;
}

const firstSearchBits = 4096;

/** The first offset from `from` to below `end` that has this bit, or −1. */
function findBit(value: Uint8Array, bit: number, from: number, end: number): number {
  const skippedByte = bit === 1 ? 0x00 : 0xff;
  for (let at = from; at < end; at++) {
    while ((at & 7) === 0 && at + 8 < end && value[at >>> 3] === skippedByte) at += 8;
    if (bitAt(value, at) === bit) return at;
  }
  return -1;
}

function bitpos(items: Items, args: Args): Reply {
  const [, key = none, bitArg, start, stop, unit] = args;
  const bit = integerOf(bitArg);
  if (bit !== 0 && bit !== 1) throw new CommandError("ERR The bit argument must be 1 or 0.");
  if (args.length > 6) throw new CommandError(syntaxError);
  const from = start === undefined ? 0 : integerOf(start);
  const to = stop === undefined ? -1 : integerOf(stop);
  const length = items.textLength(key);
  const [first, end] = bitsBetween(length ?? 0, { from, to, unit: upper(unit) });
  if (length === undefined) return bit === 1 ? -1 : 0;
  // Most searches end early, so the string is read in parts that double in size.
  for (let at = first, bits = firstSearchBits; at < end; at += bits, bits *= 2) {
    const [base, partEnd] = [at & ~7, Math.min(end, at + bits)];
    const part = items.textRange(key, base / 8, Math.ceil(partEnd / 8));
    const found = findBit(part, bit, at - base, partEnd - base);
    if (found >= 0) return base + found;
  }
  // Without an end argument, the string is treated as padded with zeros.
  return bit === 0 && stop === undefined && first < end ? end : -1;
}

/** Bytes that BITOP combines in about the time of reading one element of a collection. */
const bytesPerElement = 2048;

/** The bitwise operations, which combine an operand's words into the result in place. */
const operations = new Map<string, (result: Int32Array, other: Int32Array) => void>([
  [
    "AND",
    (result, other) => {
      for (let at = 0; at < result.length; at++) result[at] = (result[at] ?? 0) & (other[at] ?? 0);
    },
  ],
  [
    "OR",
    (result, other) => {
      for (let at = 0; at < result.length; at++) result[at] = (result[at] ?? 0) | (other[at] ?? 0);
    },
  ],
  [
    "XOR",
    (result, other) => {
      for (let at = 0; at < result.length; at++) result[at] = (result[at] ?? 0) ^ (other[at] ?? 0);
    },
  ],
]);

function bitop(items: Items, [, name, to = none, ...keys]: Args): Reply {
  const isNot = upper(name) === "NOT";
  const operation = operations.get(isNot ? "XOR" : upper(name));
  if (operation === undefined) throw new CommandError(syntaxError);
  if (isNot && keys.length > 1) {
    throw new CommandError("ERR BITOP NOT must be called with a single source key.");
  }
  const values = keys.map((key) => items.text(key) ?? none);
  const length = values.reduce((max, value) => Math.max(max, value.length), 0);
  items.work.spend((length * values.length) / bytesPerElement, "combine fewer keys at once");
  const words = new Int32Array(Math.ceil(length / 4)).fill(isNot || upper(name) === "AND" ? -1 : 0);
  const other = new Int32Array(words.length);
  for (const value of values) {
    new Uint8Array(other.fill(0, value.length >> 2).buffer).set(value);
    operation(words, other);
  }
  const result = new Uint8Array(words.buffer, 0, length);
  if (result.length === 0) items.remove(to);
  else items.put(to, result, "none");
  return result.length;
}

type Field = { readonly isSigned: boolean; readonly width: number; readonly at: number };

function fieldOf(type: Uint8Array | undefined, offsetArg: Uint8Array | undefined): Field {
  const [, sign, digits = "0"] = /^([IU])([1-9]\d?)$/.exec(upper(type)) ?? [];
  const width = Number(digits);
  if (width < 1 || width > (sign === "I" ? 64 : 63)) {
    const hint = "Use something like i16 u8. Note that u64 is not supported but i64 is.";
    throw new CommandError(`ERR Invalid bitfield type. ${hint}`);
  }
  const isFieldIndex = offsetArg?.[0] === "#".charCodeAt(0);
  const given = Number(bigintOf(isFieldIndex ? offsetArg?.subarray(1) : offsetArg, invalidOffset));
  const at = isFieldIndex ? given * width : given;
  if (at < 0) throw new CommandError(invalidOffset);
  requireLength((at + width) / 8, invalidOffset);
  return { isSigned: sign === "I", width, at };
}

function readField(value: Uint8Array, { isSigned, width, at }: Field): bigint {
  let number = 0n;
  for (let i = at; i < at + width; i++) number = (number << 1n) | BigInt(bitAt(value, i));
  return isSigned ? BigInt.asIntN(width, number) : number;
}

function writeField(value: Uint8Array, { width, at }: Field, number: bigint): void {
  let rest = BigInt.asUintN(width, number);
  for (let i = at + width - 1; i >= at; i--) {
    putBit(value, i, Number(rest & 1n));
    rest >>= 1n;
  }
}

/**
 * Applies the overflow mode. Returns undefined if the number does not fit and must not be stored.
 */
function applyOverflow(
  number: bigint,
  { isSigned, width }: Field,
  overflow: string,
): bigint | undefined {
  const wrapped = isSigned ? BigInt.asIntN(width, number) : BigInt.asUintN(width, number);
  if (wrapped === number || overflow === "WRAP") return wrapped;
  if (overflow === "FAIL") return undefined;
  const max = (1n << BigInt(isSigned ? width - 1 : width)) - 1n;
  if (number > max) return max;
  return isSigned ? -max - 1n : 0n;
}

type FieldOp = {
  readonly kind: string;
  readonly field: Field;
  readonly by: bigint;
  readonly overflow: string;
};

/** @throws {CommandError} before anything is changed */
function parseFieldOps(args: Args, mayWrite: boolean): FieldOp[] {
  const ops: FieldOp[] = [];
  let overflow = "WRAP";
  for (let at = 2; at < args.length; ) {
    const kind = upper(args[at]);
    if (kind === "OVERFLOW" && at + 1 < args.length) {
      overflow = upper(args[at + 1]);
      if (!["WRAP", "SAT", "FAIL"].includes(overflow)) {
        throw new CommandError("ERR Invalid OVERFLOW type specified");
      }
      at += 2;
      continue;
    }
    const length = kind === "GET" ? 3 : 4;
    if (!["GET", "SET", "INCRBY"].includes(kind) || at + length > args.length) {
      throw new CommandError(syntaxError);
    }
    const field = fieldOf(args[at + 1], args[at + 2]);
    const by = kind === "GET" ? 0n : bigintOf(args[at + 3]);
    ops.push({ kind, field, by, overflow });
    at += length;
  }
  if (!mayWrite && ops.some(({ kind }) => kind !== "GET")) {
    throw new CommandError("ERR BITFIELD_RO only supports the GET subcommand");
  }
  return ops;
}

/** Runs an operation on the bytes around its field, and returns its reply. */
function runFieldOp(bytes: Uint8Array, { kind, field: given, by, overflow }: FieldOp): Reply {
  const field = { isSigned: given.isSigned, width: given.width, at: given.at & 7 };
  const old = readField(bytes, field);
  if (kind === "GET") return old;
  // Redis reads the value for an unsigned field as unsigned, so a negative one is too large.
  const operand = field.isSigned ? by : BigInt.asUintN(64, by);
  const next = applyOverflow(kind === "SET" ? operand : old + by, field, overflow);
  if (next === undefined) return null;
  writeField(bytes, field, next);
  return kind === "SET" ? old : next;
}

const bitfield =
  (mayWrite: boolean) =>
  (items: Items, args: Args): Reply => {
    const [, key = none] = args;
    const ops = parseFieldOps(args, mayWrite);
    // Even without an operation, another type is an error.
    items.textLength(key);
    const edits: ValueEdit[] = [];
    /** The bytes of earlier operations, by offset. */
    const written = new Map<number, number>();
    const replies = ops.map((op) => {
      const part = bytesAround(items, key, op.field.at, op.field.width);
      const { at, bytes } = part;
      for (let i = 0; i < bytes.length; i++) bytes[i] = written.get(at + i) ?? bytes[i] ?? 0;
      const reply = runFieldOp(bytes, op);
      if (op.kind === "GET") return reply;
      // Even an operation that overflows extends the string.
      edits.push(part);
      for (let i = 0; i < bytes.length; i++) written.set(at + i, bytes[i] ?? 0);
      return reply;
    });
    if (edits.length > 0) items.editText(key, edits);
    return replies;
  };

export const bitCommands = itemCommands("bitmap", {
  setbit: [4, "Sets or clears one bit of a string.", { writes: true, run: setbit }],
  getbit: [
    3,
    "Returns one bit of a string.",
    {
      run: (items, [, key = none, at]) => {
        const offset = offsetOf(at);
        return bitAt(items.textRange(key, offset >>> 3, (offset >>> 3) + 1), offset & 7);
      },
    },
  ],
  bitcount: [-2, "Counts the bits that are set.", { run: bitcount }],
  bitpos: [-3, "Finds the first set or clear bit.", { run: bitpos }],
  bitop: [
    -4,
    "Stores the result of a bitwise operation on strings.",
    { writes: true, keys: { ...everyKey, first: 2 }, run: bitop },
  ],
  bitfield: [-2, "Reads and writes integer bit fields.", { writes: true, run: bitfield(true) }],
  bitfield_ro: [-2, "Reads integer bit fields.", { run: bitfield(false) }],
});
