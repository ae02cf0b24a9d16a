// A namespace change costs a primary work proportional to the change, not to the number of
// namespaces.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import type {
  ControlState,
  NamespaceRecord,
} from "../../../src/core/control/state/control-state.js";
import { namespaceUpdate } from "../../../src/driver/shard/config-records.js";
import { namespaceId } from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { backup, primary, self, shard, state } from "./single-primary.js";

function namespace(number: number, version = number): NamespaceRecord {
  const id = namespaceId(number);
  const name = `n${number}`;
  const config = defaultNamespaceConfig;
  return { id, name, version, effectiveVersion: 0, generation: 1, config };
}

/** A primary with `count` namespaces, which counts its config lookups in the store. */
function primaryWith(count: number) {
  const names = Array.from({ length: count }, (_, at) => namespace(100 + at));
  let current: ControlState = {
    ...state,
    appliedIndex: 5000,
    namespaces: new Map(names.map((one) => [one.name, one])),
  };
  const { driver } = primary();
  driver.logConfigs(current, instant(1));
  const lookups = { configs: 0, lists: 0 };
  const { store } = driver;
  const { configOf, namespaces } = store;
  store.configOf = (id) => {
    lookups.configs++;
    return configOf.call(store, id);
  };
  store.namespaces = () => {
    lookups.lists++;
    return namespaces.call(store);
  };
  /** Applies a change as the shard table does, and returns the number of records logged. */
  const change = (edit: (namespaces: Map<string, NamespaceRecord>) => void): number => {
    const before = current.namespaces;
    const after = new Map(before);
    edit(after);
    current = { ...current, appliedIndex: current.appliedIndex + 1, namespaces: after };
    const logged = driver.replica.last();
    const latest = { before, update: namespaceUpdate(after, before) };
    driver.logConfigs(current, instant(1), latest);
    return driver.replica.last() - logged;
  };
  return { driver, change, lookups, current: () => current };
}

it.each([10, 100])("visits only the changed ones of %i namespaces", (count) => {
  const { driver, change, lookups } = primaryWith(count);
  expect(driver.store.namespaces()).toHaveLength(count);
  lookups.lists = 0;
  expect(change((all) => all.set("n7", namespace(7)))).toBe(1);
  expect(change((all) => all.set("n7", namespace(7, 8)))).toBe(1);
  expect(change((all) => all.set("n7", { ...namespace(7, 8), effectiveVersion: 8 }))).toBe(0);
  expect(change((all) => all.delete("n7"))).toBe(1);
  expect(lookups.lists).toBe(0);
  expect(lookups.configs).toBeLessThan(10);
  expect(driver.store.namespaces()).toHaveLength(count);
});

it("visits all namespaces after missing a change", () => {
  const { driver, change, current } = primaryWith(3);
  const missed = new Map(current().namespaces).set("n7", namespace(7));
  driver.logConfigs({ ...current(), namespaces: missed }, instant(1));
  expect(change((all) => all.delete("n100"))).toBe(2);
  expect(driver.store.namespaces().map(({ name }) => name)).toEqual(["n101", "n102"]);
});

it("logs missing configurations at a new epoch, and reduced budgets after a split", () => {
  const { driver, current } = primaryWith(3);
  const halves = shard(6, [self, backup], {
    slots: { lo: shard(6, []).slots.lo, hi: 8191 as never },
  });
  const before = driver.store.namespaces().map(({ shareBytes }) => shareBytes);
  driver.configure({ ...halves, epoch: 6 as never, ordinal: 2 }, current(), instant(2));
  const after = driver.store.namespaces().map(({ shareBytes }) => shareBytes);
  expect(after).toEqual(before.map((bytes) => bytes / 2));
});
