// `cachectl shard verify|repair`: compares replicas with their primaries, and rebuilds one.

import type { Command } from "commander";
import { incompleteTexts } from "../../src/model/verification.js";
import { CacheError, type ShardVerification } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes } from "../exit-code.js";
import { table } from "../output/table.js";
import { argument, type RegisterVerb, shardArgument } from "../verb.js";

/** The progress bar counts in whole steps. */
const progressSteps = 1000;
/** How long `repair` waits for the rebuild, unless `--timeout` is given. */
const rebuildMs = 30 * 60_000;

export function addVerify(shard: Command, register: RegisterVerb): void {
  const command = shard
    .command("verify")
    .description("compare replicas with their primaries; exits with 1 if diverged, 4 if incomplete")
    .argument("[id]", "shard ID (default: all)");
  register(command, async (context, call) => {
    const [id] = call.args;
    const results = await verify(context, id === undefined ? undefined : shardArgument(id));
    context.emit({ state: overallState(results), shards: results.map(resultRecord) }, () =>
      resultsText(context, results),
    );
    return exitCodeOf(results);
  });
}

export function addRepair(shard: Command, register: RegisterVerb): void {
  const command = shard
    .command("repair")
    .description("verify a shard, and rebuild one of its backups from the primary")
    .argument("<id>", "shard ID")
    .requiredOption("--replica <node>", "node whose replica is discarded")
    .option("--accept-loss", "discard unevictable or durable items that differ from the primary's");
  register<{ replica: string; acceptLoss?: boolean }>(command, async (context, call) => {
    const id = shardArgument(argument(call, 0));
    const { replica, acceptLoss } = call.options;
    const before = await verifyOne(context, id);
    context.note(resultsText(context, [before]));
    if (before.reason !== undefined) {
      throw new CacheError(
        "CONFLICT",
        `cannot repair shard ${id}: ${incompleteTexts[before.reason]}`,
      );
    }
    context.note(redundancyWarning(id, replica));
    await context.confirm(
      `Discard the replica of shard ${id} on ${replica}, and copy that of ${before.primary}?`,
    );
    const work = context.client.admin.replicas.repair(before, replica, { acceptLoss });
    await context.change(`starting to repair shard ${id}`, work);
    const deadline = performance.now() + (context.options.timeout ?? rebuildMs);
    const rebuilding = `the rebuild continues; see \`cachectl shard verify ${id}\``;
    let after = await verifyOne(context, id, rebuilding);
    while (isRebuilding(after) && performance.now() < deadline && !context.isInterrupted) {
      after = await verifyOne(context, id, rebuilding);
    }
    const record = { shard: id, replica, before: resultRecord(before), after: resultRecord(after) };
    context.emit(record, () => `after the repair:\n${resultsText(context, [after])}`);
    return exitCodeOf([after]);
  });
}

function redundancyWarning(shard: number, replica: string): string {
  return (
    "warning: unless the shard has another backup, a crash of its primary during the rebuild " +
    `loses all non-durable items. \`cachectl shard move ${shard} --from ${replica} --to NODE\` ` +
    "also discards this replica, but only after it has built a new one."
  );
}

function isRebuilding({ reason }: ShardVerification): boolean {
  return reason === "catching-up" || reason === "changed";
}

async function verify(
  context: Context,
  shard: number | undefined,
  backgroundWork?: string,
): Promise<readonly ShardVerification[]> {
  const what = shard === undefined ? "verifying all shards" : `verifying shard ${shard}`;
  using bar = context.progress({ what, total: progressSteps, backgroundWork });
  const onProgress = (fraction: number): void => bar.update(Math.floor(fraction * progressSteps));
  return await context.client.admin.replicas.verify({
    shard,
    onProgress,
    timeoutMs: context.options.timeout,
  });
}

async function verifyOne(
  context: Context,
  shard: number,
  backgroundWork?: string,
): Promise<ShardVerification> {
  const [result] = await verify(context, shard, backgroundWork);
  if (result === undefined) throw new CacheError("NOT_FOUND", `shard ${shard} not found`);
  return result;
}

function overallState(results: readonly ShardVerification[]): "equal" | "diverged" | "incomplete" {
  if (results.some(({ state }) => state === "diverged")) return "diverged";
  return results.every(({ state }) => state === "equal") ? "equal" : "incomplete";
}

function exitCodeOf(results: readonly ShardVerification[]): ExitCode {
  const { ok, failed, indeterminate } = exitCodes;
  return { equal: ok, diverged: failed, incomplete: indeterminate }[overallState(results)];
}

/** A result as documented for `--output json`. */
function resultRecord(result: ShardVerification): object {
  const { shard, state, reason = null, primary, replicas, items, differences } = result;
  return { shard, state, reason, primary: primary || null, replicas, items, differences };
}

function resultsText({ colours }: Context, results: readonly ShardVerification[]): string {
  const summary = table(
    [
      { head: "SHARD", align: "right" },
      { head: "PRIMARY" },
      { head: "REPLICAS" },
      { head: "ITEMS", align: "right" },
      { head: "RESULT" },
    ],
    results.map(({ shard, primary, replicas, items, state, reason }) => {
      const colour =
        state === "equal" ? colours.green : state === "diverged" ? colours.red : colours.yellow;
      const why = reason === undefined ? "" : ` (${incompleteTexts[reason]})`;
      return [shard, primary || "–", replicas.join(", ") || "–", items, colour(state) + why];
    }),
  );
  const rows = results.flatMap(({ shard, differences }) =>
    differences.map(({ node, namespace, missing, extra, different, atRisk, damaged }) => {
      return [shard, node, namespace, missing, extra, different, atRisk, damaged];
    }),
  );
  if (rows.length === 0) return summary;
  const counts = ["NODE LACKS", "PRIMARY LACKS", "DIFFERENT", "AT RISK", "DAMAGED"];
  const details = table(
    [
      { head: "SHARD", align: "right" },
      { head: "NODE" },
      { head: "NAMESPACE" },
      ...counts.map((head) => ({ head, align: "right" }) as const),
    ],
    rows,
  );
  const legend = [
    "AT RISK: unevictable or durable items that a repair of that node would discard.",
    "DAMAGED: collections that lack pages.",
    "Either side may be wrong. An item that the primary lacks may be a missed delete.",
  ];
  return [summary, details, legend.join("\n")].join("\n\n");
}
