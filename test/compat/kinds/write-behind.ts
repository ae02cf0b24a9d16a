// Write-behind changes that the database lacks, and that database with its fence tables.
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { json } from "../../../src/sdk/index.js";
import * as origin from "../../../src/workers/origin/index.js";
import {
  noPostgresMessage,
  postgresBinDir,
  TestPostgres,
} from "../../workers/origin/own-postgres.js";
import { retry } from "../retry.js";
import { createNamespace, type DataKind, importFrom, type Site } from "./kind.js";

type Database = { readonly url: string; sql(text: string): Promise<object[]> };
type Cart = { readonly id: number; readonly owner: string };

const ids = Array.from({ length: 20 }, (_, at) => at);
const cartOf = (id: number, owner: string): Cart => ({ id, owner });
/** The first cart is deleted, and the last one is new. */
const unflushed = [...ids.slice(1), ids.length].map((id) => cartOf(id, "unflushed"));
const dumpFile = "database.sql";

const rowsOf = (postgres: Database) => postgres.sql("SELECT * FROM public.carts ORDER BY id");
const cartsOf = ({ client }: Site) => client.namespace("carts", { codec: json<Cart>() });

function workerOptions({ addresses }: Site, { url }: Database): origin.OriginOptions {
  const tables = { carts: { namespace: "carts", key: "{id}", follow: false } };
  return { cache: addresses.join(), postgres: url, tables };
}

/** Plain SQL, without the comments and the commands that only psql knows. */
function dump({ url }: TestPostgres): string {
  const program = join(postgresBinDir() ?? "", "pg_dump");
  const flags = ["--rows-per-insert=16384", "--no-owner"];
  const sql = execFileSync(program, [...flags, url], { encoding: "utf8" });
  return sql.replaceAll(/^(?:--|\\|SET ).*\n/gm, "");
}

async function newDatabase(server: TestPostgres | undefined): Promise<Database & AsyncDisposable> {
  if (server === undefined) throw new Error(noPostgresMessage);
  const name = `archive_${randomUUID().slice(0, 8)}`;
  await server.sql(`CREATE DATABASE ${name}`);
  const client = await server.connect(name);
  return {
    url: server.url.replace(/postgres$/, name),
    sql: async (text) => (await client.query(text)).rows,
    [Symbol.asyncDispose]: () => client.end(),
  };
}

export const writeBehind: DataKind = {
  since: 2,
  isUnavailable: postgresBinDir() === undefined,
  async write(recording) {
    const { OriginWorker } = await importFrom<typeof origin>(
      recording.build,
      "workers/origin/index",
    );
    await using postgres = await TestPostgres.start();
    await postgres.sql("CREATE TABLE public.carts (id int PRIMARY KEY, owner text)");
    const policy = { origin: "read_through", write_policy: "write_behind", max_bytes: "8mb" };
    await createNamespace(recording.client, "carts", policy);
    const carts = cartsOf(recording);
    const worker = await OriginWorker.start(workerOptions(recording, postgres));
    const flushed = ids.map((id) => cartOf(id, "flushed"));
    for (const cart of flushed) await carts.set(`${cart.id}`, cart);
    await retry(async () => expect(await rowsOf(postgres)).toEqual(flushed));
    await worker.close();
    await carts.delete("0");
    for (const cart of unflushed) await carts.set(`${cart.id}`, cart);
    expect(await rowsOf(postgres)).toEqual(flushed);
    writeFileSync(join(recording.folder, dumpFile), dump(postgres));
  },
  async check(site) {
    await using postgres = await newDatabase(site.postgres);
    await postgres.sql(readFileSync(join(site.folder, dumpFile), "utf8"));
    await postgres.sql("CREATE TABLE public.old_fence AS TABLE holdfast.fence");
    const caches = await postgres.sql("TABLE holdfast.caches");
    expect(caches).toHaveLength(1);
    const carts = cartsOf(site);
    expect(await Promise.all(unflushed.map(({ id }) => carts.get(`${id}`)))).toEqual(unflushed);

    await using _worker = await origin.OriginWorker.start(workerOptions(site, postgres));
    await retry(async () => expect(await rowsOf(postgres)).toEqual(unflushed));
    // The cluster continues its own fences, instead of replacing them as a new cluster would.
    expect(await postgres.sql("TABLE holdfast.caches")).toEqual(caches);
    const continued = await postgres.sql(
      `SELECT FROM holdfast.fence f JOIN public.old_fence o USING (namespace, slot, generation)
       WHERE f.batch > o.batch`,
    );
    expect(continued.length).toBeGreaterThanOrEqual(ids.length);
  },
};
