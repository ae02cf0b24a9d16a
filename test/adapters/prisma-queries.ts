// Prisma queries that cover every result type, including self-relations and many-to-many relations.
import type { TestPrisma } from "./prisma-client.js";

const tables = `
  CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE NOT NULL, role "Role" NOT NULL,
    coins int8, height decimal(65, 30), photo bytea, notes jsonb, seen timestamp(3),
    mentor_id int REFERENCES users ON DELETE SET NULL);
  CREATE TABLE "Post" (id int PRIMARY KEY, title text NOT NULL,
    author_id int NOT NULL REFERENCES users ON DELETE CASCADE);
  CREATE TABLE "Tag" (name text PRIMARY KEY);
  CREATE TABLE "_PostToTag" ("A" int REFERENCES "Post" ON DELETE CASCADE,
    "B" text REFERENCES "Tag" ON DELETE CASCADE, PRIMARY KEY ("A", "B"));
  CREATE TABLE "_Friends" ("A" int REFERENCES users, "B" int REFERENCES users,
    PRIMARY KEY ("A", "B"))`;
export const prismaTables = `
  CREATE TYPE "Role" AS ENUM ('ADMIN', 'USER');
  ${tables};
  INSERT INTO users VALUES
    (1, 'ada@x', 'ADMIN', 9007199254740993, 1.70, '\\x00ff', '{"a": [1, null]}',
      '2024-01-02 03:04:05.678', NULL),
    (2, 'bob@x', 'USER', NULL, NULL, NULL, NULL, NULL, 1),
    (3, 'eve@x', 'USER', 0, 0.1, '\\x', '"t"', NULL, 1);
  INSERT INTO "Post" VALUES (1, 'one', 1), (2, 'two', 1), (3, 'three', 3);
  INSERT INTO "Tag" VALUES ('a'), ('b');
  INSERT INTO "_PostToTag" VALUES (1, 'a'), (1, 'b'), (3, 'a');
  INSERT INTO "_Friends" VALUES (1, 2), (2, 3);
  CREATE SCHEMA other; SET search_path TO other, public;
  ${tables};
  RESET search_path`;

const orderBy = { id: "asc" };
type Query = (from: TestPrisma) => Promise<unknown> | undefined;
export const prismaQueries: Readonly<Record<string, Query>> = {
  "all types": (from) => from.user["findMany"]?.({ orderBy }),
  "a row by its key": (from) => from.user["findUnique"]?.({ where: { id: 1 } }),
  "no row": (from) => from.user["findUnique"]?.({ where: { id: 99 } }),
  "a self relation": (from) => from.user["findMany"]?.({ orderBy, include: { mentor: true } }),
  "many to many": (from) =>
    from.post["findMany"]?.({ orderBy, include: { tags: { orderBy: { name: "asc" } } } }),
  "nested relations": (from) =>
    from.user["findMany"]?.({
      orderBy,
      select: {
        email: true,
        friends: { select: { id: true } },
        posts: { where: { tags: { some: { name: "a" } } }, include: { tags: true } },
        _count: { select: { students: true } },
      },
    }),
  "a count": (from) => from.post["count"]?.({ where: { author: { email: "ada@x" } } }),
  "an aggregate": (from) => from.user["aggregate"]?.({ _sum: { height: true }, _count: true }),
  groups: (from) =>
    from.user["groupBy"]?.({ by: ["role"], _count: true, orderBy: { role: "asc" } }),
  "a decimal as a condition": (from) =>
    from.user["findMany"]?.({ where: { height: { gt: "0.5" } } }),
};
