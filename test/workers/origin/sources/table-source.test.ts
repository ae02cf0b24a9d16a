// The keys that load a table's rows, and the outcomes of failed commits. No database is used.
import { expect, it } from "vitest";
import { Template } from "../../../../src/model/template.js";
import { Fence } from "../../../../src/workers/origin/sources/fence.js";
import { UnknownOutcome } from "../../../../src/workers/origin/sources/source.js";
import { TableSource } from "../../../../src/workers/origin/sources/table-source.js";
import type { Database } from "../../../../src/workers/postgres/database.js";
import type { Pg } from "../../../../src/workers/postgres/packages.js";

const pg = { escapeIdentifier: (name: string) => `"${name}"` } as unknown as Pg;
const mapped = { schema: "public", table: "users", mappings: [] };
const sourceOf = (parts: Partial<Record<keyof Database, unknown>>) => {
  const database = parts as Database;
  const fence = new Fence(database, () => "cluster");
  const key = new Template("{id}");
  return new TableSource({ database, fence, pg, mapped, key, value: undefined });
};

it("loads a row only under the key by which its changes are invalidated", async () => {
  // PostgreSQL finds the row 7 for 007, too.
  const rows = async () => [{ value: '{"id":7}', texts: ["7"] }];
  const source = sourceOf({ rows });
  const { signal } = new AbortController();
  expect(await source.load("007", signal)).toBeUndefined();
  expect(await source.load("7", signal)).toMatchObject({ tags: [] });
});

it.each([
  ["a constraint is violated", "23503", false],
  ["the server is stopped", "57P01", true],
  ["the connection breaks", "ECONNRESET", true],
  ["a socket error looks like a SQLSTATE", "EPIPE", true],
])(
  "determines whether a write may have happened when %s at its commit",
  async (_what, code, isUnknown) => {
    const source = sourceOf({
      rows: async () => [{ name: "id" }],
      transaction: async (_work: unknown, errorOf: (error: unknown) => unknown) => {
        throw errorOf(Object.assign(new Error("no commit"), { code }));
      },
    });
    const writing = source.write("7", undefined, new AbortController().signal);
    const error: unknown = await writing.catch((reason: unknown) => reason);
    expect(error instanceof UnknownOutcome).toBe(isUnknown);
  },
);
