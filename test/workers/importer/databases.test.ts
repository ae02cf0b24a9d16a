// The namespaces that an import creates for the source's databases.
import { expect, it, vi } from "vitest";
import type { CacheClient } from "../../../src/sdk/cache-client.js";
import { createDatabase } from "../../../src/workers/importer/databases.js";

// Before version 4 percentages cannot be overcommitted, so a database with 100 would halve
// `default`.
it.each([
  [3, "25"],
  [4, "100"],
])("gives a database at cluster version %i a max_bytes_pct of %s", async (version, percent) => {
  const createNamespace = vi.fn(async () => undefined);
  const admin = { status: async () => ({ version }), namespaces: async () => [], createNamespace };
  await createDatabase({ admin } as unknown as CacheClient, 2, "none");
  expect(createNamespace.mock.calls).toEqual([
    ["db2", expect.objectContaining({ redis_db: "2", max_bytes_pct: percent })],
  ]);
});
