// Hands the WAL position to the next worker when replication slots are temporary. At shutdown, a
// copy of the slot is held by a statement that PostgreSQL keeps running for two minutes after the
// client disconnects, so WAL is never retained for longer.

import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "pg";
import { connectionConfig } from "../../postgres/database.js";
import type { Pg } from "../../postgres/packages.js";
import { inspectSession } from "../../postgres/session-settings.js";

const holdSeconds = 120;
/** The handover timeout. It is short because it delays the worker's shutdown. */
const handoverMsMax = 1000;

/** COMMIT releases the snapshot, which would otherwise hold back VACUUM. */
const holdSlotSql = `DO $$ BEGIN
  RAISE NOTICE 'the slot is held';
  FOR second IN 1..${holdSeconds} LOOP PERFORM pg_sleep(1); COMMIT; END LOOP;
END $$`;

/** Copies a slot for the next worker. Does nothing if the database does not allow it. */
export async function handOverSlot(
  pg: Pg,
  url: string,
  slot: { readonly name: string; readonly as: string },
): Promise<void> {
  const client = new pg.Client(connectionConfig(url));
  client.on("error", () => undefined);
  const cancel = new AbortController();
  const timeout = delay(handoverMsMax, undefined, { signal: cancel.signal });
  await Promise.race([copy(client, slot), timeout]).catch(() => undefined);
  cancel.abort();
  client.connection.stream.destroy();
}

async function copy(
  client: Client,
  { name, as }: { readonly name: string; readonly as: string },
): Promise<void> {
  await client.connect();
  // A pooler would pass the settings and the slot on to its other clients.
  if ((await inspectSession(client)).isPooled) return;
  await client.query("SET statement_timeout = 0; SET client_min_messages = notice");
  await client.query("SELECT pg_copy_logical_replication_slot($1, $2, true)", [name, as]);
  const isHeld = once(client, "notice");
  // Not awaited: the statement must outlive the connection.
  client.query(holdSlotSql).catch(() => undefined);
  await isHeld;
}
