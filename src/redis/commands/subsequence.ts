// LCS: the longest common subsequence of two strings.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  CommandError,
  integerOf,
  syntaxError,
  unsupported,
  upper,
} from "../types/args.js";
import type { Items } from "../types/items.js";
import { itemCommands } from "./command.js";

/** The table's size limit in words: enough for two 4 KiB strings, which take a few milliseconds. */
const wordsMax = (4096 + 256) * 128;
/** The number of table words that cost as much as reading one collection element. */
const wordsPerElement = 50;

/** A contiguous range that both strings share. */
type Match = { inFirst: number; inSecond: number; length: number };

/**
 * The dynamic programming table, with one bit for each cell (Crochemore et al., "A fast and
 * practical bit-vector algorithm for the longest common subsequence problem"). Row i is for the
 * first i bytes of `first`; its bit j is 0 if byte j of `second` makes the subsequence longer.
 */
function tableOf(first: Uint8Array, second: Uint8Array, width: number): Int32Array {
  const masks = new Int32Array(256 * width);
  for (let j = 0; j < second.length; j++) {
    const at = (second[j] ?? 0) * width + (j >> 5);
    masks[at] = (masks[at] ?? 0) | (1 << (j & 31));
  }
  const table = new Int32Array((first.length + 1) * width).fill(-1, 0, width);
  for (let i = 0, at = 0; i < first.length; i++) {
    const row = (first[i] ?? 0) * width;
    for (let word = 0, carry = 0; word < width; word++, at++) {
      const above = table[at] ?? 0;
      const matched = above & (masks[row + word] ?? 0);
      const sum = (above + matched + carry) | 0;
      carry = (matched | (above & ~sum)) >>> 31;
      table[at + width] = sum | (above & ~matched);
    }
  }
  return table;
}

/** Returns the subsequence's ranges, last first. Ties are broken as in Redis. */
function matchesOf(items: Items, first: Uint8Array, second: Uint8Array): Match[] {
  const width = Math.ceil(second.length / 32);
  const words = (first.length + 256) * width;
  if (words > wordsMax) {
    const lengths = `${first.length} and ${second.length} bytes`;
    throw unsupported(`ERR LCS supports strings of up to 4096 bytes each; got ${lengths}`);
  }
  items.work.spend(words / wordsPerElement, "compare fewer strings at once");
  const table = tableOf(first, second, width);
  const matches: Match[] = [];
  for (let i = first.length - 1, j = second.length - 1; i >= 0 && j >= 0; ) {
    if (first[i] === second[j]) {
      const last = matches.at(-1);
      const isJoined = last?.inFirst === i + 1 && last.inSecond === j + 1;
      const match = { inFirst: i--, inSecond: j--, length: 1 + (isJoined ? last.length : 0) };
      matches[matches.length - (isJoined ? 1 : 0)] = match;
    } else if (((table[(i + 1) * width + (j >> 5)] ?? 0) & (1 << (j & 31))) === 0) i--;
    else j--;
  }
  return matches;
}

type Options = { isLength: boolean; isIndexes: boolean; withLengths: boolean; lengthMin: number };

function optionsOf(args: Args): Options {
  const options = { isLength: false, isIndexes: false, withLengths: false, lengthMin: 0 };
  for (let at = 3; at < args.length; at++) {
    const option = upper(args[at]);
    if (option === "LEN") options.isLength = true;
    else if (option === "IDX") options.isIndexes = true;
    else if (option === "WITHMATCHLEN") options.withLengths = true;
    else if (option === "MINMATCHLEN" && at + 1 < args.length) {
      options.lengthMin = integerOf(args[++at]);
    } else throw new CommandError(syntaxError);
  }
  if (options.isLength && options.isIndexes) {
    throw new CommandError("ERR If you want both the length and indexes, please just use IDX.");
  }
  return options;
}

function stringAt(items: Items, key: Uint8Array = emptyBytes): Uint8Array {
  if (["string", "none"].includes(items.kind(key))) return items.text(key) ?? emptyBytes;
  throw new CommandError("ERR The specified keys must contain string values");
}

function lcs(items: Items, args: Args): Reply {
  const [first, second] = [stringAt(items, args[1]), stringAt(items, args[2])];
  const { isLength, isIndexes, withLengths, lengthMin } = optionsOf(args);
  const matches = matchesOf(items, first, second);
  const total = matches.reduce((sum, { length }) => sum + length, 0);
  if (isLength) return total;
  if (!isIndexes) {
    const parts = matches.map(({ inFirst, length }) => first.subarray(inFirst, inFirst + length));
    return Buffer.concat(parts.reverse());
  }
  const ranges = matches
    .filter(({ length }) => length >= lengthMin)
    .map(({ inFirst, inSecond, length }) => {
      const both = [inFirst, inSecond].map((start) => [start, start + length - 1]);
      return withLengths ? [...both, length] : both;
    });
  return {
    kind: "map",
    entries: [
      ["matches", ranges],
      ["len", total],
    ],
  };
}

export const subsequenceCommands = itemCommands("string", {
  lcs: [
    -3,
    "Finds the longest common subsequence of two strings.",
    { keys: { first: 1, last: 2, step: 1 }, run: lcs },
  ],
});
