// A log of a shard's latest invalidations, for forwarding to the clusters of other regions
// (PROTOCOL §20). It is replicated with the shard's metadata, so it survives moves, splits and
// restarts, and other writes do not displace its entries. It also holds the links' positions.

import { Reader } from "../../base/binary.js";
import { RingBuffer } from "../../base/ring-buffer.js";
import {
  bytes,
  counter,
  list,
  message,
  optional,
  pair,
  since,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import {
  type LinkInvalidation,
  type LinkRecord,
  linkCause,
  linkInvalidation,
} from "../../model/data-record.js";
import type { Sequence } from "../../model/ids.js";
import { linkPosition, type StoredPosition } from "../../model/links.js";
import type { LinkLogView } from "../../model/shard-store.js";

const entry = struct({ sequence: counter<Sequence>(), encoded: bytes });
type Entry = ValueOf<typeof entry>;

export const linkTables = struct({
  floor: counter<Sequence>(),
  entries: list(entry),
  positions: since(5, optional(list(linkPosition)), undefined),
  floors: since(5, list(pair(text(), counter<Sequence>())), []),
});
type LinkTables = ValueOf<typeof linkTables>;
export const noLinkTables: LinkTables = {
  floor: 0 as Sequence,
  entries: [],
  positions: undefined,
  floors: [],
};

const plainEntry = message(linkInvalidation);
/** It begins with an empty string, where a plain entry has its namespace. */
const entryWithCause = message(
  struct({ marker: text(), cause: linkCause, names: linkInvalidation }),
);
/** Entries are packed into blocks, since an object for each would be most of their memory. */
type Block = {
  readonly view: DataView;
  /** The offsets of its first entry and of its free space. */
  start: number;
  end: number;
  newest: Sequence;
};

const blockBytes = 4096;
/** An entry begins with its sequence (8 bytes) and its length (4 bytes). */
const headerBytes = 12;
/** The key of the floor that applies to every namespace. */
const anyNamespace = "";
/** Beyond this many namespaces, dropped entries raise the floor of all namespaces. */
const floorsMax = 1024;

export class LinkLog implements LinkLogView {
  readonly #blocks = new RingBuffer<Block>();
  #floor: Sequence;
  #bytes = 0;
  #positions: LinkTables["positions"];
  /**
   * The last dropped entry by namespace. Older formats lack it, so all replicas begin to track it
   * at the first record of positions.
   */
  readonly #floors: Map<string, Sequence>;

  constructor({ floor, entries, positions, floors }: LinkTables = noLinkTables) {
    this.#floor = floor;
    this.#positions = positions;
    this.#floors = new Map(floors);
    for (const { sequence, encoded } of entries) this.#push(sequence, encoded);
  }

  get floor(): Sequence {
    return this.#floor;
  }

  floorOf(namespace: string): Sequence {
    // ⚑ link-floor-by-namespace
    if (this.#positions === undefined) return this.#floor;
    const floors = this.#floors;
    return Math.max(floors.get(anyNamespace) ?? 0, floors.get(namespace) ?? 0) as Sequence;
  }

  get positions(): readonly StoredPosition[] | undefined {
    return this.#positions;
  }

  store(positions: readonly StoredPosition[]): void {
    if (this.#positions === undefined) this.#floors.set(anyNamespace, this.#floor);
    this.#positions = positions;
  }

  get newest(): Sequence {
    return this.#blocks.at(this.#blocks.length - 1)?.newest ?? this.#floor;
  }

  /**
   * Applies a record. The record sets the size limit, so that all replicas drop the same entries.
   */
  add(sequence: Sequence, record: LinkRecord): void {
    this.#push(sequence, encodeEntry(record));
    while (this.#bytes > record.retainedBytes) {
      const block = this.#blocks.at(0);
      if (block === undefined) return;
      // ⚑ link-log-has-a-floor
      this.#floor = sequenceAt(block, block.start);
      const name = this.#positions && forwardedNameAt(block, block.start);
      if (name !== undefined) this.#raiseFloorOf(name);
      const size = sizeAt(block, block.start);
      this.#bytes -= size;
      block.start += size;
      if (block.start === block.end) this.#blocks.shift();
    }
  }

  *after(position: Sequence): Iterable<{ sequence: Sequence; names: LinkInvalidation }> {
    for (const { sequence, encoded } of this.#entriesAfter(position)) {
      yield { sequence, names: decodeEntry(encoded) };
    }
  }

  tables(): LinkTables {
    const entries = [...this.#entriesAfter(-1)];
    return { floor: this.#floor, entries, positions: this.#positions, floors: [...this.#floors] };
  }

  #raiseFloorOf(name: string): void {
    const hasRoom = this.#floors.has(name) || this.#floors.size < floorsMax;
    this.#floors.set(hasRoom ? name : anyNamespace, this.#floor);
  }

  /** The bytes stay valid, because a block is only appended to. */
  *#entriesAfter(position: number): Iterable<Entry> {
    for (let index = this.#blockAfter(position); ; index++) {
      const block = this.#blocks.at(index);
      if (block === undefined) return;
      for (let at = block.start; at < block.end; at += sizeAt(block, at)) {
        const sequence = sequenceAt(block, at);
        if (sequence <= position) continue;
        const length = sizeAt(block, at) - headerBytes;
        yield { sequence, encoded: new Uint8Array(block.view.buffer, at + headerBytes, length) };
      }
    }
  }

  #blockAfter(position: number): number {
    let [low, high] = [0, this.#blocks.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#blocks.at(middle)?.newest ?? 0) <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #push(sequence: Sequence, borrowed: Uint8Array): void {
    const size = headerBytes + borrowed.length;
    let block = this.#blocks.at(this.#blocks.length - 1);
    if (block === undefined || block.end + size > block.view.byteLength) {
      // A large entry gets a block of its own size, so that little space is left unused.
      const view = new DataView(new ArrayBuffer(size > blockBytes / 4 ? size : blockBytes));
      block = { view, start: 0, end: 0, newest: sequence };
      this.#blocks.push(block);
    }
    block.view.setFloat64(block.end, sequence);
    block.view.setUint32(block.end + 8, size);
    new Uint8Array(block.view.buffer).set(borrowed, block.end + headerBytes);
    block.end += size;
    block.newest = sequence;
    this.#bytes += size;
  }
}

function sequenceAt({ view }: Block, offset: number): Sequence {
  return view.getFloat64(offset) as Sequence;
}

function encodeEntry(record: LinkRecord): Uint8Array {
  if (record.kind === "link") return plainEntry.encode(record);
  return entryWithCause.encode({ marker: "", cause: record.cause, names: record });
}

function decodeEntry(encoded: Uint8Array): LinkInvalidation {
  if (encoded[0] !== 0) return plainEntry.decode(encoded);
  const { cause, names } = entryWithCause.decode(encoded);
  return { cause, ...names };
}

/** An entry's namespace; undefined for a local one, whose loss is no gap for other clusters. */
function forwardedNameAt({ view }: Block, offset: number): string | undefined {
  const reader = new Reader(new Uint8Array(view.buffer, offset + headerBytes));
  const name = reader.string();
  if (name !== "") return name;
  return linkCause.read(reader) === "local" ? undefined : reader.string();
}

function sizeAt({ view }: Block, offset: number): number {
  return view.getUint32(offset + 8);
}
