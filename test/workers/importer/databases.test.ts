// The namespaces that an import creates for the source's databases.
import { expect, it, vi } from "vitest";
import type { CacheClient } from "../../../src/sdk/cache-client.js";
import { createDatabase } from "../../../src/workers/importer/databases.js";

it("lets a new database share the whole memory pool", async () => {
  const createNamespace = vi.fn(async () => undefined);
  const admin = { namespaces: async () => [], createNamespace };
  await createDatabase({ admin } as unknown as CacheClient, 2, "none");
  expect(createNamespace.mock.calls).toEqual([
    ["db2", expect.objectContaining({ redis_db: "2", max_bytes_pct: "100" })],
  ]);
});
