// HyperLogLog sketches in Redis' string format, so that GET and SET can move them between Redis and
// Holdfast. A sketch is a 16-byte header and 16,384 registers, dense or sparse:
//
//   "HYLL" | 0 = dense, 1 = sparse | 3 unused | last count (u64; top bit set = outdated)
//
// Dense registers have 6 bits each, least significant first. Sparse ones are runs:
//
//   00nnnnnn           n + 1 zeros
//   01nnnnnn nnnnnnnn  n + 1 zeros
//   1vvvvvnn           n + 1 registers with the value v + 1

import { copyBytes, pooledBytes } from "../../base/byte-pool.js";
import { utf8 } from "../../base/bytes.js";
import { CommandError } from "./args.js";
import { murmur64 } from "./murmur.js";

const indexBits = 14;
const registerCount = 2 ** indexBits;
/** The hash bits that remain for counting zeros. */
const rankBits = 64 - indexBits;
const seed = 0xadc8_3b19;

const magic = utf8("HYLL");
const headBytes = 16;
const [encodingOffset, countOffset, staleOffset] = [4, 8, 15];
const [dense, sparse] = [0, 1];
const denseBytes = headBytes + (registerCount * 6) / 8;
/** Redis' default for `hll-sparse-max-bytes`. */
const sparseBytesMax = 3000;
const sparseValueMax = 32;

const invalidSketch = "WRONGTYPE Key is not a valid HyperLogLog string value.";
const corrupted = "INVALIDOBJ Corrupted HLL object detected";

export class Sketch {
  readonly #registers = new Uint8Array(registerCount);
  /** A dense sketch never becomes sparse again. */
  #isDense = false;

  /**
   * Merges a stored sketch into this one. @throws {CommandError} when the string is not a sketch
   */
  merge(value: Uint8Array): void {
    checkHeader(value);
    if (value[encodingOffset] === sparse) {
      this.#mergeSparse(value);
      return;
    }
    this.#isDense = true;
    const registers = this.#registers;
    for (let index = 0, at = headBytes; index < registerCount; at += 3) {
      let bits = (value[at] ?? 0) | ((value[at + 1] ?? 0) << 8) | ((value[at + 2] ?? 0) << 16);
      for (const end = index + 4; index < end; index++, bits >>>= 6) {
        if ((bits & 63) > (registers[index] ?? 0)) registers[index] = bits & 63;
      }
    }
  }

  #mergeSparse(value: Uint8Array): void {
    const registers = this.#registers;
    let [index, at] = [0, headBytes];
    while (at < value.length && index < registerCount) {
      const code = value[at++] ?? 0;
      if (code < 0x40) index += code + 1;
      else if (code < 0x80) index += (((code & 0x3f) << 8) | (value[at++] ?? 0)) + 1;
      else {
        const rank = rankOf(code);
        for (const end = index + (code & 3) + 1; index < end; index++) {
          if (rank > (registers[index] ?? rank)) registers[index] = rank;
        }
      }
    }
    if (index !== registerCount || at !== value.length) throw new CommandError(corrupted);
  }

  /** Returns whether the sketch has changed. */
  add(element: Uint8Array): boolean {
    const { index, rank } = registerOf(element);
    if (rank <= (this.#registers[index] ?? 0)) return false;
    this.#registers[index] = rank;
    return true;
  }

  /** The improved estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog". */
  count(): number {
    const histogram = new Uint16Array(64);
    for (let index = 0; index < registerCount; index++) {
      const rank = this.#registers[index] ?? 0;
      histogram[rank] = (histogram[rank] ?? 0) + 1;
    }
    const fraction = (rank: number): number => (histogram[rank] ?? 0) / registerCount;
    let sum = registerCount * tau(1 - fraction(rankBits + 1));
    for (let rank = rankBits; rank >= 1; rank--) sum = (sum + (histogram[rank] ?? 0)) / 2;
    sum += registerCount * sigma(fraction(0));
    const estimate = registerCount ** 2 / (2 * Math.LN2) / sum;
    return Math.min(Math.round(estimate), Number.MAX_SAFE_INTEGER);
  }

  encode(): Uint8Array {
    const value = (this.#isDense ? undefined : this.#encodeSparse()) ?? this.#encodeDense();
    value.set(magic);
    value[staleOffset] = 0x80;
    return value;
  }

  /** Returns undefined if the registers do not fit the sparse encoding. */
  #encodeSparse(): Uint8Array | undefined {
    const registers = this.#registers;
    const value = new Uint8Array(sparseBytesMax);
    value[encodingOffset] = sparse;
    let at = headBytes;
    for (let index = 0; index < registerCount; ) {
      const rank = registers[index] ?? 0;
      if (rank > sparseValueMax || at + 2 > sparseBytesMax) return undefined;
      const end = rank === 0 ? registerCount : Math.min(index + 4, registerCount);
      let more = 0;
      while (++index < end && registers[index] === rank) more++;
      for (const code of encodeRun(rank, more + 1)) value[at++] = code;
    }
    return value.slice(0, at);
  }

  #encodeDense(): Uint8Array {
    const value = new Uint8Array(denseBytes);
    for (let index = 0, at = headBytes; index < registerCount; ) {
      let bits = 0;
      for (let shift = 0; shift < 24; shift += 6) bits |= (this.#registers[index++] ?? 0) << shift;
      for (let shift = 0; shift < 24; shift += 8) value[at++] = bits >> shift;
    }
    return value;
  }
}

/** Each register update copies the value, so above this many elements the sketch is decoded. */
const editsMax = 16;

/**
 * Adds elements to a stored sketch. Returns the same object if nothing changed.
 * @throws {CommandError} when the string is not a sketch
 */
export function withElements(stored: Uint8Array, elements: readonly Uint8Array[]): Uint8Array {
  checkHeader(stored);
  const edit = stored[encodingOffset] === dense ? raiseDense : raiseSparse;
  let value = elements.length <= editsMax ? stored : undefined;
  for (const element of elements) value &&= edit(value, registerOf(element));
  if (value !== undefined) return value;
  const sketch = new Sketch();
  sketch.merge(stored);
  return elements.filter((element) => sketch.add(element)).length > 0 ? sketch.encode() : stored;
}

type Register = { readonly index: number; readonly rank: number };

function raiseDense(value: Uint8Array, { index, rank }: Register): Uint8Array {
  const at = headBytes + ((index * 6) >> 3);
  const shift = (index * 6) & 7;
  const bits = (value[at] ?? 0) | ((value[at + 1] ?? 0) << 8);
  if (rank <= ((bits >> shift) & 63)) return value;
  const raised = (bits & ~(63 << shift)) | (rank << shift);
  const codes = shift > 2 ? [raised, raised >> 8] : [raised];
  return spliced(value, at, at + codes.length, codes);
}

/**
 * Returns undefined if the sketch has to be decoded: it is malformed, full, or runs have to be
 * merged.
 */
function raiseSparse(value: Uint8Array, { index, rank }: Register): Uint8Array | undefined {
  let [first, at] = [0, headBytes];
  let [start, end, before, after, previous] = [0, 0, 0, 0, 0];
  while (at < value.length) {
    const code = value[at] ?? 0;
    const isLong = code >> 6 === 1;
    const low = code < 0x80 ? code & 0x3f : code & 3;
    const next = first + 1 + (isLong ? (low << 8) | (value[at + 1] ?? 0) : low);
    const size = isLong ? 2 : 1;
    if (next <= index) previous = code;
    else if (first <= index)
      [start, end, before, after] = [at, at + size, index - first, next - index - 1];
    first = next;
    at += size;
  }
  if (first !== registerCount || at !== value.length) return undefined;
  const current = rankOf(value[start]);
  if (rank <= current) return value;
  const [left, right] = [rankOf(previous), rankOf(value[end])];
  const merges = (before === 0 && left === rank) || (after === 0 && right === rank);
  const codes = [
    ...encodeRun(current, before),
    ...encodeRun(rank, 1),
    ...encodeRun(current, after),
  ];
  const isFull = rank > sparseValueMax || value.length + codes.length > sparseBytesMax;
  if (merges || isFull || (current > 0 && right === current)) return undefined;
  return spliced(value, start, end, codes);
}

function rankOf(code = 0): number {
  return code < 0x80 ? 0 : ((code >> 2) & 0x1f) + 1;
}

/** The sparse encoding of up to four equal registers, or of any number of empty ones. */
function encodeRun(rank: number, length: number): number[] {
  const more = length - 1;
  if (length === 0) return [];
  if (rank > 0) return [0x80 | ((rank - 1) << 2) | more];
  return more < 0x40 ? [more] : [0x40 | (more >> 8), more & 0xff];
}

/** A copy with a range replaced, and without a cached count. */
function spliced(value: Uint8Array, start: number, end: number, codes: number[]): Uint8Array {
  const copy = pooledBytes(value.length + codes.length - (end - start));
  copyBytes(copy, 0, value, 0, start);
  copy.set(codes, start);
  copyBytes(copy, start + codes.length, value, end);
  copy.fill(0, countOffset, staleOffset);
  copy[staleOffset] = 0x80;
  return copy;
}

/** The cardinality that Redis cached in a sketch, if it is still valid. */
export function storedCount(value: Uint8Array): bigint | undefined {
  checkHeader(value);
  if ((value[staleOffset] ?? 0) >= 0x80) return undefined;
  return new DataView(value.buffer, value.byteOffset).getBigUint64(countOffset, true);
}

function checkHeader(value: Uint8Array): void {
  const encoding = value[encodingOffset];
  const fits = encoding === dense ? value.length === denseBytes : encoding === sparse;
  if (fits && value.length >= headBytes && magic.every((byte, at) => value[at] === byte)) return;
  throw new CommandError(invalidSketch);
}

/** The low bits of the hash choose the register; the rank counts the zeros above them, plus one. */
function registerOf(element: Uint8Array): Register {
  const { high, low } = murmur64(element, seed);
  const rest = low >>> indexBits;
  const zeros = rest === 0 ? 32 - indexBits + trailingZeros(high) : trailingZeros(rest);
  return { index: low & (registerCount - 1), rank: zeros + 1 };
}

function trailingZeros(bits: number): number {
  return bits === 0 ? 32 : 31 - Math.clz32(bits & -bits);
}

/** The correction for registers that are 0. */
function sigma(fraction: number): number {
  if (fraction === 1) return Number.POSITIVE_INFINITY;
  let [sum, power] = [fraction, fraction];
  for (let weight = 1; ; weight *= 2) {
    power *= power;
    if (sum + power * weight === sum) return sum;
    sum += power * weight;
  }
}

/** The correction for registers that have their greatest value. */
function tau(fraction: number): number {
  if (fraction === 0 || fraction === 1) return 0;
  let [sum, root] = [1 - fraction, fraction];
  for (let weight = 0.5; ; weight /= 2) {
    root = Math.sqrt(root);
    const term = (1 - root) ** 2 * weight;
    if (sum - term === sum) return sum / 3;
    sum -= term;
  }
}
