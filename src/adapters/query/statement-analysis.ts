// Asks PostgreSQL what a statement depends on. The server plans it for unknown parameter values,
// without running it. The locks that this takes name every table and view, and the plan shows the
// conditions and function calls after views and policies have been expanded.

import { type QueryBoard, tableName } from "../../sdk/query-contract.js";
import { type Batch, firstUserOid, type RunSql } from "./database-session.js";
import { type Explanation, explain } from "./explain-statement.js";
import { type Filters, nodesOf, PlanFilters, type PlanNode } from "./plan-filters.js";
import type { Join, TableUse } from "./query-types.js";
import { callsIn, isSafeCall, namesIn, volatileReason } from "./sql-lexer.js";

type Scan = {
  readonly schema: string;
  readonly table: string;
  readonly filters?: Filters | undefined;
  readonly joins?: readonly Join<Scan>[];
};

/** How many joins are followed from a row that is selected by key. */
const joinsMax = 3;

export type Analysis = {
  readonly scans: readonly Scan[];
  readonly views: readonly string[];
  readonly calls: readonly string[];
  /** Why the result may depend on further tables. */
  readonly incompleteReason: string | undefined;
  /** Why the result may change even if no row does. */
  readonly bypass: string | undefined;
};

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

/** Returns the analysis, or the reason why it is temporarily unavailable. */
export async function analyze(
  sql: string,
  board: QueryBoard,
  { runSql, batch }: { readonly runSql: RunSql; readonly batch: Batch },
): Promise<Analysis | string> {
  const explanation = await explain(sql, batch);
  if (typeof explanation === "string") return explanation;
  const views: string[] = [];
  for (const { schema, table, view } of explanation.relations ?? []) {
    const name = tableName(schema, table);
    if (view === null) continue;
    if (board.views[name]?.version !== view.version) return `view ${name} was just redefined`;
    views.push(name);
  }
  const root = explanation.plan?.[0].Plan;
  const nodes = root === undefined ? [] : nodesOf(root);
  const expressions = nodes.flatMap(expressionsOf).join(",\n");
  // The plan omits inlined functions and some clauses, such as LIMIT and VALUES.
  const viewCalls = views.flatMap((name) => board.views[name]?.calls ?? []);
  const calls = [...new Set([...callsIn(sql), ...callsIn(expressions), ...viewCalls])];
  const unknown = nodes.map((node) => node["Node Type"]).find((type) => !knownNodes.has(type));
  return {
    scans: scansOf(explanation, callsIn(sql), board),
    views: views.sort(),
    calls,
    incompleteReason:
      (root ? undefined : await checkWithoutPlan(sql, explanation, runSql)) ??
      (await findOpaqueCode(`${sql}\n${expressions}`, calls, runSql)),
    bypass: unknown === undefined ? volatileReason(expressions) : `its plan has a ${unknown} node`,
  };
}

/** The tables and rows that the statement reads with these parameters. */
export function readsOf({ scans }: Analysis, values: readonly unknown[]): TableUse[] {
  const bind = ({ schema, table, filters = new Map(), joins }: Scan): TableUse => {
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
    const joined = joins?.map((join) => ({ ...join, source: bind(join.source) }));
    return { schema, table, only, joins: joined };
  };
  return scans.map(bind);
}

function expressionsOf(node: PlanNode): string[] {
  return Object.entries(node)
    .filter(([field]) => /Output|Filter|Cond|Key|Call|Window/.test(field))
    .flatMap(([, value]): unknown => value)
    .filter((value) => typeof value === "string");
}

/** Without a plan, the locks still name all tables, unless the text may hide code or tables. */
async function checkWithoutPlan(
  sql: string,
  { relations }: Explanation,
  runSql: RunSql,
): Promise<string | undefined> {
  const names = namesIn(sql);
  // Casts can be implicit, and `row.name` can call a function.
  const code = await runSql(opaqueCodeQuery, [JSON.stringify(names)]);
  const mayHide =
    code.some(({ kind, own }) => own === "true" && kind !== "operator") ||
    relations?.some(({ view, hasChildren }) => view !== null || hasChildren) ||
    names.some((name) => /^(?:pg_|information_schema$)/.test(name));
  return mayHide ? "it reads too many partitions for a complete analysis" : undefined;
}

async function findOpaqueCode(
  text: string,
  calls: readonly string[],
  runSql: RunSql,
): Promise<string | undefined> {
  for (const { kind, name, own } of await runSql(opaqueCodeQuery, [JSON.stringify(calls)])) {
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
  const root = explanation.plan?.[0].Plan ?? { "Node Type": "Result" };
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
  const scanOf = (node: PlanNode, path: readonly PlanNode[]): Scan => {
    const joins = (path.length > joinsMax ? [] : filters.joinsOf(node))
      .filter(({ source }) => !path.includes(source))
      .map((join) => ({ ...join, source: scanOf(join.source, [...path, join.source]) }))
      .filter(({ source }) => source.filters !== undefined || source.joins?.length);
    const table = trackedAs(`${node.Schema}`, `${node["Relation Name"]}`);
    return { ...table, filters: filters.filtersOf(node), joins };
  };
  const scans = nodes.map((node) => scanOf(node, [node]));
  // The planner may have removed a table because of a constraint that can be dropped later.
  for (const relation of relations.filter(({ view }) => view === null)) {
    const { schema, table } = trackedAs(relation.schema, relation.table);
    const isScanned = scans.some((one) => one.schema === schema && one.table === table);
    if (!isScanned) scans.push({ schema, table });
  }
  // Partitions repeat their table, and the order must not depend on the planner's choices.
  const textOf = (scan: Scan): string =>
    JSON.stringify(scan, (_name, value) => (value instanceof Map ? [...value] : value));
  const distinct = new Map(scans.map((one) => [textOf(one), one]));
  return [...distinct.keys()].sort().flatMap((key) => distinct.get(key) ?? []);
}
