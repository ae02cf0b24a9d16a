// Which keys and tags a row change invalidates, and how templates are parsed.
import { expect, it } from "vitest";
import { addInvalidations, type RowChange } from "../../../src/core/changes/table-mapping.js";
import { Targets } from "../../../src/core/changes/targets.js";
import { Template } from "../../../src/model/template.js";

const users = {
  namespace: "users",
  key: new Template("{id}"),
  tags: [new Template("org:{org_id}")],
};

function invalidatedBy(change: RowChange, mapping = users) {
  const targets = new Targets();
  addInvalidations(targets, mapping, change);
  const [target] = [...targets.entries()].map(([, { isWhole, keys, tags }]) => ({
    isWhole,
    keys: [...keys],
    tags: [...tags],
  }));
  return target;
}

it("bounds backtracking on highly ambiguous input", () => {
  const template = new Template("{a}/{b}/{c}/{d}/{e}!");
  expect(template.readings("/".repeat(10_000))).toEqual([]);
});

it("invalidates the key and the tags of a row before and after its change", () => {
  const change = { before: { id: "1", org_id: "7" }, after: { id: "2", org_id: "8" } };
  const all = { isWhole: false, keys: ["1", "2"], tags: ["org:7", "org:8"] };
  expect(invalidatedBy(change)).toEqual(all);
});

it("invalidates the namespace when the WAL lacks a row's old tag value", () => {
  const change = { before: { id: "1" }, after: { id: "1", org_id: "8" } };
  expect(invalidatedBy(change)).toEqual({ isWhole: true, keys: [], tags: [] });
});

it("derives no tag from a NULL column", () => {
  const change = { before: undefined, after: { id: "1", org_id: null } };
  expect(invalidatedBy(change)).toEqual({ isWhole: false, keys: ["1"], tags: [] });
});

it("skips invalid keys and tags", () => {
  const change = { before: undefined, after: { id: "", org_id: "7".repeat(300) } };
  expect(invalidatedBy(change)).toBeUndefined();
});

it("extracts column values from a key", () => {
  const template = new Template("{org}/{id}.json");
  expect(template.of({ org: "a", id: "7" })).toBe("a/7.json");
  expect(template.readings("a/7.json")).toEqual([["a", "7"]]);
  expect(template.readings("a/7xjson")).toEqual([]);
  expect(template.readings("a/b/7.json")).toEqual([
    ["a", "b/7"],
    ["a/b", "7"],
  ]);
});

it.each([
  ["{id", "has an unmatched {"],
  ["users", "must contain a column"],
  ["{org}{id}", "needs a separator between {org} and {id}"],
])("refuses the template %s", (text, reason) => {
  expect(() => new Template(text)).toThrow(reason);
});
