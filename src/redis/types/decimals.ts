// Decimal arithmetic for INCRBYFLOAT, so that 0.1 plus 0.2 is 0.3.

import { CommandError, textOf } from "./args.js";

/** In units of 10^-scale; "infinite" is beyond Redis' numeric range. */
export type Decimal = bigint | "infinite";

/** Decimal places: the digits displayed, and guard digits for rounding. */
const displayScale = 17;
const scale = 40;
/** The largest power of ten that Redis's numbers can represent. */
const powerMax = 4932;
export const decimalLengthMax = 255;

/** @throws {CommandError} with `failure` when the argument is not a number */
export function decimalOf(arg: Uint8Array | undefined, failure: string): Decimal {
  const text = arg === undefined || arg.length > decimalLengthMax ? "" : textOf(arg);
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return "infinite";
  const parts = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i.exec(text);
  const [, sign = "", integer = "", fraction = "", power = "0"] = parts ?? [];
  const digits = integer + fraction;
  if (digits === "") throw new CommandError(failure);
  const value = BigInt(digits);
  const exponent = Number(power) - fraction.length + scale;
  if (value === 0n || exponent < -decimalLengthMax) return 0n;
  if (exponent > powerMax + scale) return "infinite";
  const scaled = exponent < 0 ? value / 10n ** BigInt(-exponent) : value * 10n ** BigInt(exponent);
  return sign === "-" ? -scaled : scaled;
}

/** The sum as text without an exponent. @throws {CommandError} with `failure` if it is infinite */
export function sumText(a: Decimal, b: Decimal, failure: string): string {
  if (a === "infinite" || b === "infinite") throw new CommandError(failure);
  const sum = a + b;
  const unit = 10n ** BigInt(scale - displayScale);
  const rounded = ((sum < 0n ? -sum : sum) + unit / 2n) / unit;
  const digits = String(rounded).padStart(displayScale + 1, "0");
  const fraction = digits.slice(-displayScale).replace(/0+$/, "");
  const text = digits.slice(0, -displayScale) + (fraction === "" ? "" : `.${fraction}`);
  return sum < 0n && rounded !== 0n ? `-${text}` : text;
}
