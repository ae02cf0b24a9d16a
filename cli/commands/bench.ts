// `cachectl bench`: runs random reads and writes, and reports throughput and latency.

import type { Command } from "commander";
import { InvalidArgumentError } from "commander";
import { limits } from "../../src/model/limits.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes, UsageError } from "../exit-code.js";
import { percentileMs } from "../load/latency.js";
import {
  bytesFor,
  existingTarget,
  isScratchRefusal,
  type LoadTarget,
  scratchTarget,
  type WriteOriginFlag,
  writeOriginHelp,
} from "../load/load-target.js";
import { SteadyLoad } from "../load/steady-load.js";
import { propertyTable } from "../output/table.js";
import { integerOption, type RegisterVerb, sizeOption } from "../verb.js";

type Flags = WriteOriginFlag & {
  seconds: number;
  concurrency: number;
  valueBytes: number;
  reads: number;
  keys: number;
};

export function addBench(program: Command, register: RegisterVerb): void {
  const bench = program
    .command("bench")
    .description("measure throughput and latency in a scratch namespace, or in --namespace")
    .option("--seconds <n>", "duration in seconds", secondsOption, 10)
    .option("--concurrency <n>", "concurrent requests", integerOption(1, 65_536), 64)
    .option("--value-bytes <size>", "size of each value", sizeOption, 64)
    .option("--reads <share>", "fraction of requests that are reads, 0 to 1", fractionOption, 0.9)
    .option("--keys <n>", "number of distinct keys", integerOption(1, 100_000_000), 10_000)
    .option("--write-origin", writeOriginHelp);
  register<Flags>(
    bench,
    async (context, call): Promise<ExitCode> => {
      const { options } = call;
      if (options.valueBytes > limits.valueBytesMax) {
        throw new UsageError(`--value-bytes must be at most ${limits.valueBytesMax}`);
      }
      await context.connected();
      const load = new SteadyLoad();
      await context.stoppable(() => load.stop(), runBench(context, load, options));
      return printResults(context, load);
    },
    { namespace: true },
  );
}

async function runBench(context: Context, load: SteadyLoad, flags: Flags): Promise<void> {
  await using target = await targetOf(context, flags);
  const plan = { ...flags, items: context.client.namespace(target.name) };
  await context.withProgress(`writing ${flags.keys} keys`, load.fill(plan));
  using progress = context.progress({ what: "bench", total: Math.ceil(flags.seconds * 10) });
  const startedAt = performance.now();
  const progressTimer = setInterval(() => {
    const elapsed = (performance.now() - startedAt) / 1000;
    const rate = Math.round(load.operations / elapsed);
    progress.update(Math.floor(elapsed * 10), `${rate} operations/s`);
  }, 200);
  await load.run(plan).finally(() => clearInterval(progressTimer));
}

async function targetOf(context: Context, flags: Flags): Promise<LoadTarget> {
  if (context.options.namespace !== undefined) return existingTarget(context, flags);
  const { keys, valueBytes } = flags;
  const neededBytes = bytesFor(context.client.map.nodes.size, valueBytes);
  try {
    const wantedBytes = bytesFor(keys, valueBytes);
    return await scratchTarget(context, { verb: "bench", neededBytes, wantedBytes });
  } catch (error) {
    if (!isScratchRefusal(error)) throw error;
    const target = await existingTarget(context, flags);
    context.note(`warning: cannot create a scratch namespace: ${error.message}`);
    context.note(`warning: writing the keys bench:* to ${target.name}, which may evict its items`);
    return target;
  }
}

function printResults(context: Context, load: SteadyLoad): ExitCode {
  const { operations, outcomes, latencies } = load;
  const { errors } = outcomes;
  const opsPerSecond = Math.round(load.opsPerSecond);
  const p50Ms = percentileMs(latencies, 50);
  const p99Ms = percentileMs(latencies, 99);
  if (context.isInterrupted) context.note("cachectl: interrupted; results are partial");
  if (outcomes.lastError !== undefined) {
    context.note(
      `cachectl: ${errors} operations failed; last error: ${outcomes.lastError.message}`,
    );
  }
  context.emit({ operations, opsPerSecond, errors, p50Ms, p99Ms }, () =>
    propertyTable([
      ["operations", operations],
      ["per second", opsPerSecond],
      ["errors", errors === 0 ? errors : context.colours.red(`${errors}`)],
      ["latency p50", `${p50Ms} ms`],
      ["latency p99", `${p99Ms} ms`],
    ]),
  );
  return errors === 0 ? exitCodes.ok : exitCodes.failed;
}

function secondsOption(text: string): number {
  const value = Number(text);
  if (/^\d+(?:\.\d+)?$/.test(text) && value > 0 && value <= 86_400) return value;
  throw new InvalidArgumentError("Expected a positive number of seconds, at most 86400.");
}

function fractionOption(text: string): number {
  const value = Number(text);
  if (/^\d*\.?\d+$/.test(text) && value >= 0 && value <= 1) return value;
  throw new InvalidArgumentError("Expected a number from 0 to 1.");
}
