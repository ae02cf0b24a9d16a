// Whether a shard with one remaining replica waits for nodes that are restarting.
import { expect, it } from "vitest";
import { canWaitForRestart } from "../../../../src/core/control/leader/awaited-replicas.js";
import { Machine } from "../machine.js";

it.each([
  ["a:2", "z", true],
  ["b:1", "z", false],
  ["a:2", "other", false],
])("with a second stop at %s in zone %s, waits: %s", (address, zone, waits) => {
  const machine = new Machine().bootstrap(1);
  const first = machine.register("first", { address: "a:1", zone: "z" });
  const second = machine.register("second", { address, zone });
  machine.register("primary");
  machine.serve(0, "primary", "first");
  const away = new Set([first.node, second.node]);
  const absent = { away, awaited: away, lost: new Set<never>(), mayReturn: new Set<never>() };
  const needs = { copies: 1, regions: 1 };
  expect(canWaitForRestart(machine.shard(), { needs, absent }, machine.state)).toBe(waits);
});
