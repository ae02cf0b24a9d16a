// `cachectl replay`: replays a key trace as a cache-aside application would. Reports the hit ratio,
// latency, and the longest outage that a request saw.

import type { Command } from "commander";
import { limits } from "../../src/model/limits.js";
import { CacheError } from "../../src/sdk/index.js";
import { withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes, UsageError } from "../exit-code.js";
import { Replay } from "../load/cache-aside.js";
import { percentileMs } from "../load/latency.js";
import {
  bytesFor,
  existingTarget,
  isScratchRefusal,
  type LoadTarget,
  namedTarget,
  scratchTarget,
  type WriteOriginFlag,
  writeOriginHelp,
} from "../load/load-target.js";
import { defaultTimeoutMs } from "../load/persistent.js";
import { TraceReader } from "../load/trace-reader.js";
import { propertyTable } from "../output/table.js";
import { argument, choiceOption, integerOption, type RegisterVerb, sizeOption } from "../verb.js";
import { startFlush } from "./namespace.js";

type Flags = YesOption &
  WriteOriginFlag & {
    create?: boolean;
    eviction?: string;
    items?: number;
    valueBytes: number;
    concurrency: number;
  };

const evictions = ["lru", "lfu", "tinylfu", "s3fifo", "adaptive", "none"] as const;

export function addReplay(program: Command, register: RegisterVerb): void {
  const replay = program
    .command("replay")
    .description("get each key of a trace, and set it on a miss; by default in a scratch namespace")
    .argument("<file>", "one key per line, plain or in a .gz file; `-` is stdin")
    .option("--create", "create --namespace first, or reconfigure and flush it if it exists")
    .option(
      "--eviction <policy>",
      "eviction policy of a scratch or --create namespace",
      choiceOption(evictions),
    )
    .option("--items <n>", "its maximum number of items", integerOption(1, 2 ** 40))
    .option("--value-bytes <size>", "size of each value", sizeOption, 100)
    .option("--concurrency <n>", "concurrent requests", integerOption(1, 65_536), 256)
    .option("--write-origin", writeOriginHelp);
  register<Flags>(
    withYesOption(replay),
    async (context, call): Promise<ExitCode> => {
      const { options } = call;
      checkFlags(context, options);
      await using trace = await TraceReader.open(argument(call, 0));
      await context.connected();
      const run = new Replay();
      await context.stoppable(() => run.stop(), runReplay(context, run, trace, options));
      return printResults(context, run);
    },
    { namespace: true },
  );
}

async function runReplay(
  context: Context,
  run: Replay,
  trace: TraceReader,
  flags: Flags,
): Promise<void> {
  await using target = await targetOf(context, flags);
  const { concurrency, valueBytes } = flags;
  const total = trace.fractionRead === undefined ? undefined : 1000;
  using progress = context.progress({ what: "replay", total });
  const startedAt = performance.now();
  const progressTimer = setInterval(() => {
    const rate = Math.round((1000 * run.requests) / (performance.now() - startedAt));
    const ratio = run.requests === 0 ? 0 : run.hits / run.requests;
    const detail = `${run.requests} requests, ${rate}/s, hit ratio ${ratio.toFixed(4)}`;
    progress.update(Math.floor(1000 * (trace.fractionRead ?? 0)), detail);
  }, 200);
  try {
    const items = context.client.namespace(target.name);
    const timeoutMs = timeoutOf(context.options.timeout);
    await run.run({ trace, items, concurrency, valueBytes, timeoutMs });
  } finally {
    clearInterval(progressTimer);
  }
}

/** At least the duration of a failover, so that a short `--timeout` does not fail the replay. */
function timeoutOf(timeoutMs = 0): number {
  return Math.max(defaultTimeoutMs, timeoutMs);
}

function printResults(context: Context, run: Replay): ExitCode {
  const { outcomes, latencies, requests, hits } = run;
  const hitRatio = requests === 0 ? 0 : Math.round((1e6 * hits) / requests) / 1e6;
  const { errors } = outcomes;
  const longestErrorMs = Math.round(outcomes.longestErrorMs);
  const p50Ms = percentileMs(latencies, 50);
  const p99Ms = percentileMs(latencies, 99);
  if (requests === 0) context.note("cachectl: the trace contains no keys");
  if (context.isInterrupted) context.note("cachectl: interrupted; results are partial");
  if (outcomes.lastError !== undefined) {
    context.note(`cachectl: ${errors} requests failed; last error: ${outcomes.lastError.message}`);
  }
  context.emit({ requests, hits, hitRatio, errors, longestErrorMs, p50Ms, p99Ms }, () =>
    propertyTable([
      ["requests", requests],
      ["hits", hits],
      ["hit ratio", hitRatio.toFixed(4)],
      ["errors", errors === 0 ? errors : context.colours.red(`${errors}`)],
      ["longest outage", longestErrorMs === 0 ? "none" : `${longestErrorMs} ms`],
      ["latency p50", `${p50Ms} ms`],
      ["latency p99", `${p99Ms} ms`],
    ]),
  );
  return errors === 0 ? exitCodes.ok : exitCodes.failed;
}

function checkFlags(context: Context, flags: Flags): void {
  if (flags.valueBytes > limits.valueBytesMax) {
    throw new UsageError(`--value-bytes must be at most ${limits.valueBytesMax}`);
  }
  if (flags.create || context.options.namespace === undefined) return;
  if (flags.eviction !== undefined)
    throw new UsageError("--eviction requires --create, or no --namespace");
  if (flags.items !== undefined)
    throw new UsageError("--items requires --create, or no --namespace");
}

async function targetOf(context: Context, flags: Flags): Promise<LoadTarget> {
  if (context.options.namespace !== undefined) {
    if (!flags.create) return existingTarget(context, flags);
    await prepareNamespace(context, flags);
    return namedTarget(context.namespace);
  }
  const { items, valueBytes } = flags;
  return scratchTarget(context, {
    verb: "replay",
    settings: configOf(flags),
    neededBytes: bytesFor(items ?? context.client.map.nodes.size, valueBytes),
    wantedBytes: items === undefined ? undefined : budgetMin,
  }).catch((error: unknown) => {
    if (!isScratchRefusal(error)) throw error;
    // A trace may contain the application's own keys, so `default` is never a fallback.
    const text = `cannot create a scratch namespace: ${error.message}; or use --namespace`;
    throw new CacheError(error.code, text);
  });
}

/**
 * Creates the namespace, or resets and flushes an existing one. Waits until every shard has applied
 * it.
 */
async function prepareNamespace(context: Context, flags: Flags): Promise<void> {
  const { admin } = context.client;
  const name = context.namespace;
  const config = configOf(flags);
  const created = await admin.createNamespace(name, config).catch((error: unknown) => {
    if (error instanceof CacheError && error.code === "NAMESPACE_EXISTS") return undefined;
    throw error;
  });
  let index = created?.index ?? 0;
  if (created === undefined) {
    await existingTarget(context, flags);
    // A change that would fail must not cost the items.
    await admin.setNamespace(name, config, { dryRun: true, acceptLoss: true });
    if (context.isInterrupted) return;
    await startFlush(context, name, flags);
    context.note(`cachectl: namespace ${name} exists; reconfiguring and flushing it`);
    index = (await admin.setNamespace(name, config, { acceptLoss: true })).index;
  }
  await context.withProgress(
    `waiting for every shard to apply the settings of namespace ${name}`,
    admin.waitEffective(name, index, { timeoutMs: context.waitMs }),
  );
}

const budgetMin = 16 * 1024 * 1024;

/** The config of the namespace. With --items, the limit on bytes must never evict an item. */
function configOf(flags: Flags): Record<string, string> {
  const config: Record<string, string> = {};
  if (flags.eviction !== undefined) config["eviction"] = flags.eviction;
  if (flags.items !== undefined) {
    const maxBytes = Math.max(budgetMin, bytesFor(flags.items, flags.valueBytes));
    config["max_items"] = `${flags.items}`;
    config["max_bytes"] = `${maxBytes}`;
  }
  return config;
}
