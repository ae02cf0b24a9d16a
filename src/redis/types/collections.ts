// Encodes hashes, sets, lists and sorted sets as item values. A prefix distinguishes them from
// strings: no UTF-8 text begins with it, and other values rarely do. The prefix and the type are
// followed by either a small collection inline or the root pages of a large one.

import { Reader, Writer } from "../../base/binary.js";
import { bytesOf, textOf } from "./args.js";
import type { Range } from "./collection-access.js";
import type { TreeState } from "./paged/page-tree.js";
import type { PagedState } from "./paged/trees.js";
import { SmallHash, SmallList, SmallMembers, SmallScores } from "./small-collections.js";
import { InlineTrees } from "./streams/trees.js";

/** Type names as returned by TYPE. */
export type ValueKind = "string" | "hash" | "set" | "list" | "zset" | "stream";
export type CollectionKind = Exclude<ValueKind, "string">;

const magic = Uint8Array.of(0xff, 0x68, 0x66, 0xfe, 0x00, 0xc3, 0x28);
/** The magic prefix and the type byte. */
export const headBytes = magic.length + 1;
const codes = { hash: 1, set: 2, list: 3, zset: 4, stream: 5 } as const;
const kinds: readonly (ValueKind | undefined)[] = [
  undefined,
  "hash",
  "set",
  "list",
  "zset",
  "stream",
];
/** Added to the kind's code if the collection is in pages. */
const pagedFlag = 0x10;
/** Added as well if `keyExpiresAt` follows. */
const expiringFlag = 0x20;

/** The kind of the value at `bytes[start, end)`. Its first bytes are enough. */
export function kindOf(bytes: Uint8Array, start = 0, end: number = bytes.length): ValueKind {
  if (end - start < headBytes || bytes[start] !== magic[0]) return "string";
  for (let i = 1; i < magic.length; i++) if (bytes[start + i] !== magic[i]) return "string";
  return kinds[(bytes[start + magic.length] ?? 0) & ~(pagedFlag | expiringFlag)] ?? "string";
}

/** Whether a collection is in pages. */
export function isPaged(value: Uint8Array): boolean {
  return ((value[magic.length] ?? 0) & pagedFlag) !== 0;
}

/** Whether an item expires with its last element, regardless of its key's TTL. */
export function expiresWithElements(value: Uint8Array): boolean {
  return kindOf(value) === "hash" && ((value[magic.length] ?? 0) & expiringFlag) !== 0;
}

export function encodePaged(kind: CollectionKind, state: PagedState): Uint8Array {
  const { nextPage, trees, keyExpiresAt } = state;
  const writer = new Writer(64).raw(magic);
  if (keyExpiresAt === undefined) writer.u8(codes[kind] | pagedFlag);
  else writer.u8(codes[kind] | pagedFlag | expiringFlag).f64(keyExpiresAt);
  writer.varint(nextPage);
  for (const { root, height, size } of trees) writer.varint(root).varint(height).varint(size);
  return writer.finishPooled();
}

/** @throws {DecodeError} when the value does not match its type tag */
export function decodePaged(value: Uint8Array): PagedState {
  const reader = new Reader(value, headBytes);
  const keyExpiresAt = expiresWithElements(value) ? reader.f64() : undefined;
  const nextPage = reader.varint();
  const trees: TreeState[] = [];
  while (reader.remaining > 0) {
    trees.push({ root: reader.varint(), height: reader.varint(), size: reader.varint() });
  }
  return { nextPage, trees, keyExpiresAt };
}

export function encodeHash(hash: SmallHash): Uint8Array {
  const writer = new Writer(256).raw(magic).u8(codes.hash).varint(hash.size);
  for (const [field, value] of hash) writer.bytes(bytesOf(field)).bytes(value);
  return writer.finishPooled();
}

/** @throws {DecodeError} when the value does not match its type tag */
export function decodeHash(value: Uint8Array): SmallHash {
  const reader = new Reader(value, headBytes);
  const hash = new SmallHash();
  for (let left = reader.varint(); left > 0; left--) {
    hash.set(textOf(reader.bytes()), reader.bytes());
  }
  return hash;
}

export function encodeMembers(members: SmallMembers): Uint8Array {
  const writer = new Writer(256).raw(magic).u8(codes.set).varint(members.size);
  for (const member of members) writer.bytes(bytesOf(member));
  return writer.finishPooled();
}

/** @throws {DecodeError} when the value does not match its type tag */
export function decodeMembers(value: Uint8Array): SmallMembers {
  const reader = new Reader(value, headBytes);
  const members = new SmallMembers();
  for (let left = reader.varint(); left > 0; left--) members.add(textOf(reader.bytes()));
  return members;
}

export function encodeList({ elements }: SmallList): Uint8Array {
  const writer = new Writer(256).raw(magic).u8(codes.list).varint(elements.length);
  for (const one of elements) writer.bytes(one);
  return writer.finishPooled();
}

/** @throws {DecodeError} when the value does not match its type tag */
export function decodeList(value: Uint8Array): SmallList {
  const reader = new Reader(value, headBytes);
  return new SmallList(reader.list((from) => from.bytes()));
}

export function encodeScores(scores: SmallScores): Uint8Array {
  const writer = new Writer(256).raw(magic).u8(codes.zset).varint(scores.size);
  for (const [member, score] of scores) writer.f64(score).bytes(bytesOf(member));
  return writer.finishPooled();
}

/** @throws {DecodeError} when the value does not match its type tag */
export function decodeScores(value: Uint8Array): SmallScores {
  const reader = new Reader(value, headBytes);
  const scores = new SmallScores();
  for (let left = reader.varint(); left > 0; left--) {
    const score = reader.f64();
    scores.set(textOf(reader.bytes()), score);
  }
  return scores;
}

/**
 * Reads a stream that an earlier release stored as one value.
 * @throws {DecodeError} when the value does not match its type tag
 */
export function decodeStream(value: Uint8Array): InlineTrees {
  return InlineTrees.read(new Reader(value, headBytes));
}

/** The indexes from `start` to `end`, inclusive; negative ones count from the end. */
export function indexRange(size: number, start: number, end: number): Range {
  const index = start < 0 ? Math.max(0, size + start) : start;
  const last = Math.min(end < 0 ? size + end : end, size - 1);
  return { index, count: Math.max(0, last - index + 1) };
}
