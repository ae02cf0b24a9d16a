// While a shard's only backup is out of sync (a standby), the primary sends the names of changed
// keys and tags (notes) to a third node, the keeper. This file sends them, one batch at a time, and
// decides when the keeper has taken too long. See notes.ts for the idea.

import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import type { ClientId, Sequence } from "../../../model/ids.js";
import { noSequence } from "../../../model/sequence.js";
import { congestedTimeoutMs } from "../../../model/settings.js";
import type { Standby } from "../../../model/shard-map.js";
import type { LagWatch } from "../lag-watch.js";
import type { OutgoingNotes } from "../ready.js";
import type { ReplicaData } from "../replica-data.js";
import type { ResolvedSettings } from "../settings.js";
import {
  addRequest,
  type Note,
  type NotedRequest,
  noteBytes,
  notesOf,
  requestOf,
  storesInSync,
} from "./notes.js";

/** Bounds the time for one batch, even if its records need no notes. */
const batchRecordsMax = 2048;
/** The keeper gets at least this long, even if the standby has used up their common deadline. */
const keeperMsMin: Duration = 300;

export class NoteSender {
  readonly standby: Standby;
  /** The keeper has the notes up to here. Initially, the standby has these records itself. */
  acked: Sequence;
  readonly #data: ReplicaData;
  #hasLineage = false;
  /** A full batch that awaits its acknowledgement. One large record can take long to note. */
  #unanswered: OutgoingNotes | undefined;
  #sentAt: Instant = distantPast;
  #lateAt: Instant;

  constructor(standby: Standby, data: ReplicaData, now: Instant) {
    this.standby = standby;
    this.#data = data;
    // ⚑ notes-start-at-acked
    this.acked = data.sweepable;
    this.#lateAt = after(now, keeperMsMin);
  }

  get isCaughtUp(): boolean {
    return this.acked >= this.#data.last;
  }

  /** The batch to send now, if any: the next one, or an unanswered one again. */
  take({ retryMs, chunkBytes }: ResolvedSettings, now: Instant): OutgoingNotes | undefined {
    if (this.isCaughtUp || now - this.#sentAt < retryMs) return undefined;
    this.#sentAt = now;
    const data = this.#data;
    // The log cannot name the differences before these points, so a standby must have passed them.
    // ⚑ notes-admit-their-gaps
    const base = Math.max(this.acked, data.log.floor, data.splitAt) as Sequence;
    if (this.#unanswered?.batch.coverage.base === base) return this.#unanswered;
    const notes: Note[] = [];
    const requests = new Map<ClientId, NotedRequest>();
    let [last, lastStoredInSync, records, bytes] = [base, noSequence, 0, 0];
    for (const entry of data.log.after(base)) {
      for (const note of notesOf(entry)) {
        notes.push(note);
        bytes += noteBytes(note.invalidation.length);
      }
      const request = requestOf(entry);
      // ⚑ requests-are-noted
      if (request !== undefined) addRequest(requests, request);
      last = entry.sequence;
      if (storesInSync(entry.record, data.store)) lastStoredInSync = last;
      if (++records === batchRecordsMax || bytes >= chunkBytes) break;
    }
    const lineage = this.#hasLineage ? undefined : data.lineage;
    const coverage = { base, last, lastStoredInSync, time: data.clock.now(now), lineage };
    const batch = { coverage, notes, requests: [...requests.values()] };
    const outgoing = { standby: this.standby, batch };
    this.#unanswered = bytes >= chunkBytes ? outgoing : undefined;
    return outgoing;
  }

  receiveAck(last: Sequence): void {
    if (last <= this.acked) return;
    this.acked = last;
    this.#hasLineage = true;
    this.#unanswered = undefined;
    this.#sentAt = distantPast;
  }

  /**
   * Whether to propose the end of the standby now, because a record has waited too long. Its wait
   * for the standby counts too, or one write could wait out two deadlines.
   */
  takeTimeout({ lagMs, oldestUnacked }: LagWatch, timeoutMs: Duration, now: Instant): boolean {
    if (now < this.#lateAt || this.acked >= oldestUnacked) return false;
    if (lagMs <= Math.max(timeoutMs, congestedTimeoutMs)) return false;
    this.postponeTimeout(now);
    return true;
  }

  /** Call this after a pause of this process, during which the keeper could not be heard. */
  postponeTimeout(now: Instant): void {
    this.#lateAt = after(now, keeperMsMin);
  }
}
