// Retry deduplication: stores the outcome of each client mutation, so that a retry gets the same
// response and is not applied twice (PROTOCOL §5).
//
// Only records change this table. A TIME record expires sessions that were idle for
// limits.clientSessionMs. Their outcomes are dropped, but the highest request number is retained
// for a bounded number of clients. A request up to that number is rejected; a higher one was never
// applied here and starts a new session.
// A retry is mistaken for a new request only after its own session and limits.dedupeClientsMax
// later ones have expired. The SDK and forwarding nodes stop retrying within 60 s, while a session
// lasts 10 min. The primary also discards the outcomes of active clients, by age and memory.

import { DecodeError, type Reader, type Writer } from "../../base/binary.js";
import { type Dedupe, mutationOutcome } from "../../model/data-record.js";
import type { RequestIdentity } from "../../model/data-request.js";
import { introducedIn } from "../../model/feature-versions.js";
import {
  type ClientId,
  type Sequence,
  type ShardTime,
  shardTime,
  sequence as toSequence,
} from "../../model/ids.js";
import type { OutcomeCut, StoredOutcomes } from "../../model/stored-outcomes.js";
import { type DedupeRow, OutcomeRows } from "./outcome-rows.js";

/** The result of looking up a request: unknown, its outcome, or possibly already discarded. */
export type DedupeLookup =
  | { readonly kind: "new" }
  | { readonly kind: "known"; readonly row: DedupeRow }
  | { readonly kind: "expired" };

export type DedupeLimits = {
  readonly clientsMax: number;
  readonly rowsPerClientMax: number;
  readonly sessionMs: number;
  /**
   * Only for requests that may run again once their outcome is gone. Above this size, the table
   * drops its oldest sessions, and it keeps no trace of them.
   */
  readonly lossyBytesMax?: number;
};

type Session = {
  readonly client: string;
  /** Every request number up to this one is acknowledged or discarded. */
  floor: number;
  /** The highest number seen. */
  highest: number;
  /**
   * The start of the idle period: the time of the first TIME record after the session's last
   * mutation, if any.
   */
  idleSince: ShardTime | undefined;
  readonly rows: OutcomeRows;
  /** Its neighbours in the order of the last mutation. */
  older: Session | undefined;
  newer: Session | undefined;
};

const newRequest: DedupeLookup = { kind: "new" };
const expired: DedupeLookup = { kind: "expired" };

/** The deduplication state of one shard. */
export class DedupeTable implements StoredOutcomes {
  readonly #limits: DedupeLimits;
  readonly #sessions = new Map<string, Session>();
  /** Both ends of the list of sessions, in the order of their last mutations. */
  #oldest: Session | undefined;
  #newest: Session | undefined;
  /** The highest request number of each client whose session has expired, in order of expiry. */
  readonly #expiredClients = new Map<string, number>();
  /** When this replica first saw sessions without a TIME record. Not replicated. */
  #untimedSince: ShardTime | undefined;
  #bytes = 0;

  constructor(limits: DedupeLimits) {
    this.#limits = limits;
  }

  lookup(identity: RequestIdentity): DedupeLookup {
    const { clientId, requestSeq, ackedUpTo } = identity;
    const session = this.#sessionOf(clientId);
    // Most requests arrive in order and are new, so they skip the search.
    const mayBeKnown = session !== undefined && requestSeq <= session.highest;
    const row = mayBeKnown ? session.rows.find(requestSeq) : undefined;
    if (row !== undefined) return { kind: "known", row };
    const floor = session?.floor ?? this.#expiredClients.get(clientId) ?? 0;
    return requestSeq <= Math.max(floor, ackedUpTo) ? expired : newRequest;
  }

  /** Whether {@link lookup} would classify the request as new. */
  isNew(identity: RequestIdentity): boolean {
    const session = this.#newest;
    const { clientId, requestSeq, ackedUpTo } = identity;
    const isNext = session?.client === clientId && requestSeq > session.highest;
    if (isNext && requestSeq > session.floor && requestSeq > ackedUpTo) return true;
    return this.lookup(identity) === newRequest;
  }

  /** @param result the step's result, if it is stored */
  record(dedupe: Dedupe, version: Sequence, insync: boolean, result?: Uint8Array): void {
    const { clientId, requestSeq, ackedUpTo, outcome } = dedupe;
    const session = this.#sessionOf(clientId) ?? this.#openSession(clientId);
    if (session !== this.#newest) {
      this.#unlink(session);
      this.#append(session);
    }
    session.idleSince = undefined;
    session.highest = Math.max(session.highest, requestSeq);
    const bytesBefore = session.rows.bytes;
    if (ackedUpTo > session.floor) {
      // ⚑ acked-leaves-floor
      session.floor = ackedUpTo;
      session.rows.dropUpTo(ackedUpTo);
    } else if (requestSeq === 0) {
      // The primary's own cut, of rows that a merge has left below the floor.
      session.rows.dropUpTo(ackedUpTo);
    }
    this.#addRow(session, requestSeq, { outcome, version, insync, result });
    this.#bytes += session.rows.bytes - bytesBefore;
    const { lossyBytesMax } = this.#limits;
    if (lossyBytesMax === undefined) return;
    while (this.#bytes > lossyBytesMax && this.#oldest) this.#expire(this.#oldest);
  }

  get bytes(): number {
    return this.#bytes;
  }

  cutsThrough(sequence: Sequence, sparedBytes = 0): OutcomeCut[] {
    return this.#cuts((rows) => {
      const count = rows.countThrough(sequence);
      return count === rows.size && rows.bytes <= sparedBytes ? 0 : count;
    });
  }

  halvingCuts(): OutcomeCut[] {
    // Round up even for two rows, since the first may be that of an earlier cut.
    return this.#cuts((rows) => (rows.bytes === 0 ? 0 : Math.floor(rows.size / 2) + 1));
  }

  allCuts(): OutcomeCut[] {
    return this.#cuts((rows) => rows.size);
  }

  /** @param countOf how many of a session's oldest rows to discard */
  #cuts(countOf: (rows: OutcomeRows) => number): OutcomeCut[] {
    const cuts: OutcomeCut[] = [];
    for (const { client, rows } of this.#sessions.values()) {
      const clientBytes = rows.bytes;
      const upTo = rows.highestOfFirst(countOf(rows));
      if (upTo > 0) cuts.push({ clientId: client as ClientId, upTo, clientBytes });
    }
    return cuts;
  }

  #addRow(session: Session, requestSeq: number, row: DedupeRow): void {
    session.rows.add(requestSeq, row);
    if (session.rows.size > this.#limits.rowsPerClientMax) {
      session.floor = Math.max(session.floor, session.rows.dropOldest());
    }
  }

  /** Whether a TIME record is needed, to expire a session or to start its idle period. */
  needsTimeRecord(now: ShardTime): boolean {
    if (this.#oldest === undefined) return false;
    const { idleSince } = this.#oldest;
    if (idleSince === undefined) this.#untimedSince ??= now;
    return (idleSince ?? this.#untimedSince ?? now) + this.#limits.sessionMs <= now;
  }

  /**
   * Applies a TIME record: starts the idle period of recent sessions, and expires long-idle ones.
   */
  advance(now: ShardTime): void {
    let recent = this.#newest;
    for (; recent !== undefined && recent.idleSince === undefined; recent = recent.older) {
      recent.idleSince = now;
    }
    this.#untimedSince = undefined;
    // Sessions are ordered by last activity, so stop at the first that has not expired.
    for (let oldest = this.#oldest; oldest !== undefined; oldest = this.#oldest) {
      if ((oldest.idleSince ?? now) + this.#limits.sessionMs > now) break;
      this.#expire(oldest);
    }
  }

  clear(): void {
    this.#bytes = 0;
    this.#sessions.clear();
    this.#expiredClients.clear();
    this.#oldest = undefined;
    this.#newest = undefined;
    this.#untimedSince = undefined;
  }

  /** The number of live and expired sessions, for tests and invariants. */
  get size(): { readonly sessions: number; readonly expired: number } {
    return { sessions: this.#sessions.size, expired: this.#expiredClients.size };
  }

  copy(): DedupeTable {
    const table = new DedupeTable(this.#limits);
    for (const session of this.#inOrder()) table.#add({ ...session, rows: session.rows.copy() });
    for (const [client, highest] of this.#expiredClients)
      table.#expiredClients.set(client, highest);
    return table;
  }

  /**
   * Merges the tables of several shards. A request that any may have discarded counts as expired.
   * @param parts the source tables, each with its clock offset
   */
  static union(
    parts: readonly { readonly table: DedupeTable; readonly behindMs: number }[],
    limits: DedupeLimits,
  ): DedupeTable {
    const union = new DedupeTable(limits);
    const floorOf = (table: DedupeTable, client: string): number =>
      table.#sessions.get(client)?.floor ?? table.#expiredClients.get(client) ?? 0;
    const highestFloor = (client: string): number =>
      Math.max(...parts.map(({ table }) => floorOf(table, client)));
    for (const { table } of parts) {
      for (const client of table.#expiredClients.keys())
        union.#recordExpired(client, highestFloor(client));
    }
    for (const { table, behindMs } of parts) {
      for (const { client, highest, rows } of table.#inOrder()) {
        const session = union.#sessions.get(client) ?? union.#openSession(client);
        session.floor = Math.max(session.floor, highestFloor(client));
        session.highest = Math.max(session.highest, session.floor, highest);
        const bytesBefore = session.rows.bytes;
        for (const [requestSeq, { outcome, ...row }] of rows.entries()) {
          const expiresAt = shardTime(outcome.expiresAt && outcome.expiresAt + behindMs);
          union.#addRow(session, requestSeq, { ...row, outcome: { ...outcome, expiresAt } });
        }
        union.#bytes += session.rows.bytes - bytesBefore;
      }
    }
    return union;
  }

  /** Appends the whole table. Equal tables have equal encodings. */
  encode(writer: Writer): void {
    writer.list([...this.#inOrder()], (to, session) => {
      to.string(session.client).varint(session.floor).varint(session.highest);
      to.optional(session.idleSince, (out, time) => out.f64(time));
      to.list([...session.rows.entries()], (out, [seq, row]) => {
        out.varint(seq).varint(row.version).bool(row.insync);
        mutationOutcome.write(out, row.outcome);
        if (out.version >= introducedIn.steps)
          out.optional(row.result, (into, bytes) => into.bytes(bytes));
      });
    });
    writer.list([...this.#expiredClients], (to, [client, highest]) =>
      to.string(client).varint(highest),
    );
  }

  /**
   * Decodes a new table.
   * @throws {DecodeError} when the bytes are malformed
   */
  static decode(reader: Reader, limits: DedupeLimits): DedupeTable {
    const table = new DedupeTable(limits);
    for (const session of reader.list(decodeSession)) table.#add(session);
    for (const [client, highest] of reader.list(decodeExpiredClient)) {
      table.#expiredClients.set(client, highest);
    }
    return table;
  }

  /** Caches the last writer's session, which usually avoids a Map lookup. */
  #sessionOf(client: string): Session | undefined {
    return this.#newest?.client === client ? this.#newest : this.#sessions.get(client);
  }

  #openSession(client: string): Session {
    const floor = this.#expiredClients.get(client) ?? 0;
    this.#expiredClients.delete(client);
    if (this.#sessions.size >= this.#limits.clientsMax && this.#oldest) this.#expire(this.#oldest);
    const session = newSession(client, floor, floor);
    this.#add(session);
    return session;
  }

  #add(session: Session): void {
    this.#sessions.set(session.client, session);
    this.#bytes += session.rows.bytes;
    this.#append(session);
  }

  /** Appends a session that is not yet in the list. */
  #append(session: Session): void {
    session.older = this.#newest;
    session.newer = undefined;
    if (this.#newest === undefined) this.#oldest = session;
    else this.#newest.newer = session;
    this.#newest = session;
  }

  #unlink({ older, newer }: Session): void {
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
  }

  *#inOrder(): Generator<Session> {
    for (let session = this.#oldest; session !== undefined; session = session.newer) yield session;
  }

  #expire(session: Session): void {
    const { client } = session;
    this.#sessions.delete(client);
    this.#bytes -= session.rows.bytes;
    this.#unlink(session);
    // ⚑ expired-leaves-floor
    this.#recordExpired(client, Math.max(session.highest, session.floor));
  }

  #recordExpired(client: string, highest: number): void {
    if (this.#limits.lossyBytesMax !== undefined) return;
    this.#expiredClients.set(client, highest);
    if (this.#expiredClients.size <= this.#limits.clientsMax) return;
    for (const oldest of this.#expiredClients.keys()) {
      this.#expiredClients.delete(oldest);
      break;
    }
  }
}

function newSession(client: string, floor: number, highest: number): Session {
  const rows = new OutcomeRows();
  return {
    client,
    floor,
    highest,
    idleSince: undefined,
    rows,
    older: undefined,
    newer: undefined,
  };
}

function decodeSession(reader: Reader): Session {
  const session = newSession(reader.string(), reader.varint(), reader.varint());
  session.idleSince = reader.optional((from) => shardTime(from.f64()));
  if (session.idleSince !== undefined && !Number.isFinite(session.idleSince)) {
    throw new DecodeError(`invalid timestamp in a deduplication record: ${session.idleSince}`);
  }
  reader.list((from) => {
    const seq = from.varint();
    const version = toSequence(from.varint());
    const insync = from.bool();
    const outcome = mutationOutcome.read(from);
    const result =
      from.version < introducedIn.steps ? undefined : from.optional((one) => one.bytes());
    // Avoid retaining the rest of the tables' buffer.
    session.rows.add(seq, { outcome, version, insync, result: result?.slice() });
  });
  return session;
}

function decodeExpiredClient(reader: Reader): [string, number] {
  return [reader.string(), reader.varint()];
}
