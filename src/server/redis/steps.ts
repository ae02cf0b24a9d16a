// The steps that the Redis door asks of a shard's primary, and the program that runs them there.

import { emptyBytes } from "../../base/bytes.js";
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
} from "../../base/shape.js";
import { CacheError } from "../../model/cache-error.js";
import type { ClusterVersion } from "../../model/cluster-version.js";
import { behind } from "../../model/one-slot.js";
import { slotOf } from "../../model/slot.js";
import type { StepItem, StepItems, StepProgram } from "../../model/step.js";
import { errorReply, type Reply } from "../../resp/reply.js";
import { encodeReplies, type RespVersion } from "../../resp/reply-writer.js";
import { keysOf, malformed } from "./command.js";
import { itemCommand } from "./item-commands.js";
import { Items, type SeenKey } from "./items.js";
import { eventsOf, type KeyEvent } from "./key-events.js";
import { runPipeline } from "./pipeline-step.js";
import { ScriptBudget } from "./scripts/budget.js";
import { runScript } from "./scripts/run-script.js";
import { headOf } from "./scripts/shebang.js";
import { CommandError, crossSlot, integerOf, textOf, type Words, wrongArity } from "./words.js";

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
     * Commands among which some are EVALSHA or EVALSHA_RO, and the scripts that these name. If one
     * of those fails, nothing has an effect. Since cluster version 3.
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

/** @param clusterVersion says what all nodes can read */
export function encodeCall(step: StepCall, clusterVersion: ClusterVersion): Uint8Array {
  return (clusterVersion < 3 ? call : newestCall).encode(step);
}

function decodeCall(payload: Uint8Array): StepCall {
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
  messages: list(struct({ channel: bytes, message: bytes })),
  events: since(3, list(struct({ letter: text(), name: text(), key: bytes })), []),
});
export type StepResult = ValueOf<typeof stepResult>;
type Message = StepResult["messages"][number];
const result = message(stepResult);
/** Only for calls that ask for events. Others begin with a flag, which is lower. */
const announcedResult = message(stepResult, { what: "a result", format: newestFormat }, 3);

export function decodeResult(payload: Uint8Array): StepResult {
  return (payload[0] === newestFormat ? announcedResult : result).decode(payload);
}

/** A script without keys begins with one of another slot. */
class ElsewhereError extends Error {
  readonly key: Uint8Array;

  constructor(key: Uint8Array) {
    super("the script belongs to another slot");
    this.key = key;
  }
}

/** The error for a script that calls what is no command on items. */
type Refusal = (name: string) => string;

/**
 * The program of all nodes.
 * @param wall milliseconds since 1970, for times that clients give as dates
 */
export function redisSteps(wall: () => number, refusal: Refusal): StepProgram {
  return (payload, stepItems) => {
    const { version, watched: marks, work, isKept, ...later } = decodeCall(payload);
    const { tag = emptyBytes, longMs, elementsMax = 0, isAnnounced = false } = later;
    const isTogether = tag.length > 0;
    if (isTogether) stepItems.allowManyKeys();
    const view = isTogether ? behindTag(stepItems, tag) : stepItems;
    const items = new Items(view, wall(), {
      isWatched: isKept,
      isTogether,
      isAnnounced,
      elementsMax,
    });
    const isAborted = marks.some(({ key, mark }) => markOf(items.item(key)) !== mark);
    const messages: Message[] = [];
    const events: KeyEvent[] = [];
    let replies: Reply[] = [];
    let elsewhere: Uint8Array | undefined;
    try {
      const budget = () => new ScriptBudget(longMs);
      const step = { items, messages, events, refusal, version };
      if (!isAborted) replies = repliesOf(step, work, budget);
    } catch (error) {
      if (!(error instanceof ElsewhereError)) throw error;
      elsewhere = error.key;
    }
    return (isAnnounced ? announcedResult : result).encode({
      isAborted,
      replies: encodeReplies(replies, version),
      isChanged: items.isChanged,
      seen: isKept ? items.seen() : [],
      elsewhere,
      messages: elsewhere === undefined ? messages : [],
      events,
    });
  };
}

/** A step while it runs, and what it has to tell once it has succeeded. */
type Step = {
  readonly items: Items;
  readonly messages: Message[];
  readonly events: KeyEvent[];
  readonly refusal: Refusal;
  readonly version: RespVersion;
};

function repliesOf(step: Step, work: StepCall["work"], budget: () => ScriptBudget): Reply[] {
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
      return [runWhole(step, work, budget())];
    case "mixed":
      return runMixed(step, work, budget());
    case "copies":
      items.awaitCopies();
      return [];
    case "pipeline":
      return runPipeline(step, work.commands, (one) => run(step, one));
  }
}

function runMixed(
  step: Step,
  { commands, scripts }: Extract<StepCall["work"], { kind: "mixed" }>,
  budget: ScriptBudget,
): Reply[] {
  return commands.map((one) => {
    const [name = emptyBytes, hash = emptyBytes, count, ...rest] = one;
    const script = textOf(name).toLowerCase().startsWith("evalsha")
      ? scripts.find(({ sha }) => sha === textOf(hash))
      : undefined;
    if (script === undefined) return run(step, one);
    const keys = rest.splice(0, integerOf(count));
    const isRead = textOf(name).toLowerCase() === "evalsha_ro";
    const home = keys[0] ?? emptyBytes;
    return runWhole(step, { kind: "script", ...script, keys, args: rest, isRead, home }, budget);
  });
}

/** Runs one command. If it refuses, it has changed nothing. */
function run({ items, events }: Step, [name = new Uint8Array(0), ...rest]: Words): Reply {
  const command = itemCommand(textOf(name).toLowerCase());
  if (command === undefined) {
    return errorReply("ERR Unknown Redis command called from script");
  }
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

/** A script's reply to a command that concerns no items; undefined = it is another command. */
function ownReply(name: string, words: Words, { items, messages }: Step): Reply | undefined {
  const [, first, second] = words;
  if (name === "time" && words.length === 1) {
    const { wall } = items;
    return [String(Math.floor(wall / 1000)), String((wall % 1000) * 1000)];
  }
  if (name === "ping" && words.length < 3) return first ?? { kind: "status", text: "PONG" };
  if (name === "echo" && words.length === 2) return first ?? null;
  if (name !== "publish" || first === undefined || second === undefined) return undefined;
  messages.push({ channel: first, message: second });
  // It is sent once the script has succeeded, so nobody knows yet who hears it.
  return 0;
}

/** Runs a script. If it fails, the whole step is undone. */
function runWhole(
  step: Step,
  work: Extract<StepCall["work"], { kind: "script" }>,
  budget: ScriptBudget,
): Reply {
  const { items, refusal } = step;
  const home = slotOf(work.home);
  const isElsewhere = (key: Uint8Array) => !items.isTogether && slotOf(key) !== home;
  // Otherwise the first command with keys tells where the script belongs.
  let isPlaced = work.home.length > 0;
  try {
    const isRead = work.isRead || headOf(work.source).isRead;
    return runScript(work, {
      budget,
      call: (one) => {
        const name = textOf(one[0] ?? new Uint8Array(0)).toLowerCase();
        const own = ownReply(name, one, step);
        if (own !== undefined) return own;
        const command = itemCommand(name);
        if (command === undefined) {
          return errorReply(refusal(name));
        }
        if (isRead && command.writes === true) {
          return errorReply("ERR Write commands are not allowed from read-only scripts.");
        }
        if (malformed(command, one) === wrongArity(name)) {
          return errorReply("ERR Wrong number of args calling Redis command from script");
        }
        const keys = keysOf(command, one);
        const other = keys.find(isElsewhere);
        if (other !== undefined) {
          const copy = work.borrowed?.find(({ key }) => Buffer.compare(key, other) === 0);
          if (copy !== undefined && name === "get" && one.length === 2) return copy.value ?? null;
          if (isPlaced) return errorReply(crossSlot);
          throw new ElsewhereError(other);
        }
        isPlaced ||= keys.length > 0;
        return run(step, one);
      },
    });
  } catch (error) {
    if (error instanceof CommandError) throw new CacheError("INVALID_ARGUMENT", error.message);
    throw error;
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
    allowManyKeys: () => items.allowManyKeys(),
    awaitCopies: () => items.awaitCopies(),
    wait: ({ keys, line }) => items.wait({ keys: keys.map((key) => behind(tag, key)), line }),
  };
}

function markOf(item: StepItem | undefined): string {
  return item === undefined ? "" : `${item.version}.${item.expiresAt}`;
}
