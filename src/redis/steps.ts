// The wire format of the atomic operations (steps) that Redis listeners send to a shard's primary,
// and the program that executes them there.

import { emptyBytes } from "../base/bytes.js";
import type { Random } from "../base/random.js";
import {
  bytes,
  counter,
  flag,
  lackable,
  list,
  message,
  optional,
  type Shape,
  signed,
  since,
  struct,
  text,
  union,
  type ValueOf,
  within,
} from "../base/shape.js";
import type { ClusterVersion } from "../model/cluster-version.js";
import { coordinate, isCoordination } from "../model/coordination/coordinate.js";
import { behind } from "../model/one-slot.js";
import type { StepItem, StepItems, StepProgram } from "../model/step.js";
import { errorReply, type Reply } from "../resp/reply.js";
import { encodeReplies, type RespVersion } from "../resp/reply-writer.js";
import { keysOf, malformed } from "./commands/command.js";
import { itemCommand } from "./commands/item-commands.js";
import { eventsOf, type KeyEvent } from "./key-events.js";
import { ScriptBudget, type ScriptClock } from "./lua/budget.js";
import { runPipeline } from "./pipeline-step.js";
import {
  ElsewhereError,
  type Refusal,
  runScriptAt,
  ScriptFailure,
  type ScriptHost,
  unknownInScript,
} from "./step-scripts.js";
import { type Args, CommandError, integerOf, textOf } from "./types/args.js";
import { Items, type SeenKey } from "./types/items.js";

const words = list(bytes);
/** A key, and how it was when the client began to watch it. */
const watched = struct({ key: bytes, mark: text() });
export type Watched = ValueOf<typeof watched>;

/** Texts that earlier cluster versions do not know are empty there. */
const laterBytes = lackable(since(3, bytes, emptyBytes), emptyBytes);

const stepCall = struct({
  /** The version of the protocol in which the replies are written. */
  version: within<RespVersion>(2, 3),
  /** If one of these has changed, nothing is done. */
  watched: list(watched),
  /** Whether the client keeps what it reads, or what it writes, and so must know the keys. */
  isKept: flag,
  work: union({
    commands: struct({ commands: list(words) }),
    script: struct({
      source: bytes,
      sha: text(),
      keys: words,
      args: words,
      isRead: flag,
      /** The key that was to name the step's slot; empty = the script names none. */
      home: bytes,
      /** Strings of other slots as they were just before, which the script may GET. */
      borrowed: lackable(since(3, list(struct({ key: bytes, value: optional(bytes) })), []), []),
    }),
    /** Tells how keys are now, for clients that watch them. */
    marks: struct({ keys: words }),
    /** A read of many elements, from one of them on; −1 = all at once. Since cluster version 3. */
    part: struct({ from: signed, most: counter(), command: words }),
    /**
     * Commands among which some are EVALSHA or EVALSHA_RO, and the scripts that these name. One
     * that fails has no effect, and its error is its reply. Since cluster version 3.
     */
    mixed: struct({ commands: list(words), scripts: list(struct({ source: bytes, sha: text() })) }),
    /** Does nothing, once the copies have all earlier writes. Since cluster version 3. */
    copies: struct({}),
    /** Commands of which only the first ones may run and get replies. Since cluster version 3. */
    pipeline: struct({ commands: list(words) }),
  }),
  /** What stands before the keys of stored items, where all are in one slot; empty = nothing. */
  tag: laterBytes,
  /** The namespace's `max_step_elements`. Before there is such a setting, nobody could raise it. */
  elementsMax: lackable(since(3, counter(), 100_000), 100_000),
  /** Whether the result names the events of keyspace notifications. */
  isAnnounced: lackable(since(3, flag, false), false),
  /** Milliseconds that its scripts have, if they may run long; see {@link ScriptBudget}. */
  longMs: lackable(since(3, counter(), 0), 0),
});
export type StepCall = ValueOf<typeof stepCall>;
const call = message(stepCall);
/** Earlier ones begin with the version of Redis' protocol, which is lower. */
const newestFormat = 16;
const newestCall = message(stepCall, { what: "a step", format: newestFormat }, 3);
/** The same call, whose result also says which script has published each message. */
const orderedFormat = 17;
const orderedCall = message(stepCall, { what: "a step", format: orderedFormat }, 4);

/** @param clusterVersion says what all nodes can read */
export function encodeCall(step: StepCall, clusterVersion: ClusterVersion): Uint8Array {
  if (step.work.kind === "mixed" && clusterVersion >= 4) return orderedCall.encode(step);
  return (clusterVersion < 3 ? call : newestCall).encode(step);
}

function decodeCall(payload: Uint8Array): StepCall {
  if (payload[0] === orderedFormat) return orderedCall.decode(payload);
  return (payload[0] === newestFormat ? newestCall : call).decode(payload);
}

const seenKey: Shape<SeenKey> = struct({
  key: bytes,
  isRead: flag,
  version: counter(),
  isNew: flag,
  ttlMs: signed,
});

const stepResult = struct({
  /** A watched key has changed. */
  isAborted: flag,
  /** One for each command, as bytes for the client. */
  replies: words,
  isChanged: flag,
  /** Only for clients that keep values. */
  seen: list(seenKey),
  /** A key in the slot where the script belongs; nothing has happened yet. */
  elsewhere: optional(bytes),
  /** The messages that a script has published. */
  messages: list(struct({ channel: bytes, message: bytes, at: since(4, counter(), 0) })),
  events: since(3, list(struct({ letter: text(), name: text(), key: bytes })), []),
});
export type StepResult = ValueOf<typeof stepResult>;
const result = message(stepResult);
/** Only for calls that ask for events. Others begin with a flag, which is lower. */
const announcedResult = message(stepResult, { what: "a result", format: newestFormat }, 3);
const orderedResult = message(stepResult, { what: "a result", format: orderedFormat }, 4);

export function decodeResult(payload: Uint8Array): StepResult {
  if (payload[0] === orderedFormat) return orderedResult.decode(payload);
  return (payload[0] === newestFormat ? announcedResult : result).decode(payload);
}

/** Everything from outside that steps depend on, so that a simulation can repeat them. */
export type StepWorld = {
  /** `wall` is for times that clients give as dates. */
  readonly clock: ScriptClock & { wall(): number };
  readonly random: Random;
  readonly refusal: Refusal;
};

/** The program of all nodes: Redis commands and scripts, locks and rate limits. */
export function createStepProgram({ clock, random, refusal }: StepWorld): StepProgram {
  return (payload, stepItems) => {
    if (isCoordination(payload)) return coordinate(payload, stepItems);
    const { version, watched: marks, work, isKept, ...later } = decodeCall(payload);
    const { tag = emptyBytes, longMs, elementsMax = 0, isAnnounced = false } = later;
    const isTogether = tag.length > 0;
    if (isTogether) stepItems.allowManyKeys();
    const plainResult = isAnnounced ? announcedResult : result;
    const view = isTogether ? behindTag(stepItems, tag) : stepItems;
    const options = { isWatched: isKept, isTogether, isAnnounced, elementsMax, random };
    const now = clock.wall();
    const failures = new Map<number, Reply>();
    let budget: ScriptBudget | undefined;
    const scripts = { failures, budget: () => (budget ??= new ScriptBudget(clock, longMs)) };
    for (;;) {
      const items = new Items(view, now, options);
      const isAborted = marks.some(({ key, mark }) => markOf(items.item(key)) !== mark);
      const parts = { items, refusal, version, scripts };
      const step: Step = { messages: [], events: [], run: (one) => run(step, one), ...parts };
      let replies: Reply[] = [];
      let elsewhere: Uint8Array | undefined;
      try {
        if (!isAborted) replies = repliesOf(step, work);
      } catch (error) {
        if (error instanceof ScriptFailure) {
          // ⚑ failed-script-is-undone
          stepItems.discard();
          continue;
        }
        if (!(error instanceof ElsewhereError)) throw error;
        elsewhere = error.key;
      }
      return (payload[0] === orderedFormat ? orderedResult : plainResult).encode({
        isAborted,
        replies: encodeReplies(replies, version),
        isChanged: items.isChanged,
        seen: isKept ? items.seen() : [],
        elsewhere,
        messages: elsewhere === undefined ? step.messages : [],
        events: step.events,
      });
    }
  };
}

/** A step while it runs, and what it has to tell once it has succeeded. */
type Step = ScriptHost & { readonly events: KeyEvent[]; readonly version: RespVersion };

function repliesOf(step: Step, work: StepCall["work"]): Reply[] {
  const { items } = step;
  switch (work.kind) {
    case "commands":
      return work.commands.map((one) => run(step, one));
    case "marks":
      return work.keys.map((key) => markOf(items.item(key)));
    case "part": {
      const { from, most } = work;
      items.window = from < 0 ? undefined : { from, most, total: 0, count: 0 };
      const reply = run(step, work.command);
      const { total, count } = items.window ?? { total: 0, count: 0 };
      const [, key = new Uint8Array(0)] = work.command;
      return [reply, `${total}`, `${count}`, markOf(items.item(key))];
    }
    case "script":
      return [runScriptAt(step, work, 0)];
    case "mixed":
      return runMixed(step, work);
    case "copies":
      items.awaitCopies();
      return [];
    case "pipeline":
      return runPipeline(step, work.commands, step.run);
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
    if (script === undefined) return run(step, one);
    const keys = rest.splice(0, integerOf(count));
    const isRead = textOf(name).toLowerCase() === "evalsha_ro";
    const home = keys[0] ?? emptyBytes;
    return runScriptAt(step, { ...script, keys, args: rest, isRead, home }, at);
  });
}

/** Runs one command. If it refuses, it has changed nothing. */
function run({ items, events }: Step, [name = new Uint8Array(0), ...rest]: Args): Reply {
  const command = itemCommand(textOf(name).toLowerCase());
  if (command === undefined) return errorReply(unknownInScript);
  const all = [name, ...rest];
  const wrong = malformed(command, all);
  if (wrong !== undefined) return errorReply(wrong);
  try {
    return command.run(items, all);
  } catch (error) {
    if (error instanceof CommandError) return errorReply(error.message);
    throw error;
  } finally {
    const changed = items.ran(command.writes === true ? [] : keysOf(command, all));
    if (changed.length > 0)
      for (const one of eventsOf(items, command, all, changed)) events.push(one);
  }
}

/** The items of a namespace that keeps all of them in one slot, by their names. */
function behindTag(items: StepItems, tag: Uint8Array): StepItems {
  return {
    ...items,
    key: items.key.subarray(tag.length),
    hasPages: items.hasPages,
    get: (key) => items.get(behind(tag, key)),
    set: (key, value, how) => items.set(behind(tag, key), value, how),
    delete: (key) => items.delete(behind(tag, key)),
    expire: (key, ttl) => items.expire(behind(tag, key), ttl),
    pages: (key) => items.pages(behind(tag, key)),
    newPages: () => items.newPages(),
    discard: () => items.discard(),
    allowManyKeys: () => items.allowManyKeys(),
    awaitCopies: () => items.awaitCopies(),
    wait: ({ keys, line }) => items.wait({ keys: keys.map((key) => behind(tag, key)), line }),
  };
}

function markOf(item: StepItem | undefined): string {
  return item === undefined ? "" : `${item.version}.${item.expiresAt}`;
}
