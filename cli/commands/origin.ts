// `cachectl origin`: the workers between databases and the cache.

import type { Command } from "commander";
import type { FailedItemView, OriginWorkerView } from "../../src/sdk/index.js";
import { exitCodes, UsageError } from "../exit-code.js";
import { durationText, sizeText, table } from "../output/table.js";
import { argument, integerOption, type RegisterVerb } from "../verb.js";

const sampleMax = 10_000;

export function addOrigin(program: Command, register: RegisterVerb): void {
  const origin = program
    .command("origin")
    .description("workers between databases and the cache (`holdfast origin`)");
  register(
    origin.command("status").description("the workers, what they do, and their counters"),
    async (context) => {
      const workers = await context.ask("for the workers", (admin, how) =>
        admin.originWorkers(how),
      );
      return context.emit(workers, () => workersTable(workers));
    },
  );
  addFailed(origin, register);
  const inspect = origin
    .command("inspect")
    .description("compares cached items with their rows; exits with 1 if some stay wrong")
    .argument("<namespace>", "a namespace with a mapped key")
    .option("--sample <count>", "how many items", integerOption(1, sampleMax), 1000);
  register<{ sample: number }>(inspect, async (context, call) => {
    const { sample } = call.options;
    const { timeout: timeoutMs } = context.options;
    const { admin } = await context.connected();
    const work = admin.inspectOrigin(argument(call, 0), { sample, timeoutMs });
    const inspection = await context.during("comparing items with their rows", work);
    const { sampled, compared, wrong, wrongKeys } = inspection;
    context.emit(inspection, () => {
      const result = `${wrong} of ${compared} compared items are wrong (${sampled} sampled)`;
      return [result, ...wrongKeys.map((key) => `  ${key}`)].join("\n");
    });
    return wrong === 0 ? exitCodes.ok : exitCodes.failed;
  });
}

/** Changes that an origin refused, with `write_policy=write_behind`. */
function addFailed(origin: Command, register: RegisterVerb): void {
  const verb = (name: string, description: string): Command =>
    origin
      .command(name)
      .description(description)
      .argument("<namespace>", "a namespace with write_policy=write_behind");
  register(
    verb("failed", "changes that the origin refused; the cache keeps them"),
    async (context, call) => {
      const namespace = argument(call, 0);
      const failed = await context.ask("for refused changes", (admin, how) =>
        admin.failedWrites(namespace, how),
      );
      return context.emit(failed, () => failedTable(failed));
    },
  );
  for (const [action, description] of [
    ["retry", "sends refused changes to the origin again"],
    ["drop", "gives refused changes up: the cache forgets them, and the origin keeps its rows"],
  ] as const) {
    const command = verb(action, description)
      .argument("[keys...]", "the items' keys")
      .option("--all", "all of them");
    register<{ all?: boolean }>(command, async (context, call) => {
      const [namespace = "", ...keys] = call.args;
      if (keys.length > 0 === (call.options.all ?? false)) {
        throw new UsageError("name either keys or --all");
      }
      const settled = await context.ask(`to ${action} refused changes`, (admin, how) =>
        admin.settleFailedWrites(namespace, { action, keys }, how),
      );
      const done = { retry: "sent again", drop: "given up" }[action];
      return context.emit(settled, () => `${settled.length} changes are ${done}`);
    });
  }
}

function failedTable(failed: readonly FailedItemView[]): string {
  if (failed.length === 0) return "the origin refused nothing";
  const rows = failed.map(({ key, ageMs, message }) => [key, durationText(ageMs), message]);
  return table([{ head: "KEY" }, { head: "SINCE" }, { head: "THE ORIGIN SAYS" }], rows);
}

function workersTable(workers: readonly OriginWorkerView[]): string {
  if (workers.length === 0) return "no worker is connected";
  const right = (head: string) => ({ head, align: "right" }) as const;
  const counters = ["LAG", "CHANGES", "INVALIDATED", "LOADS", "WRITES", "FAILURES", "WRONG"];
  const rows = workers.map((worker) => [
    worker.name,
    worker.trouble === null ? worker.state : `${worker.state}: ${worker.trouble}`,
    sizeText(worker.lagBytes),
    ...[worker.changes, worker.invalidated, worker.loads, worker.writes, worker.failures],
    `${worker.wrong} of ${worker.inspected}`,
    worker.loadsFor.join(" "),
  ]);
  const heads = [{ head: "WORKER" }, { head: "STATE" }, ...counters.map(right)];
  return table([...heads, { head: "NAMESPACES" }], rows);
}
