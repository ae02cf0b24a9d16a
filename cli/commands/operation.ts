// `cachectl operation list|show|watch|cancel`, and the shared code with which other commands wait
// for a long-running operation and show its progress (unless `--detach` is given).

import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { CacheError, type ChangeView, type OperationView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, NotFoundError } from "../exit-code.js";
import { bytesText, countText, propertyTable, sizeText, table } from "../output/table.js";
import {
  argument,
  type Call,
  operationArgument,
  type RegisterVerb,
  withDefaultWait,
} from "../verb.js";

/** Options of every command that starts an operation. */
export type StartOptions = {
  readonly detach?: boolean;
  readonly requestId?: string;
  readonly reason?: string;
};

/** Milliseconds between polls of an operation. */
const pollMs = 200;
/** The resolution of the progress bar. */
const barSteps = 1000;

export function addOperation(program: Command, register: RegisterVerb): void {
  const operation = program
    .command("operation")
    .description("inspect and cancel long-running operations");
  const list = operation.command("list").description("list running operations");
  list.option("--all", "include finished operations");
  register<{ all?: boolean }>(list, async (context, call) => {
    const ended = call.options.all ?? false;
    const operations = await context.query("operations", (admin, options) =>
      admin.operations({ ended }, options),
    );
    return context.emit(operations, () =>
      operations.length > 0
        ? operationTable(operations)
        : ended
          ? "no operations"
          : "no running operations; --all includes finished ones",
    );
  });
  const show = operation
    .command("show")
    .alias("describe")
    .description("show an operation and its sub-operations")
    .argument("<id>");
  register(show, async (context, call) => {
    const id = operationArgument(argument(call, 0));
    const matches = await context.query(`operation ${id}`, (admin, options) =>
      admin.operations({ ids: [id] }, options),
    );
    const [first, ...parts] = parentFirst(matches, id);
    return context.emit({ ...first, parts }, () => operationText(first, parts));
  });
  const watch = operation
    .command("watch")
    .description("wait for an operation to finish")
    .argument("<id>");
  register(watch, async (context, call) => {
    return showResult(context, operationArgument(argument(call, 0)), { isRequested: false });
  });
  addCancel(operation, register);
}

function addCancel(operation: Command, register: RegisterVerb): void {
  const cancel = operation
    .command("cancel")
    .description("cancel an operation; completed parts are not rolled back")
    .argument("<id>")
    .option("--reason <text>", "reason to record in the history");
  register<{ reason?: string }>(cancel, async (context, call) => {
    const id = operationArgument(argument(call, 0));
    const { admin } = context.client;
    const work = admin.cancelOperation({ id, reason: call.options.reason });
    const change = await unlessApplied(
      context.change(`cancelling operation ${id}`, work),
      async () => {
        return (await admin.operations({ ids: [id] })).some((one) => {
          return one.id === id && one.phase === "aborted";
        });
      },
    );
    const index = change?.index ?? null;
    return context.emit({ id, cancelled: true, index }, () => {
      return change === undefined
        ? `operation ${id} was already cancelled`
        : `cancelled operation ${id}`;
    });
  });
}

/**
 * Makes a change idempotent for scripts. Returns undefined if it was rejected as already applied.
 * @throws {CacheError} any other rejection
 */
export async function unlessApplied<Result>(
  change: Promise<Result>,
  isApplied: () => Promise<boolean>,
): Promise<Result | undefined> {
  try {
    return await change;
  } catch (error) {
    const mayBeApplied = error instanceof CacheError && error.code === "CONFLICT";
    if (mayBeApplied && (await isApplied())) return undefined;
    throw error;
  }
}

/** The result that an operation should reach. */
export type Goal = {
  /** Whether this running operation leads to the goal. */
  readonly matchesOperation: (operation: OperationView) => boolean;
  readonly isReached: () => Promise<boolean>;
  /** The output when the goal is already reached. */
  readonly value: object;
  readonly text: string;
};

/**
 * Follows a new operation to completion. A rejection is not a failure if the goal is already
 * reached or another operation is pursuing it.
 */
export async function followToGoal(
  context: Context,
  call: Call<StartOptions>,
  { request, goal }: { readonly request: Promise<ChangeView>; readonly goal: Goal },
): Promise<ExitCode> {
  let running: OperationView | undefined;
  const change = await unlessApplied(request, async () => {
    running = (await context.client.admin.operations()).find(goal.matchesOperation);
    return running !== undefined || (await goal.isReached());
  });
  const followed = change ?? running;
  if (followed !== undefined) return follow(context, followed, call);
  const empty = call.options.detach ? { operation: null, index: null } : emptyOperation;
  return context.emit({ ...empty, ...goal.value }, () => goal.text);
}

/** Gives scripts the same JSON fields whether or not there was anything to do. */
const emptyOperation = {
  id: null,
  shard: null,
  from: null,
  to: null,
  node: null,
  at: null,
  into: null,
  parent: null,
  phase: "done",
  step: "done",
  reason: "",
  outcome: "",
  underWay: false,
  progress: { moves: 0, movesTotal: 0, items: 0, itemsTotal: 0, bytes: 0, bytesTotal: 0 },
} as const;

export function withStartOptions(command: Command): Command {
  return withDefaultWait(command)
    .option("--detach", "print the operation ID and return without waiting")
    .option("--request-id <id>", "idempotency key: repeating it returns the same operation")
    .option("--reason <text>", "reason to record in the history");
}

/** Shows the result of an operation. With --detach, shows its id and log entry instead. */
export async function follow(
  context: Context,
  change: Pick<ChangeView, "id"> & Partial<ChangeView>,
  { options }: Call<StartOptions>,
): Promise<ExitCode> {
  const { id, index } = change;
  if (options.detach !== true) return showResult(context, id, { isRequested: true });
  const state = index === undefined ? "is already running" : "started";
  return context.emit(
    { operation: id, index },
    () => `operation ${id} ${state}; \`cachectl operation watch ${id}\` waits for it`,
  );
}

async function showResult(context: Context, id: number, options: WaitOptions): Promise<ExitCode> {
  const last = await awaitCompletion(context, id, options);
  return context.emit({ ...last, moves: last.progress.moves }, () => completionText(last));
}

const completedVerbs: Readonly<Record<string, string>> = {
  move: "moved",
  split: "split",
  merge: "merged",
  drain: "drained",
  rebalance: "rebalanced",
};

function completionText(operation: OperationView): string {
  const { id, kind, outcome, progress } = operation;
  const verb = completedVerbs[kind] ?? `completed the ${kind} of`;
  const copied = `copied ${itemsText(progress.items)}, ${bytesText(progress.bytes)}`;
  const details = [`operation ${id}`, progress.items > 0 && copied, outcome].filter(Boolean);
  return `${verb} ${targetText(operation)} (${details.join("; ")})`;
}

type WaitOptions = {
  /** Whether this command requested the operation, instead of only watching it. */
  readonly isRequested: boolean;
  /** What the command would do next; shown if the wait ends early. */
  readonly nextStep?: string;
};

/**
 * Shows the progress of an operation until it ends.
 * @throws {CacheError} CONFLICT when it was cancelled, DEADLINE_EXCEEDED after --timeout,
 * INDETERMINATE when the progress of a requested operation cannot be read
 */
export async function awaitCompletion(
  context: Context,
  id: number,
  { isRequested, nextStep = "" }: WaitOptions,
): Promise<OperationView> {
  const { timeout } = context.options;
  const deadline = timeout === undefined ? Number.POSITIVE_INFINITY : performance.now() + timeout;
  const rate = new Rate();
  const watch = `watch it with \`cachectl operation watch ${id}\``;
  const cancel = `cancel it with \`cachectl operation cancel ${id}\``;
  const resumeHint = `operation ${id} is still running: ${watch}, or ${cancel}${nextStep}`;
  using progress = context.progress({
    what: `operation ${id}`,
    total: barSteps,
    backgroundWork: resumeHint,
  });
  for (;;) {
    const operations = await context.client.admin.operations({ ids: [id] }).catch((cause) => {
      if (!isRequested || !(cause instanceof CacheError)) throw cause;
      const message = `cannot read the progress of operation ${id}: ${cause.message}`;
      throw new CacheError("INDETERMINATE", `${message}; ${watch}${nextStep}`, { cause });
    });
    const [operation] = parentFirst(operations, id);
    if (!operation.underWay) {
      if (operation.phase === "done") return operation;
      throw new CacheError("CONFLICT", failureText(operation));
    }
    progress.update(Math.floor(barSteps * fractionDone(operation)), progressText(operation, rate));
    if (performance.now() > deadline) {
      throw new CacheError("DEADLINE_EXCEEDED", resumeHint);
    }
    await delay(pollMs);
  }
}

function failureText({ id, kind, phase, outcome }: OperationView): string {
  const text = `operation ${id} was ${phase}${outcome === "" ? "" : `: ${outcome}`}`;
  if (kind !== "rebalance") return text;
  // Its outcome only counts the aborted moves, each of which has its own reason.
  const reasons = `see \`cachectl operation show ${id}\` for the reasons`;
  return `${text}; ${reasons}, then run \`cachectl rebalance apply\` to finish`;
}

/** Bytes per second over the last few polls. */
class Rate {
  readonly #samples: { readonly at: number; readonly bytes: number }[] = [];

  update(bytes: number): number {
    this.#samples.push({ at: performance.now(), bytes });
    if (this.#samples.length > 10) this.#samples.shift();
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    if (first === undefined || last === undefined || last.at === first.at) return 0;
    return Math.max(0, ((last.bytes - first.bytes) * 1000) / (last.at - first.at));
  }
}

/** The work of a move besides copying, expressed in bytes. */
const moveBytes = 1024 * 1024;

/** The completed fraction, 0 to 1, weighted by shard size plus a fixed cost per shard. */
function fractionDone({ progress }: OperationView): number {
  const { moves, movesTotal, bytes, bytesTotal } = progress;
  const total = bytesTotal + movesTotal * moveBytes;
  return total === 0 ? 0 : Math.min((bytes + moves * moveBytes) / total, 0.99);
}

function progressText({ progress, step, kind }: OperationView, rate: Rate): string {
  const { moves, movesTotal, items, bytes, bytesTotal } = progress;
  const shards = kind === "move" || movesTotal === 0 ? [] : [`${moves}/${movesTotal} shards`];
  const size = `${sizeText(bytes)} of ${bytesText(bytesTotal)}`;
  const copied = [itemsText(items), size, `${bytesText(Math.round(rate.update(bytes)))}/s`];
  return [...shards, ...copied, step].join(", ");
}

/** Sorts the operation before its child operations. */
function parentFirst(
  operations: readonly OperationView[],
  id: number,
): readonly [OperationView, ...OperationView[]] {
  const first = operations.find((one) => one.id === id);
  if (first === undefined) throw new NotFoundError(`there is no operation ${id}`);
  return [first, ...operations.filter((one) => one.id !== id)];
}

function operationTable(operations: readonly OperationView[]): string {
  return table(
    [
      { head: "ID", align: "right" },
      { head: "KIND" },
      { head: "TARGET" },
      { head: "PHASE" },
      { head: "PROGRESS", align: "right" },
      { head: "REASON" },
    ],
    operations.map((one) => [
      one.id,
      one.kind,
      targetText(one),
      one.step,
      one.underWay ? `${Math.floor(100 * fractionDone(one))}%` : "–",
      one.outcome === "" ? one.reason : one.outcome,
    ]),
  );
}

function operationText(operation: OperationView, parts: readonly OperationView[]): string {
  const { id, kind, phase, step, reason, outcome, progress } = operation;
  const text = propertyTable([
    ["operation", id],
    ["kind", kind],
    ["target", targetText(operation)],
    ["phase", phase === step ? phase : `${phase}: ${step}`],
    ...(progress.movesTotal === 0
      ? []
      : [["moves", `${progress.moves} of ${progress.movesTotal}`] as const]),
    // Nodes stop reporting the size soon after the operation ends.
    ...(operation.underWay || progress.items > 0
      ? [["copied", `${itemsText(progress.items)}, ${bytesText(progress.bytes)}`] as const]
      : []),
    ["reason", reason],
    ...(outcome === "" ? [] : [["outcome", outcome] as const]),
  ]);
  return parts.length === 0 ? text : `${text}\n\n${operationTable(parts)}`;
}

function itemsText(count: number): string {
  return `${count} ${count === 1 ? "item" : "items"}`;
}

function targetText(operation: OperationView): string {
  const { kind, shard, from, to, node, at, into, progress } = operation;
  if (kind === "split") {
    return into === null ? `shard ${shard} at slot ${at}` : `shard ${shard} → ${shard}, ${into}`;
  }
  if (kind === "merge") {
    const { other, renumbered = null } = operation;
    const more = renumbered === null ? "" : `; shard ${renumbered} is now shard ${other}`;
    return `shards ${shard}, ${other} → ${shard}${more}`;
  }
  if (kind === "drain") return node ?? "–";
  if (kind === "rebalance") return countText(progress.movesTotal, "shard");
  return from === null ? `shard ${shard} → ${to}` : `shard ${shard}: ${from} → ${to}`;
}
