// The namespace settings table must match its message in admin.proto; the compiler cannot check
// this.
import { readFileSync } from "node:fs";
import protobuf from "protobufjs";
import { expect, it } from "vitest";
import { settingRows } from "../../src/model/namespace-config.js";

it("has a field in NamespaceConfig of admin.proto for every namespace setting", () => {
  const source = readFileSync("proto/cache/v1/admin.proto", "utf8");
  const { fields } = protobuf.parse(source, { keepCase: true }).root.lookupType("NamespaceConfig");
  const names = settingRows.map(([, { name }]) => name);
  expect(names.filter((name) => !(name in fields))).toEqual([]);
});
