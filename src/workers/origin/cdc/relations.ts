// Reads the catalog facts about all tables and views that query caching needs: what else a write
// changes (cascades, triggers), and what besides rows a result depends on (policies, functions).

import {
  type KeyColumn,
  keyKindSql,
  partitionReason,
  type TrackedTable,
  type ViewParts,
} from "../../../sdk/query-contract.js";
import type { Database } from "../../postgres/database.js";

export type Relation = Pick<TrackedTable, "columns" | "changes"> & {
  readonly name: string;
  readonly unique: readonly string[];
  readonly security: Pick<TrackedTable, "guards" | "calls" | "exemptOwner">;
  /** What decides who sees its rows, besides its policies: privileges, roles and views. */
  readonly access: readonly string[];
  /** Undefined if the relation is not a view. */
  readonly view: ViewParts | undefined;
  /**
   * Why its results cannot be cached, regardless of replication settings; undefined means
   * cacheable.
   */
  readonly problem: string | undefined;
};

type RelationRow = {
  readonly name: string;
  readonly kind: string;
  readonly isPart: boolean;
  readonly isSecured: boolean;
  readonly exemptOwner: string | null;
  readonly columns: readonly (readonly [...KeyColumn, isUnique: boolean | null])[];
  /** Other tables that its policies read, and whether they call user-defined functions. */
  readonly guards: readonly string[];
  readonly isGuardedByCalls: boolean;
  /** For a view: the tables and views that it reads. */
  readonly sources: readonly string[];
  readonly definition: string | null;
  /** A hash of its privileges and those of its schema, a view's options, and all roles. */
  readonly access: string;
  /** The functions that a view or the policies call. */
  readonly calls: readonly string[];
  /** Whether a write may change other tables through triggers, rules or inheritance. */
  readonly isTriggered: boolean;
  /** Tables whose rows a write changes by a foreign key. */
  readonly cascades: readonly string[];
};

/** Lower OIDs belong to built-in objects. */
const firstUserOid = 16_384;

/** Each column adds up to two tags to the invalidation of a row. */
const taggedColumnsMax = 8;

/**
 * The columns of table `c` by which queries probably select: those that lead an index, belong to a
 * unique index or foreign key, or are named like one. A single-column primary key has row tags.
 */
export const taggedColumnsSql = `SELECT attname::text AS name, ${keyKindSql} AS kind, "isKey"
  FROM pg_attribute CROSS JOIN LATERAL (SELECT count(*) > 0 AS indexed,
      bool_or(indisunique AND indnkeyatts = 1) AS "unique",
      bool_or(indisunique AND indnkeyatts = 1 AND indisvalid AND indpred IS NULL) AS "isKey",
      bool_or(indisprimary AND indnkeyatts = 1) AS "primary"
    FROM pg_index WHERE indrelid = attrelid
      AND (indkey[0] = attnum OR indisunique AND attnum = ANY (indkey))) i
  CROSS JOIN LATERAL (SELECT attname ~ '(_id|Id)$|^tenant$' OR EXISTS (SELECT FROM pg_constraint
    WHERE conrelid = attrelid AND contype = 'f' AND attnum = ANY (conkey)) AS refers) f
  WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
    AND ${keyKindSql} IS NOT NULL AND (indexed OR refers) AND "primary" IS NOT TRUE
  ORDER BY "unique" IS NOT TRUE, NOT refers, NOT indexed, attnum LIMIT ${taggedColumnsMax}`;

// Definitions are read as trees: pg_get_viewdef would wait for the locks of a migration. The first
// nine kinds of SQLVALUEFUNCTION are CURRENT_DATE and its relatives.
const relationsSql = String.raw`
  WITH policy AS NOT MATERIALIZED (
    SELECT polrelid, refclassid, refobjid FROM pg_policy p
    JOIN pg_depend ON classid = 'pg_policy'::regclass AND objid = p.oid
  ), definition AS (
    SELECT ev_class AS owner, ev_action::text AS tree FROM pg_rewrite
    WHERE ev_type = '1' AND ev_class >= ${firstUserOid}
    UNION ALL SELECT polrelid, polqual::text FROM pg_policy WHERE polcmd IN ('r', '*')
  ), called AS (
    SELECT owner, array_agg(DISTINCT name) AS names FROM (
      SELECT owner, proname::text AS name
      FROM definition, regexp_matches(tree, ':funcid (\d+)', 'g') AS id, pg_proc
      WHERE pg_proc.oid = id[1]::oid
      UNION ALL SELECT owner, 'now' FROM definition WHERE tree ~ 'SQLVALUEFUNCTION :op [0-8] '
    ) AS calls GROUP BY owner
  ), cascading AS (
    SELECT confrelid, array_agg(DISTINCT concat(s.nspname, '.', t.relname)) AS names
    FROM pg_constraint JOIN pg_class t ON t.oid = conrelid
      JOIN pg_namespace s ON s.oid = t.relnamespace
    WHERE contype = 'f' AND (confdeltype IN ('c', 'n', 'd') OR confupdtype IN ('c', 'n', 'd'))
    GROUP BY confrelid
  ), privilege (fact) AS (
    -- These may affect a query on any table.
    SELECT m::text FROM pg_auth_members m
    UNION ALL SELECT (oid, rolsuper, rolbypassrls, rolinherit)::text FROM pg_roles
      WHERE rolsuper OR rolbypassrls OR NOT rolinherit
    UNION ALL SELECT (oid, proowner, proacl)::text FROM pg_proc WHERE proacl IS NOT NULL
  )
  SELECT concat(nspname, '.', c.relname) AS name, c.relkind AS kind, c.relispartition AS "isPart",
    c.relrowsecurity AS "isSecured",
    CASE WHEN NOT c.relforcerowsecurity THEN pg_get_userbyid(c.relowner) END AS "exemptOwner",
    to_json(ARRAY(SELECT json_build_array(name, kind, "isKey") FROM (${taggedColumnsSql}) t))
      AS columns,
    ARRAY(SELECT DISTINCT concat(s.nspname, '.', t.relname) FROM policy p
      JOIN pg_class t ON p.refclassid = 'pg_class'::regclass AND t.oid = refobjid
      JOIN pg_namespace s ON s.oid = t.relnamespace
      WHERE polrelid = c.oid AND t.oid <> c.oid) AS guards,
    EXISTS (SELECT FROM policy WHERE polrelid = c.oid AND refclassid = 'pg_proc'::regclass)
      AS "isGuardedByCalls",
    ARRAY(SELECT DISTINCT concat(s.nspname, '.', t.relname) FROM pg_rewrite r
      JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid
      JOIN pg_class t ON refclassid = 'pg_class'::regclass AND t.oid = refobjid
      JOIN pg_namespace s ON s.oid = t.relnamespace
      WHERE ev_class = c.oid AND ev_type = '1' AND t.oid <> c.oid) AS sources,
    (SELECT left(md5(ev_action::text), 8) FROM pg_rewrite WHERE ev_class = c.oid AND ev_type = '1')
      AS definition,
    md5((c.oid, c.relowner, c.relacl, nspowner, nspacl,
      CASE WHEN c.relkind = 'v' THEN c.reloptions END,
      ARRAY(SELECT (attnum, attacl)::text FROM pg_attribute
        WHERE attrelid = c.oid AND attacl IS NOT NULL ORDER BY attnum),
      (SELECT md5(string_agg(fact, ',' ORDER BY fact)) FROM privilege))::text) AS access,
    COALESCE(called.names, '{}') AS calls,
    EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal AND tgenabled <> 'D')
      OR c.relhasrules OR c.relkind = 'r' AND c.relhassubclass
      OR EXISTS (SELECT FROM pg_inherits WHERE inhrelid = c.oid) AS "isTriggered",
    COALESCE(cascading.names, '{}') AS cascades
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  LEFT JOIN called ON owner = c.oid LEFT JOIN cascading ON confrelid = c.oid
  WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND c.relpersistence <> 't'
    AND nspname <> ALL (ARRAY['information_schema', 'holdfast']) AND NOT nspname ^@ 'pg_'
  ORDER BY c.oid`;

const reasonByKind: Readonly<Record<string, string>> = {
  v: "is a view; list its underlying tables instead",
  m: "is a materialized view, which logical replication does not cover",
  f: "is a foreign table, which logical replication does not cover",
};

export async function relationsOf(database: Database): Promise<readonly Relation[]> {
  const rows = await database.rows<RelationRow>(relationsSql);
  const byName = new Map(rows.map((one) => [one.name, one]));
  const access = accessByName(byName);
  return rows.map((row) => {
    const { name, kind, isPart, isSecured, guards, isGuardedByCalls, sources, calls } = row;
    const problem = isPart ? partitionReason : reasonByKind[kind];
    const security = isSecured
      ? {
          guards: isGuardedByCalls ? ("any" as const) : guards,
          calls,
          exemptOwner: row.exemptOwner,
        }
      : {};
    const view =
      kind === "v" ? { reads: sources, calls, version: row.definition ?? "" } : undefined;
    return {
      name,
      problem,
      view,
      access: access.get(name) ?? [],
      changes: affectedTablesOf(name, byName),
      columns: row.columns.map(([column, type]): KeyColumn => [column, type]),
      unique: row.columns.flatMap(([column, , isUnique]) => (isUnique ? column : [])),
      security,
    };
  });
}

/** A view's options go to its tables, since released adapters compute a view's version too. */
function accessByName(byName: ReadonlyMap<string, RelationRow>): Map<string, string[]> {
  const all = new Map([...byName.keys()].map((name) => [name, [] as string[]]));
  for (const { name, access } of byName.values()) {
    const reached = new Set([name]);
    for (const one of reached) {
      all.get(one)?.push(access);
      for (const source of byName.get(one)?.sources ?? []) reached.add(source);
    }
  }
  return all;
}

/** The names of user-defined functions that a query may call, and that may write. */
export async function volatileFunctionsOf(database: Database): Promise<readonly string[]> {
  const functions = await database.rows<{ name: string }>(
    `SELECT DISTINCT lower(proname) AS name FROM pg_proc
     WHERE oid >= ${firstUserOid} AND provolatile = 'v' AND prorettype <> 'trigger'::regtype
     ORDER BY name`,
  );
  return functions.map(({ name }) => name);
}

/** All tables that a write to this table can also change; null means any table. */
function affectedTablesOf(
  name: string,
  byName: ReadonlyMap<string, RelationRow>,
): readonly string[] | null {
  const affected = new Set([name]);
  for (const one of affected) {
    const { isTriggered = true, cascades = [] } = byName.get(one) ?? {};
    if (isTriggered) return null;
    for (const other of cascades) affected.add(other);
  }
  affected.delete(name);
  return [...affected];
}
