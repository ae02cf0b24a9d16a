// The compact confirmation times of receipts, against a model with an entry per name and node.
import fc from "fast-check";
import { expect, it } from "vitest";
import { nodeId } from "../../../src/model/ids.js";
import { acksOf, NearTimes, SharedNames } from "../../../src/service/invalidation/near-times.js";

const ack = fc.record({
  name: fc.constantFrom("", "a", "b", "c"),
  ms: fc.option(fc.nat(100_000), { nil: undefined }),
});
const report = fc.tuple(fc.constantFrom("n1", "n2", "n3"), fc.array(ack), fc.nat(500));

it("reports the latest of each node's first confirmation, or none if one is missing", () => {
  const shared = new SharedNames();
  const property = fc.property(fc.array(report), (reports) => {
    const times = new NearTimes(shared);
    const model = new Map<string, Map<string, number | undefined>>();
    for (const [node, acks, offsetMs] of reports) {
      times.add(nodeId(node), acks, offsetMs);
      for (const { name, ms } of acks) {
        const byNode = model.get(name) ?? new Map<string, number | undefined>();
        byNode.set(node, byNode.get(node) ?? (ms === undefined ? ms : ms + offsetMs));
        model.set(name, byNode);
      }
    }
    const expected = [...model].map(([name, byNode]) => {
      const all = [...byNode.values()];
      return { name, ms: all.includes(undefined) ? undefined : Math.max(...all.map(Number)) };
    });
    expect(acksOf(times.fold())).toEqual(expected);
  });
  fc.assert(property, { seed: 1 });
});

it("retains four bytes per near cache, whatever the number of nodes", () => {
  const shared = new SharedNames();
  const acks = Array.from({ length: 100 }, (_, ms) => ({ name: `web-${ms}`, ms }));
  const [one, other] = [3, 30].map((nodes) => {
    const times = new NearTimes(shared);
    for (let node = 0; node < nodes; node++) times.add(nodeId(`n${node}`), acks, 0);
    return times.fold();
  });
  expect(other?.names).toBe(one?.names);
  expect(other?.times.byteLength).toBe(400);
});
