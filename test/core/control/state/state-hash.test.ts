// Incremental state hashing: the number of records rehashed per change does not grow with the
// state.
import { expect, it } from "vitest";
import { SortedMap } from "../../../../src/base/sorted-map.js";
import type { Command } from "../../../../src/core/control/commands/command.js";
import type { NamespaceRecord } from "../../../../src/core/control/state/control-state.js";
import { type RequestRow, RequestTable } from "../../../../src/core/control/state/request-table.js";
import { stateHash } from "../../../../src/core/control/state/state-hash.js";
import { namespaceId } from "../../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../../src/model/namespace-config.js";
import { threeNodes } from "../machine.js";

/** A record that counts how often its index or version is read. */
function withReadCounter<T extends object>(record: T, name: keyof T, read: () => void): T {
  const value = record[name];
  return Object.defineProperty({ ...record }, name, {
    enumerable: true,
    get() {
      read();
      return value;
    },
  });
}

/** A state machine with `count` namespaces and stored requests; `reads` counts accesses to them. */
function populatedMachine(count: number) {
  const machine = threeNodes();
  const reads = { namespaces: 0, requests: 0 };
  const config = { ...defaultNamespaceConfig, maxBytes: 1024 };
  const names = Array.from({ length: count }, (_, at): [string, NamespaceRecord] => {
    const identity = { id: namespaceId(100_000 + at), name: `n${at}`, version: 1 };
    const record = { ...identity, effectiveVersion: 1, generation: 1, config };
    return [record.name, withReadCounter(record, "generation", () => reads.namespaces++)];
  });
  const requests = Array.from({ length: count }, (_, at): [string, RequestRow] => {
    const result = { ok: true, index: 1, conflicts: [], value: 0 } as const;
    return [`r${at}`, withReadCounter({ index: 1, result }, "index", () => reads.requests++)];
  });
  const namespaces = SortedMap.of([...machine.state.namespaces, ...names]);
  machine.state = { ...machine.state, namespaces, requests: RequestTable.of(new Map(requests)) };
  stateHash(machine.state);
  expect(reads).toEqual({ namespaces: count, requests: count });
  return { machine, reads };
}

it.each([90, 900])(
  "rehashes only the changed records among %i namespaces and requests",
  (count) => {
    const { machine, reads } = populatedMachine(count);
    const config = { ...defaultNamespaceConfig, maxBytes: 1024 };
    const commands: Command[] = [
      { kind: "create-namespace", name: "another", config },
      { kind: "flush-namespace", name: "another" },
      { kind: "delete-namespace", name: "another" },
    ];
    Object.assign(reads, { namespaces: 0, requests: 0 });
    for (const [at, command] of commands.entries()) {
      expect(machine.apply(command, { requestId: `new-${at}` }).ok).toBe(true);
      stateHash(machine.state);
    }
    expect(reads).toEqual({ namespaces: 0, requests: 0 });
  },
);

it.each([1, 2])("hashes a version %i state independently of chunk boundaries", (version) => {
  const machine = threeNodes();
  machine.state = { ...machine.state, clusterVersion: version };
  for (let at = 0; at < 300; at++) {
    machine.apply({ kind: "delete-namespace", name: "none" }, { requestId: `r${at}` });
  }
  const { requests } = machine.state;
  const again = { ...machine.state, requests: new Map([...requests].slice(100)) };
  let shifted = RequestTable.of(requests);
  for (let at = 0; at < 100; at++) shifted = shifted.withoutFirst().rest;
  const hash = stateHash({ ...machine.state, requests: shifted });
  expect(hash).toBe(stateHash(again));
  expect(hash).not.toBe(stateHash(machine.state));
});
