// Prepares an out-of-sync backup (a standby; see notes.ts) for promotion by working out which of
// its items to drop. It fetches the list of changed keys and tags page by page, and then scans the
// unevictable namespaces. The replica is frozen meanwhile.

import { emptyBytes } from "../../../base/bytes.js";
import { getOrCreate } from "../../../base/maps.js";
import type { Instant } from "../../../base/time.js";
import { isLockInUse, mayBeCoordination } from "../../../model/coordination/coordinate.js";
import type { DataRecord } from "../../../model/data-record.js";
import type { NamespaceId, Sequence, Slot } from "../../../model/ids.js";
import { isUnevictable, type NamespaceConfig } from "../../../model/namespace-config.js";
import { nextSequence, noSequence } from "../../../model/sequence.js";
import type { PromotedItems } from "../../../model/shard-map.js";
import { type KeyQuery, scanEnd } from "../../../model/shard-store.js";
import { hasHashTag, slotOf } from "../../../model/slot.js";
import { recordOfCut } from "../../../model/stored-outcomes.js";
import { lastCommon } from "../lineage.js";
import type { ReplicaData } from "../replica-data.js";
import {
  type Coverage,
  isOverflow,
  type Note,
  type NotedRequest,
  type NotePage,
  notesOf,
  recordOf,
  requestOf,
} from "./notes.js";

export type TakeoverStage = "fetching" | "scanning" | "ready" | "impossible";

export type NamespaceOfShard = { readonly id: NamespaceId; readonly config: NamespaceConfig };

/** Beyond this many keys to drop for their hash tag, one record drops their whole namespace. */
const scannedKeysMax = 20_000;
/** The counts of a larger shard are estimates, since the promotion must not stall its node. */
const countedItemsMax = 4096;
const keyQuery: KeyQuery = { prefix: emptyBytes, pattern: emptyBytes, looks: 256, headBytes: 1 };

export class Takeover {
  /** See `Standby.since`. */
  readonly since: number;
  stage: TakeoverStage;
  /** The number of notes received. */
  offset = 0;
  /** The replica has the primary's records up to here. */
  keptThrough: Sequence;
  /** The last record of the primary that the notes cover. */
  notedThrough: Sequence = noSequence;
  /**
   * Whether a promotion costs more than a failover may: an `insync` value, or a namespace whose
   * notes overflowed. A primary that returns in time would save them.
   */
  isCostly = false;
  /** The records that drop the items which may have changed. */
  readonly records: DataRecord[] = [];
  readonly #data: ReplicaData;
  /** The namespaces that remain to be scanned, and the progress in the last one. */
  readonly #unscanned: NamespaceOfShard[];
  #scan: { cursor: number; records: DataRecord[] } = { cursor: 0, records: [] };
  /** Where missed or diverged records have changed keys, by namespace. */
  readonly #touchedSlots = new Map<NamespaceId, Set<Slot>>();
  /** The namespaces with a note that names no key, and so may concern any slot. */
  readonly #touchedWhole = new Set<NamespaceId>();

  /** @param isIntact false if a verification has found that the replica differs */
  constructor(
    since: number,
    data: ReplicaData,
    namespaces: Iterable<NamespaceOfShard>,
    isIntact: boolean,
  ) {
    this.since = since;
    this.#data = data;
    this.keptThrough = data.last;
    // ⚑ standby-is-complete
    this.stage = data.complete && isIntact ? "fetching" : "impossible";
    this.#unscanned = [...namespaces].filter(
      ({ id, config }) => isUnevictable(config) && data.store.configOf(id) !== undefined,
    );
  }

  /** Returns false for a page other than the next one. */
  receive({ coverage, offset, total, notes, requests }: NotePage, now: Instant): boolean {
    if (this.stage !== "fetching" || offset !== this.offset) return false;
    // Without a coverage, the primary has acknowledged nothing that this replica lacks.
    if (offset === 0 && coverage !== undefined && !this.#adopt(coverage, now)) {
      this.stage = "impossible";
      return true;
    }
    // ⚑ applied-notes-are-ignored
    for (const note of notes) if (note.sequence > this.keptThrough) this.#add(note);
    for (const request of requests)
      if (request.sequence > this.keptThrough) this.#refuseRetry(request);
    this.offset += notes.length;
    if (this.offset >= total) this.stage = this.#unscanned.length > 0 ? "scanning" : "ready";
    return true;
  }

  /**
   * Examines a few items for locks and for keys with a hash tag, which includes all keys under
   * `one_slot`. A queue spreads over several such keys of one slot, and half of it is worse than
   * none, so they are dropped together if anything in their slot has changed.
   */
  scan(now: Instant): void {
    const namespace = this.#unscanned.at(-1)?.id;
    if (namespace === undefined) {
      this.stage = "ready";
      return;
    }
    const { store, clock } = this.#data;
    const { cursor, records } = this.#scan;
    const { entries, to } = store.keys(namespace, cursor, keyQuery, clock.now(now));
    for (const { key, head } of entries) {
      const value = mayBeCoordination(head) ? store.copyOf({ namespace, key })?.value : undefined;
      // A flush spares locks, so each needs a record of its own.
      if (value !== undefined && isLockInUse(value)) {
        // ⚑ promotion-drops-locks
        this.records.push({ kind: "delete", namespace, key });
      } else if (
        hasHashTag(key) &&
        this.#isTouched(namespace, key) &&
        records.length <= scannedKeysMax
      ) {
        // ⚑ promotion-drops-queues
        records.push({ kind: "delete", namespace, key });
      }
    }
    this.#scan.cursor = to;
    if (to < scanEnd) return;
    const isWhole = records.length > scannedKeysMax;
    if (isWhole) this.records.push({ kind: "invalidate-namespace", namespace });
    else for (const record of records) this.records.push(record);
    this.#unscanned.pop();
    this.#scan = { cursor: 0, records: [] };
  }

  /** Returns false if some difference from the primary is named neither here nor in the notes. */
  #adopt(coverage: Coverage, now: Instant): boolean {
    const { base, last, lastStoredInSync, time, lineage = [] } = coverage;
    const data = this.#data;
    // The replica may have received records that the keeper has not.
    const common = lastCommon(data, { lineage, last: Number.MAX_SAFE_INTEGER as Sequence });
    // ⚑ standby-reaches-the-notes
    if (common === undefined || common < base) return false;
    const hasDiverged = common < data.last;
    if (hasDiverged && common < Math.max(data.log.floor, data.namesFrom)) return false;
    this.keptThrough = common;
    this.notedThrough = last;
    // ⚑ in-sync-values-await-the-primary
    this.isCostly = lastStoredInSync > common;
    // ⚑ standby-adopts-the-time
    if (time > data.clock.now(now)) data.clock.receive(time, now);
    // A deposed primary has records that its successor never had.
    // ⚑ standby-drops-its-own-changes
    for (const entry of data.log.after(common)) for (const note of notesOf(entry)) this.#add(note);
    // ⚑ standby-drops-its-own-outcomes
    for (const entry of data.log.after(common)) this.#refuseRetry(requestOf(entry));
    return true;
  }

  /**
   * The retry of a diverged write would be acknowledged although its item is dropped. That of a
   * missed write would apply again, and undo what others have written or deleted since.
   */
  #refuseRetry(request: NotedRequest | undefined): void {
    if (request === undefined) return;
    const { clientId, requestSeq: upTo } = request;
    this.records.push(recordOfCut({ clientId, upTo, clientBytes: 0 }));
  }

  #add(note: Note): void {
    // The config of a namespace that the replica has missed rejects all earlier loads.
    if (this.#data.store.configOf(note.namespace) === undefined) return;
    this.isCostly ||= isOverflow(note);
    const record = recordOf(note);
    this.records.push(record);
    if (record.kind === "delete") {
      getOrCreate(this.#touchedSlots, note.namespace, () => new Set()).add(slotOf(record.key));
    } else {
      // ⚑ keyless-note-touches-all-slots
      this.#touchedWhole.add(note.namespace);
    }
  }

  #isTouched(namespace: NamespaceId, key: Uint8Array): boolean {
    if (this.#touchedWhole.has(namespace)) return true;
    // ⚑ promotion-keeps-untouched-slots
    return this.#touchedSlots.get(namespace)?.has(slotOf(key)) === true;
  }
}

/** Call this after the EPOCH record of a promoted standby. Returns what became of its items. */
export function dropMissedItems(
  data: ReplicaData,
  takeover: Takeover | undefined,
  now: Instant,
): PromotedItems {
  const { store, outageMs } = data;
  const time = data.clock.now(now);
  const before = store.countLive(countedItemsMax, time);
  for (const record of takeoverRecords(data, takeover)) {
    data.apply({ sequence: nextSequence(data.last), time, record });
  }
  // These records do not deal with an outage that preceded them.
  data.outageMs = outageMs;
  // No client asked for these deletes, so an importer must not copy them. With the log empty, all
  // subscribers get a gap and all replicas resynchronize, as after a cold start.
  // ⚑ promotion-is-a-gap
  data.log.reset(data.last);
  data.supersedeOthers();
  const kept = store.countLive(countedItemsMax, time);
  return { kept, dropped: Math.max(0, before - kept) };
}

/** Without its notes, any item may be stale, and any outcome that of a diverged write. */
function takeoverRecords(
  { store }: ReplicaData,
  takeover: Takeover | undefined,
): readonly DataRecord[] {
  // ⚑ promoted-standby-logs-the-notes
  if (takeover?.stage === "ready") return takeover.records;
  const records: DataRecord[] = [];
  // ⚑ promotion-without-notes-drops-all
  for (const { id } of store.namespaces()) {
    records.push({ kind: "invalidate-namespace", namespace: id });
  }
  // ⚑ promotion-without-notes-drops-outcomes
  for (const cut of store.outcomes.allCuts()) records.push(recordOfCut(cut));
  return records;
}
