// Encodes collections as RDB values in the plain encodings, which every server reads and packs
// by its own settings. Only hashes with expiring fields differ between Redis and Valkey.

import { bytesOf, textOf } from "../types/args.js";
import { type Elements, lengthOf } from "../types/collection-access.js";
import type { CollectionKind } from "../types/collections.js";
import type { Items } from "../types/items.js";
import { ExpiringHash } from "../types/paged/expiring-hash.js";
import type { RdbOutput } from "./rdb-output.js";
import type { Vendor } from "./rdb-values.js";
import { type StoredValue, writeStream } from "./stream-writer.js";

export type ValueWriter = {
  readonly type: number;
  /** Whether the type is vendor-specific, and so absent from RDB 11. */
  readonly isVendorSpecific?: boolean;
  write(output: RdbOutput): void;
};

export function valueWriterOf(
  kind: CollectionKind,
  value: StoredValue,
  vendor: Vendor,
): ValueWriter {
  const { key } = value;
  switch (kind) {
    case "list":
      return collectionWriter(
        1,
        value,
        (items) => items.list(key),
        (output, one) => output.string(one),
      );
    case "set":
      return collectionWriter(
        2,
        value,
        (items) => items.members(key),
        (output, member) => output.string(bytesOf(member)),
      );
    case "zset":
      return collectionWriter(
        5,
        value,
        (items) => items.scores(key),
        (output, [member, score]) => output.string(bytesOf(member)).double(score),
      );
    case "hash":
      return hashWriter(value, vendor);
    case "stream":
      return { type: 21, write: (output) => writeStream(output, value) };
  }
}

function hashWriter(value: StoredValue, vendor: Vendor): ValueWriter {
  const open = (items: Items) => items.hash(value.key);
  const hash = open(value.items());
  if (!(hash instanceof ExpiringHash) || hash.nextDeadline === undefined) {
    return collectionWriter(4, value, open, (output, [name, text]) =>
      output.string(name).string(text),
    );
  }
  const expiryOf = (name: Uint8Array): number | undefined => hash.deadlineOf(textOf(name))?.wall;
  if (vendor === "Valkey") {
    const fields = collectionWriter(22, value, open, (output, [name, text]) => {
      output
        .string(name)
        .string(text)
        .time(expiryOf(name) ?? -1);
    });
    return { ...fields, isVendorSpecific: true };
  }
  let earliest = Number.POSITIVE_INFINITY;
  for (const [name] of elementsOf(value, open))
    earliest = Math.min(earliest, expiryOf(name) ?? earliest);
  const { type, write } = collectionWriter(24, value, open, (output, [name, text]) => {
    const at = expiryOf(name);
    output
      .length(at === undefined ? 0 : Math.round(at - earliest) + 1)
      .string(name)
      .string(text);
  });
  return { type, isVendorSpecific: true, write: (output) => write(output.time(earliest)) };
}

function collectionWriter<E>(
  type: number,
  value: StoredValue,
  open: (items: Items) => Elements<E>,
  writeElement: (output: RdbOutput, element: E) => unknown,
): ValueWriter {
  const write = (output: RdbOutput): void => {
    let left = open(value.items()).size;
    output.length(left);
    for (const element of elementsOf(value, open)) {
      writeElement(output, element);
      left--;
    }
    if (left !== 0) throw new Error("the collection does not have as many elements as it records");
  };
  return { type, write };
}

function* elementsOf<E>(
  { items, batchSize }: StoredValue,
  open: (items: Items) => Elements<E>,
): Iterable<E> {
  for (let at = 0, length = 1; at < length; at += batchSize) {
    const elements = open(items());
    length = lengthOf(elements);
    yield* elements.from(at, Math.min(batchSize, length - at));
  }
}
