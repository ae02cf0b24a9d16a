// Which tags of cached queries a transaction invalidates.
import { expect, it } from "vitest";
import { ChangeFeed } from "../../../src/core/changes/change-feed.js";
import { parseSnapshot } from "../../../src/core/changes/log-position.js";
import { type QueriedColumn, QueriedRows } from "../../../src/core/changes/queried-rows.js";
import type { RowChange } from "../../../src/core/changes/table-mapping.js";

function tagsAfter(changes: readonly RowChange[], columns: QueriedColumn[] = []): string[] {
  const table = { namespace: "queries", any: "any", all: "all", key: ["id"], columns };
  const rows = new QueriedRows({ ...table, tagOf: (key) => `row ${key.join()}` });
  const feed = new ChangeFeed({ from: 10n, replicas: 0 });
  feed.begin(7, 99n);
  for (const change of changes) rows.onChange(feed, change);
  feed.commit(100n);
  feed.onSnapshot(parseSnapshot("8:8:"));
  return [...(feed.take()?.targets.entries() ?? [])].flatMap(([, { tags }]) => [...tags]);
}

it("invalidates the old and new row, or all rows if they are unknown", () => {
  expect(tagsAfter([{ before: { id: "1" }, after: { id: "2" } }])).toEqual([
    "any",
    "row 1",
    "row 2",
  ]);
  expect(tagsAfter([{ before: { other: "1" }, after: undefined }])).toEqual(["any", "all"]);
  const many = Array.from({ length: 500 }, (_, id) => ({
    before: undefined,
    after: { id: `${id}` },
  }));
  expect(tagsAfter(many)).toContain("all");
  expect(tagsAfter(many)).not.toContain("row 499");
});

it.each([
  ["1", ["org 1", "org 2"]],
  [null, ["org 2"]],
  [undefined, ["every org", "org 2"]],
])("invalidates by the values of a column that changes from %s", (org, tags) => {
  const column = { name: "org", all: "every org", tagOf: (value: string) => `org ${value}` };
  const change = { before: { id: "1", org }, after: { id: "1", org: "2" } };
  expect(tagsAfter([change], [column])).toEqual(["any", "row 1", ...tags]);
});
