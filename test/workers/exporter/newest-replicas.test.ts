// Which stored replica an export takes for each slot and namespace.
import { expect, it } from "vitest";
import { chooseNewest } from "../../../src/workers/exporter/newest-replicas.js";
import type { StoredReplica } from "../../../src/workers/exporter/stored-replicas.js";

function choose(...replicas: readonly object[]): string[] {
  const defaults = { slots: { lo: 0, hi: 99 }, last: 1, namespaces: [1] };
  const all = replicas.map((one) => ({ ...defaults, ...one }) as unknown as StoredReplica);
  return [...chooseNewest(all)].flatMap(([{ node }, parts]) =>
    parts.map(({ namespace, slots }) => `${node}: ${slots.lo}-${slots.hi} of ${namespace}`),
  );
}

it("takes from an older replica only the slots and namespaces that newer ones lack", () => {
  const newer = { node: "new", last: 2, slots: { lo: 50, hi: 99 } };
  expect(choose({ node: "old", namespaces: [1, 2] }, newer)).toEqual([
    "new: 50-99 of 1",
    "old: 0-49 of 1",
    "old: 0-99 of 2",
  ]);
});

it.each([
  [{ last: 2, isSalvaged: true }, "whole"],
  [{ last: 1, isPartial: true }, "whole"],
  [{ last: 2, isPartial: true }, "flawed"],
])("compares %j with a complete replica", (flaw, winner) => {
  expect(choose({ node: "flawed", ...flaw }, { node: "whole" })).toEqual([`${winner}: 0-99 of 1`]);
});
