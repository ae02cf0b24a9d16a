// Records control plane logs with the state hash after each entry, using this checkout's code.
// Other versions must reach the same hashes. scripts/record-release.mjs runs it.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { encodeControlState, encodeLoggedCommand } from "../../src/core/control/codec.js";
import type { Command, CommandResult } from "../../src/core/control/commands/command.js";
import { stateHash } from "../../src/core/control/state/state-hash.js";
import { defaultNamespaceConfig } from "../../src/model/namespace-config.js";
import { resolve, stepArbitrary } from "../core/control/commands/random-commands.js";
import { Machine } from "../core/control/machine.js";
import { type EncodedSample, toText } from "./byte-files.js";
import { hashOfLongLog } from "./long-log.js";

/** Together they reach every branch of the state machine that any of 1500 such logs reaches. */
const seeds = [7, 377, 123, 192, 441, 572, 62];
const stepsPerSeed = 60;

const [folder = "."] = process.argv.slice(2);
const written: EncodedSample[] = [];
const hex = (hash: number): string => hash.toString(16).padStart(8, "0");

/** A state machine whose log is recorded. */
class RecordedMachine extends Machine {
  override apply(command: Command, fields = {}): CommandResult {
    const { clusterVersion } = this.state;
    const result = super.apply(command, fields);
    const { index, state } = this;
    const logged = { requestId: undefined, basisIndex: index - 1, at: 1000 * index, ...fields };
    const name = `${index} ${hex(stateHash(state))} ${command.kind}`;
    written.push({ name, bytes: encodeLoggedCommand({ ...logged, command }, clusterVersion) });
    return result;
  }
}

function bootstrapped(): RecordedMachine {
  const machine = new RecordedMachine();
  machine.bootstrap(4);
  for (const node of ["n1", "n2", "n3"]) machine.register(node);
  machine.serve(0, "n1", "n2").serve(1, "n2", "n3").serve(2, "n3", "n1");
  machine.serve(3, "n1", "n2", "n3");
  return machine;
}

for (const seed of seeds) {
  const machine = bootstrapped();
  for (const step of fc.sample(stepArbitrary, { seed, numRuns: stepsPerSeed })) {
    const requestId = step.requestId && `${step.requestId}-${machine.index % 7}`;
    machine.apply(resolve(machine.state, step), requestId === undefined ? {} : { requestId });
  }
  if (seed === seeds[0]) {
    written.push({ name: "state", bytes: encodeControlState(machine.state) });
  }
}

/** Rejected commands that the random logs do not cover. */
const machine = bootstrapped();
const config = defaultNamespaceConfig;
const refused: Command[] = [
  { kind: "create-namespace", name: "", config },
  { kind: "create-namespace", name: "a", config: { ...config, maxBytes: 0 } },
  { kind: "create-namespace", name: "a", config: { ...config, minInSync: 3 } },
  { kind: "create-namespace", name: "a", config: { ...config, maxBytes: 2 ** 50 } },
  { kind: "hand-over-shard", shard: 99 as never, to: undefined, reason: "" },
];
for (const command of refused) machine.apply(command, { requestId: `refused-${machine.index}` });
machine.apply({ kind: "flush-namespace", name: "default" }, { requestId: "", basisIndex: 0 });
machine.apply(
  { kind: "flush-namespace", name: "default" },
  { requestId: "r", basisIndex: 10 ** 6 },
);
written.push({ name: "state", bytes: encodeControlState(machine.state) });
written.push({ name: `long ${hex(hashOfLongLog())}`, bytes: new Uint8Array() });

writeFileSync(join(folder, "logs.txt"), toText(written));
