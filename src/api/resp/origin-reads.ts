// Makes the Redis commands that read strings load missing keys from the backing database (origin),
// as GET does. An atomic operation cannot wait for an origin, so a command that misses is answered
// from the loaded values instead.

import { emptyBytes, utf8 } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataReply } from "../../model/data-request.js";
import { encodedBytes, errorReply, type Reply } from "../../protocol/resp/reply.js";
import { encodeReplies, type RespVersion } from "../../protocol/resp/reply-writer.js";
import { rangeOf } from "../../redis/commands/strings.js";
import { type Args, integerOf, textOf, wrongType } from "../../redis/types/args.js";
import { kindOf } from "../../redis/types/collections.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";

type Values = readonly (Uint8Array | undefined)[];
type ReplyOf = (values: Values, args: Args) => Reply;

const count = (values: Values): number => values.filter((value) => value !== undefined).length;

function ofString(reply: (value: Uint8Array | undefined, args: Args) => Reply): ReplyOf {
  return ([value], args) =>
    value === undefined || kindOf(value) === "string" ? reply(value, args) : errorReply(wrongType);
}

const range = ofString((value = emptyBytes, [, , from, to]) =>
  rangeOf(value, integerOf(from), integerOf(to)),
);

const replies: Readonly<Record<string, ReplyOf>> = {
  get: ofString((value) => value ?? null),
  mget: (values) => values.map((value) => (value && kindOf(value) === "string" ? value : null)),
  exists: count,
  strlen: ofString((value = emptyBytes) => value.length),
  getrange: range,
  substr: range,
  type: ([value]) => ({ kind: "status", text: value === undefined ? "none" : kindOf(value) }),
};

const exists = utf8("EXISTS");

/** Whether a linearizable read with this command loads missing keys from the origin. */
export function readsThrough(command: string): boolean {
  return Object.hasOwn(replies, command);
}

/** Whether a partial row would give a wrong reply to one of those commands. */
export function needsWholeRow(command: string): boolean {
  return command !== "exists" && command !== "type";
}

export type OriginRead = {
  readonly command: string;
  readonly args: Args;
  readonly version: RespVersion;
  readonly keys: readonly Uint8Array[];
  /** If not, cached keys are read by `step`, since a load always counts as a use. */
  readonly isUse: boolean;
  /** Whether a cached row may lack columns that only a load adds. */
  readonly hasPartialRows: boolean;
  /** Runs commands atomically on the cached items. A failure is a single error reply. */
  readonly step: (commands: readonly Args[]) => MaybeAsync<readonly Reply[]>;
  readonly load: (key: Uint8Array) => MaybeAsync<DataReply | CacheError>;
  /** For a client that caches the reply: called if it has values that `step` did not see. */
  readonly onUntracked: (() => void) | undefined;
};

/** The number of one command's loads that run at a time, since an origin's queue is bounded. */
const loadsMax = 128;

/** @throws {CacheError} when a load fails */
export function readThrough(read: OriginRead): MaybeAsync<Reply> {
  const { command, args, keys, onUntracked } = read;
  const fromLoads = async (cached: number): Promise<Reply> => {
    const values = await loadAll(read);
    if (count(values) !== cached) onUntracked?.();
    // The replies of several slots are merged in their encoded form.
    const [bytes = emptyBytes] = encodeReplies(
      [replies[command]?.(values, args) ?? null],
      read.version,
    );
    return { kind: "encoded", bytes };
  };
  const acceptsPartial = read.hasPartialRows && !needsWholeRow(command);
  const needsStep = keys.length !== 1 || onUntracked !== undefined || !read.isUse;
  if (!needsStep && !acceptsPartial) return fromLoads(0);
  const mayBePartial = read.hasPartialRows && !acceptsPartial;
  const counting = [exists, ...keys];
  // The command would fail on a partial row. A second reply is still needed to show success.
  const commands = [counting, mayBePartial ? counting : args];
  // Cached keys of one slot are still read atomically, and tracked.
  return andThen(read.step(commands), ([found = null, reply]) => {
    if (reply === undefined) return found;
    const cached = Number(textOf(encodedBytes(found)).slice(1));
    return cached === keys.length && !mayBePartial ? reply : fromLoads(cached);
  });
}

async function loadAll({ keys, load }: OriginRead): Promise<Values> {
  const values: (Uint8Array | undefined)[] = [];
  for (let from = 0; from < keys.length; from += loadsMax) {
    // The native API has no empty key, so an origin has none either.
    const batch = keys.slice(from, from + loadsMax).map((key) => key.length > 0 && load(key));
    for (const reply of await Promise.all(batch)) {
      if (reply instanceof CacheError) throw reply;
      values.push(
        reply && reply.kind === "get" && reply.status !== "MISS" ? reply.value : undefined,
      );
    }
  }
  return values;
}
