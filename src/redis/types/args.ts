// Parses Redis command arguments as text and numbers, and defines the standard Redis errors that
// clients match on.

import { pooledBytes } from "../../base/byte-pool.js";
import { byteTextIn } from "../../base/bytes.js";
import { type CacheError, invalid } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";

/** The arguments of a request; the first is the command's name. */
export type Args = readonly Uint8Array[];

/** A command error, whose text is sent to the client. */
export class CommandError extends Error {
  override readonly name = "CommandError";
}

/**
 * The error for a request that Redis would accept. Unlike a {@link CommandError} it rolls back the
 * whole step, since the other commands of a transaction or script rely on this one.
 * @param text begins with the error's prefix
 */
export function unsupported(text: string): CacheError {
  return invalid(text);
}

/** Redis's maximum string length. */
const redisStringBytesMax = 512 * 1024 * 1024;

/**
 * @throws {CacheError | CommandError} when the length exceeds Holdfast's limit, or Redis's as well
 */
export function requireLength(bytes: number, text: string): void {
  if (bytes <= limits.valueBytesMax) return;
  // ⚑ own-limit-undoes-step
  throw bytes > redisStringBytesMax ? new CommandError(text) : unsupported(text);
}

/** Adds an error prefix such as ERR, unless the message already has one. */
export function withPrefix(message: string, prefix: string): string {
  return /^-?[A-Z][A-Z0-9_]+ /.test(message) ? message : `${prefix} ${message}`;
}

export const wrongType = "WRONGTYPE Operation against a key holding the wrong kind of value";
export const syntaxError = "ERR syntax error";
export const crossSlot =
  "CROSSSLOT Keys in request don't hash to the same slot; give them a common {tag}, " +
  "or use a namespace with one_slot=true";

/** Up to this length, a loop converts faster than a Buffer does. */
const shortMax = 48;

/** Decodes bytes as latin1, which is lossless. */
export function textOf(arg: Uint8Array): string {
  return textIn(arg, 0, arg.length);
}

/** {@link textOf} of `bytes[start, end)`. */
export function textIn(bytes: Uint8Array, start: number, end: number): string {
  if (end - start <= shortMax) return byteTextIn(bytes, start, end);
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString("latin1");
}

/** The inverse of {@link textOf}. The result is pooled; see base/byte-pool.ts. */
export function bytesOf(text: string): Uint8Array {
  const bytes = pooledBytes(text.length);
  putText(bytes, 0, text);
  return bytes;
}

/** Writes {@link bytesOf} the text at an offset. */
export function putText(bytes: Uint8Array, at: number, text: string): void {
  const { length } = text;
  if (length > 4 * shortMax)
    Buffer.from(bytes.buffer, bytes.byteOffset + at, length).write(text, "latin1");
  else for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
}

/** The name of an option or command, in uppercase. */
export function upper(arg: Uint8Array | undefined): string {
  if (arg === undefined) return "";
  // `toUpperCase` is a slow call into the runtime, and most clients send uppercase.
  for (let i = 0; i < arg.length; i++) if ((arg[i] ?? 0) >= 0x61) return textOf(arg).toUpperCase();
  return textOf(arg);
}

const integerMax = 2n ** 63n - 1n;

const notIntegerError = "ERR value is not an integer or out of range";

/** Parses a canonical integer of up to 15 digits, which a double holds exactly. */
export function shortInteger(arg: Uint8Array | undefined): number | undefined {
  if (arg === undefined || arg.length > 15) return undefined;
  const first = arg[0] === 0x2d ? 1 : 0;
  if (arg.length === first || (arg[first] === 0x30 && arg.length > 1)) return undefined;
  let value = 0;
  for (let at = first; at < arg.length; at++) {
    const digit = (arg[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 9) return undefined;
    value = 10 * value + digit;
  }
  return first === 0 ? value : -value;
}

/** @throws {CommandError} with `failure` when the argument is not a 64-bit integer */
export function bigintOf(arg: Uint8Array | undefined, failure: string = notIntegerError): bigint {
  const short = shortInteger(arg);
  if (short !== undefined) return BigInt(short);
  const text = arg === undefined || arg.length > 20 ? "" : textOf(arg);
  const value = /^(?:0|-?[1-9]\d*)$/.test(text) ? BigInt(text) : integerMax + 1n;
  if (value > integerMax || value < -integerMax - 1n) throw new CommandError(failure);
  return value;
}

/** The form of a client's time argument: its unit, and whether it is absolute. */
export type TimeFormat = {
  readonly unitMs: 1 | 1000;
  readonly isAbsolute: boolean;
  /** The command name for error messages. */
  readonly command: string;
  /** Unix time in milliseconds. */
  readonly wall: number;
};

/**
 * Milliseconds from now; negative if in the past.
 * @throws {CommandError} when the time is not a number or overflows 64 bits
 */
export function parseTtlMs(arg: Uint8Array | undefined, format: TimeFormat): number {
  const { unitMs, isAbsolute, command, wall } = format;
  const short = shortInteger(arg);
  if (short !== undefined) return short * unitMs - (isAbsolute ? wall : 0);
  const ms = bigintOf(arg) * BigInt(unitMs);
  const from = isAbsolute ? 0n : BigInt(wall);
  if (ms < -integerMax - 1n || ms > integerMax - from) {
    throw new CommandError(`ERR invalid expire time in '${command}' command`);
  }
  return Number(ms) - (isAbsolute ? wall : 0);
}

/** Parses an integer as a number. Large values are rounded. */
export function integerOf(arg: Uint8Array | undefined): number {
  return shortInteger(arg) ?? Number(bigintOf(arg));
}

/** Redis' error text for a wrong number of arguments. */
export function wrongArity(name: string): string {
  return `ERR wrong number of arguments for '${name}' command`;
}
