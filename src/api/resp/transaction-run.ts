// EXEC: validates the whole transaction, then runs the stages of its plan. A rejected step has no
// effect, and no later command on its slot runs. Other slots may still commit. A transaction
// across slots runs while it holds its keys (transaction-holds.ts).

import { createHash } from "node:crypto";
import { CacheError, errorTable } from "../../model/cache-error.js";
import type { Slot } from "../../model/ids.js";
import { TimeSlicer } from "../../platform/time-slicer.js";
import { type ErrorReply, errorReply, isError, type Reply } from "../../protocol/resp/reply.js";
import { keysOf } from "../../redis/commands/command.js";
import { type StepCall, tentativeScript } from "../../redis/steps.js";
import { bytesOf, CommandError, crossSlot } from "../../redis/types/args.js";
import { ConnectionQueue } from "../../service/request-context.js";
import {
  type Client,
  type Confirmations,
  isClientCommand,
  type QueuedCommand,
  type WatchedKey,
} from "./client.js";
import {
  cachesReads,
  checkStepSize,
  commandsOf,
  errorOf,
  type Rejection,
  type StepOptions,
  type StepResponse,
} from "./command-dispatch.js";
import { runPushes } from "./commands/pubsub.js";
import type { ScriptCall } from "./commands/scripting.js";
import type { Database } from "./databases.js";
import { andThen, inSequence, type MaybeAsync, withCleanup } from "./maybe-async.js";
import { checkPermission } from "./permissions.js";
import { hasKnownSteps } from "./script-pipeline.js";
import { runInRounds } from "./slot-rounds.js";
import { checkChangedKeys } from "./step-limits.js";
import { keysToHold, whileHolding } from "./transaction-holds.js";
import {
  isBarrier,
  isIndependent,
  type Piece,
  planTransaction,
  type SlotStep,
  type Stage,
} from "./transaction-plan.js";
import {
  failedWatchError,
  notAtomicError,
  WatchGuard,
  watchedAtOnce,
  watchedSlots,
} from "./transaction-watch.js";

type Failure = ErrorReply & Partial<Rejection>;

/** The reply of EXEC when a watched key has changed. */
const watchFailed: Reply = { kind: "null-array" };
const watchFailedLate = errorReply(
  "ERR a watched key changed after earlier commands of the transaction had already run",
);
const watchCrossSlot =
  "CROSSSLOT Watched keys and the transaction's keys must be in one " +
  "slot; give them a common {tag}, or use a namespace with one_slot=true";

const holdLost = "a hold on one of its keys has expired or its primary has changed";
/** How often a transaction that only reads is repeated if it loses a hold. */
const repeatsMax = 3;

/** The maximum scripts per step. More would block the node for too long. */
const scriptsPerStepMax = 256;

/** Matches ITEM_TOO_LARGE errors about a single item rather than the size of a step. */
const singleItemError = /^ERR (?:value has|the item's footprint)/;

/**
 * Nothing is awaited before the first step, which therefore takes effect in the turn of its EXEC.
 */
export function runTransaction(
  client: Client,
  queued: readonly QueuedCommand[],
  requested: readonly WatchedKey[],
): MaybeAsync<Reply> {
  // ⚑ failed-watch-aborts
  const failed = failedWatchError(client, queued, requested);
  if (failed !== undefined) return failed;
  const watched = requested.filter(({ failure }) => failure === undefined);
  // Roles may have changed since the commands were queued.
  for (const { namespace, command, args } of queued) {
    const denied = checkPermission(client, namespace, command, args);
    if (denied !== undefined) return denied;
  }
  const key = watched.length === 0 ? keyOfOnlyStep(client, queued) : undefined;
  return key === undefined ? runStages(client, queued, watched) : runOnlyStep(client, key, queued);
}

/** The first key of a transaction of data commands on one slot, which needs no plan. */
function keyOfOnlyStep(client: Client, queued: readonly QueuedCommand[]): Uint8Array | undefined {
  const { slotOf } = client.services.dispatcher.options.meta.of(client.namespace);
  let first: Uint8Array | undefined;
  let slot: Slot | undefined;
  for (const { command, args, namespace } of queued) {
    if (isClientCommand(command) || namespace !== client.namespace) return undefined;
    const keys = keysOf(command, args);
    first ??= keys[0];
    if (keys.length === 0) return undefined;
    for (const key of keys) {
      const keySlot = slotOf(key);
      slot ??= keySlot;
      if (keySlot !== slot) return undefined;
    }
  }
  return first;
}

function runOnlyStep(
  client: Client,
  key: Uint8Array,
  queued: readonly QueuedCommand[],
): MaybeAsync<Reply> {
  const { dispatcher } = client.services;
  const work = commandsOf(queued.map(({ args }) => args));
  const isRead = queued.every(({ command }) => command.writes !== true);
  const options = {
    work,
    isRead,
    isCached: cachesReads(client),
    isForReplicas: false,
    turn: undefined,
    hold: isRead ? dispatcher.options.holds.awaitsOthers : undefined,
  };
  return andThen(dispatcher.step(client, key, options), repliesOrError);
}

function repliesOrError(response: StepResponse): Reply {
  return "kind" in response ? response : response.replies;
}

function runStages(
  client: Client,
  queued: readonly QueuedCommand[],
  watched: readonly WatchedKey[],
  repeats = 0,
): MaybeAsync<Reply> {
  const keys = keysToHold(client, queued, watched);
  const isHeldRead = keys !== undefined && queued.every(hasNoEffect);
  const hasOwnQueue =
    keys !== undefined && !isHeldRead && watched.length === 0 && hasKnownSteps(client, queued);
  const queue = hasOwnQueue ? new ConnectionQueue() : client.queue;
  const startsTogether = isHeldRead || queue !== undefined;
  const { stages, replies } = planTransaction(client, queued, watched[0], startsTogether);
  const rejection = slotRejection(client, queued, stages, watched);
  if (rejection !== undefined) return rejection;
  const { database, namespace } = client;
  const guard = new WatchGuard(client, stages, watched);
  if (!guard.isAtomic) return notAtomicError;
  // Its scripts are in other slots, so the check would protect none of them.
  const writes = ({ pieces }: SlotStep): boolean =>
    pieces.some(({ script }) => script?.isRead === false);
  if (watched.length > 0 && guard.step === undefined && stepsOf(stages).some(writes)) {
    return errorReply(watchCrossSlot);
  }
  const run = new TransactionRun(client, guard, stages, queue);
  const restore = (): void => {
    run.publishBefore(queued.length);
    select(client, { database, namespace });
  };
  const execute = (): MaybeAsync<Reply | undefined> => withCleanup(() => run.run(), restore);
  const reply = (abortReply: Reply | undefined): Reply => {
    if (abortReply !== undefined) return abortReply;
    // Every command carries the database that is selected after it.
    const last = queued[queued.length - 1];
    if (last !== undefined && last.database !== database) select(client, last);
    return replies.map((one) => one());
  };
  if (keys === undefined) return andThen(execute(), reply);
  return andThen(whileHolding(client, keys, execute), (held) => {
    if ("kind" in held) return held;
    if (held.result !== undefined) return held.result;
    const { failure } = run;
    // ⚑ failed-slot-fails-exec
    if (failure !== undefined) return run.mayHaveEffect ? interrupted(failure.text) : failure;
    // ⚑ lost-hold-fails-exec
    if (held.isIsolated) return reply(undefined);
    if (!isHeldRead) return interrupted(holdLost);
    if (repeats < repeatsMax) return runStages(client, queued, watched, repeats + 1);
    return errorOf(new CacheError("CONFLICT", `the transaction was not isolated: ${holdLost}`));
  });
}

function hasNoEffect({ command }: QueuedCommand): boolean {
  if (command.writes === true) return false;
  return !isClientCommand(command) || command.name === "select";
}

function interrupted(cause: string): ErrorReply {
  const text = "the transaction was interrupted; any of its commands may have taken effect";
  return errorOf(new CacheError("INDETERMINATE", `${text}: ${cause}`));
}

function select(client: Client, { database, namespace }: Database): void {
  client.database = database;
  client.namespace = namespace;
}

function stepsOf(stages: readonly Stage[]): SlotStep[] {
  const steps: SlotStep[] = [];
  for (const stage of stages)
    if ("steps" in stage) for (const step of stage.steps) steps.push(step);
  return steps;
}

/** Why the transaction cannot run with its keys in these slots; undefined if it can. */
function slotRejection(
  client: Client,
  queued: readonly QueuedCommand[],
  stages: readonly Stage[],
  watched: readonly WatchedKey[],
): ErrorReply | undefined {
  const { dispatcher } = client.services;
  for (const step of stepsOf(stages)) {
    for (const pieces of unitsOf(step.pieces)) {
      let bytes = 0;
      for (const { args } of pieces) for (const arg of args) bytes += arg.length;
      const tooLong = checkStepSize(bytes);
      if (tooLong !== undefined) return tooLong;
    }
  }
  if (client.kind === "proxy" && watched.length === 0) return undefined;
  const slotsOf = (namespace: string, keys: readonly Uint8Array[]): Set<string> =>
    new Set(keys.map((key) => `${namespace} ${dispatcher.options.slots.slotsOf(namespace)(key)}`));
  const dataSlots = queued
    .filter(({ command }) => !isClientCommand(command))
    .map(({ namespace, command, args }) => slotsOf(namespace, keysOf(command, args)))
    .filter(({ size }) => size > 0);
  // A watch is checked atomically with one step. Commands of several slots may follow that step.
  const [first, ...others] = dataSlots.flatMap((slots) => (slots.size === 1 ? [...slots] : []));
  for (const slot of watchedSlots(client, watched)) others.push(slot);
  if (dataSlots.length > 0 && others.some((slot) => slot !== first))
    return errorReply(watchCrossSlot);
  const keys = queued.flatMap(({ command, args }) => keysOf(command, args));
  const moved = keys
    .map((key) => dispatcher.checkRedirect(client, key))
    .find((one) => one !== undefined);
  if (moved === undefined) return undefined;
  return slotsOf(client.namespace, keys).size > 1 ? errorReply(crossSlot) : moved;
}

class TransactionRun {
  /** The first error that was caused by the state of the cluster, and not by a command. */
  failure: ErrorReply | undefined;
  readonly #queue: ConnectionQueue | undefined;
  readonly #client: Client;
  readonly #watched: readonly WatchedKey[];
  readonly #guard: WatchGuard;
  readonly #isCached: boolean;
  /** Whether any command of the transaction may have written so far. */
  #hasWritten = false;
  /** Whether a step that failed may have taken effect nevertheless. */
  #isInDoubt = false;
  /** Rejections by namespace and slot, or by namespace alone if the slot is unknown. */
  #rejected: Map<string, Map<Slot | undefined, ErrorReply>> | undefined;
  /** Messages published by scripts, held because steps may run out of command order. */
  #messages: { readonly position: number; readonly publish: () => void }[] = [];
  readonly #stages: readonly Stage[];
  /** Additional steps for scripts that have left the watched slot. */
  readonly #displaced: SlotStep[] = [];

  constructor(
    client: Client,
    guard: WatchGuard,
    stages: readonly Stage[],
    queue: ConnectionQueue | undefined,
  ) {
    this.#queue = queue;
    this.#stages = stages;
    this.#client = client;
    this.#guard = guard;
    this.#watched = guard.watched;
    this.#isCached = cachesReads(client);
  }

  /** Returns the reply of EXEC if the transaction was aborted as a whole. */
  run(): MaybeAsync<Reply | undefined> {
    const stages = this.#stages;
    const { step: guarded, isFirst } = this.#guard;
    const first = isFirst ? guarded : undefined;
    // If the only step is rejected, so is the whole transaction.
    const isOneStep = stepsOf(stages).length === 1 && !stages.some(isBarrier);
    const runStage = (at: number): MaybeAsync<Reply | undefined> => {
      const stage = stages[at] as Stage;
      if ("single" in stage) {
        this.publishBefore(stage.position);
        return this.#runSingle(stage.single).then((reply) => void stage.replies.push(reply));
      }
      const outcomes = runInRounds(stage.steps, (step) =>
        step === first
          ? undefined
          : step === guarded
            ? this.#runGuarded(step)
            : this.#runStep(step, []),
      );
      return andThen(outcomes, (all) =>
        isOneStep ? all[0] : all.find((end) => end === watchFailed),
      );
    };
    if (this.#watched.length === 0) return inSequence(stages.length, runStage);
    const checked = first === undefined ? this.#checkWatched() : this.#runGuarded(first);
    return andThen(checked, (abortReply) => abortReply ?? inSequence(stages.length, runStage));
  }

  get mayHaveEffect(): boolean {
    return this.#hasWritten || this.#isInDoubt || this.#stages.some((stage) => "single" in stage);
  }

  /** Sends the messages of the scripts before a position in the transaction. */
  publishBefore(end: number): void {
    if (this.#messages.length === 0) return;
    const due = this.#messages.filter(({ position }) => position < end);
    this.#messages = this.#messages.filter(({ position }) => position >= end);
    for (const { publish } of due.sort((one, other) => one.position - other.position)) publish();
  }

  /** Checks the watched keys separately. Returns the reply of EXEC unless all are unchanged. */
  async #checkWatched(): Promise<Reply | undefined> {
    const { kind, version, tracker, services } = this.#client;
    const slicer = new TimeSlicer();
    for (const [at, one] of this.#watched.entries()) {
      if (at >= watchedAtOnce && slicer.shouldYield) await slicer.pause();
      const { key, namespace } = one;
      const options = { work: commandsOf([]), isRead: true, watched: [one] };
      const response = await services.dispatcher.step(
        { kind, version, tracker, namespace },
        key,
        options,
      );
      if ("kind" in response) return response;
      if (response.isAborted) return watchFailed;
    }
    return undefined;
  }

  /** Runs the step that checks the watched keys, and then the scripts that have left it. */
  #runGuarded(step: SlotStep): MaybeAsync<Reply | undefined> {
    const displaced = this.#displaced;
    const runDisplaced = (at: number): MaybeAsync<undefined> =>
      andThen(this.#runStep(displaced[at] as SlotStep, []), () => undefined);
    return andThen(this.#runStep(step, this.#watched), (abortReply) => {
      if (abortReply === undefined) return inSequence(displaced.length, runDisplaced);
      for (const { pieces } of displaced)
        for (const { replies } of pieces) replies.push(abortReply);
      return abortReply;
    });
  }

  /**
   * Checks that a script can run in the slot of a key, before anything commits. The trial has no
   * effect, because it ends with a second script that belongs to the watched slot.
   */
  #dryRun(step: SlotStep, piece: Piece, key: Uint8Array): MaybeAsync<StepResponse> {
    const { dispatcher } = this.#client.services;
    if (dispatcher.checkRedirect(this.#client, key) !== undefined) return errorReply(crossSlot);
    const source = bytesOf("redis.call('EXISTS', ARGV[1])");
    const sha = createHash("sha1").update(source).digest("hex");
    const script = { source, sha, keys: [], args: [step.key], isRead: false };
    const undo = { ...piece, script, args: [bytesOf("EVAL"), source, bytesOf("0"), step.key] };
    return this.#send({ ...step, key }, [piece, undo], [], true);
  }

  /** Moves a script to the slot of a key, where it cannot write a watched key. */
  #displace(step: SlotStep, at: number, key: Uint8Array): void {
    const { namespace } = step;
    const slot = this.#client.services.dispatcher.options.slots.slotsOf(namespace)(key);
    const own = this.#stages.findIndex((stage) => "steps" in stage && stage.steps.includes(step));
    const pending = this.#stages.slice(this.#guard.isFirst ? 0 : own + 1);
    const barrier = pending.findIndex(isBarrier);
    // Joining the slot's other commands preserves their order.
    const target = [
      ...stepsOf(barrier < 0 ? pending : pending.slice(0, barrier)),
      ...this.#displaced,
    ].find((one) => one.namespace === namespace && one.slot === slot);
    const pieces = step.pieces.splice(at, 1);
    if (target === undefined) this.#displaced.push({ ...step, slot, key, pieces });
    else {
      target.pieces.push(...pieces);
      target.pieces.sort((one, other) => one.position - other.position);
    }
  }

  /** Runs a step and stores its replies. If nothing ran, returns the reason. */
  #runStep(step: SlotStep, watched: readonly WatchedKey[]): MaybeAsync<Reply | undefined> {
    const { namespace, pieces } = step;
    const isOneUnit = pieces[0]?.unit === pieces[pieces.length - 1]?.unit;
    const isDivisible = watched.length === 0 || this.#guard.mayDivide(namespace, unitsOf(pieces));
    if (!this.#mayJoin(namespace, pieces)) {
      return isDivisible
        ? this.#runUnits(step, watched)
        : this.#storeReplies(step, pieces, notAtomicError);
    }
    return andThen(this.#send(step, pieces, watched, watched.length > 0), (response) => {
      if (!("kind" in response) && response.misplaced !== undefined) {
        const { at, key } = response.misplaced;
        return andThen(this.#dryRun(step, pieces[at] as Piece, key), (trial) => {
          if ("kind" in trial) return this.#storeReplies(step, pieces, trial);
          this.#displace(step, at, key);
          return this.#runStep(step, watched);
        });
      }
      const isDivided =
        !isOneUnit && isDivisible && "kind" in response && this.#mayDivide(step, response);
      return isDivided ? this.#runUnits(step, watched) : this.#storeReplies(step, pieces, response);
    });
  }

  /** Runs the units of a step one by one. If the first did not run, returns the reason. */
  async #runUnits(step: SlotStep, watched: readonly WatchedKey[]): Promise<Reply | undefined> {
    let firstFailure: Reply | undefined;
    for (const [at, part] of unitsOf(step.pieces).entries()) {
      const checksWatches = at === 0 || this.#guard.mayWrite(step.namespace, part);
      const response = await this.#send(step, part, checksWatches ? watched : []);
      const abortReply = this.#storeReplies(step, part, response);
      if (at === 0) firstFailure = abortReply;
      if (abortReply === watchFailed) break;
    }
    return firstFailure;
  }

  #mayJoin(namespace: string, pieces: readonly Piece[]): boolean {
    const { imports } = this.#client.services.dispatcher.options;
    const scripts = pieces.filter(({ script }) => script !== undefined).length;
    if (scripts === 0) return true;
    return scripts <= scriptsPerStepMax && !imports.relays(namespace);
  }

  /** Whether the units of a rejected step may succeed one by one. */
  #mayDivide({ namespace, pieces }: SlotStep, { code, text }: Failure): boolean {
    const { imports } = this.#client.services.dispatcher.options;
    if (imports.relays(namespace)) {
      return code === "ITEM_TOO_LARGE" || code === "INVALID_ARGUMENT";
    }
    if (code !== "ITEM_TOO_LARGE" || singleItemError.test(text)) return false;
    return pieces.every(({ args }) => checkChangedKeys([args]) === undefined);
  }

  #send(
    step: SlotStep,
    pieces: readonly Piece[],
    watched: readonly WatchedKey[],
    mayDisplace = false,
  ): MaybeAsync<StepResponse> {
    const earlier = this.#rejectionOf(step.namespace, [step.slot]);
    if (earlier !== undefined) return earlier;
    const isRead = pieces.every(({ command }) => command.writes !== true);
    const defer: StepOptions["defer"] = (at, publish) => {
      this.#messages.push({ position: pieces[at]?.position ?? 0, publish });
    };
    const { dispatcher } = this.#client.services;
    const options = {
      queue: this.#queue,
      hold: isRead ? (this.#client.hold ?? dispatcher.options.holds.awaitsOthers) : undefined,
      work: workOf(pieces, step.key, mayDisplace),
      isRead,
      isCached: this.#isCached,
      watched,
      defer,
    };
    select(this.#client, step);
    return dispatcher.step(this.#client, step.key, options);
  }

  #storeReplies(
    step: SlotStep,
    pieces: readonly Piece[],
    response: StepResponse,
  ): Reply | undefined {
    if ("kind" in response) {
      this.#reject(step.namespace, [step.slot], response);
      for (const { replies } of pieces) replies.push(response);
      return response;
    }
    // A null reply would make the client repeat what has already taken effect.
    if (response.isAborted && this.#hasWritten)
      return this.#storeReplies(step, pieces, watchFailedLate);
    if (response.isAborted) return watchFailed;
    this.#hasWritten ||= pieces.some(({ command }) => command.writes === true);
    for (const [at, { replies }] of pieces.entries()) replies.push(response.replies[at] ?? null);
    return undefined;
  }

  async #runSingle(single: QueuedCommand): Promise<Reply> {
    const { command, args, namespace } = single;
    select(this.#client, single);
    if (isIndependent(command)) return serve(this.#client, single);
    const slotOf = this.#client.services.dispatcher.options.slots.slotsOf(namespace);
    const slots = keysOf(command, args).map(slotOf);
    const earlier = command.writes === true ? this.#rejectionOf(namespace, slots) : undefined;
    this.#hasWritten ||= command.writes === true;
    const reply = earlier ?? (await serve(this.#client, single));
    const isRejection = isError(reply) && "code" in reply;
    if (isRejection && earlier === undefined) this.#reject(namespace, slots, reply as Rejection);
    return reply;
  }

  /** @param slots empty means unknown */
  #reject(namespace: string, slots: readonly Slot[], error: Failure): void {
    const row = error.code && errorTable[error.code];
    if (row?.retryable) this.failure ??= error;
    this.#isInDoubt ||= row?.outcome === "indeterminate";
    this.#rejected ??= new Map();
    const rejected = this.#rejected.get(namespace) ?? new Map();
    this.#rejected.set(namespace, rejected);
    for (const slot of slots.length === 0 ? [undefined] : slots) rejected.set(slot, error);
  }

  /** The rejection that blocks commands on these slots. @param slots empty means any */
  #rejectionOf(namespace: string, slots: readonly Slot[]): ErrorReply | undefined {
    const rejected = this.#rejected?.get(namespace);
    if (rejected === undefined) return undefined;
    const candidates = slots.length === 0 ? [...rejected.keys()] : [undefined, ...slots];
    return rejected.get(candidates.find((slot) => rejected.has(slot)));
  }
}

function unitsOf(pieces: readonly Piece[]): Piece[][] {
  const units: Piece[][] = [];
  for (const piece of pieces) {
    const last = units.at(-1);
    if (last?.[0]?.unit === piece.unit) last.push(piece);
    else units.push([piece]);
  }
  return units;
}

function workOf(
  pieces: readonly Piece[],
  home: Uint8Array,
  mayDisplace: boolean,
): StepCall["work"] {
  const isTentative = ({ keys }: ScriptCall): boolean => mayDisplace && keys.length === 0;
  const only = pieces.length === 1 ? pieces[0]?.script : undefined;
  if (only !== undefined && !isTentative(only)) return { kind: "script", ...only, home };
  if (pieces.every(({ script }) => script === undefined))
    return commandsOf(pieces.map(({ args }) => args));
  const sources = new Map<string, Uint8Array>();
  const commands = pieces.map(({ args, script }) => {
    if (script === undefined) return args;
    sources.set(script.sha, script.source);
    const name = script.isRead ? "evalsha_ro" : isTentative(script) ? tentativeScript : "evalsha";
    return [bytesOf(name), bytesOf(script.sha), ...args.slice(2)];
  });
  return {
    kind: "mixed",
    commands,
    scripts: [...sources].map(([sha, source]) => ({ sha, source })),
  };
}

async function serve(client: Client, { command, args }: QueuedCommand): Promise<Reply> {
  try {
    if (!isClientCommand(command))
      return await client.services.dispatcher.run(client, command, args);
    if (command.pushes === undefined) return (await command.serve(client, args)) ?? null;
    const parts: Confirmations[] = [];
    await runPushes(command.pushes(client, args), (part) => parts.push(part));
    await Promise.all(parts.map(({ ready }) => ready));
    const replies = parts.flatMap((part) => part.replies);
    return replies.length === 1 ? (replies[0] ?? null) : replies;
  } catch (error) {
    if (error instanceof CommandError) return errorReply(error.message);
    if (error instanceof CacheError) return errorOf(error);
    throw error;
  }
}
