// Finds, creates and cleans up a worker's logical replication slot. `nextSlotStep` makes the
// decisions.

import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "pg";
import { type LogPosition, parseLsn } from "../../../core/changes/log-position.js";
import {
  clusterPrefix,
  historyPrefix,
  type LogHistory,
  nextSlotStep,
  slotName,
} from "../../../core/changes/slot-start.js";
import type { Database, ListedSlot } from "../../postgres/database.js";
import { type CatalogueQuery, fingerprintOf } from "../catalogue.js";
import type { OriginSettings } from "../origin-options.js";

export type SlotDeps = {
  /** The connection that will stream. A temporary slot belongs to it. */
  readonly client: Client;
  readonly database: Database;
  readonly settings: Pick<OriginSettings, "slot" | "mappingTexts"> & CatalogueQuery;
  /** The cache cluster's id. */
  readonly cacheId: string;
  /** The WAL position that this worker reached on earlier connections. */
  readonly resumePosition: LogPosition;
  /** The slot's new name, if the worker is resuming after a rename. */
  readonly renamed: string | undefined;
  /** Called once the server has begun creating a slot, which will report all later commits. */
  readonly onSlot: () => void;
  /** Called with the reason why the worker is blocked. */
  readonly onWaiting: (reason: string) => void;
  readonly signal: AbortSignal;
};

export type OpenSlot = {
  readonly name: string;
  readonly from: LogPosition;
  /** Whether the slot is dropped with its connection, even if it was copied first. */
  readonly isTemporary: boolean;
  /** The schema snapshot for which the cache is up to date with the slot, if any. */
  readonly tables: string | undefined;
  /** The persistent name for a snapshot; undefined means the slot may not outlast its worker. */
  readonly nameFor: (tables: string) => string | undefined;
  /** The name under which the slot is handed over to the next worker. */
  readonly handoverName: (tables: string) => string;
};

/** Thrown when another worker holds the slot. */
export class SlotInUse extends Error {
  override readonly name = "SlotInUse";
}

/** How often to report what blocks a worker, and to look for a new slot, in milliseconds. */
const reportMs = 2000;
const pollMs = 50;
/** SQLSTATE codes for an active slot and a duplicate slot name. */
const inUseCodes: ReadonlySet<unknown> = new Set(["55006", "42710"]);

const waitingForPrimaryText =
  "the replica is waiting for the primary to log its running transactions; " +
  "if the primary is idle, run SELECT pg_log_standby_snapshot() there";

/** Converts "slot in use" errors to {@link SlotInUse}; returns other errors unchanged. */
export function slotError(error: unknown): unknown {
  return inUseCodes.has((error as { code?: unknown })?.code) ? inUseError(error) : error;
}

function inUseError(cause?: unknown): SlotInUse {
  return new SlotInUse("another worker holds the replication slot", { cause });
}

/**
 * Opens a slot from which streaming misses no changes.
 * @throws {Error} when there is no such publication
 * @throws {SlotInUse} when another worker holds the slot or is creating it
 */
export async function openSlot(deps: SlotDeps): Promise<OpenSlot> {
  const { client, database, settings, cacheId, renamed } = deps;
  const identified = await client.query<{ systemid: string; timeline: number; xlogpos: string }>(
    "IDENTIFY_SYSTEM",
  );
  const { systemid = "", timeline = 0, xlogpos = "0/0" } = identified.rows[0] ?? {};
  // A restarted replica may show older rows than its slot has confirmed, until it has replayed
  // them again. Nothing would invalidate those, so each run has its own slots.
  const run = await database.replicaRun();
  const system = run === undefined ? systemid : `${systemid} ${run}`;
  const publication = await database.publication(settings.publication);
  const history = await findHistory(deps, { system, timeline, cache: cacheId, publication });
  const tables = await fingerprintOf(database, settings);
  const name = slotName(settings.slot, history, tables);
  const prefix = historyPrefix(settings.slot, history);
  const names = renamed === undefined ? [name] : [name, renamed];
  const mayBeRetained = await database.limitsSlots();
  let { resumePosition } = deps;
  let created: LogPosition | undefined;
  for (;;) {
    const tempName = temporaryName(prefix);
    const existing =
      created === undefined ? await database.slot(names, prefix, tempName) : undefined;
    if (existing?.isActive) throw inUseError();
    const end = parseLsn(xlogpos);
    switch (
      nextSlotStep({ existing, end, followed: resumePosition, isCreated: created !== undefined })
    ) {
      case "drop":
        if (existing?.leftWith === undefined) await database.dropSlot(existing?.name ?? name);
        else await database.disconnect({ processID: existing.leftWith });
        resumePosition = 0n;
        break;
      case "create":
        created = await createSlot(deps, tempName);
        break;
      case "stream": {
        const isPersistent = existing !== undefined && existing.leftWith === undefined;
        if (existing !== undefined && !isPersistent) await takeSlot(deps, existing, tempName);
        const handoverName = (current: string) => slotName(settings.slot, history, current);
        return {
          name: isPersistent ? existing.name : tempName,
          from: existing?.from ?? created ?? 0n,
          isTemporary: !isPersistent,
          tables: existing?.name === name ? tables : undefined,
          nameFor: (current) => (isPersistent || mayBeRetained ? handoverName(current) : undefined),
          handoverName,
        };
      }
    }
  }
}

/** Keeps the text of an existing slot, so that workers with and without an added line share it. */
async function findHistory(
  { database, settings: { slot, mappingTexts } }: SlotDeps,
  known: Omit<LogHistory, "mapping">,
): Promise<LogHistory> {
  const histories = mappingTexts.map((mapping) => ({ ...known, mapping }));
  const [first] = histories as [LogHistory];
  if (histories.length === 1) return first;
  const prefixes = histories.map((history) => historyPrefix(slot, history));
  const [found] = await database.rows<{ at: number }>(
    `SELECT at::int - 1 AS at
     FROM unnest($1::text[]) WITH ORDINALITY AS p (prefix, at)
       JOIN pg_replication_slots ON starts_with(slot_name, prefix)
     ORDER BY active DESC, wal_status = 'lost', confirmed_flush_lsn DESC, at LIMIT 1`,
    [prefixes],
  );
  return histories[found?.at ?? 0] ?? first;
}

/** All workers use the same name, so that only one can start at a time. */
function temporaryName(prefix: string): string {
  return `${prefix}_new`;
}

/**
 * Drops slots of the same cache that are unused both now and at the last call. They belong to
 * earlier mappings, and would retain WAL needlessly. Returns those that are unused.
 */
export async function sweepSlots(
  { database, settings, cacheId }: Pick<SlotDeps, "database" | "settings" | "cacheId">,
  current: string,
  unusedBefore: ReadonlySet<string>,
): Promise<ReadonlySet<string>> {
  const prefix = clusterPrefix(settings.slot, { cache: cacheId });
  const unused = await database.unusedSlots(prefix, current);
  for (const name of unused) {
    // A worker may have taken it meanwhile.
    if (unusedBefore.has(name)) await database.dropSlot(name).catch(() => undefined);
  }
  return new Set(unused);
}

/** Takes over the slot that a previous worker handed over. */
async function takeSlot(
  { client, database }: SlotDeps,
  { name, leftWith: processID }: ListedSlot,
  tempName: string,
): Promise<void> {
  const both = [name, tempName].map((one) => client.escapeLiteral(one)).join();
  const error = await client.query(`SELECT pg_copy_logical_replication_slot(${both}, true)`).then(
    () => undefined,
    (reason: unknown) => slotError(reason),
  );
  if (error instanceof SlotInUse) throw error;
  await database.disconnect({ processID });
  if (error !== undefined) throw error;
}

/**
 * Creates a temporary slot, for which PostgreSQL waits until all current write transactions have
 * ended. Replication commands take no parameters; the name consists of plain letters.
 */
async function createSlot(deps: SlotDeps, name: string): Promise<LogPosition> {
  const { client, signal } = deps;
  const cancel = new AbortController();
  const slot = client.escapeIdentifier(name);
  const creating = client.query<{ consistent_point: string }>(
    `CREATE_REPLICATION_SLOT ${slot} TEMPORARY LOGICAL pgoutput NOEXPORT_SNAPSHOT`,
  );
  try {
    const both = AbortSignal.any([signal, cancel.signal]);
    const { rows } = await Promise.race([creating, reportSlot(deps, name, both)]);
    return parseLsn(rows[0]?.consistent_point ?? "0/0");
  } catch (error) {
    creating.catch(() => undefined);
    // While it waits, the server does not notice that its client has gone, and holds the name.
    if (signal.aborted) await deps.database.disconnect(client).catch(() => undefined);
    throw slotError(error);
  } finally {
    cancel.abort();
  }
}

/** @throws when the database is unreachable, or the signal is aborted */
async function reportSlot(deps: SlotDeps, name: string, signal: AbortSignal): Promise<never> {
  const { client, database, onSlot, onWaiting } = deps;
  do await delay(pollMs, undefined, { signal });
  while (!(await database.isServing(name, client)));
  if (!signal.aborted) onSlot();
  for (;;) {
    await delay(reportMs, undefined, { signal });
    const writer = await database.oldestWriter();
    const isReplica = (await database.replicaRun()) !== undefined;
    const reason = isReplica ? waitingForPrimaryText : writer && blockedByMessage(writer);
    if (reason !== undefined && !signal.aborted) onWaiting(reason);
  }
}

/** Formats the status message for a worker that a write transaction blocks. */
export function blockedByMessage(writer: string): string {
  return `waiting for a write transaction to end: ${writer}`;
}
