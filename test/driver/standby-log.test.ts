// The leader's log lines about standbys.
import { expect, it } from "vitest";
import { logStandbys } from "../../src/driver/standby-log.js";
import type { ShardId } from "../../src/model/ids.js";
import type { LogFields } from "../../src/ports/logger.js";
import { Machine } from "../core/control/machine.js";

/** Both shards have the primary n1 and the backup n2. */
function served(): Machine {
  const machine = new Machine().bootstrap(2);
  for (const node of ["n1", "n2", "n3"]) machine.register(node);
  machine.must({ kind: "raise-version", to: 11, reason: "" });
  return machine.serve(0, "n1", "n2").serve(1, "n1", "n2");
}

function linesOf(machine: Machine, change: (machine: Machine) => void): object[] {
  const lines: object[] = [];
  const log = (message: string, fields?: LogFields) => void lines.push({ message, ...fields });
  const before = machine.state;
  change(machine);
  logStandbys(machine.state, before, { debug: log, info: log, warn: log, error: log });
  return lines;
}

const fence = (machine: Machine, node: string) =>
  machine.must(machine.failover([], machine.member(node)));

function end(machine: Machine, by: string): void {
  const since = machine.shard().standby?.since ?? 0;
  machine.must({ kind: "end-standby", shard: 0 as ShardId, since, by: machine.member(by) });
}

function promote(machine: Machine): void {
  fence(machine, "n1");
  const items = [{ expect: machine.expectation(), keptThrough: 7, notedThrough: 9 as never }];
  machine.must({ kind: "promote-standby", by: machine.member("n2"), items });
}

it("has one line for all standbys that begin alike", () => {
  const lines = linesOf(served(), (machine) => {
    for (const shard of [0, 1]) machine.inSync(shard, "n1");
  });
  const reason = "the last backup is out of sync";
  expect(lines).toMatchObject([
    { message: "standby began", standby: "n2", keeper: "n3", shardCount: 2, reason },
  ]);
});

it.each<[string, (machine: Machine) => void]>([
  ["a backup is in sync", (machine) => machine.inSync(0, "n1", "n2")],
  ["it was promoted", promote],
  ["the keeper is fenced or stopping", (machine) => fence(machine, "n3")],
  ["the keeper restarted or was removed", (machine) => machine.register("n3")],
  ["the keeper did not respond in time", (machine) => end(machine, "n1")],
  [
    "its replica is incomplete",
    (machine) => {
      fence(machine, "n1");
      end(machine, "n2");
    },
  ],
])("says that a standby ended because %s", (reason, change) => {
  const machine = served();
  machine.inSync(0, "n1");
  expect(linesOf(machine, change)).toMatchObject([
    { message: "standby ended", standby: "n2", keeper: "n3", shardCount: 1, reason },
  ]);
});
