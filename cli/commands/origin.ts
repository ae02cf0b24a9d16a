// `cachectl origin`: status of the origin workers (CDC, read-through, write-behind), consistency
// checks against the database, and handling of rejected write-behind changes.

import type { Command } from "commander";
import { oneLine } from "../../src/base/one-line.js";
import type { FailedItemView, OriginWorkerView, ReclaimedView } from "../../src/sdk/index.js";
import { exitCodes, UsageError } from "../exit-code.js";
import { countText, durationText, sizeText, table } from "../output/table.js";
import { argument, integerOption, type RegisterVerb } from "../verb.js";

const sampleMax = 10_000;

export function addOrigin(program: Command, register: RegisterVerb): void {
  const origin = program
    .command("origin")
    .description("inspect the origin workers (`holdfast origin`) that sync with a database");
  register(
    origin.command("status").description("show the workers, their state and counters"),
    async (context) => {
      const workers = await context.query("origin workers", (admin, options) =>
        admin.originWorkers(options),
      );
      return context.emit(workers, () => workersTable(workers));
    },
  );
  addFailedWrites(origin, register);
  addReclaim(origin, register);
  const inspect = origin
    .command("inspect")
    .description("compare cached items with the database; exit code 1 on persistent mismatches")
    .argument("<namespace>", "a namespace whose keys are mapped to rows")
    .option("--sample <count>", "number of items to sample", integerOption(1, sampleMax), 1000);
  register<{ sample: number }>(inspect, async (context, call) => {
    const { sample } = call.options;
    const { timeout: timeoutMs } = context.options;
    const { admin } = await context.connected();
    const work = admin.inspectOrigin(argument(call, 0), { sample, timeoutMs });
    const inspection = await context.withProgress("comparing items with their rows", work);
    const { sampled, compared, wrong, wrongKeys } = inspection;
    context.emit(inspection, () => {
      const result = `${wrong} of ${compared} compared items mismatch (${sampled} sampled)`;
      return [result, ...wrongKeys.map((key) => `  ${key}`)].join("\n");
    });
    return wrong === 0 ? exitCodes.ok : exitCodes.failed;
  });
}

/** Commands for write-behind changes that the origin rejected. */
function addFailedWrites(origin: Command, register: RegisterVerb): void {
  const verb = (name: string, description: string): Command =>
    origin
      .command(name)
      .description(description)
      .argument("<namespace>", "a namespace with write_policy=write_behind");
  register(
    verb("failed", "list write-behind changes that the origin has rejected for a minute"),
    async (context, call) => {
      const namespace = argument(call, 0);
      const failed = await context.query("rejected changes", (admin, options) =>
        admin.failedWrites(namespace, options),
      );
      return context.emit(failed, () => failedTable(failed));
    },
  );
  for (const [action, description] of [
    ["retry", "resend rejected changes to the origin"],
    ["drop", "discard rejected changes; the origin's rows stay as they are"],
  ] as const) {
    const command = verb(action, description)
      .argument("[keys...]", "keys of the rejected changes")
      .option("--all", "all rejected changes");
    register<{ all?: boolean }>(command, async (context, call) => {
      const [namespace = "", ...keys] = call.args;
      if (keys.length > 0 === (call.options.all ?? false)) {
        throw new UsageError("specify either keys or --all");
      }
      const settled = await context.query(`the result of the ${action}`, (admin, options) =>
        admin.settleFailedWrites(namespace, { action, keys }, options),
      );
      const done = { retry: "resent", drop: "discarded" }[action];
      return context.emit(settled, () => `${countText(settled.length, "change")} ${done}`);
    });
  }
}

function addReclaim(origin: Command, register: RegisterVerb): void {
  const reclaim = origin
    .command("reclaim")
    .description("take write-behind from another cluster that uses the same database");
  register(reclaim, async (context) => {
    const { admin } = await context.connected();
    const work = admin.reclaimOrigins({ timeoutMs: context.options.timeout });
    const reclaimed = await context.withProgress("taking the origins back", work);
    return context.emit(reclaimed, () => reclaimedText(reclaimed));
  });
}

function reclaimedText(reclaimed: readonly ReclaimedView[]): string {
  if (reclaimed.length === 0) return "no namespace uses write-behind";
  const lines = reclaimed.map(({ namespace, slots }) => {
    return `${namespace}: ${countText(slots, "slot")} taken back, and cached rows invalidated`;
  });
  return lines.join("\n");
}

function failedTable(failed: readonly FailedItemView[]): string {
  if (failed.length === 0) return "no rejected changes";
  const rows = failed.map(({ key, ageMs, message }) => [key, durationText(ageMs), message]);
  return table([{ head: "KEY" }, { head: "AGE" }, { head: "ERROR" }], rows);
}

function workersTable(workers: readonly OriginWorkerView[]): string {
  if (workers.length === 0) return "no origin worker is connected";
  const right = (head: string) => ({ head, align: "right" }) as const;
  const counters = ["LAG", "CHANGES", "INVALIDATED", "LOADS", "WRITES", "FAILURES", "MISMATCHES"];
  const rows = workers.map((worker) => [
    worker.name,
    worker.trouble === null ? worker.state : `${worker.state}: ${worker.trouble}`,
    sizeText(worker.lagBytes) + (worker.lagMs ? `, ${durationText(worker.lagMs)}` : ""),
    ...[worker.changes, worker.invalidated, worker.loads, worker.writes, worker.failures],
    `${worker.wrong} of ${worker.inspected}`,
    worker.loadsFor.join(" "),
  ]);
  const heads = [{ head: "WORKER" }, { head: "STATE" }, ...counters.map(right)];
  const errors = workers.flatMap(({ name, trouble, lastError }) => {
    if (lastError === undefined || lastError.message === trouble) return [];
    const { ageMs, message } = lastError;
    return `last error of ${name}, ${durationText(ageMs)} ago: ${oneLine(message)}`;
  });
  return [table([...heads, { head: "NAMESPACES" }], rows), ...errors].join("\n");
}
