// Verifies a node's write-ahead log files for a shard that awaits recovery, and finds the newest
// state that can be replayed for each hash slot (PROTOCOL §21).

import type { NamespaceRecord } from "../../core/control/state/control-state.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import type { Incarnation, NamespaceId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import { type Catalog, type Segment, slotsOf } from "./catalog.js";
import { frameKinds, type Position, type SegmentHeader } from "./segment-format.js";
import { readSegment } from "./segment-reader.js";
import { overlapOf, withoutRange } from "./slot-ranges.js";
import { awaitResult, type Task } from "./task.js";

/**
 * The valid frames of a segment. Each offset marks the end of a frame, or is infinite if that frame
 * is missing.
 */
export type Scan = {
  readonly header: SegmentHeader;
  bytes: number;
  tablesOffset: number;
  baseEndOffset: number;
  position: Position | undefined;
  isEnded: boolean;
  /** `torn` means invalid bytes that were never synced, as expected after a power failure. */
  damage: "corrupt" | "truncated" | "torn" | undefined;
};

/** The state of a slot range at the end of a segment's valid prefix. */
export type RecoverableRange = Position & {
  readonly file: number;
  readonly bytes: number;
  readonly slots: SlotRange;
};

export type JournalSurvey = {
  /** Sorted by slot. */
  readonly pieces: readonly RecoverableRange[];
  /** Whether the pieces cover all slots of all namespaces. */
  readonly isWhole: boolean;
  /** The namespaces that some piece does not journal yet. */
  readonly lacking: readonly NamespaceId[];
  /** Whether the pieces contain every write that this node acknowledged in the other namespaces. */
  readonly isIntact: boolean;
  /** The file and offset at which a required segment is corrupt or truncated. */
  readonly damage: string | undefined;
  /** Scan results by file, for the pieces and the segments that they continue. */
  readonly scans: ReadonlyMap<number, Scan>;
};

export type SurveyRequest = {
  readonly slots: SlotRange;
  readonly namespaces: readonly NamespaceRecord[];
  readonly incarnation: Incarnation;
};

/** `unfinished` means that no acknowledgement relied on the segment. */
type Verdict = "usable" | "unfinished" | "broken";

const missing = Number.POSITIVE_INFINITY;

/** @throws {Error} when a file cannot be read */
export function* survey(catalog: Catalog, request: SurveyRequest): Task<JournalSurvey> {
  yield* catalog.reload();
  const scanner = new Scanner(catalog);
  const namespacesIn = (slots: SlotRange): NamespaceRecord[] =>
    request.namespaces.filter((namespace) => hasItemsIn(namespace, slots));
  const pieces: RecoverableRange[] = [];
  let uncovered = [request.slots];
  const lacking = new Set<NamespaceId>();
  let isIntact = true;
  for (const segment of catalog.newestFirst()) {
    const shared = uncovered.flatMap((range) => overlapOf(range, slotsOf(segment)) ?? []);
    for (const slots of shared.filter((range) => namespacesIn(range).length > 0)) {
      const verdict = yield* scanner.evaluate(segment.file, slots);
      const scan = scanner.scans.get(segment.file);
      // ⚑ damage-is-never-exact
      if (verdict === "broken" || scan?.damage !== undefined) isIntact = false;
      if (verdict !== "usable" || scan?.position === undefined) continue;
      const error = yield* syncSegment(catalog, segment);
      isIntact &&= error === undefined && hasIntactTail(scan, catalog, request);
      const absent = namespacesIn(slots).filter(({ id }) => !scan.header.namespaces.includes(id));
      for (const { id } of absent) lacking.add(id);
      pieces.push({ ...scan.position, file: segment.file, bytes: scan.bytes, slots });
      uncovered = withoutRange(uncovered, slots);
    }
  }
  const hasAllSlots = uncovered.every((slots) => namespacesIn(slots).length === 0);
  const readError = catalog.newestFirst().find((one) => one.readError !== undefined)?.readError;
  // Omitting these slots from the offer would abandon data that a `chown` might make readable.
  // ⚑ unreadable-is-not-lost
  if (!hasAllSlots && readError !== undefined) throw new Error(readError);
  pieces.sort((a, b) => a.slots.lo - b.slots.lo);
  return {
    pieces,
    isWhole: hasAllSlots && lacking.size === 0,
    lacking: [...lacking],
    isIntact: isIntact && hasAllSlots,
    damage: isIntact ? undefined : scanner.damage,
    scans: scanner.scans,
  };
}

function* syncSegment(catalog: Catalog, segment: Segment): Task<unknown> {
  if (segment.state === "failed") return "failed";
  if (segment.state === "synced") return undefined;
  return yield* awaitResult((done) => catalog.files.sync(segment.file, done));
}

function hasIntactTail(
  { header, isEnded }: Scan,
  { files }: Catalog,
  { incarnation }: SurveyRequest,
): boolean {
  if (header.mode === "off") return header.incarnation === incarnation;
  // ⚑ written-needs-its-boot
  return header.mode === "synced" || isEnded || header.bootId === files.bootId;
}

export class Scanner {
  /** The first damage that was found. */
  damage: string | undefined;
  readonly scans = new Map<number, Scan>();
  readonly #catalog: Catalog;

  constructor(catalog: Catalog) {
    this.#catalog = catalog;
  }

  /**
   * Whether the items of these slots can be restored from a segment. @param bytes the length of the
   * prefix to use; by default, all valid bytes
   */
  *evaluate(file: number, slots: SlotRange, bytes?: number): Task<Verdict> {
    const scan = yield* this.scan(file);
    if (scan === undefined) return "broken";
    const { header } = scan;
    // ⚑ parent-must-be-complete
    if (bytes !== undefined && scan.bytes < bytes) {
      // After a power cut, a segment may exist although the end of its parent was never synced.
      const isTruncated = scan.damage === undefined && header.bootId !== this.#catalog.files.bootId;
      if (!isTruncated && scan.damage === undefined)
        this.#recordDamage(file, "truncated", scan.bytes);
      return isTruncated ? "unfinished" : "broken";
    }
    const end = bytes ?? scan.bytes;
    // ⚑ base-counts-when-complete
    if (scan.baseEndOffset <= end) return "usable";
    // From this segment on, writes were acknowledged without being journaled.
    if (header.mode === "off") return "broken";
    if (header.needsBase || scan.tablesOffset > end) return "unfinished";
    for (const parent of header.parents) {
      const shared = overlapOf(parent.slots, slots);
      const verdict = shared && (yield* this.evaluate(parent.file, shared, parent.bytes));
      if (verdict !== undefined && verdict !== "usable") return verdict;
    }
    return "usable";
  }

  /** Undefined means the file or its header is missing. @throws {Error} when it cannot be read */
  *scan(file: number): Task<Scan | undefined> {
    const { files } = this.#catalog;
    const segment = this.#catalog.get(file);
    const header = segment?.header;
    if (segment !== undefined && header === undefined) this.#recordDamage(file, "unreadable", 0);
    if (header === undefined || this.scans.has(file)) return this.scans.get(file);
    const offsets = { bytes: 0, tablesOffset: missing, baseEndOffset: missing };
    const scan: Scan = {
      header,
      ...offsets,
      position: undefined,
      isEnded: false,
      damage: undefined,
    };
    const isIntact = yield* readSegment({
      files,
      file,
      onFrame: ({ kind, last, time, wall }, end) => {
        scan.bytes = end;
        scan.position = { last, time, wall };
        if (kind === frameKinds.tables) scan.tablesOffset = end;
        if (kind === frameKinds.baseEnd) scan.baseEndOffset = end;
        scan.isEnded = kind === frameKinds.end;
        return undefined;
      },
    });
    const synced = yield* awaitResult<number | Error>((done) => files.syncedBytes(file, done));
    if (synced instanceof Error) throw synced;
    // ⚑ synced-bytes-reveal-truncation
    if (isIntact && scan.bytes < synced) scan.damage = "truncated";
    if (!isIntact) {
      // With `synced`, the bytes may have been acknowledged although the recorded length lags.
      const mayBeTorn = header.mode === "written" && header.bootId !== files.bootId;
      scan.damage = mayBeTorn && synced > 0 && scan.bytes >= synced ? "torn" : "corrupt";
    }
    if (scan.damage && scan.damage !== "torn") this.#recordDamage(file, scan.damage, scan.bytes);
    this.scans.set(file, scan);
    return scan;
  }

  #recordDamage(file: number, kind: string, offset: number): void {
    this.damage ??= `journal file ${this.#catalog.files.pathOf(file)} is ${kind} at byte ${offset}`;
  }
}
