// Executes atomic operations (steps) on a shard's primary: commands, pipelines, transactions and
// scripts. Hot path: `npm run bench -- mix`.

import { emptyBytes } from "../base/bytes.js";
import type { Random } from "../base/random.js";
import {
  payloadBytes,
  type StepItem,
  type StepItems,
  type StepProgram,
} from "../model/atomic-operation.js";
import { CacheError } from "../model/cache-error.js";
import { coordinate, isCoordination } from "../model/coordination/coordinate.js";
import { errorFor } from "../model/error-reason.js";
import { limits } from "../model/limits.js";
import { errorReply, type Reply } from "../protocol/resp/reply.js";
import { encodeReplies, type RespVersion } from "../protocol/resp/reply-writer.js";
import { keysOf, syntaxProblem } from "./commands/command.js";
import { invoke } from "./commands/invoke.js";
import { itemCommand } from "./commands/item-commands.js";
import { allowedWhenFull } from "./commands/when-full.js";
import { eventsOf, type KeyEvent } from "./key-events.js";
import { KeyPredictor } from "./key-predictor.js";
import { backgroundScriptMs, ScriptBudget, type ScriptClock } from "./lua/budget.js";
import { MicrosecondClock } from "./microsecond-clock.js";
import { runPipeline } from "./pipeline-step.js";
import { PrefixedItems } from "./prefixed-items.js";
import {
  type RefusalText,
  runScriptAt,
  ScriptFailure,
  type ScriptHost,
  type ScriptMessage,
  unknownInScript,
  WrongSlotError,
} from "./step-scripts.js";
import {
  LocalCall,
  PreparedCall,
  type StepCall,
  type StepResult,
  tentativeScript,
} from "./steps.js";
import { type Args, bytesOf, integerOf, textOf } from "./types/args.js";
import { Items } from "./types/items.js";

/** The recipients of a message: subscribers of its channel who may read its namespace. */
export type SubscriberQuery = {
  readonly namespace: string;
  readonly channel: Uint8Array;
  readonly isSharded: boolean;
};

/** All external dependencies of steps, so that a simulation can reproduce them. */
export type StepEnvironment = {
  /** `wall` is for absolute times in commands. */
  readonly clock: ScriptClock & { wall(): number };
  readonly random: Random;
  readonly refusal: RefusalText;
  /** How many subscribers in the cluster would receive a message. Absent means none. */
  readonly subscribers?: (query: SubscriberQuery) => number;
  /**
   * Where the program runs: on a main thread, which defers steps of more than `slice` elements, or
   * in the background. Absent means that there is no background thread.
   */
  readonly thread?: { readonly slice: number } | "background";
};

type ExecutorEnvironment = StepEnvironment & { readonly time: MicrosecondClock };

/** The executor that every node runs, for Redis commands and scripts, locks and rate limits. */
export function createStepProgram(given: StepEnvironment): StepProgram {
  const environment = { time: new MicrosecondClock(), ...given };
  const execute = (call: PreparedCall, view: StepItems): Uint8Array =>
    call.encodeResult(new Step(environment, call, view).execute());
  return (payload, view) => {
    if (payload instanceof LocalCall && payload.keepsResult) {
      return payload.storeResult(new Step(environment, payload, view).execute());
    }
    if (payload instanceof PreparedCall) return execute(payload, view);
    const bytes = payloadBytes(payload);
    return isCoordination(bytes)
      ? coordinate(bytes, view)
      : execute(PreparedCall.decode(bytes), view);
  };
}

/** A running step, and what it reports once it has succeeded. */
class Step implements ScriptHost {
  items: Items;
  messages: ScriptMessage[] = [];
  #events: KeyEvent[] = [];
  #budget: ScriptBudget | undefined;
  #failures: Map<number, Reply> | undefined;
  /** Whether the step has run a command that a full namespace rejects. */
  #needsMemory = false;
  /** As in Redis, only a script's first write is checked against the memory limit. */
  #script: "none" | "unwritten" | "written" = "none";
  /** The element limit before the step moves to the background; undefined if it cannot move. */
  readonly slice: number | undefined;
  readonly #environment: ExecutorEnvironment;
  readonly #call: StepCall;
  readonly #view: StepItems;
  readonly #predictor: KeyPredictor | undefined;

  constructor(environment: ExecutorEnvironment, prepared: PreparedCall, view: StepItems) {
    const call = prepared.step;
    const { tag = emptyBytes } = call;
    view.countLookups(false, false);
    this.slice =
      view.mayDefer && environment.thread !== "background" ? environment.thread?.slice : undefined;
    this.#environment = environment;
    this.#call = call;
    this.#view = tag.length > 0 ? new PrefixedItems(view, tag) : view;
    this.items = this.#open(environment.clock.wall());
    const { work } = call;
    const hasScripts = work.kind === "script" || work.kind === "mixed";
    this.#predictor = hasScripts && this.items.canPrefetch ? new KeyPredictor() : undefined;
    if (work.kind === "script") this.#predictor?.observe(work.args);
  }

  get version(): RespVersion {
    return this.#call.version;
  }

  /** A key in the step's slot. */
  get key(): Uint8Array {
    return this.#view.key;
  }

  get refusal(): RefusalText {
    return this.#environment.refusal;
  }

  get budget(): ScriptBudget {
    const { clock, thread } = this.#environment;
    const longMs = thread === "background" ? backgroundScriptMs : this.#call.longMs;
    this.#budget ??= new ScriptBudget(clock, this.slice === undefined ? longMs : "slice");
    return this.#budget;
  }

  get failures(): Map<number, Reply> {
    this.#failures ??= new Map();
    return this.#failures;
  }

  subscribers(channel: Uint8Array, isSharded: boolean): number {
    const namespace = this.#view.namespace.name;
    return this.#environment.subscribers?.({ namespace, channel, isSharded }) ?? 0;
  }

  time(): Reply {
    return this.#environment.time.read(this.items.wall);
  }

  execute(): StepResult {
    const { watched, work, isKept } = this.#call;
    this.#view.expect?.([...watched.map(({ key }) => key), ...declaredKeys(work)]);
    this.items.work.charge(watched.length / 4);
    const isAborted =
      watched.length > 0 &&
      watched.some(({ key, mark }) => versionTagOf(this.items.item(key)) !== mark);
    let replies: Reply[] = [];
    let elsewhere: Uint8Array | undefined;
    try {
      if (!isAborted) replies = runWork(this, work);
    } catch (error) {
      if (!(error instanceof ScriptFailure || error instanceof WrongSlotError)) throw error;
      this.#undo();
      if (!(error instanceof WrongSlotError)) return this.execute();
      elsewhere = error.key;
      replies = new Array<Reply>(error.at).fill(null);
    }
    const { items } = this;
    if (items.isChanged && !this.#needsMemory) this.#view.allowOverLimit();
    return {
      isAborted,
      replies: this.#encode(replies),
      isChanged: items.isChanged,
      seen: isKept ? items.trackedKeys() : [],
      elsewhere,
      messages: this.messages,
      events: this.#events,
    };
  }

  /** Runs one command. If its reply is an error, it has changed nothing. */
  run(args: Args): Reply {
    const command = itemCommand(args[0]);
    if (command === undefined) return errorReply(unknownInScript);
    const problem = syntaxProblem(command, args);
    if (problem !== undefined) return errorReply(problem);
    const { items } = this;
    if (items.canPrefetch) this.#prefetch(keysOf(command, args));
    if (command.writes === true && this.#script !== "written") {
      this.#needsMemory ||= !allowedWhenFull.has(command.name);
      if (this.#script === "unwritten") this.#script = "written";
    }
    const reply = invoke(items, command, args, this.#call.isNoTouch);
    this.#predictor?.observe(reply);
    const isTracked = this.#call.isKept && command.writes !== true;
    const changed = items.endCommand(isTracked ? keysOf(command, args) : undefined);
    if (changed !== undefined) {
      for (const event of eventsOf(items, command, args, changed)) this.#events.push(event);
    }
    return reply;
  }

  /** Replaces the recorded events, which all concern one key, with a single event. */
  replaceEvents(name: string): void {
    const last = this.#events.at(-1);
    this.#events = this.#events.filter(({ letter }) => letter === "n");
    if (last !== undefined) this.#events.push({ letter: "g", name, key: last.key });
  }

  #prefetch(keys: readonly Uint8Array[]): void {
    const [first] = keys;
    const isSingleKey = first !== undefined && keys.length === 1;
    this.items.prefetch(isSingleKey ? (this.#predictor?.predict(first) ?? []) : keys);
  }

  #encode(replies: readonly Reply[]): Uint8Array[] {
    const isBackground = this.#environment.thread === "background";
    try {
      return encodeReplies(
        replies,
        this.version,
        isBackground ? limits.respLongReplyBytesMax : undefined,
      );
    } catch (error) {
      throw error instanceof CacheError && this.slice !== undefined
        ? errorFor("slice-exceeded")
        : error;
    }
  }

  runScript(work: Parameters<typeof runScriptAt>[1], at: number): Reply {
    this.#script = "unwritten";
    try {
      return runScriptAt(this, work, at);
    } finally {
      this.#script = "none";
    }
  }

  #undo(): void {
    // ⚑ failed-script-is-undone
    this.#view.discard();
    this.items = this.#open(this.items.wall);
    this.messages = [];
    this.#events = [];
  }

  #open(wall: number): Items {
    const {
      isKept: isTracking,
      isAnnounced: hasEvents = false,
      elementsMax = 100_000,
    } = this.#call;
    const isOneSlot = this.#view instanceof PrefixedItems;
    const { random } = this.#environment;
    return new Items(this.#view, wall, {
      isTracking,
      isOneSlot,
      hasEvents,
      elementsMax,
      random,
      slice: this.slice,
    });
  }
}

function runWork(step: Step, work: StepCall["work"]): Reply[] {
  const { items } = step;
  switch (work.kind) {
    case "commands":
      return work.commands.map((one) => step.run(one));
    case "marks":
      return work.keys.map((key) => versionTagOf(items.item(key)));
    case "move-source":
      return work.keys.flatMap((key) => [
        versionTagOf(items.item(key)),
        items.item(key)?.tags.length ?? 0,
        ...["PTTL", "DUMP"].map((name) => step.run([bytesOf(name), key])),
      ]);
    case "move-end": {
      // ⚑ moved-value-is-in-sync
      items.awaitReplicas();
      const replies = work.commands.map((one) => step.run(one));
      step.replaceEvents(work.event);
      return replies;
    }
    case "part": {
      const { from, most } = work;
      items.window = from < 0 ? undefined : { from, most, total: 0, count: 0 };
      const reply = step.run(work.command);
      const { total, count } = items.window ?? { total: 0, count: 0 };
      // Only a multi-part read checks whether the key has changed.
      const isComplete = from <= 0 && count === total;
      const mark = isComplete ? "" : versionTagOf(items.item(work.command[1] ?? emptyBytes));
      return [reply, `${total}`, `${count}`, mark];
    }
    case "script":
      items.work.charge((work.keys.length + work.args.length) / 8);
      return [step.runScript(work, 0)];
    case "mixed":
      return runMixed(step, work);
    case "copies":
      items.awaitReplicas();
      return [];
    case "pipeline":
      return runPipeline(step, work.commands, (one) => step.run(one));
  }
}

function runMixed(
  step: Step,
  { commands, scripts }: Extract<StepCall["work"], { kind: "mixed" }>,
): Reply[] {
  return commands.map((one, at) => {
    const [name = emptyBytes, hash = emptyBytes, count, ...rest] = one;
    const script = textOf(name).toLowerCase().startsWith("evalsha")
      ? scripts.find(({ sha }) => sha === textOf(hash))
      : undefined;
    if (script === undefined) return step.run(one);
    const keys = rest.splice(0, integerOf(count));
    const isRead = textOf(name).toLowerCase() === "evalsha_ro";
    const home = keys[0] ?? step.key;
    const mayLeave = textOf(name) === tentativeScript;
    return step.runScript({ ...script, keys, args: rest, isRead, home, mayLeave }, at);
  });
}

/** The operation's declared keys. */
function declaredKeys(work: StepCall["work"]): readonly Uint8Array[] {
  if ("keys" in work) return work.keys;
  if (!("commands" in work)) return [];
  return work.commands.flatMap((args) => {
    const command = itemCommand(args[0]);
    return command === undefined ? [] : keysOf(command, args);
  });
}

function versionTagOf(item: StepItem | undefined): string {
  return item === undefined ? "" : `${item.version}.${item.expiresAt}`;
}
