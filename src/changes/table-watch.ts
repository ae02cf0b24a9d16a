// Watches the mapped tables for schema changes, which logical replication does not report
// (PROTOCOL §14). It invalidates the affected namespaces and records that in the replication slot's
// name.

/** By whom something is seen: not by all readers, by those of the primary, or also of replicas. */
export const reaches = { hidden: 0, visible: 1, everywhere: 2 } as const;
export type Reach = (typeof reaches)[keyof typeof reaches];

/**
 * - read: go by the present picture of the tables from now on
 * - clear: invalidate the namespaces whose rows may be others
 * - wait: look again soon
 * - name: copy the slot under the name that belongs to the tables
 * - rest: all is well; look again later
 */
export type WatchStep = "read" | "clear" | "wait" | "name" | "rest";

export type WatchFacts = {
  /** Whether the catalogue has another picture than the one that changes are read with. */
  readonly isChanged: boolean;
  /** Who sees all that was begun before that picture was taken. */
  readonly reach: Reach;
  /** The reach when the namespaces were last invalidated for the picture; undefined = never. */
  readonly cleared: Reach | undefined;
  /** Whether the slot's name belongs to the picture, or the slot ends with its connection. */
  readonly isNamed: boolean;
};

export function nextWatchStep({ isChanged, reach, cleared, isNamed }: WatchFacts): WatchStep {
  // Rows can be replaced, and tables leave the log, without a word in it ⚑.
  // ⚑ watch-the-tables
  if (isChanged) return "read";
  // No stream has the changes from before the slot, nor those that another picture hid ⚑.
  // ⚑ slot-then-clear
  if (cleared === undefined) return "clear";
  // What was begun before may become visible later, and no stream tells of it ⚑.
  // ⚑ clear-what-is-visible
  if (cleared < reach) return "clear";
  if (reach < reaches.everywhere) return "wait";
  return isNamed ? "rest" : "name";
}

/** Whether a worker that ends may leave its place in the log to the next one. */
export function mayLeave(facts: WatchFacts): boolean {
  // The next one takes the namespaces for cleared, as the name of the slot says ⚑.
  // ⚑ leave-what-is-cleared
  return nextWatchStep(facts) === "rest";
}

/** Whether the database may forget the log that was read. */
export function mayForget({ isNamed }: Pick<WatchFacts, "isNamed">): boolean {
  // The slot's name tells the next worker by which picture the log was read. It would not notice
  // that changes were skipped by another one, if the tables are as before by then ⚑.
  // ⚑ forget-by-the-name
  return isNamed;
}
