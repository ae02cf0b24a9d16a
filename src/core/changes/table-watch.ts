// Watches the PostgreSQL tables whose rows are cached for schema changes, which logical replication
// does not report (PROTOCOL §14). It invalidates the affected namespaces, and records that in the
// replication slot's name.

/** Visibility levels: not yet visible, visible on the primary, or also visible on replicas. */
export const visibility = { hidden: 0, visible: 1, everywhere: 2 } as const;
export type Visibility = (typeof visibility)[keyof typeof visibility];

/**
 * - read: use the current schema snapshot from now on
 * - clear: invalidate the namespaces whose rows may have changed
 * - wait: check again soon
 * - name: copy the slot under the name for the current schema
 * - rest: nothing to do; check again later
 */
export type WatchStep = "read" | "clear" | "wait" | "name" | "rest";

export type WatchState = {
  /** Whether the catalogue differs from the snapshot used to decode changes. */
  readonly isChanged: boolean;
  /** Which readers see all transactions that began before that snapshot. */
  readonly reach: Visibility;
  /**
   * The visibility level when the namespaces were last invalidated for the snapshot; undefined
   * means never.
   */
  readonly cleared: Visibility | undefined;
  /** Whether the slot's name matches the snapshot, or the slot is temporary. */
  readonly isNamed: boolean;
};

export function nextWatchStep({ isChanged, reach, cleared, isNamed }: WatchState): WatchStep {
  // Table rewrites and publication changes do not appear in the change stream ⚑.
  // ⚑ watch-the-tables
  if (isChanged) return "read";
  // The stream lacks changes that predate the slot or that a schema change hid ⚑.
  // ⚑ slot-then-clear
  if (cleared === undefined) return "clear";
  // Earlier transactions may become visible later, and no stream reports them ⚑.
  // ⚑ clear-what-is-visible
  if (cleared < reach) return "clear";
  if (reach < visibility.everywhere) return "wait";
  return isNamed ? "rest" : "name";
}

/** Whether a stopping worker may hand its WAL position to its successor. */
export function mayHandOver(state: WatchState): boolean {
  // The successor infers from the slot's name that the namespaces were invalidated ⚑.
  // ⚑ leave-what-is-cleared
  return nextWatchStep(state) === "rest";
}

/** Whether the database may discard the WAL that has been read. */
export function mayDiscardWal({ isNamed }: Pick<WatchState, "isNamed">): boolean {
  // The slot's name tells the next worker which schema snapshot decoded the WAL. If the schema
  // changed and was reverted, it could not detect changes skipped under the interim snapshot ⚑.
  // ⚑ forget-by-the-name
  return isNamed;
}
