// Results of admin requests are hashed, so a cluster with released nodes must keep their wording.
import { expect, it } from "vitest";
import { messageForVersion } from "../../../../src/core/control/commands/released-messages.js";
import { threeNodes } from "../machine.js";

it.each(["pages", 'a" does not exist', "$& (x)\n{}"])(
  "keeps the released wording of an error about %j until cluster version 4",
  (name) => {
    const machine = threeNodes(4);
    const messageNow = () => {
      const requestId = `request-${machine.index}`;
      const result = machine.apply({ kind: "delete-namespace", name }, { requestId });
      expect(machine.state.requests.get(requestId)?.result).toEqual(result);
      return result.ok ? undefined : result.message;
    };
    while (machine.state.clusterVersion < 4) {
      expect(messageNow()).toBe(`no namespace is called "${name}"`);
      machine.must({ kind: "raise-version", to: machine.state.clusterVersion + 1, reason: "" });
    }
    expect(messageNow()).toBe(`namespace "${name}" does not exist`);
  },
);

it.each([
  [
    "operation 7 is in progress on shard 3; wait for it to finish",
    "operation 7 is under way on shard 3",
  ],
  [
    "operation 7 merges shards; wait for it to finish",
    "operation 7 merges shards; wait for its end",
  ],
  ["a rebalance is already in progress (operation 7)", "operation 7 rebalances already"],
  ["shard 3 has no primary", "shard 3 has no primary"],
])("stores %j as %j at cluster version 3", (current, released) => {
  expect(messageForVersion(3, current)).toBe(released);
});
