// Stream entry IDs: a 64-bit millisecond time and a 64-bit sequence number, held as one bigint so
// that they compare and increment directly.

import { copyBytes, pooledBytes } from "../../../base/byte-pool.js";
import { CommandError, integerOf, textOf } from "../args.js";

export type StreamId = bigint;

const bits = 64n;
const partMax = 2n ** bits - 1n;
export const lowestId: StreamId = 0n;
export const highestId: StreamId = 2n ** 128n - 1n;

const invalidId = "ERR Invalid stream ID specified as stream command argument";

export function idOf(ms: bigint, sequence: bigint): StreamId {
  return (ms << bits) | sequence;
}

export function msOf(id: StreamId): bigint {
  return id >> bits;
}

export function idText(id: StreamId): string {
  return `${id >> bits}-${id & partMax}`;
}

const scratch = new Uint8Array(16);
const view = new DataView(scratch.buffer);

/** Encodes an id as 16 bytes that sort in id order. */
export function idBytes(id: StreamId): Uint8Array {
  const bytes = pooledBytes(16);
  putId(bytes, 0, id);
  return bytes;
}

export function putId(bytes: Uint8Array, at: number, id: StreamId): void {
  view.setBigUint64(0, id >> bits);
  view.setBigUint64(8, id);
  for (let i = 0; i < 16; i++) bytes[at + i] = scratch[i] ?? 0;
}

export function readId(bytes: Uint8Array, at = 0): StreamId {
  copyBytes(scratch, 0, bytes, at, at + 16);
  return idOf(view.getBigUint64(0), view.getBigUint64(8));
}

/** A part of an id; undefined if it is not a 64-bit number. */
function parseUint64(text: string): bigint | undefined {
  if (!/^\d{1,20}$/.test(text)) return undefined;
  const value = BigInt(text);
  return value > partMax ? undefined : value;
}

/**
 * Reads an id.
 * @param sequence the default sequence number for an id without one
 * @throws {CommandError} when it is malformed
 */
export function parseId(arg: Uint8Array | undefined, sequence = 0n): StreamId {
  const text = arg === undefined ? "" : textOf(arg);
  const dash = text.indexOf("-");
  const ms = parseUint64(dash < 0 ? text : text.slice(0, dash));
  const second = dash < 0 ? sequence : parseUint64(text.slice(dash + 1));
  if (ms === undefined || second === undefined) throw new CommandError(invalidId);
  return idOf(ms, second);
}

/** Parses a range bound: `-`, `+`, an id, or `(` followed by an exclusive id. */
export function parseBound(arg: Uint8Array | undefined, isStart: boolean): StreamId {
  const text = arg === undefined ? "" : textOf(arg);
  if (text === "-") return lowestId;
  if (text === "+") return highestId;
  if (!text.startsWith("(")) return parseId(arg, isStart ? 0n : partMax);
  const id = parseId(arg?.subarray(1), isStart ? 0n : partMax);
  if (id === (isStart ? highestId : lowestId)) {
    throw new CommandError(`ERR invalid ${isStart ? "start" : "end"} ID for the interval`);
  }
  return isStart ? id + 1n : id - 1n;
}

/** The id argument of XADD: explicit, or partly or fully auto-generated. */
export type NewId =
  | { readonly kind: "given"; readonly id: StreamId }
  | { readonly kind: "number"; readonly ms: bigint }
  | { readonly kind: "any" };

export function parseNewId(arg: Uint8Array | undefined): NewId {
  const text = arg === undefined ? "" : textOf(arg);
  if (text === "*") return { kind: "any" };
  const ms = text.endsWith("-*") ? parseUint64(text.slice(0, -2)) : undefined;
  if (ms !== undefined) return { kind: "number", ms };
  return { kind: "given", id: parseId(arg) };
}

/** Parses a non-negative count. */
export function parseCount(arg: Uint8Array | undefined, name: string): number {
  const count = integerOf(arg);
  if (count < 0) throw new CommandError(`ERR The ${name} argument must be >= 0.`);
  return count;
}
