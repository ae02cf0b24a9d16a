// Random command sequences: invariants hold after every step, and two state machines stay equal
// although one decodes its commands and restarts from a snapshot.
import fc from "fast-check";
import { expect, it } from "vitest";
import {
  findStateViolation,
  findViolation,
} from "../../../../jepsen-like/invariants/control-state.js";
import {
  decodeControlState,
  decodeLoggedCommand,
  encodeControlState,
  encodeLoggedCommand,
} from "../../../../src/core/control/codec.js";
import { applyCommand } from "../../../../src/core/control/commands/apply.js";
import type { Command } from "../../../../src/core/control/commands/command.js";
import { stateHash } from "../../../../src/core/control/state/state-hash.js";
import { type Machine, threeNodes } from "../machine.js";
import { resolve, type Step, stepArbitrary } from "./random-commands.js";

const steps = fc.array(stepArbitrary, { minLength: 20, maxLength: 120, size: "max" });
// Shrinking a long counterexample can take too long to be worthwhile.
const parameters = { seed: 20_250_101, numRuns: 100, endOnFailure: true };

/** Three nodes and four served shards, from which a sequence continues. */
const servingCluster = (): Machine =>
  threeNodes(4)
    .serve(0, "n1", "n2")
    .serve(1, "n2", "n3")
    .serve(2, "n3", "n1")
    .serve(3, "n1", "n2", "n3");

it("keeps every invariant at every step of any sequence", () => {
  fc.assert(
    fc.property(steps, (sequence) => {
      const machine = servingCluster();
      for (const step of sequence) {
        machine.apply(resolve(machine.state, step), logFields(step));
        expect(findStateViolation(machine.state)).toBeUndefined();
      }
    }),
    parameters,
  );
});

it("computes the same state, bytes and hash from a log and from a snapshot and a log", () => {
  fc.assert(
    fc.property(steps, fc.nat(120), (sequence, cut) => {
      const machine = servingCluster();
      let replica = machine.state;
      for (const [at, step] of sequence.entries()) {
        const command = resolve(machine.state, step);
        const { clusterVersion } = machine.state;
        const first = machine.apply(command, logFields(step));
        const { requestId } = step;
        const { index } = machine;
        const proposed = { requestId, basisIndex: index - 1, at: 1000 * index, command };
        const entry = encodeLoggedCommand(proposed, clusterVersion);
        const { state, result } = applyCommand(replica, machine.index, decodeLoggedCommand(entry));
        expect(result).toEqual(first);
        replica = at === cut ? decodeControlState(encodeControlState(state)) : state;
        expect(stateHash(replica)).toBe(stateHash(machine.state));
      }
      expect(replica).toEqual(machine.state);
      expect(encodeControlState(replica)).toEqual(encodeControlState(machine.state));
    }),
    parameters,
  );
});

it("changes only the index and the request table when it refuses a command", () => {
  fc.assert(
    fc.property(steps, (sequence) => {
      const machine = servingCluster();
      for (const step of sequence) {
        const before = machine.state;
        const result = machine.apply(resolve(before, step), logFields(step));
        if (result.ok) continue;
        const { appliedIndex, requests } = machine.state;
        expect(machine.state).toEqual({ ...before, appliedIndex, requests });
      }
    }),
    parameters,
  );
});

it("gives no (shard, epoch) two primaries in any history (I6)", () => {
  fc.assert(
    fc.property(steps, (sequence) => {
      const machine = servingCluster();
      const primaries = new Map<string, string>();
      for (const step of sequence) {
        machine.apply(resolve(machine.state, step), logFields(step));
        for (const { id, epoch, primary } of machine.state.shards) {
          if (primary === undefined) continue;
          const text = `${primary.node}@${primary.incarnation}`;
          expect(primaries.get(`${id}/${epoch}`) ?? text).toBe(text);
          primaries.set(`${id}/${epoch}`, text);
        }
      }
    }),
    parameters,
  );
});

it("bumps mapVersion exactly when shards or nodes change", () => {
  fc.assert(
    fc.property(steps, (sequence) => {
      const machine = servingCluster();
      for (const step of sequence) {
        const before = machine.state;
        machine.apply(resolve(before, step), logFields(step));
        const { nodes, shards, mapVersion } = machine.state;
        const changed = nodes !== before.nodes || shards !== before.shards;
        expect(mapVersion).toBe(changed ? machine.index : before.mapVersion);
      }
    }),
    parameters,
  );
});

it("covers every outcome, so that the properties are not vacuous", () => {
  const successes = new Map<Command["kind"], number>();
  const sample = fc.sample(steps, { seed: parameters.seed, numRuns: 200 });
  for (const sequence of sample) {
    const machine = servingCluster();
    for (const step of sequence) {
      const before = machine.state;
      const { ok } = machine.apply(
        resolve(before, step),
        logFields({ ...step, requestId: undefined }),
      );
      expect(findViolation(before, machine.state)).toBeUndefined();
      if (ok) successes.set(step.kind, (successes.get(step.kind) ?? 0) + 1);
    }
  }
  for (const step of sample.flat())
    expect(successes.get(step.kind) ?? 0, step.kind).toBeGreaterThan(5);
});

function logFields(step: Step): { requestId?: string } {
  return step.requestId === undefined ? {} : { requestId: step.requestId };
}
