// Exactly-once admin requests: stored results, a bounded table, and a floor that rejects older
// requests.
import { expect, it } from "vitest";
import { limits } from "../../../../src/model/limits.js";
import { defaultNamespaceConfig } from "../../../../src/model/namespace-config.js";
import { type Machine, threeNodes } from "../machine.js";

const flush = { kind: "flush-namespace", name: "default" } as const;
const create = (name: string) =>
  ({ kind: "create-namespace", name, config: defaultNamespaceConfig }) as const;

const generation = (machine: Machine) => machine.state.namespaces.get("default")?.generation;

it("applies a duplicate request once and returns its first result", () => {
  const machine = threeNodes();
  const first = machine.apply(flush, { requestId: "r" });
  const after = machine.state;
  expect(machine.apply(flush, { requestId: "r" })).toEqual(first);
  expect(machine.state).toEqual({ ...after, appliedIndex: machine.index });
  expect(generation(machine)).toBe(2);
});

it("also stores the result of a rejected request", () => {
  const machine = threeNodes();
  const refused = machine.apply({ kind: "flush-namespace", name: "x" }, { requestId: "r" });
  machine.must(create("x"));
  expect(machine.apply({ kind: "flush-namespace", name: "x" }, { requestId: "r" })).toEqual(
    refused,
  );
  expect(machine.state.namespaces.get("x")?.generation).toBe(1);
});

it("applies a request without an id every time and stores no result", () => {
  const machine = threeNodes();
  machine.must(flush);
  machine.must(flush);
  expect(generation(machine)).toBe(3);
  expect(machine.state.requests.size).toBe(0);
});

it("evicts the oldest result when full, and refuses requests that may have been evicted", () => {
  const machine = threeNodes();
  const basisIndex = machine.index;
  machine.apply(flush, { requestId: "r0" });
  const oldest = machine.index;
  fill(machine, limits.adminRequestsMax - 1);
  expect(machine.state.requestFloor).toBe(0);
  machine.apply(flush, { requestId: "one more" });

  expect(machine.state.requests.size).toBe(limits.adminRequestsMax);
  expect(machine.state.requests.has("r0")).toBe(false);
  expect(machine.state.requestFloor).toBe(oldest);
  const before = generation(machine);
  for (const requestId of ["r0", "never seen"]) {
    const expired = machine.apply(flush, { requestId, basisIndex });
    expect(expired).toMatchObject({ ok: false, code: "REQUEST_EXPIRED" });
    expect(machine.state.requests.has(requestId)).toBe(false);
  }
  // A known request gets its stored result regardless of its basis; a new, recent one is applied.
  expect(machine.apply(flush, { requestId: "r1", basisIndex }).ok).toBe(true);
  expect(generation(machine)).toBe(before);
  machine.apply(flush, { requestId: "recent" });
  expect(generation(machine)).toBe((before ?? 0) + 1);
});

it("reapplies no old request after a pre-recovery row is evicted", () => {
  const machine = threeNodes();
  const basisIndex = machine.index;
  fill(machine, limits.adminRequestsMax);
  // A recovery keeps the rows, and expires every request based on an earlier index.
  const requestFloor = machine.index;
  machine.state = { ...machine.state, requestFloor };
  const before = generation(machine) ?? 0;
  machine.must(flush);
  machine.apply(flush, { requestId: "after the recovery" });
  expect(machine.state.requests.has("r1")).toBe(false);
  expect(machine.state.requestFloor).toBe(requestFloor);
  const late = machine.apply(flush, { requestId: "from before", basisIndex });
  expect(late).toMatchObject({ ok: false, code: "REQUEST_EXPIRED" });
  expect(generation(machine)).toBe(before + 2);
  // A request based on the recovery itself is valid.
  expect(machine.apply(flush, { requestId: "new", basisIndex: requestFloor }).ok).toBe(true);
});

it("rejects an empty id and a basis index from the future", () => {
  const machine = threeNodes();
  expect(machine.apply(flush, { requestId: "" })).toMatchObject({ code: "INVALID_ARGUMENT" });
  const basisIndex = machine.index + 1;
  const future = machine.apply(flush, { requestId: "r", basisIndex });
  expect(future).toMatchObject({ code: "INVALID_ARGUMENT" });
  expect(generation(machine)).toBe(1);
});

/** Simulates `count` further requests, starting with r1. */
function fill(machine: Machine, count: number): void {
  const requests = new Map(machine.state.requests);
  for (let n = 1; n <= count; n++) {
    machine.index += 1;
    const { index } = machine;
    requests.set(`r${n}`, { index, result: { ok: true, index, conflicts: [], value: 0 } });
  }
  machine.state = { ...machine.state, requests, appliedIndex: machine.index };
}
