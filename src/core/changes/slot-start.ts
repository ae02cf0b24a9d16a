// Decides where a change data capture worker starts reading PostgreSQL's WAL (PROTOCOL §14). The
// replication slot's name identifies the configuration that it was used with, so workers are
// stateless.

import { utf8 } from "../../base/bytes.js";
import { hash32 } from "../../base/hash.js";
import type { LogPosition } from "./log-position.js";

/** Identifies the source of a slot's changes. If any field differs, the slot's WAL is unusable. */
export type LogHistory = {
  /** The database cluster's own id, and the timeline, which changes with each promotion. */
  readonly system: string;
  readonly timeline: number;
  /** The cache cluster's id. */
  readonly cache: string;
  /** The mapping of tables to keys, as text. */
  readonly mapping: string;
  /**
   * The database and the publication's OID. PostgreSQL cannot decode WAL from before the
   * publication was created or recreated.
   */
  readonly publication: string;
};

/**
 * The name of the replication slot for a history and a schema snapshot. It starts with {@link
 * historyPrefix}, so that the next snapshot's slot can continue from it.
 */
export function slotName(prefix: string, history: LogHistory, tables: string): string {
  // ⚑ slot-names-its-tables
  const schema = tables;
  return `${historyPrefix(prefix, history)}${hexHash(schema, 1)}`;
}

/** Returns the name prefix shared by all slots of one history. */
export function historyPrefix(prefix: string, history: LogHistory): string {
  const { system, timeline, mapping, publication } = history;
  // ⚑ slot-names-its-history
  const identity = [system, timeline, mapping, publication];
  return `${clusterPrefix(prefix, history)}${hexHash(JSON.stringify(identity), 1)}`;
}

/** Returns the name prefix shared by all slots of one cache cluster. */
export function clusterPrefix(prefix: string, { cache }: Pick<LogHistory, "cache">): string {
  return `${prefix}_${hexHash(cache, 1)}${hexHash(cache, 2)}_`;
}

/** The slot's state as reported by the database. */
export type SlotState = { readonly isLost: boolean };

export type SlotStatus = {
  /** The slot with the right name, or else the last one for another schema snapshot. */
  readonly existing: SlotState | undefined;
  /** The end of the database's log, and how far this worker has followed it before. */
  readonly end: LogPosition;
  readonly followed: LogPosition;
  /** Whether this connection has created a temporary slot. */
  readonly isCreated: boolean;
};

/**
 * - drop: the existing slot is unusable
 * - create: a temporary slot, from which no change is missed
 * - stream: from the slot found, or else from the temporary one
 */
export type SlotStep = "drop" | "create" | "stream";

/** The next step towards a stream without gaps. */
export function nextSlotStep({ existing, end, followed, isCreated }: SlotStatus): SlotStep {
  if (existing === undefined) return isCreated ? "stream" : "create";
  // The database has removed WAL that the slot needed, so those changes are unknown ⚑.
  // ⚑ lost-slot-is-dropped
  if (existing.isLost) return "drop";
  // A restored backup has a truncated WAL, so the cache may hold rows that no longer exist ⚑.
  // ⚑ log-is-continuous
  const canResume = end >= followed;
  return canResume ? "stream" : "drop";
}

function hexHash(text: string, seed: number): string {
  return hash32(utf8(text), seed).toString(16).padStart(8, "0");
}
