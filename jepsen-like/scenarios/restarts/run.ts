// Runs one seed of the `restarts` scenario (invariant I57).

import { Random } from "../../../src/base/random.js";
import { toFailure } from "../directed/directed.js";
import { Stage } from "../directed/fixture/stage.js";
import type { RunWatch, SeedReport } from "../seed-report.js";
import { RestartModel } from "./model.js";
import { Operator } from "./operator.js";
import { namespaceConfigs, type RestartPlan, restartPlanOf } from "./plan.js";

const healMsMax = 90_000;

export function runRestarts(seed: number, { print, recording }: RunWatch = {}): SeedReport {
  const plan = restartPlanOf(seed);
  const stage = new Stage({ seed, knobs: plan.knobs, print, recording });
  const random = new Random(seed ^ 0x0be7a);
  const model = new RestartModel(stage, random.fork());
  const operator = new Operator(stage, plan, model, random.fork());
  let failure: SeedReport["failure"];
  try {
    stage.note(JSON.stringify(plan));
    prepare(stage, plan);
    if (plan.knobs.nodeBytes !== undefined) model.excused.add("pages");
    model.preload(plan);
    model.start();
    forbidColdStarts(stage, operator);
    operator.run();
    stage.eventually("a healthy cluster", () => stage.isHealthy(), healMsMax);
    model.checkAll();
    stage.finish();
  } catch (error) {
    failure = toFailure(error);
  }
  return { ...stage.report(failure), operations: model.checkedReads, faults: operator.counts };
}

function prepare(stage: Stage, { namespaces, returnWaitMs, writeConcern }: RestartPlan): void {
  stage.boot();
  // A long recovery timeout would hide a cold start from the durable namespace.
  const recovery = namespaces.includes("jobs") && { recoveryTimeoutMs: 3000 };
  stage.changeSettings({ returnWaitMs, ...recovery });
  const common = { max_bytes: "8mb", write_concern: writeConcern, trusted_outage: "none" };
  for (const name of namespaces) {
    const isCreated = stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
      const config = { ...common, ...namespaceConfigs[name] };
      admin.createNamespace({ name, config }, options, done);
    });
    stage.assume(isCreated, `there is a namespace ${name}`);
  }
  stage.runFor(1000);
}

/** Finds the loss of a shard at once, and also if it held only items that may be evicted. */
function forbidColdStarts(stage: Stage, operator: Operator): void {
  stage.cluster.onColdStart = (shard) => {
    stage.demand(operator.mayHaveLostShards, "I57", `shard ${shard} starts empty without a fault`);
  };
}
