// An application process for query-processes.test.ts. It runs each request through one ORM, with or
// without the cache, and renders the result so that types and local dates can be compared.
import { inspect } from "node:util";
import { eq, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { integer, pgTable, text, withReplicas } from "drizzle-orm/pg-core";
import { drizzle as drizzleJs } from "drizzle-orm/postgres-js";
import { Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import postgres from "postgres";
import * as forDrizzle from "../../../src/adapters/drizzle.js";
import * as forKysely from "../../../src/adapters/kysely.js";
import * as forPrisma from "../../../src/adapters/prisma.js";
import { StatementRecord } from "../../../src/adapters/query/statement-stats.js";
import { connect } from "../../../src/sdk/index.js";
import { neonOn } from "../neon-client.js";
import { newPrisma } from "../prisma-client.js";

export type Setup = {
  readonly cache: string;
  readonly urls: Readonly<Record<Request["server"], string>>;
  readonly isCustomized: boolean;
};
export type Request = {
  readonly orm: keyof typeof orms;
  readonly server: "primary" | "current" | "lagging";
  readonly isCached: boolean;
  readonly action: keyof Actions;
  readonly id: number;
  readonly value?: number;
};
export type Response = { readonly result: string; readonly outcome: string };

type Action = (id: number, value: number) => PromiseLike<unknown> | undefined;
type Actions = Record<"user" | "postWithAuthor" | "postsOf" | "pay" | "movePost", Action>;
type Tables = {
  readonly users: { id: number; coins: number; seen: Date };
  readonly Post: { id: number; author_id: number };
};

const setup = JSON.parse(`${process.argv[2]}`) as Setup;
const near = { maxBytes: "8mb", namespaces: ["queries"] };
const cache = await connect({ endpoints: [setup.cache], ...(setup.isCustomized && { near }) });
if (setup.isCustomized) pg.types.setTypeParser(pg.types.builtins.INT8, Number);
// The workload writes so often that statements would soon bypass the cache.
StatementRecord.prototype.hitsRarely = () => false;
let outcome = "";
const options: forKysely.QueryCacheOptions = {
  writeWait: "1m",
  explain: (_line, explained) => {
    outcome = explained.reason ?? explained.outcome;
  },
};

const users = pgTable("users", { id: integer(), email: text(), coins: integer() });
const posts = pgTable("Post", { id: integer(), authorId: integer("author_id") });
const poolOf = (connectionString: string) => new pg.Pool({ connectionString, max: 1 });

function drizzleActions(plain: { readonly _: unknown }, isCached: boolean): Actions {
  if (isCached) forDrizzle.holdfastCache(cache, plain, options);
  const db = plain as ReturnType<typeof drizzle>;
  // Drizzle 1.0 reads from a replica only on request.
  const reader: typeof db = Reflect.get(db, "$replica") ?? db;
  const columns = { email: users.email, coins: sql`coins`, seen: sql`seen` };
  return {
    user: (id) => reader.select(columns).from(users).where(eq(users.id, id)),
    postWithAuthor: (id) =>
      reader
        .select(columns)
        .from(posts)
        .innerJoin(users, eq(users.id, posts.authorId))
        .where(eq(posts.id, id)),
    postsOf: (id) => reader.select().from(posts).where(eq(posts.authorId, id)).orderBy(posts.id),
    pay: (id, coins) => db.update(users).set({ coins }).where(eq(users.id, id)),
    movePost: (id, authorId) => db.update(posts).set({ authorId }).where(eq(posts.id, id)),
  };
}

const orms = {
  drizzle(url: string, isCached: boolean): Actions {
    const db = withReplicas(drizzle({ client: poolOf(setup.urls.primary) }), [
      drizzle({ client: poolOf(url) }),
    ]);
    return drizzleActions(db, isCached);
  },
  postgresJs(url: string, isCached: boolean): Actions {
    const types = setup.isCustomized ? { bigint: postgres.BigInt } : {};
    return drizzleActions(drizzleJs({ client: postgres(url, { max: 1, types }) }), isCached);
  },
  neon: (url: string, isCached: boolean): Actions => drizzleActions(neonOn(poolOf(url)), isCached),
  kysely(url: string, isCached: boolean): Actions {
    const plain = new PostgresDialect({ pool: poolOf(url) });
    const dialect = isCached ? forKysely.holdfastCache(cache, plain, options) : plain;
    const db = new Kysely<Tables>({ dialect });
    const joined = db.selectFrom("Post").innerJoin("users", "users.id", "author_id");
    return {
      user: (id) => db.selectFrom("users").selectAll().where("id", "=", id).execute(),
      postWithAuthor: (id) => joined.select(["coins", "seen"]).where("Post.id", "=", id).execute(),
      postsOf: (id) =>
        db.selectFrom("Post").selectAll().where("author_id", "=", id).orderBy("id").execute(),
      pay: (id, coins) => db.updateTable("users").set({ coins }).where("id", "=", id).execute(),
      movePost: (id, to) =>
        db.updateTable("Post").set("author_id", to).where("id", "=", id).execute(),
    };
  },
  prisma(url: string, isCached: boolean): Actions {
    const plain = newPrisma(url, undefined, { omit: { user: { email: true } } });
    const size = { needs: { email: true }, compute: ({ email = "" }) => email.length };
    const base = isCached ? plain.$extends(forPrisma.holdfastCache(cache, options)) : plain;
    const { user, post } = base.$extends(setup.isCustomized ? { result: { user: { size } } } : {});
    return {
      user: (id) => user["findUnique"]?.({ where: { id } }),
      postWithAuthor: (id) => post["findUnique"]?.({ where: { id }, include: { author: true } }),
      postsOf: (authorId) => post["findMany"]?.({ where: { authorId }, orderBy: { id: "asc" } }),
      pay: (id, coins) => user["update"]?.({ where: { id }, data: { coins } }),
      movePost: (id, authorId) => post["update"]?.({ where: { id }, data: { authorId } }),
    };
  },
};

const opened = new Map<string, Actions>();
process.on("disconnect", () => process.exit());
process.on("message", async ({ orm, server, isCached, action, id, value = 0 }: Request) => {
  const name = `${orm} ${server} ${isCached}`;
  const actions = opened.get(name) ?? orms[orm](setup.urls[server], isCached);
  opened.set(name, actions);
  outcome = "";
  const result = inspect(await actions[action](id, value), { depth: 5 });
  process.send?.({ result, outcome } satisfies Response);
});
process.send?.("ready");
