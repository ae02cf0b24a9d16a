// Scripts for a cluster that has run for a long time: epochs that run out of sequences, and
// outcomes that their clients never acknowledge.

import { reportedKind } from "../../../../src/core/control/state/history.js";
import { limits } from "../../../../src/model/limits.js";
import { counterThresholds } from "../../../../src/model/sequence.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { ClusterAge } from "../../../world/sim/old-cluster.js";
import type { ClusterKnobs } from "../../../world/sim/sim-cluster.js";
import { drawAge } from "../../age-workload.js";
import type { Directed } from "../directed.js";
import { call, identityOf, send, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

function ageWith(counters: readonly number[]): ClusterAge {
  return { ...drawAge(1), removedNodes: 3, counters };
}

/** Writes without identities, which nobody retries, while backups acknowledge late. */
function renewUnderWrites(stage: Stage): void {
  const { ordinal } = stage.shard(0);
  const { appliedIndex, losses } = stage.cluster.control.newest;
  const primary = stage.primary(0);
  const request = setRequest(stage.keyIn(0, "unrecorded"), "x", {
    namespace: "default",
    writeConcern: "insync",
  });
  const calls = [];
  for (let round = 0; round < 25; round++) {
    const acks = stage.hold({ to: primary, replication: () => true });
    for (let i = 0; i < 10; i++) {
      calls.push(send(stage, primary, { kind: "data", request, epoch: 0 }));
      stage.runFor(10);
      const { process, driver } = stage.running(primary);
      const serving = process.observe(() => driver.servingShards());
      stage.demand(serving.length === 1, "availability", "the shard was reported as down");
    }
    acks.release();
  }
  stage.runFor(1000);
  const failed = calls
    .map(({ response }) => statusText(response))
    .filter((one) => one !== "STORED");
  stage.demand(failed.length === 0, "availability", `writes ended with ${failed.join(", ")}`);
  const isRenewed = stage.shard(0).ordinal === ordinal + 1 && stage.primary(0) === primary;
  stage.demand(isRenewed, "I22", "the primary did not begin exactly one new epoch");
  const state = stage.cluster.control.newest;
  const kinds = state.history.filter(({ index }) => index > appliedIndex).map(reportedKind);
  const isRoutine = kinds.join() === "renewal" && state.losses.length === losses.length;
  stage.demand(isRoutine, "I22", `the renewal was recorded as ${kinds.join(", ")}`);
}

function renewal(name: string, knobs: Partial<ClusterKnobs>): Directed {
  return {
    name,
    rule: "§1 a primary renews its epoch without failing a write",
    knobs: { shards: 1, age: ageWith([counterThresholds.renew - 100]), ...knobs },
    script: renewUnderWrites,
  };
}

/** Returns the response to a numbered write of a client that acknowledges nothing. */
function write(stage: Stage, client: string, number: number): string {
  const fields = { namespace: "default", identity: identityOf(client, number) };
  return statusText(call(stage, stage.primary(0), setRequest(client, "x", fields)));
}

function writeAll(stage: Stage, client: string, from: number, to: number): void {
  for (let number = from; number <= to; number++) expectWrite(stage, client, number, "STORED");
}

function expectWrite(stage: Stage, client: string, number: number, expected: string): void {
  const status = write(stage, client, number);
  stage.demand(status === expected, "tables", `${client}/${number}: ${status}, not ${expected}`);
}

/** Long leases make minutes of virtual time cheap. */
const slowPair = {
  nodes: 2,
  voters: 1,
  shards: 1,
  isWatched: false,
  settings: { ...settingsForLease(4000), copies: 2 },
};

export const ageScenarios: readonly Directed[] = [
  renewal("epoch-renewal", {}),
  renewal("epoch-renewal-without-backup", { settings: { ...settingsForLease(1000), copies: 1 } }),
  {
    name: "epoch-exhausted",
    rule: "§1 a primary at the end of its sequences gets a new epoch instead of exiting",
    knobs: {
      shards: 1,
      age: ageWith([counterThresholds.renew - 50, 2 ** 32 - 20, counterThresholds.rejectWrites]),
    },
    script(stage) {
      const { ordinal } = stage.shard(0);
      const request = setRequest("key", "x", { namespace: "default" });
      for (let i = 0; i < 2000 && stage.shard(0).ordinal < ordinal + 3; i++) {
        const status = statusText(call(stage, stage.primary(0), request));
        stage.demand(/STORED|OVERLOADED/.test(status), "I22", `a write ended with ${status}`);
        stage.runFor(1);
      }
      stage.demand(stage.shard(0).ordinal === ordinal + 3, "I22", "the shard got no new epoch");
    },
  },
  {
    name: "outcomes-expire",
    rule: "§5 an active client's outcomes expire, even across a change of primary",
    knobs: slowPair,
    script(stage) {
      writeAll(stage, "steady", 1, 20);
      stage.runFor(limits.clientSessionMs - 30_000);
      const [successor = stage.primary(0)] = stage.others(stage.primary(0));
      stage.handOver(0, successor);
      stage.until("the handover", () => stage.serves(successor, 0));
      writeAll(stage, "steady", 20, 21);
      stage.runFor(50_000);
      expectWrite(stage, "steady", 20, "REQUEST_EXPIRED");
      writeAll(stage, "steady", 21, 22);
    },
  },
  {
    name: "outcomes-over-budget",
    rule: "§5 the budget takes old outcomes first, then those of the client with the most",
    knobs: { ...slowPair, age: ageWith([]) },
    script(stage) {
      // The budget holds 256 outcomes.
      for (let client = 0; client < 25; client++) writeAll(stage, `earlier-${client}`, 1, 5);
      stage.runFor(limits.retryWindowMs + 20_000);
      writeAll(stage, "modest", 1, 5);
      writeAll(stage, "flood", 1, 200);
      stage.runFor(1000);
      expectWrite(stage, "earlier-0", 5, "REQUEST_EXPIRED");
      expectWrite(stage, "flood", 1, "STORED");
      writeAll(stage, "flood", 201, 300);
      stage.runFor(1000);
      expectWrite(stage, "flood", 1, "REQUEST_EXPIRED");
      expectWrite(stage, "flood", 300, "STORED");
      expectWrite(stage, "modest", 1, "STORED");
    },
  },
];
