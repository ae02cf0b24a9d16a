// The cluster version in the control state: version 1 compatibility and raising the version.
import { expect, it } from "vitest";
import { DecodeError } from "../../../../src/base/binary.js";
import {
  decodeControlState,
  decodeLoggedCommand,
  encodeControlState,
  encodeLoggedCommand,
} from "../../../../src/core/control/codec.js";
import { applyCommand, initialControlState } from "../../../../src/core/control/commands/apply.js";
import type { Command } from "../../../../src/core/control/commands/command.js";
import type { ControlState } from "../../../../src/core/control/state/control-state.js";
import { stateHash } from "../../../../src/core/control/state/state-hash.js";
import { supportedVersions, versionRequiredError } from "../../../../src/model/cluster-version.js";
import { clusterId } from "../../../../src/model/ids.js";
import { defaultSettings } from "../../../../src/model/settings.js";
import { NewerFormatError } from "../../../../src/model/versioned-format.js";
import { threeNodes } from "../machine.js";

const raise = (to: number): Command => ({ kind: "raise-version", to, reason: "test" });
const logged = (command: Command) => ({ requestId: undefined, basisIndex: 0, at: 1, command });

it("writes and hashes the state as the first release does while the version is 1", () => {
  const { state } = threeNodes(2).serve(0, "n1", "n2");
  expect(state.clusterVersion).toBe(1);
  expect(encodeControlState(state)[0]).toBe(1);
  // The hash that commit 646d712 computes.
  expect(stateHash(state)).toBe(336_137_309);
});

it("is raised one version at a time and recorded in the history", () => {
  const machine = threeNodes(1);
  expect(machine.apply(raise(3))).toMatchObject({ ok: false, code: "CONFLICT" });
  expect(machine.apply(raise(2))).toMatchObject({ ok: true, value: 2 });
  expect(machine.state.clusterVersion).toBe(2);
  expect(machine.rows("upgrade")).toMatchObject([{ reason: "cluster version 2: test" }]);
  expect(machine.apply(raise(2))).toMatchObject({ ok: false, code: "CONFLICT" });
});

it("is stored in the snapshot and changes the hash", () => {
  const machine = threeNodes(1);
  const before = stateHash({ ...machine.state, clusterVersion: 1 });
  machine.must(raise(2));
  const restored = decodeControlState(encodeControlState(machine.state));
  expect(restored.clusterVersion).toBe(2);
  expect(stateHash(restored)).toBe(stateHash(machine.state));
  expect(stateHash({ ...machine.state, clusterVersion: 1 })).not.toBe(before);
});

it("is raised by an entry that the first release cannot read", () => {
  const bytes = encodeLoggedCommand(logged(raise(2)), 1);
  expect(bytes[0]).toBe(2);
  expect(decodeLoggedCommand(bytes).command).toEqual(raise(2));
  expect(() => decodeLoggedCommand(Uint8Array.of(1, ...bytes.subarray(1)))).toThrow(DecodeError);
});

it("is named in the error for data from a later release", () => {
  const bytes = encodeLoggedCommand(logged({ kind: "flush-namespace", name: "a" }), 1).slice();
  bytes[0] = supportedVersions.newest + 1;
  expect(() => decodeLoggedCommand(bytes)).toThrow(NewerFormatError);
  expect(() => decodeLoggedCommand(bytes)).toThrow(
    `needs cluster version ${supportedVersions.newest + 1}`,
  );
});

it("is named in the error for a request that needs a newer version", () => {
  const error = versionRequiredError("the setting home", { needed: 2, present: 1 });
  expect(error).toMatchObject({ code: "INVALID_ARGUMENT", retryable: false });
  expect(error.message).toContain("the setting home needs cluster version 2");
});

const defaultsOf = ({ settings, namespaces }: ControlState) => {
  const { maxBytesPct, trustedOutageAuto } = namespaces.get("default")?.config ?? {};
  return [maxBytesPct, trustedOutageAuto, settings.autoBalance, settings.autoSplit];
};

it.each([1, 2])("keeps the defaults of a version %i cluster with its first primaries", (from) => {
  const machine = threeNodes(2).serve(0, "n1", "n2");
  if (from === 2) machine.must(raise(2));
  const maxBytes = machine.state.namespaces.get("default")?.config.maxBytes;
  machine.must(raise(supportedVersions.newest));
  expect(defaultsOf(machine.state)).toEqual([0, true, false, false]);
  const config = machine.state.namespaces.get("default")?.config;
  expect(config).toMatchObject({ maxBytes, maxStepElements: 0 });
  expect(machine.apply(raise(supportedVersions.newest))).toMatchObject({ code: "CONFLICT" });
});

it("starts a new cluster at the newest version, with the new defaults", () => {
  const { newest: version } = supportedVersions;
  const initial = { clusterId: clusterId("c1"), settings: defaultSettings, shardCount: 2 };
  const bytes = encodeLoggedCommand(logged({ kind: "bootstrap", ...initial, version }), 1);
  const { state } = applyCommand(initialControlState, 1, decodeLoggedCommand(bytes));
  expect([bytes[0], state.clusterVersion]).toEqual([version, version]);
  expect(defaultsOf(state)).toEqual([100, true, true, true]);
  expect(state.history.map(({ kind }) => kind)).toEqual(["bootstrap"]);
});
