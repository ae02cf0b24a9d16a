// A log that exceeds the control state's retention of requests, history, operations and losses.
// Evictions from those tables are part of the replicated state.
import { applyCommand } from "../../src/core/control/commands/apply.js";
import type { Command } from "../../src/core/control/commands/command.js";
import { stateHash } from "../../src/core/control/state/state-hash.js";
import { type Incarnation, nodeId } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import { expectationOf } from "../../src/model/shard-map.js";
import { registerOf, threeNodes } from "../core/control/machine.js";

/** The state hash after the last entry. */
export function hashOfLongLog(): number {
  const machine = threeNodes(2).serve(0, "n1", "n2").serve(1, "n3");
  let { state, index } = machine;
  const apply = (command: Command, requestId?: string): void => {
    index += 1;
    const logged = { requestId, basisIndex: index - 1, at: index, command };
    const applied = applyCommand(state, index, logged);
    if (!applied.result.ok) throw new Error(applied.result.message);
    state = applied.state;
  };
  const expectation = (shard: number) => expectationOf(state.shards[shard] ?? machine.shard(shard));
  const to = machine.member("n2");
  for (let at = 0; at <= limits.operationRowsMax; at++) {
    apply({ kind: "begin-hand-over", items: [{ expect: expectation(0), to }], reason: "" });
    apply({ kind: "abort-hand-over", items: [{ expect: expectation(0) }], reason: "enough" });
  }
  // The only replica of the other shard restarts empty, repeatedly.
  for (let at = 0; at <= limits.lossRowsMax; at++) {
    apply(registerOf("n3", { bootId: `again-${at}` }));
    const restarted = { node: nodeId("n3"), incarnation: index as Incarnation };
    const item = { expect: expectation(1), to: restarted, cold: true, keptThrough: 0 };
    apply({ kind: "failover", fence: undefined, items: [item], reason: "empty" });
  }
  // Applying every request would be slow, and only the last ones affect the state.
  const success = { ok: true, index, conflicts: [], value: 0 } as const;
  const rows = Array.from({ length: limits.adminRequestsMax - 1 }, (_, at) => {
    return [`request-${at}`, { index: at + 1, result: success }] as const;
  });
  state = { ...state, requests: new Map(rows) };
  for (const id of ["a", "b", "c"]) apply({ kind: "flush-namespace", name: "default" }, id);
  return stateHash(state);
}
