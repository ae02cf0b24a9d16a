// Finds the rows that made a statement fail, by running it for each row alone inside the database.
// From the worker, that would take several round trips for each row of a flood of invalid ones, and
// the valid rows among them would wait.

import type { PoolClient } from "pg";
import type { PendingRow } from "./pending-rows.js";

/** A statement whose only parameter is a JSON array of rows. */
export type RowsQuery = { readonly text: string; readonly json: string };

/**
 * A DO block has neither parameters nor a result, so a setting carries both. Each trial is rolled
 * back. Any error but that of a value, constraint or trigger is left to an ordinary attempt.
 */
const trialsSql = `DO $$
  DECLARE
    task json := current_setting('holdfast.trials');
    command text := task->>'text';
    ends_at timestamptz := clock_timestamp() + (task->>'ms')::float8 * interval '1 ms';
    item json;
    place int := -1;
    failures json[] := '{}';
  BEGIN
    FOR item IN SELECT json_array_elements((task->>'json')::json) LOOP
      place := place + 1;
      BEGIN
        EXECUTE command USING json_build_array(item);
        RAISE SQLSTATE 'HF000';
      EXCEPTION
        WHEN SQLSTATE 'HF000' THEN NULL;
        WHEN data_exception OR integrity_constraint_violation OR raise_exception THEN
          failures := array_append(failures, json_build_array(place, SQLSTATE, SQLERRM));
        WHEN OTHERS THEN EXIT;
      END;
      EXIT WHEN clock_timestamp() > ends_at;
    END LOOP;
    PERFORM set_config('holdfast.trials', to_json(failures)::text, true);
  END $$;
  SELECT current_setting('holdfast.trials')::json AS failures`;

type Failure = readonly [place: number, code: string, message: string];

/** A view of the client that reports the statement that fails, if it takes rows. */
export function watchFailures(
  client: PoolClient,
  onFailure: (query: RowsQuery) => void,
): PoolClient {
  const query = (text: string, values?: unknown[]) =>
    client.query(text, values).catch((error: unknown) => {
      const [json, other] = values ?? [];
      if (typeof json === "string" && other === undefined) onFailure({ text, json });
      throw error;
    });
  return { query } as PoolClient;
}

/**
 * Returns the rows that fail alone, among those that there was time for. The caller must roll back.
 * @param rows those of one table, including all that the statement has
 */
export async function tryEachRow(
  client: PoolClient,
  query: RowsQuery,
  rows: readonly PendingRow[],
  ms: number,
): Promise<ReadonlyMap<PendingRow, Error>> {
  const task = JSON.stringify({ ms: Math.min(ms, 60_000), ...query });
  await client.query("SELECT set_config('holdfast.trials', $1, true) IS NULL", [task]);
  // Several commands have a result each.
  const results: unknown = await client.query(trialsSql);
  const [, { rows: found }] = results as [unknown, { rows: [{ failures: readonly Failure[] }] }];
  const { columns } = (rows[0] as PendingRow).table.key;
  const byKey = new Map(rows.map((row) => [JSON.stringify(row.values), row]));
  const given = JSON.parse(query.json) as readonly Record<string, unknown>[];
  const errors = new Map<PendingRow, Error>();
  for (const [place, code, message] of found[0].failures) {
    const row = byKey.get(JSON.stringify(columns.map((name) => given[place]?.[name])));
    if (row !== undefined) errors.set(row, Object.assign(new Error(message), { code }));
  }
  return errors;
}
