// The database of the origin scenarios. Triggers record every committed change, so that the model
// also sees a wrong state that was overwritten again.

import { TestPostgres } from "../../../test/workers/origin/own-postgres.js";

export type Commit = {
  readonly source: "items" | "counters";
  readonly id: string;
  /** Null for a delete. */
  readonly n: number | null;
};

/** The only value of `items.owner` that its foreign key accepts. */
export const validOwner = 1;
/** How long the database takes for a row whose key begins with "slow". */
export const slowRowMs = 30;

const schemaSql = `
  CREATE TABLE owners (id int PRIMARY KEY);
  INSERT INTO owners VALUES (${validOwner});
  CREATE TABLE items (id text PRIMARY KEY, n int NOT NULL, owner int REFERENCES owners,
    parent text REFERENCES items);
  CREATE TABLE counters (id text PRIMARY KEY, n int);
  CREATE TABLE probes (id text PRIMARY KEY, n int);
  CREATE TABLE commits (position bigserial, source text, id text, n int);
  CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    IF NEW.id LIKE 'slow%' THEN PERFORM pg_sleep(${slowRowMs / 1000}); END IF;
    INSERT INTO commits (source, id, n) VALUES (TG_TABLE_NAME, COALESCE(NEW.id, OLD.id), NEW.n);
    RETURN NULL;
  END $$;
  CREATE TRIGGER record AFTER INSERT OR UPDATE OR DELETE ON items
    FOR EACH ROW EXECUTE FUNCTION record();
  CREATE TRIGGER record AFTER INSERT OR UPDATE OR DELETE ON counters
    FOR EACH ROW EXECUTE FUNCTION record();
  CREATE PUBLICATION holdfast FOR TABLE items, probes`;

export async function startDatabase(): Promise<TestPostgres> {
  const postgres = await TestPostgres.start({ max_connections: "100" });
  await postgres.sql(schemaSql);
  return postgres;
}

/** Returns the changes since the last call. Those of one row are in commit order. */
export function takeCommits(postgres: TestPostgres): Promise<readonly Commit[]> {
  return postgres.sql<Commit>(`
    WITH taken AS (DELETE FROM commits RETURNING *)
    SELECT source, id, n FROM taken ORDER BY position`);
}

/** Whether a worker has written something that it has not committed yet. */
export async function hasOpenWrite(postgres: TestPostgres): Promise<boolean> {
  const sessions = await postgres.sql(`
    SELECT FROM pg_stat_activity
    WHERE application_name = 'holdfast-origin' AND backend_xid IS NOT NULL`);
  return sessions.length > 0;
}
