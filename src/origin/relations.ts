// What a database's catalogue says about all tables and views, for applications that cache queries:
// what else a write changes, and why a result may depend on more than rows.

import type { FollowedTable } from "../sdk/query-board.js";
import type { Database } from "./database.js";

export type Relation = Pick<FollowedTable, "guards" | "changes"> & {
  readonly name: string;
  /** Why no results of it can be cached, whatever the log has; undefined = they can. */
  readonly trouble: string | undefined;
};

type RelationRow = {
  readonly name: string;
  readonly kind: string;
  readonly isPart: boolean;
  readonly isSecured: boolean;
  /** Other tables that its policies look at, and whether they call functions of one's own. */
  readonly guards: readonly string[];
  readonly isGuardedByCalls: boolean;
  /** Whether triggers or rules do something else with a write. */
  readonly isTriggered: boolean;
  /** Tables whose rows a write changes by a foreign key. */
  readonly cascades: readonly string[];
};

const relations = `
  WITH policy AS (
    SELECT polrelid, refclassid, refobjid FROM pg_policy p
    JOIN pg_depend ON classid = 'pg_policy'::regclass AND objid = p.oid
  )
  SELECT concat(nspname, '.', c.relname) AS name, c.relkind AS kind, c.relispartition AS "isPart",
    c.relrowsecurity AS "isSecured",
    ARRAY(SELECT DISTINCT concat(s.nspname, '.', t.relname) FROM policy p
      JOIN pg_class t ON p.refclassid = 'pg_class'::regclass AND t.oid = refobjid
      JOIN pg_namespace s ON s.oid = t.relnamespace WHERE polrelid = c.oid AND t.oid <> c.oid) AS guards,
    EXISTS (SELECT FROM policy WHERE polrelid = c.oid AND refclassid = 'pg_proc'::regclass)
      AS "isGuardedByCalls",
    EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal AND tgenabled <> 'D')
      OR EXISTS (SELECT FROM pg_rewrite WHERE ev_class = c.oid AND ev_type <> '1') AS "isTriggered",
    ARRAY(SELECT concat(s.nspname, '.', t.relname) FROM pg_constraint k
      JOIN pg_class t ON t.oid = conrelid JOIN pg_namespace s ON s.oid = t.relnamespace
      WHERE confrelid = c.oid AND contype = 'f'
        AND (confdeltype IN ('c', 'n', 'd') OR confupdtype IN ('c', 'n', 'd'))) AS cascades
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND c.relpersistence <> 't'
    AND nspname <> ALL (ARRAY['information_schema', 'holdfast']) AND NOT nspname ^@ 'pg_'`;

const kinds: Readonly<Record<string, string>> = {
  v: "is a view: name the tables behind it",
  m: "is a materialized view, and no log tells of it",
  f: "is a foreign table, and no log tells of it",
};

export async function relationsOf(database: Database): Promise<readonly Relation[]> {
  const found = await database.rows<RelationRow>(relations);
  const byName = new Map(found.map((one) => [one.name, one]));
  return found.map(({ name, kind, isPart, isSecured, guards, isGuardedByCalls }) => {
    const trouble = isPart ? "is a part of another table: query that one" : kinds[kind];
    const secured = isSecured ? { guards: isGuardedByCalls ? ("any" as const) : guards } : {};
    return { name, trouble, changes: changesOf(name, byName), ...secured };
  });
}

/** All tables that a write of this one changes, too; null = any. */
function changesOf(
  name: string,
  byName: ReadonlyMap<string, RelationRow>,
): readonly string[] | null {
  const reached = new Set([name]);
  for (const one of reached) {
    const { isTriggered = true, cascades = [] } = byName.get(one) ?? {};
    if (isTriggered) return null;
    for (const other of cascades) reached.add(other);
  }
  reached.delete(name);
  return [...reached];
}
