// A committed entry, or a snapshot, that a later release wrote.
import { expect, it } from "vitest";
import { encodeControlState, encodeLoggedCommand } from "../../../src/core/control/codec.js";
import type { Command } from "../../../src/core/control/commands/command.js";
import { ControlMachine } from "../../../src/driver/raft/control-machine.js";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import { logIndex, term } from "../../../src/model/ids.js";
import { defaultSettings } from "../../../src/model/settings.js";

const bootstrap: Command = {
  kind: "bootstrap",
  clusterId: "c" as never,
  settings: defaultSettings,
  shardCount: 4,
};

function entry(index: number, command: Command, format = 1) {
  const data = encodeLoggedCommand(
    { requestId: undefined, basisIndex: 0, at: 1, command },
    1,
  ).slice();
  data[0] = format;
  return { index: logIndex(index), term: term(1), kind: "command" as const, data };
}

function machine() {
  const reasons: string[] = [];
  return {
    reasons,
    machine: new ControlMachine((index, reason) => reasons.push(`${index}: ${reason}`)),
  };
}

it("halts the state machine at the entry and reports the required version", () => {
  const { reasons, machine: stopped } = machine();
  const flush: Command = { kind: "flush-namespace", name: "default" };
  stopped.apply([
    entry(1, bootstrap),
    entry(2, flush, supportedVersions.newest + 1),
    entry(3, flush),
  ]);
  stopped.apply([entry(4, flush)]);
  expect(reasons).toHaveLength(1);
  expect(reasons[0]).toContain(
    `2: a command needs cluster version ${supportedVersions.newest + 1}`,
  );
  expect(stopped.state.appliedIndex).toBe(1);
  expect(stopped.state.namespaces.get("default" as never)?.generation).toBe(1);
});

it("reports an unreadable snapshot too, and leaves the state unchanged", () => {
  const { reasons, machine: stopped } = machine();
  stopped.apply([entry(1, bootstrap)]);
  const state = encodeControlState(stopped.state).slice();
  state[0] = supportedVersions.newest + 1;
  stopped.restore(state, logIndex(9));
  expect(reasons[0]).toContain(
    `9: a control state needs cluster version ${supportedVersions.newest + 1}`,
  );
  expect(stopped.state.appliedIndex).toBe(1);
});
