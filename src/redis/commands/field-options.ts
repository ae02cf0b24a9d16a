// Parses the arguments of the hash commands that name their fields after `FIELDS count`.

import { emptyBytes } from "../../base/bytes.js";
import {
  type Args,
  bigintOf,
  CommandError,
  integerOf,
  type TimeFormat,
  textOf,
  upper,
} from "../types/args.js";

type Unit = Pick<TimeFormat, "unitMs" | "isAbsolute">;

/** The latest expiry that Redis accepts, as Unix time in milliseconds. */
const unixMsMax = 2 ** 46 - 1;

const units = new Map<string, Unit>([
  ["EX", { unitMs: 1000, isAbsolute: false }],
  ["PX", { unitMs: 1, isAbsolute: false }],
  ["EXAT", { unitMs: 1000, isAbsolute: true }],
  ["PXAT", { unitMs: 1, isAbsolute: true }],
]);

/** Parses an argument as Unix time in milliseconds. @throws {CommandError} when it is invalid */
export function parseExpiry(
  args: Args,
  at: number,
  { unitMs, isAbsolute }: Unit,
  now: number,
): number {
  const given = integerOf(args[at]);
  if (given < 0) throw new CommandError("ERR invalid expire time, must be >= 0");
  const wall = given * unitMs + (isAbsolute ? 0 : now);
  if (wall <= unixMsMax) return wall;
  const name = textOf(args[0] ?? emptyBytes).toLowerCase();
  throw new CommandError(`ERR invalid expire time in '${name}' command`);
}

/** The fields of a command without options. @throws {CommandError} when it is malformed */
export function fieldsOf(args: Args): string[] {
  if (upper(args[2]) !== "FIELDS") {
    throw new CommandError("ERR Mandatory argument FIELDS is missing or not at the right position");
  }
  const countError = "ERR Number of fields must be a positive integer";
  const count = Number(bigintOf(args[3], countError));
  if (count < 1) throw new CommandError(countError);
  if (count !== args.length - 4) {
    throw new CommandError("ERR The `numfields` parameter must match the number of arguments");
  }
  return args.slice(4).map(textOf);
}

type Syntax = {
  readonly from: number;
  /** The number of arguments per field. */
  readonly width: 1 | 2;
  readonly countError: string;
  /** Parses the option at an index. Returns its argument count, or 0 if it is unknown. */
  readonly option: (name: string, at: number) => number;
};

/** The arguments after `FIELDS count`, which may appear anywhere among the options. */
function fieldsAmongOptions(args: Args, { from, width, countError, option }: Syntax): Args {
  let fields: Args | undefined;
  for (let at = from; at < args.length; ) {
    const name = upper(args[at]);
    if (name !== "FIELDS") {
      const length = option(name, at);
      if (length === 0) {
        throw new CommandError(`ERR unknown argument: ${textOf(args[at] ?? emptyBytes)}`);
      }
      at += length;
      continue;
    }
    if (fields !== undefined) throw new CommandError("ERR FIELDS keyword specified multiple times");
    if (at + 2 >= args.length) {
      throw new CommandError("ERR FIELDS requires at least numfields and one field argument");
    }
    const count = Number(bigintOf(args[at + 1], countError));
    if (count < 1) throw new CommandError(countError);
    const end = at + 2 + count * width;
    if (end > args.length) throw new CommandError("ERR wrong number of arguments");
    fields = args.slice(at + 2, end);
    at = end;
  }
  if (fields === undefined) throw new CommandError("ERR missing FIELDS argument");
  return fields;
}

/**
 * Parses the options of HEXPIRE and its variants; an empty `condition` means none. @throws
 * {CommandError}
 */
export function expireOptions(args: Args): { fields: string[]; condition: string } {
  let condition = "";
  const option = (name: string): number => {
    if (!["NX", "XX", "GT", "LT"].includes(name)) return 0;
    if ((condition || name) !== name)
      throw new CommandError("ERR Multiple condition flags specified");
    condition = name;
    return 1;
  };
  const countError = "ERR Parameter `numFields` should be greater than 0";
  const fields = fieldsAmongOptions(args, { from: 3, width: 1, countError, option }).map(textOf);
  return { fields, condition };
}

export type AccessOptions = {
  /** For HSETEX, each is followed by its value. */
  readonly fields: Args;
  /** A number is a Unix time in milliseconds. */
  readonly expiry: number | "PERSIST" | "KEEPTTL" | undefined;
  readonly condition: "FNX" | "FXX" | undefined;
};

/**
 * Parses the options of HGETEX and HSETEX. @throws {CommandError} when they are malformed or
 * conflict
 */
export function accessOptions(
  args: Args,
  command: "HGETEX" | "HSETEX",
  now: number,
): AccessOptions {
  const isSet = command === "HSETEX";
  const ttlFlag = isSet ? "KEEPTTL" : "PERSIST";
  let expiry: AccessOptions["expiry"];
  let condition: AccessOptions["condition"];
  const conflictError = (names: string): CommandError =>
    new CommandError(`ERR Only one of ${names} arguments can be specified`);
  const option = (name: string, at: number): number => {
    if (isSet && (name === "FNX" || name === "FXX")) {
      if (condition !== undefined) throw conflictError("FXX or FNX");
      condition = name;
      return 1;
    }
    const unit = units.get(name);
    if (unit === undefined && name !== ttlFlag) return 0;
    if (expiry !== undefined) throw conflictError(`EX, PX, EXAT, PXAT or ${ttlFlag}`);
    if (unit !== undefined && at + 1 === args.length)
      throw new CommandError("ERR missing expire time");
    expiry = unit === undefined ? ttlFlag : parseExpiry(args, at + 1, unit, now);
    return unit === undefined ? 1 : 2;
  };
  const countError = "ERR invalid number of fields";
  const fields = fieldsAmongOptions(args, { from: 2, width: isSet ? 2 : 1, countError, option });
  return { fields, expiry, condition };
}
