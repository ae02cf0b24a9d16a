// Drizzle queries that cover every result type, over tables like those in its own relational tests.
import * as orm from "drizzle-orm";
import { count, eq, inArray, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import {
  type AnyPgColumn,
  alias,
  bigint,
  boolean,
  customType,
  integer,
  jsonb,
  numeric,
  pgEnum,
  pgTable,
  pgView,
  primaryKey,
  text,
  timestamp,
} from "drizzle-orm/pg-core";
import type pg from "pg";

const bytea = customType<{ data: Buffer }>({ dataType: () => "bytea" });
const role = pgEnum("role", ["admin", "member"]);
export const users = pgTable("users", {
  id: integer("id").primaryKey(),
  name: text("name").notNull(),
  role: role("role").notNull(),
  verified: boolean("verified").notNull(),
  invitedBy: integer("invited_by").references((): AnyPgColumn => users.id),
  seen: timestamp("seen", { withTimezone: true }),
  coins: bigint("coins", { mode: "bigint" }),
  height: numeric("height"),
  photo: bytea("photo"),
  notes: jsonb("notes"),
});
export const groups = pgTable("groups", {
  id: integer("id").primaryKey(),
  name: text("name").notNull(),
});
const members = pgTable(
  "users_to_groups",
  {
    userId: integer("user_id")
      .notNull()
      .references(() => users.id),
    groupId: integer("group_id")
      .notNull()
      .references(() => groups.id),
  },
  (table) => [primaryKey({ columns: [table.userId, table.groupId] })],
);
export const posts = pgTable("posts", {
  id: integer("id").primaryKey(),
  content: text("content").notNull(),
  ownerId: integer("owner_id").references(() => users.id, { onDelete: "cascade" }),
});
export const names = pgView("names", { name: text("name") }).existing();

export const isDrizzle1: boolean = "defineRelations" in orm;
const tables = { users, groups, members, posts };

function schemaOfVersion0() {
  const { relations } = orm;
  const usersRelations = relations(users, ({ one, many }) => ({
    invitee: one(users, { fields: [users.invitedBy], references: [users.id] }),
    memberships: many(members),
    posts: many(posts),
  }));
  const groupsRelations = relations(groups, ({ many }) => ({ memberships: many(members) }));
  const membersRelations = relations(members, ({ one }) => ({
    group: one(groups, { fields: [members.groupId], references: [groups.id] }),
    user: one(users, { fields: [members.userId], references: [users.id] }),
  }));
  const postsRelations = relations(posts, ({ one }) => ({
    author: one(users, { fields: [posts.ownerId], references: [users.id] }),
  }));
  return { ...tables, usersRelations, groupsRelations, membersRelations, postsRelations };
}

function relationsOfVersion1(): unknown {
  // biome-ignore lint/suspicious/noExplicitAny: the installed types are those of version 0
  return Reflect.get(orm, "defineRelations")(tables, (r: any) => ({
    users: {
      invitee: r.one.users({ from: r.users.invitedBy, to: r.users.id }),
      memberships: r.many.members({ from: r.users.id, to: r.members.userId }),
      posts: r.many.posts(),
    },
    members: { group: r.one.groups({ from: r.members.groupId, to: r.groups.id }) },
    posts: { author: r.one.users({ from: r.posts.ownerId, to: r.users.id }) },
  }));
}

export const drizzleTables = `
  CREATE TYPE role AS ENUM ('admin', 'member');
  CREATE TABLE users (id int PRIMARY KEY, name text NOT NULL, role role NOT NULL,
    verified bool NOT NULL,
    invited_by int REFERENCES users, seen timestamptz, coins int8, height numeric, photo bytea,
    notes jsonb);
  CREATE TABLE groups (id int PRIMARY KEY, name text NOT NULL);
  CREATE TABLE users_to_groups (user_id int REFERENCES users, group_id int REFERENCES groups,
    PRIMARY KEY (user_id, group_id));
  CREATE TABLE posts (id int PRIMARY KEY, content text NOT NULL,
    owner_id int REFERENCES users ON DELETE CASCADE);
  CREATE VIEW names AS SELECT name FROM users;
  INSERT INTO users VALUES
    (1, 'Dan', 'admin', true, NULL, '2024-01-02 03:04:05.678+00', 9007199254740993, 1.70, '\\x00ff',
      '{"a": [1, null]}'),
    (2, 'Andrew', 'member', false, 1, NULL, NULL, NULL, NULL, NULL),
    (3, 'Alex', 'member', true, 1, '2024-01-02', 0, 0.10, '\\x', '"text"');
  INSERT INTO groups VALUES (1, 'Group1'), (2, 'Group2');
  INSERT INTO users_to_groups VALUES (1, 1), (2, 1), (2, 2);
  INSERT INTO posts VALUES (1, 'one', 1), (2, 'two', 1), (3, 'three', 3)`;

export type DrizzleDb = ReturnType<typeof drizzleOn>;

export function drizzleOn(pool: pg.Pool) {
  const config = isDrizzle1
    ? ({ relations: relationsOfVersion1() } as never)
    : { schema: schemaOfVersion0() };
  return drizzle({ client: pool, ...config });
}

export const drizzleQueries: Readonly<Record<string, (from: DrizzleDb) => PromiseLike<unknown>>> = {
  "all types": (from) => from.select().from(users).orderBy(users.id),
  "a row by its key": (from) => from.select().from(users).where(eq(users.id, 1)),
  "a self join": (from) => {
    const guests = alias(users, "guests");
    const isInvited = eq(guests.invitedBy, users.id);
    return from.select().from(users).leftJoin(guests, isInvited).orderBy(users.id, guests.id);
  },
  "many to many": (from) =>
    from
      .select({ user: users.name, group: groups.name })
      .from(members)
      .innerJoin(users, eq(users.id, members.userId))
      .innerJoin(groups, eq(groups.id, members.groupId))
      .orderBy(users.id, groups.id),
  "nested relations": (from) =>
    from.query.users.findMany({
      orderBy: ({ id }, { asc }) => asc(id),
      with: { invitee: true, posts: true, memberships: { with: { group: true } } },
    }),
  "the first of a relation": (from) =>
    from.query.posts.findFirst({
      where: isDrizzle1 ? ({ id: 3 } as never) : eq(posts.id, 3),
      with: { author: true },
    }),
  "a subquery in a condition": (from) => {
    const admins = from.select({ id: users.id }).from(users).where(eq(users.role, "admin"));
    return from.select().from(posts).where(inArray(posts.ownerId, admins)).orderBy(posts.id);
  },
  "CTEs, grouping and functions": (from) => {
    const owners = from.$with("owners").as(from.select({ id: posts.ownerId }).from(posts));
    return from
      .with(owners)
      .select({ id: owners.id, count: count(), upper: sql<string>`upper('x')` })
      .from(owners)
      .groupBy(owners.id)
      .orderBy(owners.id);
  },
  "a count": (from) => from.$count(users, eq(users.verified, true)),
  "raw SQL that names its tables": (from) =>
    from
      .execute(sql`SELECT ${users.name} FROM ${users} WHERE ${users.id} = ${2}`)
      .then(({ rows }) => rows),
};
