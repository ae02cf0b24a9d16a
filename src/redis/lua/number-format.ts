// Formats numbers as C's `printf` does. JavaScript rounds ties differently, writes shorter
// exponents, and has no fixed notation from 10^21 on.

import { doubleText } from "../../protocol/resp/reply-writer.js";

/** One conversion, such as `%08.3f`, without its width. */
export type Conversion = {
  readonly kind: string;
  readonly flags: string;
  readonly precision: number | undefined;
};

const bases: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 };
const defaultPrecision = 6;

export function isNumberKind(kind: string): boolean {
  return kind !== "" && "diuoxXeEfgG".includes(kind);
}

/** Formats a number, padded to at least `width` characters. */
export function formatNumber(value: number, conversion: Conversion, width: number): string {
  const { kind, flags, precision } = conversion;
  const isInteger = bases[kind] !== undefined;
  const [head, plain] = isInteger ? integerParts(value, conversion) : floatParts(value, conversion);
  const needsPoint = !isInteger && flags.includes("#");
  const digits = needsPoint ? plain.replace(/^\d+(?=e|$)/, "$&.") : plain;
  const hasZeros = isInteger ? precision === undefined : Number.isFinite(value);
  let text = (head + digits).padStart(width);
  if (flags.includes("-")) text = (head + digits).padEnd(width);
  else if (flags.includes("0") && hasZeros) text = head + digits.padStart(width - head.length, "0");
  return kind === kind.toLowerCase() ? text : text.toUpperCase();
}

/** Formats a number that a script passes to a command, choosing the notation as Redis does. */
export function argumentText(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (!Number.isFinite(value)) return doubleText(value);
  if (Number.isInteger(value) && Math.abs(value) <= 2 ** 62) return BigInt(value).toString();
  const exponential = value.toExponential();
  const [mantissa = "", power] = exponential.split("e");
  const [integer, decimals = ""] = mantissa.split(".");
  const zeros = Number(power) - decimals.length;
  if (zeros >= 0) return zeros < 8 ? `${integer}${decimals}${"0".repeat(zeros)}` : exponential;
  return zeros > -7 || Math.abs(Number(power)) < 4 ? String(value) : exponential;
}

function signOf(isNegative: boolean, flags: string): string {
  if (isNegative) return "-";
  return ["+", " "].find((sign) => flags.includes(sign)) ?? "";
}

function integerParts(value: number, { kind, flags, precision = 1 }: Conversion): [string, string] {
  const isSigned = kind === "d" || kind === "i";
  const isInRange = Math.abs(value) < 2 ** (isSigned ? 63 : 64);
  const given = isInRange ? BigInt(Math.trunc(value)) : -(2n ** 63n);
  const integer = isSigned ? given : BigInt.asUintN(64, given);
  const plain = integer === 0n ? "" : (integer < 0n ? -integer : integer).toString(bases[kind]);
  const digits = plain.padStart(precision, "0");
  if (isSigned) return [signOf(integer < 0n, flags), digits];
  if (!flags.includes("#") || integer === 0n || kind === "u") return ["", digits];
  return kind === "o" ? ["", digits.replace(/^0?/, "0")] : ["0x", digits];
}

function floatParts(value: number, conversion: Conversion): [string, string] {
  const { flags, precision = defaultPrecision } = conversion;
  const sign = signOf(value < 0 || Object.is(value, -0), flags);
  const magnitude = Math.abs(value);
  if (!Number.isFinite(magnitude)) return [sign, Number.isNaN(magnitude) ? "nan" : "inf"];
  const kind = conversion.kind.toLowerCase();
  if (kind === "f") return [sign, fixed(magnitude, precision)];
  if (kind === "e") return [sign, scientific(magnitude, precision).join("")];
  const digits = Math.max(1, precision);
  const [mantissa, suffix] = scientific(magnitude, digits - 1);
  const exponent = Number(suffix.slice(1));
  const isPlain = exponent >= -4 && exponent < digits;
  const text = isPlain ? fixed(magnitude, digits - 1 - exponent) : mantissa;
  const isTrimmed = text.includes(".") && !flags.includes("#");
  return [sign, (isTrimmed ? text.replace(/\.?0+$/, "") : text) + (isPlain ? "" : suffix)];
}

function fixed(magnitude: number, decimals: number): string {
  return withPoint(scaled(magnitude, decimals).toString(), decimals);
}

/** Returns the mantissa and the exponent suffix, such as "e+05". */
function scientific(magnitude: number, decimals: number): [string, string] {
  // This many digits are never rounded up to the next power of ten.
  let exponent = Number(magnitude.toExponential(20).split("e")[1]);
  let digits = scaled(magnitude, decimals - exponent).toString();
  if (digits.length > decimals + 1) [digits, exponent] = [digits.slice(0, -1), exponent + 1];
  const power = String(Math.abs(exponent)).padStart(2, "0");
  return [withPoint(digits, decimals), `e${exponent < 0 ? "-" : "+"}${power}`];
}

function withPoint(digits: string, decimals: number): string {
  if (decimals === 0) return digits;
  const all = digits.padStart(decimals + 1, "0");
  return `${all.slice(0, -decimals)}.${all.slice(-decimals)}`;
}

/** Rounds `size · 10^power` to the nearest integer, with ties to even. */
function scaled(magnitude: number, power: number): bigint {
  const bits = new BigUint64Array(new Float64Array([magnitude]).buffer)[0] ?? 0n;
  const [biased, fraction] = [Number(bits >> 52n), BigInt.asUintN(52, bits)];
  const binaryExponent = Math.max(1, biased) - 1075;
  const powerOf = (base: bigint, exponent: number): bigint => base ** BigInt(Math.max(0, exponent));
  const mantissa = biased === 0 ? fraction : fraction | (1n << 52n);
  const numerator = mantissa * powerOf(2n, binaryExponent) * powerOf(10n, power);
  const denominator = powerOf(2n, -binaryExponent) * powerOf(10n, -power);
  const [integer, twiceRest] = [numerator / denominator, 2n * (numerator % denominator)];
  const roundsUp = twiceRest > denominator || (twiceRest === denominator && integer % 2n === 1n);
  return roundsUp ? integer + 1n : integer;
}
