// What a row change invalidates, depending on which old values the WAL contains. No database is
// used.
import type { Pgoutput } from "pg-logical-replication";
import { expect, it } from "vitest";
import { ChangeFeed } from "../../../../src/core/changes/change-feed.js";
import { parseSnapshot } from "../../../../src/core/changes/log-position.js";
import type {
  SchemaSnapshot,
  TableRelation,
} from "../../../../src/core/changes/schema-snapshot.js";
import { loggedTables, notifyFeed } from "../../../../src/workers/origin/cdc/log-messages.js";
import { originSettings } from "../../../../src/workers/origin/origin-options.js";

const part = (oid: string, overrides: Partial<TableRelation> = {}): TableRelation => ({
  ...{ oid, name: `part_${oid}`, kind: "r", isLogged: true, loggedAs: oid, isFiltered: false },
  ...{ identity: null, file: null, joined: null },
  ...overrides,
});
const snapshot = (parts: readonly TableRelation[]): SchemaSnapshot => ({
  ...{ schema: "public", table: "events", oid: "1", columns: ["id", "org", "note"], key: [] },
  ...{ shape: "", labels: [], publication: "1", isComplete: true, parts },
});
const { tables } = originSettings({
  cache: "127.0.0.1:1",
  postgres: "postgres://127.0.0.1",
  tables: { events: { namespace: "events", key: "{id}", tags: ["org:{org}"] } },
});
const relation = { relationOid: 1 } as Pgoutput.MessageRelation;

/** Returns what a message invalidates: keys and tags, or everything. */
function invalidatedBy(
  message: Partial<Pgoutput.Message>,
  parts: readonly TableRelation[],
): string[] {
  const feed = new ChangeFeed({ from: 0n, replicas: 0 });
  feed.begin(7, 10n);
  const logged = loggedTables(tables, [snapshot(parts)]);
  notifyFeed(feed, logged, { relation, ...message } as Pgoutput.Message);
  feed.commit(11n);
  feed.onSnapshot(parseSnapshot("8:8:"));
  const [target] = feed.take()?.targets.entries() ?? [];
  if (target === undefined) return [];
  return target[1].isWhole ? ["all"] : [...target[1].keys, ...target[1].tags].toSorted();
}

const full = [part("2", { loggedAs: "1" })];
const mixed = [...full, part("3", { loggedAs: "1", identity: ["id"] })];
const newRow = { id: "7", org: "4", note: "" };

it.each([
  [
    "the old row is in the log",
    { old: { id: "7", org: "3", note: "" } },
    full,
    ["7", "org:3", "org:4"],
  ],
  ["a column was NULL", { old: { id: "7", org: null, note: "" } }, full, ["7", "org:4"]],
  ["only the table has the identity FULL", { old: null }, mixed, ["all"]],
  [
    "a column may be NULL or not logged",
    { old: { id: "7", org: null, note: null } },
    mixed,
    ["all"],
  ],
  [
    "another partition logs less",
    { old: { id: "7", org: "3", note: "" } },
    mixed,
    ["7", "org:3", "org:4"],
  ],
  // The library omits NULL columns when the published table has a key.
  [
    "only the partition has the identity FULL",
    { key: { id: "7", org: undefined } },
    full,
    ["7", "org:4"],
  ],
])("determines what an update invalidates when %s", (_when, old, parts, expected) => {
  const message = { tag: "update", old: null, key: null, new: newRow, ...old } as const;
  expect(invalidatedBy(message, parts)).toEqual(expected);
});

it("treats a value that is not logged again as unchanged", () => {
  const message = {
    tag: "update",
    key: null,
    old: { id: "7", org: "3" },
    new: { id: "7" },
  } as const;
  expect(invalidatedBy(message, full)).toEqual(["7", "org:3"]);
});

it("identifies a table by OID and ignores others", () => {
  const message = { tag: "insert", new: newRow } as const;
  expect(invalidatedBy(message, [part("1")])).toEqual(["7", "org:4"]);
  expect(invalidatedBy(message, [part("2")])).toEqual([]);
});
