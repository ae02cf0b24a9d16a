// Stores, for other nodes' shards, the keys and tags that changed since their last backup fell out
// of sync (notes; see notes.ts). All shards share one memory limit. The notes stay until that
// backup, the standby, fetches them or is no longer one.

import { byteText } from "../../../base/bytes.js";
import { getOrCreate } from "../../../base/maps.js";
import type { ClientId, NamespaceId, Sequence, ShardId } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import {
  addRequest,
  type Coverage,
  type Note,
  type NoteBatch,
  type NotedRequest,
  type NotePage,
  noteBytes,
} from "./notes.js";

/** Identifies a standby: see `Standby.since`. */
export type StandbyName = { readonly shard: ShardId; readonly since: number };

/** One namespace's notes in one shard: the sequences, by {@link byteText} of the invalidation. */
type NoteGroup = { readonly sequences: Map<string, Sequence>; bytes: number };

type ShardNotes = {
  readonly since: number;
  coverage: Coverage | undefined;
  readonly groups: Map<NamespaceId, NoteGroup>;
  /** For as many clients as a replica remembers. */
  readonly requests: Map<ClientId, NotedRequest>;
  /** Set once the standby has asked for them. They never change afterwards. */
  sealed: readonly SealedGroup[] | undefined;
};

type SealedGroup = {
  readonly namespace: NamespaceId;
  readonly names: readonly string[];
  readonly sequences: ReadonlyMap<string, Sequence>;
};

/** The invalidation of an overflow, which stands for all earlier notes of its group. */
const overflow = "";

export class NoteStore {
  readonly #bytesMax: number;
  readonly #shards = new Map<ShardId, ShardNotes>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Stores a batch. Returns the sequence to acknowledge; undefined if there is none. */
  add(name: StandbyName, { coverage, notes, requests }: NoteBatch): Sequence | undefined {
    const shard = this.#open(name);
    if (shard === undefined) return undefined;
    // The primary may still hold its lease, and the standby would not learn of a later change.
    // ⚑ fetched-notes-are-sealed
    if (shard.sealed !== undefined) return undefined;
    const lineage = coverage.lineage ?? shard.coverage?.lineage;
    const before = shard.coverage ?? coverage;
    // After a gap, the notes serve only a standby that has the missing records.
    // ⚑ keeper-admits-gaps
    const base = coverage.base > before.last ? coverage.base : before.base;
    const { last, time } = coverage.last > before.last ? coverage : before;
    const stored = Math.max(before.lastStoredInSync, coverage.lastStoredInSync) as Sequence;
    shard.coverage = { base, last, lastStoredInSync: stored, time, lineage };
    for (const { namespace, sequence, invalidation } of notes) {
      const group = getOrCreate(shard.groups, namespace, emptyGroup);
      this.#put(group, byteText(invalidation), sequence);
    }
    for (const request of requests) addRequest(shard.requests, request);
    for (const oldest of shard.requests.keys()) {
      if (shard.requests.size <= limits.dedupeClientsMax) break;
      shard.requests.delete(oldest);
    }
    while (this.#bytes > this.#bytesMax && this.#collapseLargest());
    return last;
  }

  /** Seals the notes, and returns about `bytesMax` of them from an offset on. */
  fetch(name: StandbyName, offset: number, bytesMax: number): NotePage | undefined {
    const shard = this.#open(name);
    if (shard === undefined) return undefined;
    shard.sealed ??= Array.from(shard.groups, ([namespace, { sequences }]) => {
      return { namespace, names: [...sequences.keys()], sequences };
    });
    const notes: Note[] = [];
    let [total, bytes] = [0, 0];
    for (const { namespace, names, sequences } of shard.sealed) {
      for (let at = Math.max(0, offset - total); at < names.length && bytes < bytesMax; at++) {
        const text = names[at] as string;
        const invalidation = Uint8Array.from(text, (byte) => byte.charCodeAt(0));
        notes.push({ namespace, sequence: sequences.get(text) as Sequence, invalidation });
        bytes += noteBytes(text.length);
      }
      total += names.length;
    }
    const requests = offset === 0 ? [...shard.requests.values()] : [];
    return { coverage: shard.coverage, offset, total, notes, requests };
  }

  /** Frees the notes of standbys that have ended. */
  prune(hasEnded: (name: StandbyName) => boolean): void {
    for (const [shard, { since }] of this.#shards)
      if (hasEnded({ shard, since })) this.#free(shard);
  }

  /** Undefined if a later standby has replaced this one. */
  #open({ shard, since }: StandbyName): ShardNotes | undefined {
    const existing = this.#shards.get(shard);
    if (existing !== undefined && existing.since >= since) {
      return existing.since === since ? existing : undefined;
    }
    this.#free(shard);
    const opened: ShardNotes = {
      since,
      coverage: undefined,
      groups: new Map(),
      requests: new Map(),
      sealed: undefined,
    };
    this.#shards.set(shard, opened);
    return opened;
  }

  #free(shard: ShardId): void {
    for (const { bytes } of this.#shards.get(shard)?.groups.values() ?? []) this.#bytes -= bytes;
    this.#shards.delete(shard);
  }

  #put(group: NoteGroup, text: string, sequence: Sequence): void {
    const earlier = group.sequences.get(text);
    if (earlier === undefined || earlier < sequence) group.sequences.set(text, sequence);
    if (earlier !== undefined) return;
    group.bytes += noteBytes(text.length);
    this.#bytes += noteBytes(text.length);
  }

  /** A busy cache overflows first, and so spares the sessions in the same shard. */
  #collapseLargest(): boolean {
    let largest: NoteGroup | undefined;
    for (const { groups, sealed } of this.#shards.values()) {
      for (const group of sealed === undefined ? groups.values() : []) {
        if (group.bytes > (largest?.bytes ?? noteBytes(overflow.length))) largest = group;
      }
    }
    if (largest === undefined) return false;
    let last = 0 as Sequence;
    for (const sequence of largest.sequences.values()) if (sequence > last) last = sequence;
    this.#bytes -= largest.bytes;
    largest.bytes = 0;
    largest.sequences.clear();
    // ⚑ overflow-drops-the-namespace
    this.#put(largest, overflow, last);
    return true;
  }
}

function emptyGroup(): NoteGroup {
  return { sequences: new Map(), bytes: 0 };
}
