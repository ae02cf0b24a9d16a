// Encodes a stream as an RDB 11 value, with its consumer groups, consumers and pending entries.

import { assert } from "../../base/assert.js";
import { Writer } from "../../base/binary.js";
import { bytesEqual } from "../../base/bytes.js";
import { bytesOf } from "../types/args.js";
import type { Items } from "../types/items.js";
import { type Group, Groups } from "../types/streams/groups.js";
import { openStream } from "../types/streams/replies.js";
import type { Stream, StreamEntry } from "../types/streams/stream.js";
import { idBytes, lowestId, msOf, type StreamId } from "../types/streams/stream-id.js";
import type { RdbOutput } from "./rdb-output.js";

/** A collection that is read in batches, since it may exceed one `Items` view's work limit. */
export type StoredValue = {
  readonly key: Uint8Array;
  /** A new view of the same items. */
  readonly items: () => Items;
  readonly batchSize: number;
};

/** Redis' default for `stream-node-max-entries`. */
const nodeEntriesMax = 100;
const sameFieldsFlag = 2;
const unknownCount = 2n ** 64n - 1n;

export function writeStream(output: RdbOutput, { key, items, batchSize }: StoredValue): void {
  const open = (): Stream => {
    const opened = openStream(items(), key);
    assert(opened !== undefined, "an encoded stream exists");
    return opened;
  };
  const stream = open();
  const { length } = stream;
  const perNode = Math.min(nodeEntriesMax, batchSize);
  output.length(Math.ceil(length / perNode));
  for (let index = 0; index < length; index += perNode) {
    const count = Math.min(perNode, length - index);
    writeNode(output, [...open().entriesAt({ index, count }, false)]);
  }
  output.length(length);
  for (const id of [stream.lastId, stream.firstId, stream.maxDeletedId]) writeId(output, id);
  const groups = new Groups(stream);
  const all = groups.all();
  output.length(stream.entriesAdded).length(all.length);
  for (const group of all) writeGroup(output, group, new Groups(open()));
}

function writeId(output: RdbOutput, id: StreamId): void {
  output.length(msOf(id)).length(BigInt.asUintN(64, id));
}

/** IDs are relative to the first one, and entries with the first one's fields omit the names. */
function writeNode(output: RdbOutput, entries: readonly StreamEntry[]): void {
  const [first] = entries;
  assert(first !== undefined, "a stream node has an entry");
  const names = first.fields.filter((_, at) => at % 2 === 0);
  const pack = new Listpack(output)
    .integers(entries.length, 0, names.length)
    .strings(names)
    .integers(0);
  for (const { id, fields } of entries) {
    const hasSameFields =
      fields.length === first.fields.length &&
      names.every((name, at) => bytesEqual(name, fields[2 * at] ?? name));
    pack.integers(hasSameFields ? sameFieldsFlag : 0, msOf(id) - msOf(first.id), id - first.id);
    // The last number lets a reader step back over the entry.
    if (hasSameFields)
      pack.strings(fields.filter((_, at) => at % 2 === 1)).integers(names.length + 3);
    else
      pack
        .integers(fields.length / 2)
        .strings(fields)
        .integers(fields.length + 4);
  }
  output.string(idBytes(first.id)).string(pack.finish());
}

function writeGroup(output: RdbOutput, { name, lastId, entriesRead }: Group, groups: Groups): void {
  writeId(output.string(bytesOf(name)), lastId);
  output.length(entriesRead ?? unknownCount).length(groups.pendingCount(name));
  const consumers = groups.consumers(name);
  const claims = new Map(consumers.map((consumer) => [consumer.name, [] as StreamId[]]));
  for (const { id, consumer, deliveredAt, deliveryCount } of groups.pendingFrom(name, lowestId)) {
    output.raw(idBytes(id)).time(deliveredAt).length(deliveryCount);
    claims.get(consumer)?.push(id);
  }
  output.length(consumers.length);
  for (const { name: consumer, seenAt, activeAt } of consumers) {
    const ids = claims.get(consumer) ?? [];
    output.string(bytesOf(consumer)).time(seenAt).time(activeAt).length(ids.length);
    for (const id of ids) output.raw(idBytes(id));
  }
}

const listpackHead = new Uint8Array(6);
/** The element sizes from which the trailing size takes one more byte. */
const backLengthSteps = [2 ** 7, 2 ** 14, 2 ** 21, 2 ** 28];
/** Older servers take that byte at these sizes already. No encoding of them suits both. */
const versionedSizes = [2 ** 14 - 1, 2 ** 21 - 1, 2 ** 28 - 1];

class Listpack {
  readonly #writer = new Writer(4096).raw(listpackHead);
  readonly #output: RdbOutput;
  #count = 0;

  constructor(output: RdbOutput) {
    this.#output = output;
  }

  /** Each is taken modulo 2^64. */
  integers(...values: readonly (number | bigint)[]): this {
    for (const given of values) {
      const value = BigInt.asIntN(64, BigInt(given));
      const start = this.#writer.length;
      if (value >= 0n && value < 128n) this.#writer.u8(Number(value));
      else if (value === BigInt.asIntN(24, value)) this.#littleEndian(0xf2, value, 3n);
      else this.#littleEndian(0xf4, value, 8n);
      this.#end(start);
    }
    return this;
  }

  strings(values: readonly Uint8Array[]): this {
    for (const value of values) {
      const { length } = value;
      const start = this.#writer.length;
      if (length < 64) this.#writer.u8(0x80 | length);
      else if (length < 4096) this.#writer.u8(0xe0 | (length >> 8)).u8(length & 0xff);
      else this.#littleEndian(0xf0, BigInt(length), 4n);
      this.#writer.raw(value);
      this.#end(start);
    }
    return this;
  }

  finish(): Uint8Array {
    const bytes = this.#writer.u8(0xff).finish();
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    view.setUint32(0, bytes.length, true);
    view.setUint16(4, Math.min(0xffff, this.#count), true);
    return bytes;
  }

  #littleEndian(tag: number, value: bigint, bytes: bigint): void {
    this.#writer.u8(tag);
    for (let at = 0n; at < bytes; at++) this.#writer.u8(Number((value >> (8n * at)) & 0xffn));
  }

  /** An element ends with its own size, to be read backwards in groups of seven bits. */
  #end(start: number): void {
    const size = this.#writer.length - start;
    let more = backLengthSteps.filter((step) => size >= step).length;
    if (versionedSizes.includes(size)) {
      this.#output.hasVersionedElement = true;
      if (this.#output.usesLegacyListpacks) more++;
    }
    this.#writer.u8(size >>> (7 * more));
    for (let at = more - 1; at >= 0; at--) this.#writer.u8(((size >>> (7 * at)) & 0x7f) | 0x80);
    this.#count++;
  }
}
