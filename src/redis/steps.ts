// The wire format of the atomic operations (steps) that Redis listeners send to a shard's primary,
// and of their results. executor.ts runs them.

import { emptyBytes } from "../base/bytes.js";
import {
  bytes,
  counter,
  flag,
  intRange,
  list,
  message,
  omittable,
  optional,
  type Shape,
  signed,
  since,
  struct,
  text,
  union,
  type ValueOf,
} from "../base/schema.js";
import { codedResult, codedResultFormat } from "../model/atomic-operation.js";
import { replyOfCode } from "../protocol/resp/reply-code.js";
import { encodeReplies, type RespVersion } from "../protocol/resp/reply-writer.js";
import type { Args } from "./types/args.js";
import type { TrackedKey } from "./types/items.js";

const args = list(bytes);
/** A key, and its state when the client began to watch it. */
const watched = struct({ key: bytes, mark: text() });
export type Watched = ValueOf<typeof watched>;

/** Replaces EVALSHA in `mixed` work for a script that may belong to another slot. */
export const tentativeScript = "evalsha_try";

const callFields = {
  /** The version of the protocol in which the replies are written. */
  version: intRange<RespVersion>(2, 3),
  /** If any of these keys has changed, the step does nothing. */
  watched: list(watched),
  /** Whether the client caches the keys that it reads or writes, so that they must be reported. */
  isKept: flag,
  work: union({
    commands: struct({ commands: list(args) }),
    script: struct({
      source: bytes,
      sha: text(),
      keys: args,
      args,
      isRead: flag,
      /** The key used to choose the step's slot; empty if the script declares no keys. */
      home: bytes,
      /** A recent snapshot of strings in other slots, which the script may GET. */
      borrowed: omittable(list(struct({ key: bytes, value: optional(bytes) })), []),
    }),
    /** Returns the current state of keys, for clients that watch them. */
    marks: struct({ keys: args }),
    /** Reads a range of elements starting at `from`, or all if it is −1. */
    part: struct({ from: signed, most: counter(), command: args }),
    /**
     * Commands that include EVALSHA or EVALSHA_RO, with the scripts that they reference. A failed
     * script has no effect, and its error is its reply.
     */
    mixed: struct({ commands: list(args), scripts: list(struct({ source: bytes, sha: text() })) }),
    /** A no-op that completes once the replicas have all earlier writes. */
    copies: struct({}),
    /** Commands of which only a prefix may run and get replies. */
    pipeline: struct({ commands: list(args) }),
    /** Reads a key's change marker, number of tags, PTTL and DUMP. */
    "move-source": struct({ keys: args }),
    /** Writes one side of a cross-slot move to all in-sync replicas, and emits a single event. */
    "move-end": struct({ commands: list(args), event: text() }),
  }),
  /** The prefix of stored keys in a single-slot namespace; otherwise empty. */
  tag: omittable(bytes, emptyBytes),
  /** The namespace's `max_step_elements`. */
  elementsMax: omittable(counter(), 100_000),
  /** Whether the result includes keyspace notification events. */
  isAnnounced: omittable(flag, false),
  /** The time limit for long-running scripts, in milliseconds; see lua/budget.ts. */
  longMs: omittable(counter(), 0),
};
const noTouchFields = struct({
  ...callFields,
  /** Whether its reads do not count as uses for eviction. */
  isNoTouch: omittable(flag, false),
});
export type StepCall = ValueOf<typeof noTouchFields>;

const basicFormat = 16;
const basicCall = message<StepCall>(struct(callFields), { what: "a step", format: basicFormat });
/** A call format whose result also identifies the script that published each message. */
const orderedFormat = 17;
const orderedCall = message<StepCall>(struct(callFields), {
  what: "a step",
  format: orderedFormat,
});
const noTouchFormat = 19;
const noTouchCall = message(noTouchFields, { what: "a step", format: noTouchFormat });

/** A call before it is encoded, or after it was decoded. */
export class PreparedCall {
  readonly step: StepCall;

  constructor(step: StepCall) {
    this.step = step;
  }

  /** @throws {DecodeError} when the bytes are malformed */
  static decode(payload: Uint8Array): PreparedCall {
    if (payload[0] === noTouchFormat) return new PreparedCall(noTouchCall.decode(payload));
    if (payload[0] === orderedFormat) return new PreparedCall(orderedCall.decode(payload));
    return new PreparedCall(basicCall.decode(payload));
  }

  /** The approximate encoded size, excluding fixed-size fields. */
  get length(): number {
    let length = workBytes(this.step.work);
    for (const { key, mark } of this.step.watched) length += sizeOf(key) + sizeOf(mark);
    return length;
  }

  encode(): Uint8Array {
    return this.#format().encodePooled(this.step, this.length + fixedBytes);
  }

  #format(): typeof basicCall {
    if (this.step.isNoTouch === true) return noTouchCall;
    return this.#hasScripts() ? orderedCall : basicCall;
  }

  /** Encodes the result in the format that the sender of the call expects. */
  encodeResult(value: StepResult): Uint8Array {
    const normal = this.step.isAnnounced === true ? eventsResult : result;
    const format = this.#hasScripts() ? orderedResult : normal;
    return format.encodePooled(value, argsBytes(value.replies) + fixedBytes);
  }

  #hasScripts(): boolean {
    const { kind } = this.step.work;
    return kind === "mixed" || kind === "script";
  }
}

/** A call whose sender is in this process. A local primary need not encode its result. */
export class LocalCall extends PreparedCall {
  /** False if another call may repeat this one, and so needs the recorded result. */
  keepsResult = true;
  #result: StepResult | undefined = undefined;

  /** Stores the result, and returns a placeholder for the step's reply. */
  storeResult(result: StepResult): Uint8Array {
    this.#result = result;
    return emptyBytes;
  }

  get resultBytes(): number {
    return this.#result?.replies.reduce((sum, { length }) => sum + length, 0) ?? 0;
  }

  resultOf(payload: Uint8Array): StepResult {
    return (payload.length === 0 && this.#result) || decodeResult(payload, this.step.version);
  }
}

/** Room for the fields of fixed size. */
const fixedBytes = 128;

/** The size of a length-prefixed string. */
function sizeOf({ length }: Uint8Array | string): number {
  return length + (length < 2 ** 7 ? 1 : length < 2 ** 14 ? 2 : 4);
}

function argsBytes(all: Args): number {
  let length = 1;
  for (const arg of all) length += sizeOf(arg);
  return length;
}

function workBytes(work: StepCall["work"]): number {
  let length = 0;
  switch (work.kind) {
    case "copies":
      return 0;
    case "marks":
    case "move-source":
      return argsBytes(work.keys);
    case "part":
      return argsBytes(work.command);
    case "script":
      for (const { key, value } of work.borrowed ?? []) length += key.length + (value?.length ?? 0);
      return (
        length + work.source.length + work.home.length + argsBytes(work.keys) + argsBytes(work.args)
      );
    case "mixed":
      for (const { source, sha } of work.scripts) length += sizeOf(source) + sizeOf(sha);
      break;
    default:
  }
  for (const command of work.commands) length += argsBytes(command);
  return length;
}

const trackedKey: Shape<TrackedKey> = struct({
  key: bytes,
  isRead: flag,
  version: counter(),
  isNew: flag,
  ttlMs: signed,
});

/** Records store results. Each of the three formats below has only the fields that it needs. */
const stepResult = struct({
  /** A watched key has changed. */
  isAborted: flag,
  /** One RESP-encoded reply per command. */
  replies: args,
  isChanged: flag,
  /** Present only for tracking clients. */
  seen: list(trackedKey),
  /**
   * A key in the slot where a script must run instead. The step has had no effect, and has a null
   * reply for each command before that script.
   */
  elsewhere: optional(bytes),
  /** The messages that a script has published. */
  messages: list(
    struct({
      channel: bytes,
      message: bytes,
      at: since(4, counter(), 0),
      isSharded: since(4, flag, false),
    }),
  ),
  events: since(3, list(struct({ letter: text(), name: text(), key: bytes })), []),
});
export type StepResult = ValueOf<typeof stepResult>;
const result = message(stepResult);
/**
 * The format for calls that request events. Other results start with a flag, whose value is lower.
 */
const eventsResult = message(stepResult, { what: "a result", format: basicFormat }, 3);
const orderedResult = message(stepResult, { what: "a result", format: orderedFormat }, 4);

export function decodeResult(payload: Uint8Array, version: RespVersion = 2): StepResult {
  if (payload[0] === codedResultFormat) {
    const replies = encodeReplies([replyOfCode(codedResult.decode(payload))], version);
    const emptyResult = { seen: [], elsewhere: undefined, messages: [], events: [] };
    return { isAborted: false, replies, isChanged: true, ...emptyResult };
  }
  if (payload[0] === orderedFormat) return orderedResult.decode(payload);
  return (payload[0] === basicFormat ? eventsResult : result).decode(payload);
}
