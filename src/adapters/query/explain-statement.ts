// The SQL that makes PostgreSQL plan a statement without running it. Planning locks every partition
// and index, and the server's lock table is shared by all clients. So only one session per database
// plans at a time, and only after counting the locks that it would need.

import { type KeyKind, keyKindSql } from "../../sdk/query-contract.js";
import { type Batch, firstUserOid } from "./database-session.js";
import { type PlanNode, parameterOffset } from "./plan-filters.js";
import { shiftParameters } from "./sql-lexer.js";

type Relation = {
  readonly schema: string;
  readonly table: string;
  /** The table at the top of its partition tree. */
  readonly root: { readonly schema: string; readonly table: string } | null;
  /** Whether other tables inherit from it, not counting partitions. */
  readonly hasChildren: boolean;
  readonly kinds: Readonly<Record<string, KeyKind | null>> | null;
  readonly view: { readonly version: string; readonly hasColumnAliases: boolean } | null;
};
export type Explanation = {
  /** Null means planning would take too many locks. */
  readonly plan: readonly [{ readonly Plan: PlanNode }] | null;
  readonly parameters: readonly string[] | null;
  readonly relations: readonly Relation[] | null;
  /** Plans do not show that a comparison has a COLLATE clause. */
  readonly hasLooseCollations: boolean;
};

export const busyReason = "another statement is being analyzed; caching starts soon";
/** The key of the advisory lock: "holdfast" in ASCII. */
export const analysisLock = "x'686f6c6466617374'::int8";

/** With these, the plan scans every partition and has all of a scan's conditions in its filter. */
const disabledSettings = `constraint_exclusion enable_partition_pruning enable_indexscan
  enable_indexonlyscan enable_bitmapscan enable_tidscan`.split(/\s+/);

const lockedOids = `SELECT relation FROM pg_locks
  WHERE pid = pg_backend_pid() AND relation >= ${firstUserOid}`;

/**
 * PREPARE has locked the named tables; planning adds their descendants and indexes. It also inlines
 * set-returning SQL functions, which may read any table.
 */
const locksNeeded = `WITH RECURSIVE named AS (${lockedOids}), tree AS (
    SELECT relation FROM named
    UNION SELECT inhparent FROM pg_inherits WHERE EXISTS (
      SELECT FROM pg_proc p JOIN pg_language l ON l.oid = prolang
      WHERE p.oid >= ${firstUserOid} AND proretset AND lanname = 'sql' AND provolatile <> 'v'
        AND (strpos(lower(current_setting('holdfast.analysis')), lower(proname)) > 0
          OR EXISTS (SELECT FROM named JOIN pg_rewrite ON ev_class = relation
            WHERE strpos(ev_action::text, ':funcid ' || p.oid || ' ') > 0)))
    UNION SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = relation)
  SELECT count(*) FROM (SELECT relation FROM tree
    UNION SELECT indexrelid FROM tree JOIN pg_index ON indrelid = relation) locked`;
const locksInUse = "SELECT count(*) FROM pg_locks WHERE NOT fastpath AND mode <> 'SIReadLock'";

const lockedRelations = `SELECT nspname AS schema, relname AS "table",
    relhassubclass AND relkind <> 'p' AS "hasChildren",
    (SELECT json_build_object('schema', s.nspname, 'table', r.relname) FROM pg_class r
      JOIN pg_namespace s ON s.oid = r.relnamespace WHERE r.oid = pg_partition_root(c.oid)) AS root,
    (SELECT json_object_agg(attname, ${keyKindSql}) FROM pg_attribute
      WHERE attrelid = c.oid AND attnum > 0) AS kinds,
    (SELECT json_build_object('version', left(md5(ev_action::text), 8),
        'hasColumnAliases', ev_action::text ~ ':alias [{]ALIAS [^}]*:colnames [(]')
      FROM pg_rewrite WHERE ev_class = c.oid AND ev_type = '1' AND relkind = 'v') AS view
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind NOT IN ('i', 'I', 't', 'c') AND c.oid = ANY (ARRAY(${lockedOids}))`;

// A DO block has neither parameters nor a result, so a transaction-local setting carries both.
// It catches errors, so that they are not logged and the prepared statement is always removed.
const deallocate = `IF EXISTS (SELECT FROM pg_prepared_statements WHERE name = 'holdfast_analysis')
  THEN DEALLOCATE holdfast_analysis; END IF`;
const explainBlock = `DO $$ DECLARE plan json; types text[]; result json; needed int8;
  allowance int8 := current_setting('max_locks_per_transaction');
  capacity int8 := allowance * current_setting('max_connections')::int8;
BEGIN
  SET LOCAL transaction_read_only = on; SET LOCAL lock_timeout = '1s'; SET LOCAL jit = off;
  IF NOT pg_try_advisory_xact_lock(${analysisLock}) THEN
    PERFORM set_config('holdfast.analysis', 'null', true); RETURN;
  END IF;
  ${deallocate};
  BEGIN
    SET LOCAL plan_cache_mode = force_generic_plan; SET LOCAL max_parallel_workers_per_gather = 0;
    EXECUTE format('PREPARE holdfast_analysis (bool%s) AS %s',
      repeat(', bool', ${parameterOffset - 1}), current_setting('holdfast.analysis'));
    types := (SELECT parameter_types FROM pg_prepared_statements WHERE name = 'holdfast_analysis');
    needed := (${locksNeeded});
    IF needed <= capacity / 4 THEN
      IF needed > allowance AND needed + (${locksInUse}) > capacity * 3 / 4 THEN
        RAISE 'the lock table is too full at present';
      END IF;
      ${disabledSettings.map((name) => `SET LOCAL ${name} = off;`).join(" ")}
      EXECUTE format('EXPLAIN (VERBOSE, COSTS OFF, FORMAT JSON) EXECUTE holdfast_analysis (NULL%s)',
        repeat(', NULL', cardinality(types) - 1)) INTO plan;
    END IF;
    SET LOCAL enable_indexscan = on;
    result := json_build_object('plan', plan, 'parameters', types[${parameterOffset + 1}:],
      'relations', (SELECT json_agg(r) FROM (${lockedRelations}) r),
      'hasLooseCollations', EXISTS (SELECT FROM pg_collation WHERE NOT collisdeterministic));
  EXCEPTION WHEN OTHERS THEN result := to_json(SQLERRM);
  END;
  ${deallocate};
  PERFORM set_config('holdfast.analysis', result::text, true);
END $$`;

/** Returns the server's analysis, or the reason why it is temporarily unavailable. */
export async function explain(sql: string, batch: Batch): Promise<Explanation | string> {
  const statement = shiftParameters(sql, parameterOffset);
  const results = await batch([
    ["SELECT set_config('holdfast.analysis', $1, true) IS NULL AS ignored", [statement]],
    [explainBlock],
    ["SELECT current_setting('holdfast.analysis') AS result"],
  ]);
  const result = JSON.parse(`${results.at(-1)?.[0]?.["result"]}`) as Explanation | string | null;
  if (typeof result !== "string") return result ?? busyReason;
  return `PostgreSQL cannot plan it: ${shiftParameters(result, -parameterOffset)}`;
}
