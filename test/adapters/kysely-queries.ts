// Kysely queries that cover every result type, over tables like those in its own tests.
import { type Kysely, sql } from "kysely";
import { jsonArrayFrom, jsonObjectFrom } from "kysely/helpers/postgres";

export interface Database {
  person: {
    id: number;
    first_name: string;
    mother_id: number | null;
    born: Date | null;
    height: string | null;
    coins: string | null;
    photo: Buffer | null;
    notes: unknown;
    awake: { hours: number } | null;
  };
  pet: { id: number; name: string; owner_id: number; species: string };
  friendship: { one: number; other: number };
  secret: { id: number; text: string };
  names: { first_name: string };
}

export const kyselyTables = `
  CREATE TYPE species AS ENUM ('dog', 'cat');
  CREATE TABLE person (id int PRIMARY KEY, first_name text NOT NULL,
    mother_id int REFERENCES person ON DELETE SET NULL, born timestamptz, height numeric(5, 2),
    coins int8, photo bytea, notes jsonb, awake interval);
  CREATE TABLE pet (id int PRIMARY KEY, name text NOT NULL, species species NOT NULL,
    owner_id int NOT NULL REFERENCES person ON DELETE CASCADE);
  CREATE TABLE friendship (one int REFERENCES person ON DELETE CASCADE,
    other int REFERENCES person ON DELETE CASCADE, PRIMARY KEY (one, other));
  CREATE TABLE secret (id int PRIMARY KEY, text text);
  ALTER TABLE secret ENABLE ROW LEVEL SECURITY;
  CREATE VIEW names AS SELECT first_name FROM person;
  INSERT INTO person VALUES
    (1, 'Jennifer', NULL, '1970-01-02 03:04:05.678+00', 1.70, 9007199254740993, '\\x00ff',
      '{"a": [1]}',
      '16 hours 30 minutes'),
    (2, 'Arnold', 1, NULL, NULL, NULL, NULL, NULL, NULL),
    (3, 'Sylvester', 1, '2001-01-01', 1.80, 0, '\\x', '"text"', '1 day');
  INSERT INTO pet VALUES (1, 'Catto', 'cat', 1), (2, 'Doggo', 'dog', 2), (3, 'Hammo', 'dog', 2);
  INSERT INTO friendship VALUES (1, 2), (2, 3);
  INSERT INTO secret VALUES (1, 'a')`;

type Query = (from: Kysely<Database>) => { execute(): Promise<unknown> };
export const kyselyQueries: Readonly<Record<string, Query>> = {
  "all types": (from) => from.selectFrom("person").selectAll().orderBy("id"),
  "a row by its key": (from) => from.selectFrom("person").selectAll().where("id", "=", 1),
  "a view": (from) => from.selectFrom("names").selectAll(),
  "raw SQL": (from) => ({ execute: async () => (await sql`TABLE pet`.execute(from)).rows }),
  "no row": (from) => from.selectFrom("person").selectAll().where("id", "=", 99),
  "a self join": (from) =>
    from
      .selectFrom("person as child")
      .innerJoin("person as mother", "mother.id", "child.mother_id")
      .select(["child.first_name as child", "mother.first_name as mother"])
      .orderBy("child.id"),
  "many to many": (from) =>
    from
      .selectFrom("person")
      .innerJoin("friendship", "friendship.one", "person.id")
      .innerJoin("person as friend", "friend.id", "friendship.other")
      .select(["person.first_name", "friend.first_name as friend"])
      .orderBy("person.id"),
  "nested relations": (from) =>
    from
      .selectFrom("person")
      .select((eb) => [
        "id",
        jsonArrayFrom(
          eb
            .selectFrom("pet")
            .select(["name"])
            .whereRef("owner_id", "=", "person.id")
            .orderBy("id"),
        ).as("pets"),
        jsonObjectFrom(
          eb
            .selectFrom("person as m")
            .select("m.first_name")
            .whereRef("m.id", "=", "person.mother_id"),
        ).as("mother"),
      ])
      .orderBy("id"),
  "CTEs, grouping and functions": (from) =>
    from
      .with("owners", (qb) => qb.selectFrom("pet").select("owner_id").distinct())
      .selectFrom("owners")
      .innerJoin("person", "person.id", "owners.owner_id")
      .select((eb) => [
        eb.fn.countAll<string>().as("count"),
        sql<string>`lower(first_name)`.as("n"),
      ])
      .groupBy("first_name")
      .orderBy("first_name"),
  "a union": (from) =>
    from
      .selectFrom("person")
      .select("first_name as name")
      .union(from.selectFrom("pet").select("name"))
      .orderBy("name"),
};
