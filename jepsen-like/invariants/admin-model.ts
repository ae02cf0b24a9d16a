// Checks the history of admin commands against a sequential model of the control state, one
// namespace at a time: there must be an order of all changes that agrees with real time, with the
// log indexes in the responses, and with the final state. Repeated requests must have had one
// effect.

import type { HandOverRecord } from "../../src/core/control/state/operation.js";
import {
  checkLinearizable,
  type Model,
  type Timed,
} from "../../src/drill/checkers/linearizability.js";
import { countCheck, demand, Violation } from "../../src/drill/checkers/violation.js";
import {
  type AdminHistory,
  type AdminOperation,
  adminText,
  type ObservedNamespace,
} from "../admin-history.js";

/** Version 0 means absent. A version that appears in no response is named after its request. */
type NamespaceState = Omit<ObservedNamespace, "version"> & { readonly version: number | string };

/** An event for a namespace's model: an operation, or the final state. */
type NamespaceEvent = AdminOperation | { readonly atEnd: ObservedNamespace | undefined };

const absent: NamespaceState = { version: 0, generation: 0, mark: 0 };

/** Models one namespace under create, set, flush, drop and the reads that a leader confirmed. */
const namespaceModel: Model<NamespaceState, NamespaceEvent> = {
  initial: absent,
  text: (state) => JSON.stringify(state),
  isRead: (event) => "atEnd" in event || event.code !== "" || event.action.f === "read",
  isBlind: () => false,
  name: (event) => JSON.stringify("atEnd" in event ? event : event.action),
  step: (state, event) => ("atEnd" in event ? matching(state, event.atEnd) : step(state, event)),
};

function step(state: NamespaceState, operation: AdminOperation): NamespaceState | undefined {
  const { action, code, replies, id } = operation;
  const exists = state.version !== 0;
  if (code !== "") return exists === (code === "NAMESPACE_EXISTS") ? state : undefined;
  const version = replies[0]?.index ?? `by @${id}`;
  const isKnown = typeof version === "number" && typeof state.version === "number";
  if (isKnown && version <= state.version) return undefined;
  switch (action.f) {
    case "create":
      return exists ? undefined : { version, generation: 1, mark: action.mark };
    case "set": {
      if (!exists || !mayEqual(state.version, action.expectVersion)) return undefined;
      return { ...state, version, mark: action.mark };
    }
    case "flush":
      return exists ? { ...state, version, generation: state.generation + 1 } : undefined;
    case "drop":
      return exists ? absent : undefined;
    case "read":
      return matching(state, operation.seen);
    case "hand-over":
      return state;
  }
}

/** A version that no response revealed may have any value. */
function mayEqual(version: NamespaceState["version"], expected: number): boolean {
  return expected === 0 || typeof version === "string" || version === expected;
}

function matching(
  state: NamespaceState,
  seen: ObservedNamespace | undefined,
): NamespaceState | undefined {
  if (seen === undefined) return state.version === 0 ? state : undefined;
  if (state.version === 0 || !mayEqual(state.version, seen.version)) return undefined;
  const isSame = state.mark === seen.mark && state.generation === seen.generation;
  return isSame ? state : undefined;
}

/** The final control state, as far as operators can change it. */
export type AdminEnd = {
  namespace(name: string): ObservedNamespace | undefined;
  /** The retained handover records, by id. */
  readonly handOvers: ReadonlyMap<number, Pick<HandOverRecord, "shard" | "phase">>;
};

export function checkAdminHistory(history: AdminHistory, end: AdminEnd): void {
  checkOnce(history.operations);
  checkMarks(history);
  for (const operation of history.operations) checkHandOver(operation, end);
  const names = new Map<string, AdminOperation[]>();
  for (const operation of history.operations) {
    const { action } = operation;
    if (action.f === "hand-over" || (action.f === "read" && !operation.isConfirmed)) continue;
    const existing = names.get(action.name);
    if (existing === undefined) names.set(action.name, [operation]);
    else existing.push(operation);
  }
  for (const [name, operations] of names) checkNamespace(operations, end.namespace(name));
}

/** A handover that was reported as done must have completed, for the requested shard. */
function checkHandOver(operation: AdminOperation, { handOvers }: AdminEnd): void {
  const { action, replies } = operation;
  if (action.f !== "hand-over") return;
  for (const { value } of replies) {
    const existing = handOvers.get(value);
    const isDone =
      existing === undefined || (existing.phase === "done" && existing.shard === action.shard);
    demand(isDone, "admin", () => `${adminText(operation)}, but it is ${JSON.stringify(existing)}`);
  }
}

function checkNamespace(
  operations: readonly AdminOperation[],
  seen: ObservedNamespace | undefined,
): void {
  const counted = operations.filter(({ ending }) => ending !== "fail");
  const events: Timed<NamespaceEvent>[] = counted.map((operation) => ({
    operation,
    invokedAt: operation.invokedAt,
    endedAt: operation.endedAt,
  }));
  const last = Number.MAX_VALUE;
  events.push({ operation: { atEnd: seen }, invokedAt: last, endedAt: last });
  countCheck("admin");
  const verdict = checkLinearizable(namespaceModel, events);
  if (verdict.kind === "linearizable") return;
  const lines = [...operations.map(adminText), `at the end ${JSON.stringify(seen)}`].join("\n");
  throw new Violation("admin", `the history of a namespace is ${verdict.kind}:\n${lines}`);
}

/** All responses to one request must be identical. */
function checkOnce(operations: readonly AdminOperation[]): void {
  for (const operation of operations) {
    const [first] = operation.replies;
    const identical = operation.replies.every(
      ({ index, value }) => index === first?.index && value === first.value,
    );
    demand(identical, "admin", () => `a request took effect twice: ${adminText(operation)}`);
  }
}

/** Every config that was ever seen was requested, and the request was not refused. */
function checkMarks({ operations, versions }: AdminHistory): void {
  const byMark = new Map<number, AdminOperation>();
  for (const operation of operations) {
    if ("mark" in operation.action) byMark.set(operation.action.mark, operation);
  }
  const reads = operations.flatMap(({ seen }) => seen ?? []);
  for (const seen of [...reads, ...versions]) {
    const source = byMark.get(seen.mark);
    demand(source !== undefined, "admin", () => `nobody asked for ${JSON.stringify(seen)}`);
    demand(source.ending !== "fail", "admin", () => {
      return `${adminText(source)} was refused, yet it is there: ${JSON.stringify(seen)}`;
    });
  }
}
