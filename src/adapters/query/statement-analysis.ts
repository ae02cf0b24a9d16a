// Asks PostgreSQL what a statement depends on. The server plans it for unknown parameter values,
// without running it. The locks that this takes name every table and view, and the plan shows the
// conditions and function calls after views and policies have been expanded.

import { type KeyKind, keyKindSql, type QueryBoard, tableName } from "../../sdk/query-board.js";
import { type Ask, type Batch, firstUserOid } from "./database-session.js";
import {
  type Filters,
  nodesOf,
  PlanFilters,
  type PlanNode,
  parameterOffset,
} from "./plan-filters.js";
import type { TableUse } from "./query-types.js";
import { callsIn, changingIn, isSafeCall, shiftParameters } from "./sql-words.js";

type Scan = {
  readonly schema: string;
  readonly table: string;
  readonly filters?: Filters | undefined;
};

export type Analysis = {
  readonly scans: readonly Scan[];
  readonly views: readonly string[];
  readonly calls: readonly string[];
  /** Why the result may depend on further tables. */
  readonly gap: string | undefined;
  /** Why the result may change even if no row does. */
  readonly bypass: string | undefined;
};

type Relation = {
  readonly schema: string;
  readonly table: string;
  /** The table at the top of its partition tree. */
  readonly root: { readonly schema: string; readonly table: string } | null;
  readonly kinds: Readonly<Record<string, KeyKind | null>> | null;
  readonly view: { readonly version: string; readonly hasColumnAliases: boolean } | null;
};
type Explanation = {
  readonly error?: string;
  readonly plan: readonly [{ readonly Plan: PlanNode }];
  readonly parameters: readonly string[] | null;
  readonly relations: readonly Relation[] | null;
  /** Plans do not show that a comparison has a COLLATE clause. */
  readonly hasLooseCollations: boolean;
};

/** With these, the plan scans every partition and has all of a scan's conditions in its filter. */
const disabledSettings = `jit constraint_exclusion enable_partition_pruning enable_indexscan
  enable_indexonlyscan enable_bitmapscan enable_tidscan`.split(/\s+/);

const lockedRelations = `SELECT nspname AS schema, relname AS "table",
    (SELECT json_build_object('schema', s.nspname, 'table', r.relname) FROM pg_class r
      JOIN pg_namespace s ON s.oid = r.relnamespace WHERE r.oid = pg_partition_root(c.oid)) AS root,
    (SELECT json_object_agg(attname, ${keyKindSql}) FROM pg_attribute
      WHERE attrelid = c.oid AND attnum > 0) AS kinds,
    (SELECT json_build_object('version', left(md5(ev_action::text), 8),
        'hasColumnAliases', ev_action::text ~ ':alias [{]ALIAS [^}]*:colnames [(]')
      FROM pg_rewrite WHERE ev_class = c.oid AND ev_type = '1' AND relkind = 'v') AS view
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind NOT IN ('i', 'I', 't', 'c') AND c.oid = ANY (ARRAY(SELECT relation FROM pg_locks
    WHERE pid = pg_backend_pid() AND relation >= ${firstUserOid}))`;

// A DO block has neither parameters nor a result, so a transaction-local setting carries both.
// It catches errors, so that they are not logged and the prepared statement is always removed.
const deallocate = `IF EXISTS (SELECT FROM pg_prepared_statements WHERE name = 'holdfast_analysis')
  THEN DEALLOCATE holdfast_analysis; END IF`;
const explainBlock = `DO $$ DECLARE plan json; types text[]; result json; BEGIN
  SET LOCAL transaction_read_only = on; SET LOCAL lock_timeout = '1s';
  ${deallocate};
  BEGIN
    SET LOCAL plan_cache_mode = force_generic_plan; SET LOCAL max_parallel_workers_per_gather = 0;
    ${disabledSettings.map((name) => `SET LOCAL ${name} = off;`).join(" ")}
    EXECUTE format('PREPARE holdfast_analysis (bool%s) AS %s',
      repeat(', bool', ${parameterOffset - 1}), current_setting('holdfast.analysis'));
    types := (SELECT parameter_types FROM pg_prepared_statements WHERE name = 'holdfast_analysis');
    EXECUTE format('EXPLAIN (VERBOSE, COSTS OFF, FORMAT JSON) EXECUTE holdfast_analysis (NULL%s)',
      repeat(', NULL', cardinality(types) - 1)) INTO plan;
    SET LOCAL enable_indexscan = on;
    result := json_build_object('plan', plan, 'parameters', types[${parameterOffset + 1}:],
      'relations', (SELECT json_agg(r) FROM (${lockedRelations}) r),
      'hasLooseCollations', EXISTS (SELECT FROM pg_collation WHERE NOT collisdeterministic));
  EXCEPTION WHEN OTHERS THEN result := json_build_object('error', SQLERRM);
  END;
  ${deallocate};
  PERFORM set_config('holdfast.analysis', result::text, true);
END $$`;

/**
 * The named functions that are not immutable, and all of the database's own operators and casts.
 * Its own functions can be replaced at any time, so their declared volatility does not count.
 */
const opaqueCodeQuery = `SELECT kind, name, own::text FROM (
    SELECT 'function' AS kind, proname::text AS name, oid FROM pg_proc
      WHERE proname = ANY (ARRAY(SELECT json_array_elements_text($1::text::json)::name))
    UNION ALL SELECT 'operator', oprname, oprcode FROM pg_operator WHERE oid >= ${firstUserOid}
    UNION ALL SELECT 'cast to', casttarget::regtype::text, castfunc FROM pg_cast
      WHERE oid >= ${firstUserOid}
  ) code JOIN pg_proc p USING (oid), LATERAL (SELECT p.oid >= ${firstUserOid} AND NOT EXISTS (
    SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid
      AND deptype IN ('e', 'i')) AS own) origin
  WHERE own OR kind = 'function' AND provolatile <> 'i'`;

/** Plan nodes that compute their output from their inputs and expressions alone. */
const knownNodes = new Set(
  `Seq Scan, Index Scan, Index Only Scan, Subquery Scan, Function Scan, Table Function Scan,
  Values Scan, CTE Scan, WorkTable Scan, Result, ProjectSet, Append, Merge Append, Recursive Union,
  Nested Loop, Merge Join, Hash Join, Hash, Materialize, Memoize, Sort, Incremental Sort, Group,
  Aggregate, WindowAgg, Unique, SetOp, Limit`.split(/,\s+/),
);

/** Returns the analysis, or why there is none for now. */
export async function analyze(
  sql: string,
  board: QueryBoard,
  { ask, batch }: { readonly ask: Ask; readonly batch: Batch },
): Promise<Analysis | string> {
  const statement = shiftParameters(sql, parameterOffset);
  const results = await batch([
    ["SELECT set_config('holdfast.analysis', $1, true) IS NULL AS ignored", [statement]],
    [explainBlock],
    ["SELECT current_setting('holdfast.analysis') AS result"],
  ]);
  const row = results.at(-1)?.[0];
  const explanation = JSON.parse(`${row?.["result"]}`) as Explanation;
  if (explanation.error !== undefined) {
    return `PostgreSQL cannot plan it: ${shiftParameters(explanation.error, -parameterOffset)}`;
  }
  const views: string[] = [];
  for (const { schema, table, view } of explanation.relations ?? []) {
    const name = tableName(schema, table);
    if (view === null) continue;
    if (board.views[name]?.version !== view.version) return `view ${name} was just redefined`;
    views.push(name);
  }
  const nodes = nodesOf(explanation.plan[0].Plan);
  const expressions = nodes.flatMap(expressionsOf).join(",\n");
  // The plan omits inlined functions and some clauses, such as LIMIT and VALUES.
  const viewCalls = views.flatMap((name) => board.views[name]?.calls ?? []);
  const calls = [...new Set([...callsIn(sql), ...callsIn(expressions), ...viewCalls])];
  const unknown = nodes.map((node) => node["Node Type"]).find((type) => !knownNodes.has(type));
  return {
    scans: scansOf(explanation, callsIn(sql), board),
    views: views.sort(),
    calls,
    gap: await opaqueCodeIn(`${sql}\n${expressions}`, calls, ask),
    bypass: unknown === undefined ? changingIn(expressions) : `its plan has a ${unknown} node`,
  };
}

/** The tables and rows that the statement reads with these parameters. */
export function readsOf({ scans }: Analysis, values: readonly unknown[]): TableUse[] {
  return scans.map(({ schema, table, filters = [] }) => {
    const only = new Map<string, readonly unknown[]>();
    for (const [column, operands] of filters) {
      const bound = operands.flatMap((operand): unknown[] => {
        if (typeof operand === "string") return [operand];
        const value = values[operand.index];
        if (!operand.isArray) return [value];
        // An array in text form is not parsed.
        return Array.isArray(value) ? value : [undefined];
      });
      only.set(column, bound);
    }
    return { schema, table, only };
  });
}

function expressionsOf(node: PlanNode): string[] {
  return Object.entries(node)
    .filter(([field]) => /Output|Filter|Cond|Key|Call|Window/.test(field))
    .flatMap(([, value]): unknown => value)
    .filter((value) => typeof value === "string");
}

async function opaqueCodeIn(
  text: string,
  calls: readonly string[],
  ask: Ask,
): Promise<string | undefined> {
  for (const { kind, name, own } of await ask(opaqueCodeQuery, [JSON.stringify(calls)])) {
    if (kind === "function") {
      // The option `scope` covers settings.
      const isSafe = isSafeCall(`${name}`) || name === "current_setting";
      if (own === "true" || !isSafe) return `it calls ${name}`;
    } else if (text.includes(kind === "operator" ? `${name}` : `::${name}`)) {
      return `it may use the user-defined ${kind} ${name}`;
    }
  }
  return undefined;
}

/** @param calls the names that precede a parenthesis in the statement */
function scansOf(explanation: Explanation, calls: readonly string[], board: QueryBoard): Scan[] {
  const [{ Plan: root }] = explanation.plan;
  const relations = explanation.relations ?? [];
  const byName = new Map(relations.map((one) => [tableName(one.schema, one.table), one]));
  const nodes = nodesOf(root).filter((node) => node["Relation Name"] !== undefined);
  // After `FROM t AS x (b, a)`, the plan shows the aliases in the place of the columns' names.
  const isAliased = ({ Alias = "" }: PlanNode): boolean =>
    calls.includes(Alias) || calls.includes(Alias.replace(/_\d+$/, ""));
  const hasAliases = nodes.some(isAliased) || relations.some(({ view }) => view?.hasColumnAliases);
  const filters = new PlanFilters(root, {
    parameters: explanation.parameters ?? [],
    kindOf: (scan, column) => {
      const relation = byName.get(tableName(`${scan.Schema}`, `${scan["Relation Name"]}`));
      const kind = relation?.kinds?.[column] ?? undefined;
      return hasAliases || (kind === "text" && explanation.hasLooseCollations) ? undefined : kind;
    },
  });
  const trackedAs = (schema: string, table: string): Scan => {
    const name = tableName(schema, table);
    const isTracked = typeof board.tables[name] === "object";
    return (isTracked ? undefined : byName.get(name)?.root) ?? { schema, table };
  };
  const scans = nodes.map((node): Scan => {
    return {
      ...trackedAs(`${node.Schema}`, `${node["Relation Name"]}`),
      filters: filters.of(node),
    };
  });
  // The planner may have removed a table because of a constraint that can be dropped later.
  for (const relation of relations.filter(({ view }) => view === null)) {
    const { schema, table } = trackedAs(relation.schema, relation.table);
    const isScanned = scans.some((one) => one.schema === schema && one.table === table);
    if (!isScanned) scans.push({ schema, table });
  }
  // Partitions repeat their table, and the order must not depend on the planner's choices.
  const distinct = new Map(
    scans.map((one) => [JSON.stringify([one.schema, one.table, ...(one.filters ?? [])]), one]),
  );
  return [...distinct.keys()].sort().flatMap((key) => distinct.get(key) ?? []);
}
