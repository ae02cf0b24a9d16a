// An index of the files (segments) of a node's write-ahead log: their headers, whether they are
// synced, and which of them are still needed (PROTOCOL §21).

import type { Sequence, Slot, StoreId } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";
import type { JournalFiles } from "../../ports/journal-files.js";
import type { StoreError } from "../../ports/log-store.js";
import { type SegmentHeader, segmentHeader } from "./segment-format.js";
import { readSegment } from "./segment-reader.js";
import { overlapOf, withoutRange } from "./slot-ranges.js";
import { awaitResult, type Task } from "./task.js";

export type Segment = {
  readonly file: number;
  /** Undefined if the header is unreadable, in which case the segment may cover any slots. */
  readonly header: SegmentHeader | undefined;
  /** The replica's last sequence when the segment began; 0 means unknown. */
  readonly first: Sequence;
  /** Why its header could not be read. Unlike corruption, this may be transient. */
  readonly readError?: string;
  /** A replica appends only to an `open` segment; all others are immutable. */
  state: "open" | "closed" | "synced" | "failed";
  /** Whether this process has synced it up to the end of its base. */
  hasSyncedBase: boolean;
  /** The bytes that this process has appended. */
  bytes: number;
};

type HeaderResult = Pick<Segment, "header" | "first" | "readError"> | "torn";
type Done = (error: StoreError | undefined) => void;

const allSlots: SlotRange = { lo: 0 as Slot, hi: (slotCount - 1) as Slot };

export function slotsOf({ header }: Segment): SlotRange {
  return header?.slots ?? allSlots;
}

export class Catalog {
  readonly files: JournalFiles;
  /** Whether the segments of earlier processes are known. */
  isLoaded: boolean;
  /** Files left in this data directory under previous store ids. */
  readonly foreign = new Map<StoreId, number[]>();
  readonly #segments = new Map<number, Segment>();
  readonly #existingFiles: readonly number[];
  readonly #storeId: StoreId | undefined;

  /** @param storeId undefined means that the files are only read, whichever store wrote them */
  constructor(files: JournalFiles, storeId: StoreId | undefined) {
    this.#storeId = storeId;
    this.files = files;
    this.#existingFiles = files.list();
    this.isLoaded = this.#existingFiles.length === 0;
  }

  /** Reads the headers of the segments that earlier processes wrote. */
  *load(): Task<void> {
    for (const file of this.#existingFiles) this.#register(file, yield* this.#readHeader(file));
    this.isLoaded = true;
  }

  /** Retries the headers that could not be read. */
  *reload(): Task<void> {
    for (const { file, readError } of this.newestFirst()) {
      if (readError === undefined) continue;
      const found = yield* this.#readHeader(file);
      if (this.get(file)?.readError !== undefined) this.#register(file, found);
    }
  }

  get(file: number): Segment | undefined {
    return this.#segments.get(file);
  }

  newestFirst(): Segment[] {
    return [...this.#segments.values()].sort((a, b) => b.file - a.file);
  }

  get hasClosed(): boolean {
    for (const { state } of this.#segments.values()) if (state !== "open") return true;
    return this.foreign.size > 0;
  }

  /** Whether any segment may have logged writes to these slots. */
  mayHaveLog(slots: SlotRange): boolean {
    for (const segment of this.#segments.values()) {
      if (segment.header?.mode !== "off" && overlapOf(slotsOf(segment), slots)) return true;
    }
    return !this.isLoaded;
  }

  /** @throws {Error} if the disk fails */
  create(header: SegmentHeader, first: Sequence): Segment {
    const file = this.files.create();
    const segment: Segment = { file, header, first, state: "open", hasSyncedBase: false, bytes: 0 };
    this.#segments.set(file, segment);
    return segment;
  }

  close(segment: Segment): void {
    segment.state = "closed";
    this.files.close(segment.file);
  }

  remove({ file }: Segment): void {
    this.#segments.delete(file);
    this.files.remove(file);
  }

  /** Syncs these segments, each after the closed ones that it continues. */
  sync(segments: readonly Segment[], done: Done): void {
    const [segment, ...rest] = segments;
    if (segment === undefined) done(undefined);
    else if (segment.state === "synced" || !this.#segments.has(segment.file)) this.sync(rest, done);
    else if (segment.state === "failed") done({ message: "cannot sync an earlier journal file" });
    else {
      this.sync(this.#parentsOf(segment), (error) => {
        if (error !== undefined) done(error);
        else this.#syncOne(segment, (own) => (own ? done(own) : this.sync(rest, done)));
      });
    }
  }

  /**
   * The closed segments that newer bases have superseded for all their slots, oldest first.
   * @param neededSlots the parts of these slots that this node must still be able to restore
   */
  findObsolete(neededSlots: (slots: SlotRange) => readonly SlotRange[]): Segment[] {
    const ancestors = new Set<Segment>();
    const bases: SlotRange[] = [];
    const obsolete: Segment[] = [];
    for (const segment of this.newestFirst()) {
      const slots = slotsOf(segment);
      const isInUse = segment.state === "open" || ancestors.has(segment);
      if (isInUse) for (const parent of this.#parentsOf(segment)) ancestors.add(parent);
      else {
        const newer = bases.filter((base) => overlapOf(base, slots) !== undefined);
        // ⚑ segments-await-newer-bases
        const uncovered = newer.reduce(withoutRange, neededSlots(slots));
        if (uncovered.length === 0) obsolete.push(segment);
      }
      if (segment.hasSyncedBase) bases.push(slots);
    }
    return obsolete.reverse();
  }

  #syncOne(segment: Segment, done: Done): void {
    const isClosed = segment.state !== "open";
    this.files.sync(segment.file, (error) => {
      if (isClosed && segment.state !== "failed") segment.state = error ? "failed" : "synced";
      done(this.#segments.has(segment.file) ? error : undefined);
    });
  }

  #parentsOf({ header, hasSyncedBase }: Segment): Segment[] {
    if (header === undefined || hasSyncedBase) return [];
    return header.parents.flatMap(({ file }) => this.#segments.get(file) ?? []);
  }

  #register(file: number, found: HeaderResult): void {
    this.#segments.delete(file);
    const own = this.#storeId;
    if (found === "torn") {
      if (own !== undefined) this.files.remove(file);
    } else if (own !== undefined && found.header !== undefined && found.header.storeId !== own) {
      const { storeId } = found.header;
      this.foreign.set(storeId, [...(this.foreign.get(storeId) ?? []), file]);
    } else {
      this.#segments.set(file, { file, state: "closed", hasSyncedBase: false, bytes: 0, ...found });
    }
  }

  *#readHeader(file: number): Task<HeaderResult> {
    let header: SegmentHeader | undefined;
    let first = noSequence;
    try {
      const isIntact = yield* readSegment({
        files: this.files,
        file,
        bytesMax: 1,
        onFrame: ({ body, last }) => {
          first = last;
          header = segmentHeader.decode(body);
          return undefined;
        },
      });
      if (header !== undefined || !isIntact) return { header, first };
      const synced = yield* awaitResult<number | Error>((done) =>
        this.files.syncedBytes(file, done),
      );
      if (synced instanceof Error) throw synced;
      return synced === 0 ? "torn" : { header, first };
    } catch (error) {
      return { header, first, readError: error instanceof Error ? error.message : String(error) };
    }
  }
}
