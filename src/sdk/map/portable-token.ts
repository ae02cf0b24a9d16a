// Encodes the read-your-writes token of a session that may visit the clusters of several regions,
// whose sequence numbers are unrelated.
//
// Every reader of a SessionToken ignores entries with sequence 0, so these carry the headers that
// name each section's cluster. The issuing cluster's positions follow as ordinary entries. Those of
// other clusters are wrapped in ignored entries, which hides them from nodes.

import { createHash } from "node:crypto";
import { DecodeError, Reader, Writer } from "../../base/binary.js";
import { concatBytes } from "../../base/bytes.js";
import { SessionToken } from "../../model/session-token.js";
import { slotCount } from "../../model/slot.js";
import type { ClusterMap } from "./shard-view.js";

/** A header begins with the entry from its kind to the last slot. */
const kinds = { unlinked: 0, linked: 1, wrapped: 2 } as const;
const lastSlot = slotCount - 1;
/** An ignored entry carries three bytes, half in each of its slots. */
const wordBytes = 3;
const halfWord = 2 ** 12;
const clusterBytes = 2 * wordBytes;
/** A cookie holds this much as base64. Beyond it, only the last other cluster is remembered. */
const bytesMax = 3000;

type Section = { readonly kind: number; readonly cluster: string; readonly entries: Uint8Array };
type Cluster = Pick<ClusterMap, "clusterId" | "rules">;

export class PortableToken {
  readonly #cluster: () => Cluster;
  #own: SessionToken;
  /** The most recently visited first. Until the cluster is known, they include its own. */
  #others: Section[] = [];
  #isResolved = false;

  /** @throws {DecodeError} when the bytes are malformed */
  constructor(bytes: Uint8Array, cluster: () => Cluster) {
    this.#cluster = cluster;
    const reader = new Reader(bytes);
    const unmarked = new Writer(64);
    while (reader.remaining > 0) {
      const [lo, hi, sequence] = [reader.varint(), reader.varint(), reader.varint()];
      const isHeader = sequence === 0 && hi === lastSlot && lo <= kinds.wrapped;
      if (isHeader) this.#others.push(readSection(reader, lo));
      else unmarked.varint(lo).varint(hi).varint(sequence);
    }
    this.#own = SessionToken.read(unmarked.finish());
  }

  /** The positions in the client's own cluster. */
  get own(): SessionToken {
    if (!this.#isResolved) this.#resolve(this.#cluster());
    return this.#own;
  }

  bytes(): Uint8Array {
    const [entries, map] = [this.own.bytes(), this.#cluster()];
    const kind = isLinked(map) ? kinds.linked : kinds.unlinked;
    const isMarked = this.#isResolved && entries.length > 0;
    let bytes = isMarked ? encodeSection({ kind, cluster: nameOf(map), entries }) : entries;
    for (const [at, section] of this.#others.entries()) {
      const longer = concatBytes([bytes, encodeSection(section)]);
      if (at === 0 || longer.length <= bytesMax || !this.#isResolved) bytes = longer;
    }
    return bytes;
  }

  /** A lazy client learns its cluster only after sessions have been created. */
  #resolve(map: Cluster): void {
    if (map.clusterId === "") return;
    this.#isResolved = true;
    if (this.#others.length === 0) return;
    const own = nameOf(map);
    const merged = new Map([[own, [this.#own.bytes()]]]);
    for (const { kind, cluster, entries } of this.#others) {
      // Without links, another id means that the cluster was rebuilt, and the writes are lost.
      const name = kind === kinds.unlinked && !isLinked(map) ? own : cluster;
      merged.set(name, [...(merged.get(name) ?? []), entries]);
    }
    this.#others = [];
    for (const [cluster, parts] of merged) {
      const token = SessionToken.read(concatBytes(parts));
      if (cluster === own) this.#own = token;
      else this.#others.push({ kind: kinds.wrapped, cluster, entries: token.bytes() });
    }
  }
}

function isLinked({ rules }: Cluster): boolean {
  for (const { link } of rules.values()) if (link !== undefined) return true;
  return false;
}

function nameOf({ clusterId }: Cluster): string {
  return createHash("sha256").update(clusterId).digest().toString("hex", 0, clusterBytes);
}

function encodeSection({ kind, cluster, entries }: Section): Uint8Array {
  const writer = new Writer(64).varint(kind).varint(lastSlot).varint(0);
  const header = Buffer.alloc(clusterBytes + wordBytes, cluster, "hex");
  header.writeUIntBE(entries.length, clusterBytes, wordBytes);
  wrap(writer, header);
  if (kind === kinds.wrapped) wrap(writer, entries);
  else writer.raw(entries);
  return writer.finish();
}

function readSection(reader: Reader, kind: number): Section {
  const cluster = unwrap(reader, clusterBytes).toString("hex");
  const length = unwrap(reader, wordBytes).readUIntBE(0, wordBytes);
  const entries = kind === kinds.wrapped ? unwrap(reader, length) : reader.raw(length);
  // A malformed token must fail now, not in a later read.
  SessionToken.read(entries);
  return { kind, cluster, entries };
}

function wrap(writer: Writer, bytes: Uint8Array): void {
  const padded = Buffer.concat([bytes], bytes.length + wordBytes);
  for (let at = 0; at < bytes.length; at += wordBytes) {
    const word = padded.readUIntBE(at, wordBytes);
    const [high, low] = [Math.floor(word / halfWord), word % halfWord];
    writer
      .varint(high)
      .varint(halfWord + low)
      .varint(0);
  }
}

function unwrap(reader: Reader, length: number): Buffer {
  if (length > reader.remaining) throw new DecodeError("truncated section");
  const bytes = Buffer.alloc(length + wordBytes);
  for (let at = 0; at < length; at += wordBytes) {
    const [high, low, sequence] = [reader.varint(), reader.varint() - halfWord, reader.varint()];
    if (high >= halfWord || low < 0 || low >= halfWord || sequence !== 0) {
      throw new DecodeError("invalid section");
    }
    bytes.writeUIntBE(high * halfWord + low, at, wordBytes);
  }
  return bytes.subarray(0, length);
}
