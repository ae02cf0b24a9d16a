// Prints the heap bytes that evaluating and applying one command allocates, by workload of
// the mix benchmark, as JSON. Arguments: the workloads' names.

import { GCProfiler, getHeapStatistics } from "node:v8";
import { emptyBytes, fromUtf8, utf8 } from "../../src/base/bytes.js";
import type { StepRequest } from "../../src/model/data-request.js";
import { createStepProgram } from "../../src/redis/executor.js";
import { LocalCall } from "../../src/redis/steps.js";
import type { Command } from "../bench/mix/resp-client.js";
import { common, other, sequence, type Workload } from "../bench/mix/workloads.js";
import { SingleShard } from "../core/cache/single-shard.js";
import { frozenEnv } from "./step-world.js";

const workloads: Record<string, Workload> = { ...common, ...other };
const [depth, stepsPerRound, rounds] = [16, 100, 5];
const shard = new SingleShard({ steps: createStepProgram(frozenEnv()) });
shard.recordsPerCheck = Number.POSITIVE_INFINITY;

/** Returns a function that runs the commands in one step, all on the key of the first. */
function stepOf(lines: readonly Command[]): () => void {
  const key = utf8(`${lines[0]?.[1]}`);
  const commands = lines.map((args) => args.map((arg) => utf8(`${arg}`)).with(1, key.slice()));
  const work = { kind: "commands", commands } as const;
  const call = new LocalCall({ version: 2, watched: [], isKept: false, work });
  const rest = { isRead: false, writeConcern: undefined, identity: undefined };
  const request: StepRequest = { kind: "step", namespace: "n", key, call, ...rest };
  return () => {
    const evaluation = shard.send(request);
    if (evaluation.kind === "refuse") throw new Error(evaluation.message);
    const error = call.resultOf(emptyBytes).replies.find((reply) => reply[0] === 0x2d);
    if (error !== undefined) throw new Error(fromUtf8(error));
    shard.records.pop();
  };
}

function allocatedBy(steps: readonly (() => void)[]): number {
  const profiler = new GCProfiler();
  profiler.start();
  let bytes = -getHeapStatistics().used_heap_size;
  for (const step of steps) step();
  bytes += getHeapStatistics().used_heap_size;
  for (const { beforeGC, afterGC } of profiler.stop().statistics) {
    bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
  }
  return bytes;
}

const prepared = new Set<Workload["needs"]>();
const result: Record<string, number> = {};
for (const name of process.argv.slice(2)) {
  const { needs, operation } = workloads[name] as Workload;
  if (!prepared.has(needs)) for (const command of needs?.() ?? []) stepOf([command])();
  prepared.add(needs);
  let number = 0;
  const step = () => stepOf(sequence(depth, () => operation(number++)).flat());
  // Early rounds run unoptimized code, which allocates more.
  const bytes = Math.min(...sequence(rounds, () => allocatedBy(sequence(stepsPerRound, step))));
  result[name] = Math.round(bytes / (depth * stepsPerRound));
}
process.stdout.write(JSON.stringify(result));
