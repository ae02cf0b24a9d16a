// When the table watcher invalidates changes that are not in the replication stream. No database is
// used.
import { expect, it } from "vitest";
import type { LogPosition } from "../../../../src/core/changes/log-position.js";
import { parseSnapshot } from "../../../../src/core/changes/log-position.js";
import { TableWatcher } from "../../../../src/workers/origin/cdc/table-watcher.js";
import type { Database } from "../../../../src/workers/postgres/database.js";

it("also waits for replicas to replay commits made after the schema snapshot", async () => {
  const abort = new AbortController();
  // A transaction is open at first. Its commit ends at 200, and the replica has the log up to 150.
  const snapshots = ["7:8:7", "7:8:7", "8:8:"];
  let end = 100n;
  const requested: LogPosition[] = [];
  const database = {
    snapshot: async () => {
      const [text = "8:8:"] = snapshots.splice(0, 1);
      if (text === "8:8:") end = 200n;
      return parseSnapshot(text);
    },
    logEnd: async () => end,
    rows: async () => [{ text: "picture" }],
  };
  const cleared: string[][] = [];
  const watcher = new TableWatcher({
    database: database as unknown as Database,
    settings: { publication: "holdfast", tables: [{ ...mapped, mappings: [mapping] }] },
    slot: {
      ...{ name: "s", from: 1n, isTemporary: true, tables: undefined },
      ...{ nameFor: () => undefined, handoverName: () => "" },
    },
    catalogue: { text: "picture", tables: [] },
    previous: undefined,
    useSchema: () => undefined,
    isReplayed: async (position) => {
      requested.push(position);
      return requested.length > 3;
    },
    clear: async (suspect) => void cleared.push([...suspect.entries()].map(([name]) => name)),
    queryTagsOf: () => [],
    onSettled: () => undefined,
    onFollowing: () => {
      if (requested.length > 3) abort.abort();
    },
    onWaiting: () => undefined,
    signal: abort.signal,
  });
  await watcher.run().catch(() => undefined);
  expect(new Set(requested)).toEqual(new Set([200n]));
  expect(cleared.at(-1)).toEqual(["users"]);
});

const mapped = { schema: "public", table: "users" };
const mapping = { namespace: "users", key: undefined, value: undefined, tags: [], follows: true };
