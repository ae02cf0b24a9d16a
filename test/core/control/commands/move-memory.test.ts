// Moving memory between namespaces is atomic, and never shrinks one that holds the only copy of its
// data.
import { expect, it } from "vitest";
import {
  defaultNamespaceConfig,
  type NamespaceConfig,
} from "../../../../src/model/namespace-config.js";
import { type Machine, mib, threeNodes } from "../machine.js";

function cluster(pages: Partial<NamespaceConfig> = {}): Machine {
  const machine = threeNodes();
  for (const to of [2, 3]) machine.apply({ kind: "raise-version", to, reason: "" });
  for (const [name, fields] of Object.entries({ pages, users: {} })) {
    machine.must({
      kind: "create-namespace",
      name,
      config: { ...defaultNamespaceConfig, ...fields },
    });
  }
  return machine;
}

const move = (from: string, to: string, bytes: number, expectVersions: number[] = []) =>
  ({ kind: "move-memory", from, to, bytes, expectVersions, reason: "" }) as const;
const sizes = ({ state }: Machine, ...names: string[]) =>
  names.map((name) => (state.namespaces.get(name)?.config.maxBytes ?? 0) / mib);

it("changes both sizes in one entry, with a row in the history", () => {
  const machine = cluster();
  machine.must(move("pages", "users", 24 * mib));
  expect(sizes(machine, "pages", "users")).toEqual([40, 88]);
  expect(machine.state.namespaces.get("pages")?.version).toBe(machine.index);
  expect(machine.rows("memory-move")).toMatchObject([{ from: "pages", to: "users" }]);
});

it.each<[string, Partial<NamespaceConfig>, ReturnType<typeof move>]>([
  ["eviction=none", { eviction: "none" }, move("pages", "users", mib)],
  ["write_behind", { writePolicy: "write_behind" }, move("pages", "users", mib)],
  ["write_concern=insync", { writeConcern: "insync" }, move("pages", "users", mib)],
  ["can give at most", {}, move("pages", "users", 64 * mib)],
  ["can give at most", { maxItemBytes: 8 * mib }, move("pages", "users", 60 * mib)],
  ["two different", {}, move("pages", "pages", mib)],
  ['no namespace is called "x"', {}, move("pages", "x", mib)],
  ["has changed meanwhile", {}, move("pages", "users", mib, [1, 1])],
  ["max_bytes_pct", { maxBytesPct: 30 }, move("users", "pages", mib)],
])("refuses with the message %j and changes nothing", (message, pages, command) => {
  const machine = cluster(pages);
  const { namespaces } = machine.state;
  expect(machine.apply(command)).toMatchObject({ message: expect.stringContaining(message) });
  expect(machine.state.namespaces).toBe(namespaces);
});

it("moves memory to and from an automatically sized namespace", () => {
  const machine = cluster();
  const config = { ...defaultNamespaceConfig, maxBytesPct: 100 };
  machine.must({ kind: "set-namespace", name: "default", config, expectVersion: undefined });
  const [before = 0] = sizes(machine, "default");
  machine.must(move("default", "users", 100 * mib));
  expect(sizes(machine, "default", "users")).toEqual([before - 100, 164]);
  machine.must(move("users", "default", 30 * mib));
  expect(sizes(machine, "default", "users")).toEqual([before - 70, 134]);
});
