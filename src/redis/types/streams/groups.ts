// Stream consumer groups: their last delivered ID, their consumers and their pending entries. These
// are stored as rows of the stream's trees, so that an update writes little.

import { Reader, Writer } from "../../../base/binary.js";
import { bytesOf, textOf } from "../args.js";
import type { EntryTree } from "../paged/entry-tree.js";
import { type Stream, treeIndex } from "./stream.js";
import { idBytes, lowestId, readId, type StreamId } from "./stream-id.js";

/** Names are latin1 strings. */
export type Group = {
  readonly name: string;
  lastId: StreamId;
  /** Entries up to `lastId` since the stream began; undefined means unknown. */
  entriesRead: number | undefined;
};

export type Consumer = {
  readonly name: string;
  /**
   * Unix times in milliseconds of the last attempted and the last successful read; -1 means never.
   */
  seenAt: number;
  activeAt: number;
  pending: number;
};

/** An entry that was delivered to a consumer but not acknowledged. */
export type Pending = {
  readonly id: StreamId;
  consumer: string;
  /** Unix time in milliseconds. */
  deliveredAt: number;
  deliveryCount: number;
};

/**
 * A key that starts with length-prefixed names, so that none is a prefix of another.
 */
function keyOf(kind: string, ...names: readonly string[]): Uint8Array {
  const writer = new Writer(64).raw(bytesOf(kind));
  for (const name of names) writer.u32(name.length).raw(bytesOf(name));
  return writer.finishPooled();
}

/** Increments the key, so that the result sorts after all keys with this prefix. */
function prefixEnd(key: Uint8Array): Uint8Array {
  const next = key.slice();
  for (let at = next.length - 1; at >= 0; at--) {
    next[at] = ((next[at] ?? 0) + 1) & 0xff;
    if (next[at] !== 0) break;
  }
  return next;
}

function put(tree: EntryTree, key: Uint8Array, value: Uint8Array): void {
  const position = tree.seek(key);
  if (position.isFound) tree.replace(position, value);
  else tree.insert(position, key, value);
}

function removeAll(tree: EntryTree, prefix: Uint8Array): number {
  const { index } = tree.seek(prefix);
  const count = tree.seek(prefixEnd(prefix)).index - index;
  if (count > 0) tree.remove(index, count);
  return count;
}

export class Groups {
  readonly #metadata: EntryTree;
  readonly #pending: EntryTree;
  readonly #stream: Stream;

  constructor(stream: Stream) {
    const { trees } = stream;
    this.#stream = stream;
    this.#metadata = trees.at(treeIndex.metadata);
    this.#pending = trees.at(treeIndex.pending);
  }

  get(name: string): Group | undefined {
    const position = this.#metadata.seek(keyOf("g", name));
    return position.isFound ? decodeGroup(name, this.#metadata.at(position).value) : undefined;
  }

  put({ name, lastId, entriesRead }: Group): void {
    const writer = new Writer(32).raw(idBytes(lastId));
    writer.optional(entriesRead, (to, count) =>
      to.varint(Math.min(count, Number.MAX_SAFE_INTEGER)),
    );
    put(this.#metadata, keyOf("g", name), writer.finishPooled());
  }

  /** Removes a group and all its state. */
  remove(name: string): boolean {
    if (removeAll(this.#metadata, keyOf("g", name)) === 0) return false;
    removeAll(this.#metadata, keyOf("c", name));
    removeAll(this.#pending, keyOf("", name));
    return true;
  }

  all(): Group[] {
    return this.#rows("g").map(({ name, value }) => decodeGroup(name, value));
  }

  consumers(group: string): Consumer[] {
    return this.#rows("c", group).map(({ name, value }) => decodeConsumer(name, value));
  }

  consumer(group: string, name: string): Consumer | undefined {
    const position = this.#metadata.seek(keyOf("c", group, name));
    return position.isFound ? decodeConsumer(name, this.#metadata.at(position).value) : undefined;
  }

  putConsumer(group: string, { name, seenAt, activeAt, pending }: Consumer): void {
    const writer = new Writer(32).f64(seenAt).f64(activeAt).varint(pending);
    const before = this.#metadata.size;
    put(this.#metadata, keyOf("c", group, name), writer.finishPooled());
    if (this.#metadata.size > before) this.#stream.hasNewConsumer = true;
  }

  /** Removes a consumer and its pending entries. Returns the number of entries. */
  removeConsumer(group: string, name: string): number {
    const position = this.#metadata.seek(keyOf("c", group, name));
    if (!position.isFound) return 0;
    this.#metadata.remove(position.index, 1);
    const own = [...this.pendingFrom(group, lowestId)].filter(({ consumer }) => consumer === name);
    for (const { id } of own) this.#drop(group, id);
    return own.length;
  }

  /** The number of pending entries of a group. */
  pendingCount(group: string): number {
    const prefix = keyOf("", group);
    return this.#pending.seek(prefixEnd(prefix)).index - this.#pending.seek(prefix).index;
  }

  /** The pending entries of a group in the order of their ids. */
  *pendingFrom(group: string, from: StreamId): Iterable<Pending> {
    const prefix = keyOf("", group);
    const first = this.#pending.seek(pendingKey(group, from)).index;
    const count = this.#pending.seek(prefixEnd(prefix)).index - first;
    const entries = this.#pending.entries(first, count);
    for (const { key, value } of this.#stream.work.each(
      entries,
      "acknowledge or claim entries first",
    )) {
      yield decodePending(readId(key, prefix.length), value);
    }
  }

  /** The last pending entry of a group. */
  lastPending(group: string): StreamId | undefined {
    const prefix = keyOf("", group);
    const { index } = this.#pending.seek(prefixEnd(prefix));
    if (this.pendingCount(group) === 0) return undefined;
    for (const { key } of this.#pending.entries(index - 1, 1)) return readId(key, prefix.length);
    return undefined;
  }

  pending(group: string, id: StreamId): Pending | undefined {
    const position = this.#pending.seek(pendingKey(group, id));
    return position.isFound ? decodePending(id, this.#pending.at(position).value) : undefined;
  }

  /** Records an entry's delivery to a consumer. The caller updates the consumer's counts. */
  putPending(group: string, { id, consumer, deliveredAt, deliveryCount }: Pending): void {
    // XCLAIM can set any 64-bit count.
    const count = Math.min(deliveryCount, Number.MAX_SAFE_INTEGER);
    const writer = new Writer(64).f64(deliveredAt).varint(count).raw(bytesOf(consumer));
    put(this.#pending, pendingKey(group, id), writer.finishPooled());
  }

  /** Removes an acknowledged or deleted entry. Returns false if it was not pending. */
  removePending(group: string, id: StreamId): boolean {
    const pending = this.pending(group, id);
    if (pending === undefined) return false;
    this.#drop(group, id);
    const consumer = this.consumer(group, pending.consumer);
    if (consumer !== undefined) {
      this.putConsumer(group, { ...consumer, pending: Math.max(0, consumer.pending - 1) });
    }
    return true;
  }

  #drop(group: string, id: StreamId): void {
    const { index, isFound } = this.#pending.seek(pendingKey(group, id));
    if (isFound) this.#pending.remove(index, 1);
  }

  /** The metadata rows under a key prefix, sorted by the key's last component. */
  #rows(kind: string, ...names: readonly string[]): { name: string; value: Uint8Array }[] {
    const prefix = keyOf(kind, ...names);
    const { index } = this.#metadata.seek(prefix);
    const count = this.#metadata.seek(prefixEnd(prefix)).index - index;
    const rows = Array.from(this.#metadata.entries(index, count), ({ key, value }) => ({
      name: textOf(key.subarray(prefix.length + 4)),
      value,
    }));
    return rows.sort((a, b) => (a.name < b.name ? -1 : 1));
  }
}

function pendingKey(group: string, id: StreamId): Uint8Array {
  return Buffer.concat([keyOf("", group), idBytes(id)]);
}

function decodeGroup(name: string, value: Uint8Array): Group {
  const reader = new Reader(value);
  const lastId = readId(reader.raw(16));
  return { name, lastId, entriesRead: reader.optional((from) => from.varint()) };
}

function decodeConsumer(name: string, value: Uint8Array): Consumer {
  const reader = new Reader(value);
  return { name, seenAt: reader.f64(), activeAt: reader.f64(), pending: reader.varint() };
}

function decodePending(id: StreamId, value: Uint8Array): Pending {
  const reader = new Reader(value);
  const [deliveredAt, deliveryCount] = [reader.f64(), reader.varint()];
  return { id, deliveredAt, deliveryCount, consumer: textOf(reader.raw(reader.remaining)) };
}
