// Represents a key's content as the Redis commands that recreate it. Servers and RDB files are read
// into this form in chunks, so that no key has to fit in the importer's memory.

import type { Word } from "./connection.js";

/** A command without its key: the name, and the words behind the key. */
export type Part = readonly [name: string, ...words: Word[]];

export type KeyContent = {
  /** Milliseconds since 1970 on this machine's clock; undefined = it does not expire. */
  readonly expiresAt: number | undefined;
  readonly parts: AsyncIterable<Part> | Iterable<Part>;
};

/** A key that cannot be copied, however often it is tried. */
export class NotCopyable extends Error {
  override readonly name = "NotCopyable";
}

/** Words and bytes at which a command, or a transaction, is large enough. */
export const partWordsMax = 2000;
export const partBytesMax = 1024 * 1024;

/** Commands that add elements, each of which has one or more words. */
export function* inParts(name: string, elements: Iterable<readonly Word[]>): Iterable<Part> {
  let words: Word[] = [];
  let bytes = 0;
  for (const element of elements) {
    const size = sizeOf(element);
    if (words.length >= partWordsMax || (words.length > 0 && bytes + size > partBytesMax)) {
      yield [name, ...words];
      words = [];
      bytes = 0;
    }
    words.push(...element);
    bytes += size;
  }
  if (words.length > 0) yield [name, ...words];
}

export function sizeOf(words: readonly Word[]): number {
  return words.reduce<number>((sum, word) => sum + (typeof word === "number" ? 8 : word.length), 0);
}

/** A field of a hash; `expiresAt` as above. */
export type Field = {
  readonly name: Word;
  readonly value: Word;
  readonly expiresAt: number | undefined;
};

/** Commands that add the fields that have not expired. */
export function* fieldParts(fields: readonly Field[]): Iterable<Part> {
  const now = Date.now();
  const live = fields.filter(({ expiresAt = Number.POSITIVE_INFINITY }) => expiresAt > now);
  yield* inParts(
    "HSET",
    live.map(({ name, value }) => [name, value]),
  );
  for (const { name, expiresAt } of live) {
    if (expiresAt !== undefined) yield ["HPEXPIRE", expiresAt - now, "FIELDS", 1, name];
  }
}

/** What a stream remembers beside its entries. Servers before Redis 7 know only the last id. */
export type StreamState = {
  readonly isEmpty: boolean;
  readonly lastId: Word;
  readonly counts: { readonly added: Word; readonly deletedId: Word } | undefined;
};

/** Commands that follow the entries of a stream. */
export function* streamParts({ isEmpty, lastId, counts }: StreamState): Iterable<Part> {
  if (isEmpty) yield ["XADD", "MAXLEN", 0, "0-1", "none", ""];
  const more = counts ? ["ENTRIESADDED", counts.added, "MAXDELETEDID", counts.deletedId] : [];
  yield ["XSETID", lastId, ...more];
}

/** An entry that a consumer has got, and has not acknowledged. */
export type Pending = {
  readonly group: Word;
  readonly consumer: Word;
  readonly id: Word;
  readonly idleMs: number;
  readonly deliveries: number;
};

export function pendingPart({ group, consumer, id, idleMs, deliveries }: Pending): Part {
  const state = ["IDLE", Math.max(0, idleMs), "RETRYCOUNT", deliveries];
  return ["XCLAIM", group, consumer, 0, id, ...state, "JUSTID", "FORCE"];
}

/** @param read how many entries the group has read; undefined = nobody knows */
export function groupPart(name: Word, lastId: Word, read: number | undefined): Part {
  return ["XGROUP CREATE", name, lastId, ...(read === undefined ? [] : ["ENTRIESREAD", read])];
}
