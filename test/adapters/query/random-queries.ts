// Generators for the differential test of the query cache. Values come from small ranges, so that
// most writes affect some query.
import type { Random } from "../../../src/base/random.js";

const tables = ["full_rows", "key_only", "parted", '"Odd ""name"'];
const withOldValues = [tables[0], tables[3], "low"];
const idsMax = 8;
const valuesMax = 4;

const tableSql = (table: string) => `
  CREATE TABLE ${table} (id int PRIMARY KEY, org_id int8, ref_id int, code varchar(9), n int)
  ${table === "parted" ? "PARTITION BY RANGE (id)" : ""}; CREATE INDEX ON ${table} (code);`;
const rowsSql = (table: string) => `INSERT INTO ${table}
  SELECT i, i % 4, i / 2, (i % 3)::text, 0 FROM generate_series(0, ${idsMax - 1}) i;`;

export const randomTables = `${tables.map(tableSql).join("")}
  CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (3);
  CREATE TABLE high PARTITION OF parted DEFAULT;
  ${withOldValues.map((one) => `ALTER TABLE ${one} REPLICA IDENTITY FULL;`).join("")}
  ${tables.map(rowsSql).join("")}
  CREATE VIEW both_tables AS SELECT * FROM full_rows UNION ALL SELECT * FROM key_only;
  CREATE VIEW swapped AS SELECT id, org_id, ref_id, code, n FROM full_rows s (id, ref_id, org_id)`;

const below = (random: Random, limit: number): number => random.u32() % limit;

export class RandomSql {
  readonly #random: Random;
  #values: unknown[] = [];
  #writes = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  queries(count: number): { readonly text: string; readonly values: unknown[] }[] {
    const shapes = this.#shapes();
    return Array.from({ length: count }, (_, at) => {
      this.#values = [];
      return { text: `${shapes[at % shapes.length]?.()}`, values: this.#values };
    });
  }

  write(): string {
    const table = this.#random.pick(tables);
    const [id, other] = [below(this.#random, idsMax), below(this.#random, idsMax)];
    const value = () => this.#random.pick(["0", "1", "2", "3", "NULL"]);
    const n = ++this.#writes;
    const insert = `INSERT INTO ${table} VALUES (${id}, ${value()}, ${value()}, ${value()}, ${n})
      ON CONFLICT (id) DO UPDATE SET n = ${n}`;
    const column = this.#random.pick(["org_id", "ref_id", "code"]);
    const move = `UPDATE ${table} SET ${column} = ${value()} WHERE id = ${id}`;
    const remove = `DELETE FROM ${table} WHERE id = ${id}`;
    if (n % 20 === 0) return `DO $$ BEGIN DELETE FROM ${table}; ${rowsSql(table)} END $$`;
    return this.#random.pick([
      ...[insert, insert, insert, move, move, move, remove],
      `UPDATE ${table} SET n = ${n} WHERE org_id = ${value()}`,
      `DO $$ BEGIN ${remove}; UPDATE ${table} SET id = ${id} WHERE id = ${other}; END $$`,
    ]);
  }

  #shapes(): (() => string)[] {
    const from = (alias: string) => this.#source(alias);
    const where = (alias: string) => this.#condition(alias);
    const on = (one: string, other: string) => `${this.#column(one)} = ${this.#column(other)}`;
    const join = () => this.#random.pick(["JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"]);
    const not = () => this.#random.pick(["", "NOT"]);
    const pair = "SELECT a.*, b.id AS b, b.n AS m FROM";
    const column = (alias: string) => this.#column(alias);
    return [
      () => `SELECT * FROM ${from("a")} WHERE ${where("a")}`,
      () => `${pair} ${from("a")} ${join()} ${from("b")} ON ${on("a", "b")} WHERE ${where("a")}`,
      () => `${pair} ${from("a")} ${join()} ${from("b")} ON ${on("a", "b")} AND ${where("a")}`,
      () => `${pair} ${from("a")} ${join()} ${from("c")} ON ${on("a", "c")}
        ${join()} ${from("b")} ON ${on("c", "b")} WHERE ${where("b")}`,
      () => `${pair} (SELECT * FROM ${from("c")} WHERE ${where("c")}) a
        ${join()} ${from("b")} ON ${on("a", "b")}`,
      () => `SELECT * FROM ${from("a")} WHERE ${where("a")}
        AND ${not()} EXISTS (SELECT FROM ${from("b")} WHERE ${on("a", "b")})`,
      () => `SELECT * FROM ${from("a")} WHERE ${column("a")} ${not()}
        IN (SELECT ${column("b")} FROM ${from("b")} WHERE ${where("b")})`,
      () => `SELECT a.id, (SELECT sum(b.n + 1) FROM ${from("b")} WHERE ${on("a", "b")})
        FROM ${from("a")} WHERE ${where("a")}`,
      () => `${pair} ${from("a")} LEFT JOIN LATERAL (SELECT * FROM ${from("c")}
        WHERE ${on("a", "c")} ORDER BY id, n LIMIT 2) b ON true WHERE ${where("a")}`,
      () => `SELECT * FROM ${from("a")} WHERE n >= (SELECT 0)
        AND ${column("a")} = (SELECT max(${column("b")}) FROM ${from("b")} WHERE ${where("b")})`,
      () => `${pair} (SELECT c.id FROM ${from("c")} WHERE c.id IN (${this.#number()}, 1)
        UNION ALL SELECT ${this.#number()}) a JOIN ${from("b")} ON a.id = ${column("b")}`,
      () => `SELECT (SELECT sum(b.n + 1) FROM ${from("b")} WHERE ${column("b")} = a.x)
        FROM (SELECT ${this.#number()}::int AS x UNION ALL SELECT ${this.#number()}) a`,
      () => `${pair} ${from("a")} ${join()} ${from("b")} ON b.id = ${column("a")}
        WHERE a.id = ${this.#number()}`,
      () => `${pair} ${from("a")} ${join()} ${from("c")} ON c.id = a.ref_id
        ${join()} ${from("b")} ON b.id = c.org_id ${this.#random.pick(["WHERE", "AND"])}
        a.id IN (${this.#number()}, 5)`,
      () => `WITH x AS ${not()} MATERIALIZED (SELECT * FROM ${from("c")})
        ${pair} x a JOIN x b ON ${on("a", "b")} WHERE ${where("a")}`,
    ];
  }

  #source(alias: string): string {
    const table = this.#random.pick(tables);
    if (below(this.#random, 3) > 0) return `${table} ${alias}`;
    return this.#random.pick([
      ...["both_tables", "swapped", "low"].map((name) => `${name} ${alias}`),
      `${table} ${alias} (id, ref_id, org_id)`,
      `(SELECT * FROM ${table} ORDER BY n DESC, id LIMIT 3) ${alias}`,
      `(SELECT id, org_id, ref_id, code, sum(n) OVER () AS n FROM ${table}) ${alias}`,
      `(SELECT DISTINCT ON (code) * FROM ${table} ORDER BY code, n DESC, id) ${alias}`,
    ]);
  }

  #condition(alias: string): string {
    const column = this.#column(alias);
    const text = () => this.#parameter(`${this.#value()}`);
    return this.#random.pick([
      () => `${column} = ${this.#number()}`,
      () => `${this.#number()} = ${column}`,
      () => `${column} = ${this.#value()}`,
      () => `${column} = ${this.#parameter(` 0${this.#value()}`)}`,
      () => `${column} = ${this.#number()} + 1`,
      () => `${column} IN (${this.#number()}, ${this.#number()})`,
      () => `${column} IN (${this.#value()}, ${this.#value()})`,
      () => `${column} = ANY (${this.#parameter([this.#value(), this.#value()])})`,
      () => `${alias}.code = ${text()}`,
      () => `${alias}.code IN (${text()}, ${text()})`,
      () => `${alias}.code = ${this.#parameter(`0${this.#value()}`)}::int::text`,
      () => `(${this.#parameter(this.#value() > 1)} OR ${column} = ${this.#number()})`,
      () => `(${this.#condition(alias)} AND ${this.#condition(alias)})`,
      () => `(${this.#condition(alias)} OR ${this.#condition(alias)})`,
      () => `(${this.#condition(alias)}) IS NOT TRUE`,
    ])();
  }

  #column(alias: string): string {
    return `${alias}.${this.#random.pick(["id", "org_id", "org_id", "ref_id"])}`;
  }

  #value(): number {
    return below(this.#random, valuesMax);
  }

  #number(): string {
    return this.#parameter(this.#value());
  }

  #parameter(value: unknown): string {
    return `$${this.#values.push(value)}`;
  }
}

type Args = Record<string, unknown>;

/** Arguments of `findMany`, for the schema of test/adapters/prisma-queries.ts. */
export function randomPrismaArgs(random: Random, model: "user" | "post"): Args {
  const id = () => 1 + below(random, 3);
  const orderBy = { id: "asc" };
  const key = (): Args => ({
    [random.pick(["id", model === "user" ? "mentorId" : "authorId"])]: random.pick([
      id(),
      { equals: id() },
      { in: [id(), id()] },
      { not: id() },
    ]),
  });
  const related =
    model === "user" ? { posts: { none: { id: id() } } } : { author: { mentorId: id() } };
  const where = random.chance(0.8)
    ? random.pick([key(), { AND: [key(), related] }])
    : random.pick([{ OR: [key(), related] }, { NOT: key() }]);
  const posts = { posts: { orderBy } };
  const deeper = random.pick<Args>([
    { posts: { orderBy: [{ title: "asc" }, orderBy], cursor: { id: id() } } },
    { mentor: { include: posts } },
    { students: { orderBy, include: posts } },
    { _count: true },
  ]);
  const ofUser = random.chance(0.3)
    ? deeper
    : random.pick([posts, { students: { orderBy } }, { mentor: true }]);
  return { where, orderBy, include: model === "user" ? ofUser : { author: { include: ofUser } } };
}

export function randomPrismaWrite(random: Random): string {
  const [user, other, post] = [3, 3, 6].map((limit) => 1 + below(random, limit));
  const upsert = `INSERT INTO "Post" VALUES (${post}, '${random.u32()}', ${user})
    ON CONFLICT (id) DO UPDATE SET author_id = ${user}, title = excluded.title`;
  return random.pick([
    upsert,
    upsert,
    `DELETE FROM "Post" WHERE id = ${post}`,
    `UPDATE users SET mentor_id = ${other} WHERE id = ${user}`,
  ]);
}
