// A hundred readers of the shop. While psql, a cascade and other processes change its tables, no
// reader may get a result that was invalidated before its query began.

import { setTimeout as delay } from "node:timers/promises";
import { log } from "../../support/command-line.js";
import { quantile, rounded } from "../../support/samples.js";
import { allTables, Psql, pages, plainTables, type Shop } from "./shop.js";

const readers = 100;
const pauseMs = 25;
/**
 * Reads between two changes. With a time interval instead, a slow machine would do nothing but load
 * results.
 */
const readsPerChange = 500;
/** A slower pace for measuring invalidation delay, so that readers do not saturate the CPU. */
const slowPauseMs = 200;

const smallChange = "UPDATE notes SET page = page WHERE id = 2000";

/** The minimum version (`turn`) that readers must see, by table. */
class MinVersions {
  readonly #versions = new Map<string, number>();
  readonly #shop: Shop;
  isStopped = false;

  constructor(shop: Shop) {
    this.#shop = shop;
  }

  of(table: string): number {
    return this.#versions.get(table) ?? 0;
  }

  /** Repeatedly reads the database's state, and waits until it is invalidated that far. */
  async follow(): Promise<void> {
    const columns = allTables.map((table) => {
      return `(SELECT COALESCE(min(turn), 0) FROM ${table} WHERE id <= ${pages}) AS ${table}`;
    });
    // The end of the WAL is read last, so it covers everything in the snapshot.
    const query = `WITH seen AS MATERIALIZED (SELECT ${columns.join(", ")})
      SELECT *, pg_current_wal_insert_lsn()::text AS at FROM seen`;
    while (!this.isStopped) {
      const [row] = await this.#shop.postgres.sql<Record<string, number | string>>(query);
      const { at, ...turns } = row ?? {};
      await this.#shop.untilInvalidated(`${at}`, 10);
      await delay(10);
      for (const [table, turn] of Object.entries(turns)) this.#versions.set(table, Number(turn));
    }
  }
}

/** Changes tables from outside the application, directly and through cascades. */
async function change(shop: Shop, isDone: () => boolean, reads: () => number): Promise<number> {
  const sessions = [new Psql(shop.postgres.url), new Psql(shop.postgres.url)];
  for (let turn = 1; ; turn++) {
    if (isDone()) {
      for (const one of sessions) one.end();
      return turn;
    }
    const table = plainTables[turn % plainTables.length];
    sessions[0]?.run(`UPDATE ${table} SET turn = turn + 1 WHERE id <= ${pages}`);
    // Inserts the next round's rows. The previous ones are deleted with their order.
    const rows = Array.from({ length: pages }, (_, page) => `(${page + 1}, ${turn}, ${page})`);
    const lines = rows.map((row) => row.replace(")", ", 1)"));
    sessions[1]?.run(`BEGIN; DELETE FROM orders; INSERT INTO orders VALUES ${rows.join(", ")};
      INSERT INTO lines VALUES ${lines.join(", ")}; COMMIT`);
    do await delay(100);
    while (reads() < turn * readsPerChange && !isDone());
  }
}

/** How long it takes from a commit until none of the readers can get the old result. */
export async function delayP99(shop: Shop, samples: number): Promise<number> {
  const client = await shop.postgres.connect();
  const times: number[] = [];
  /** The other samples also wait until PostgreSQL flushes what it logged after the commit. */
  const flushed: number[] = [];
  const isDone = () => times.length >= samples;
  const reading = readAtPace(shop, slowPauseMs, isDone);
  while (!isDone()) {
    await client.query(smallChange);
    const doneAt = performance.now();
    const { rows } =
      await client.query(`SELECT at::text, at <= pg_current_wal_flush_lsn() AS flushed
      FROM pg_current_wal_insert_lsn() at`);
    await shop.untilInvalidated(rows[0]?.at, 2);
    times.push(performance.now() - doneAt);
    if (rows[0]?.flushed) flushed.push(performance.now() - doneAt);
    await delay(100);
  }
  await Promise.all([reading, client.end()]);
  const p99 = rounded(quantile(times, 0.99));
  log(`a change is invalidated in ${rounded(quantile(times, 0.5))} ms, p99 ${p99}`);
  log(
    `p99 ${rounded(quantile(flushed, 0.99))} in the ${flushed.length} samples with a flushed WAL`,
  );
  return p99;
}

/** Runs all readers at a fixed pace, and returns the number of reads. */
async function readAtPace(shop: Shop, everyMs: number, isDone: () => boolean): Promise<number> {
  let reads = 0;
  const read = async (): Promise<void> => {
    await delay(Math.random() * everyMs);
    while (!isDone()) {
      const table = allTables[reads++ % allTables.length] ?? "";
      await shop.page(shop.db, table, Math.floor(Math.random() * pages));
      await delay(everyMs);
    }
  };
  await Promise.all(Array.from({ length: readers }, read));
  return reads;
}

export type StalenessResult = {
  readonly reads: number;
  readonly wrong: number;
};

/** Reads at least `readsMin` times, and counts stale results. */
export async function checkStaleness(shop: Shop, readsMin: number): Promise<StalenessResult> {
  const minVersions = new MinVersions(shop);
  let [reads, wrong] = [0, 0];
  const isDone = () => reads >= readsMin;
  const read = async (): Promise<void> => {
    while (!isDone()) {
      const table = allTables[Math.floor(Math.random() * allTables.length)] ?? "";
      const page = Math.floor(Math.random() * pages);
      const floor = minVersions.of(table);
      const [row] = await shop.page(shop.db, table, page);
      if ((row?.turn ?? 0) < floor) {
        wrong++;
        log(`${table} showed turn ${row?.turn} after turn ${floor} was invalidated`);
      }
      reads++;
      await delay(0);
    }
  };
  const following = minVersions.follow();
  const changing = change(shop, isDone, () => reads);
  await Promise.all(Array.from({ length: readers }, read));
  minVersions.isStopped = true;
  // An idle database delays flushing the end of its WAL.
  const [changes] = await Promise.all([changing, following, shop.postgres.sql(smallChange)]);
  log(`${reads} reads, ${wrong} too old, while psql made ${2 * changes} changes`);
  return { reads, wrong };
}

/** The fraction of the queries that reach the database while a table changes every second. */
export async function databaseShare(shop: Shop, seconds: number): Promise<number> {
  const endsAt = performance.now() + seconds * 1000;
  const isDone = () => performance.now() > endsAt;
  for (const table of allTables) {
    for (let page = 0; page < pages; page++) await shop.page(shop.db, table, page);
  }
  shop.asked = 0;
  const session = new Psql(shop.postgres.url);
  const changes = setInterval(() => {
    session.run(`UPDATE users SET turn = turn + 1 WHERE id <= ${pages}`);
  }, 1000);
  const reads = await readAtPace(shop, pauseMs, isDone);
  clearInterval(changes);
  session.end();
  const share = shop.asked / reads;
  log(`${shop.asked} of ${reads} queries reached the database: ${(100 * share).toFixed(2)} %`);
  return Number(share.toFixed(4));
}

/** The median time of a cached query, relative to the same query at the database. */
export async function p50Ratio(shop: Shop, times: number): Promise<number> {
  const [cached, direct]: [number[], number[]] = [[], []];
  const timed = async (into: number[], run: () => Promise<unknown>): Promise<void> => {
    const startedAt = performance.now();
    await run();
    into.push(performance.now() - startedAt);
  };
  for (let turn = 0; turn < times; turn++) {
    const table = allTables[turn % allTables.length] ?? "";
    await shop.page(shop.db, table, 1);
    await timed(cached, () => shop.page(shop.db, table, 1));
    await timed(direct, () => shop.page(shop.direct, table, 1));
  }
  const [fast, slow] = [quantile(cached, 0.5), quantile(direct, 0.5)];
  log(`a cached query takes ${fast.toFixed(3)} ms, at the database ${slow.toFixed(3)} ms`);
  return Number((fast / slow).toFixed(3));
}
