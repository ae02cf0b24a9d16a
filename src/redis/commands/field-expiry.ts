// Hash field TTL commands, such as HEXPIRE, HTTL and HPERSIST (see
// ../types/paged/expiring-hash.ts).

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../resp/reply.js";
import { type Args, bigintOf, CommandError, integerOf, textOf, upper } from "../types/args.js";
import type { Hash } from "../types/collection-access.js";
import type { Items } from "../types/items.js";
import { type Deadline, ExpiringHash } from "../types/paged/expiring-hash.js";
import { type ItemCommand, itemCommands } from "./command.js";

const none = emptyBytes;
/** The latest date that Redis takes, in milliseconds since 1970. */
const wallMax = 2 ** 46 - 1;

/** What a command answers for each field. */
const outcomes = { absent: -2, endless: -1, unchanged: 0, changed: 1, deleted: 2 } as const;

/** Whether a date may replace the present one, which is infinite if there is none. */
const conditions = new Map<string, (given: number, present: number) => boolean>([
  ["NX", (_given, present) => !Number.isFinite(present)],
  ["XX", (_given, present) => Number.isFinite(present)],
  ["GT", (given, present) => given > present],
  ["LT", (given, present) => given < present],
]);

/** The names behind `FIELDS count`. @throws {CommandError} when the words are malformed */
function fieldsAt(words: Args, at: number, noCount: string): string[] {
  if (upper(words[at]) !== "FIELDS") {
    throw new CommandError("ERR Mandatory argument FIELDS is missing or not at the right position");
  }
  const count = Number(bigintOf(words[at + 1], noCount));
  if (count < 1) throw new CommandError(noCount);
  if (count !== words.length - at - 2) {
    throw new CommandError("ERR The `numfields` parameter must match the number of arguments");
  }
  return words.slice(at + 2).map(textOf);
}

const noPositiveCount = "ERR Number of fields must be a positive integer";

function deadlineIn(hash: Hash, field: string): Deadline | undefined {
  return hash instanceof ExpiringHash ? hash.deadlineOf(field) : undefined;
}

function expire(unitMs: 1 | 1000, isDate: boolean): ItemCommand["run"] {
  return (items, words) => {
    const [name = none, key = none, time, option] = words;
    const isThere = items.hash(key).size > 0;
    const given = integerOf(time);
    if (given < 0) throw new CommandError("ERR invalid expire time, must be >= 0");
    const wall = given * unitMs + (isDate ? 0 : items.wall);
    if (wall > wallMax) {
      throw new CommandError(`ERR invalid expire time in '${textOf(name).toLowerCase()}' command`);
    }
    const allows = conditions.get(upper(option));
    const noCount = "ERR Parameter `numFields` should be greater than 0";
    const fields = fieldsAt(words, allows === undefined ? 3 : 4, noCount);
    if (!isThere) return fields.map(() => outcomes.absent);
    const hash = items.expiringHash(key);
    const deadline = { at: Math.floor(items.now) + wall - items.wall, wall };
    const replies = fields.map((field) => {
      if (!hash.has(field)) return outcomes.absent;
      const present = hash.deadlineOf(field)?.wall ?? Number.POSITIVE_INFINITY;
      if (allows?.(wall, present) === false) return outcomes.unchanged;
      if (wall <= items.wall) return hash.delete(field) ? outcomes.deleted : outcomes.absent;
      hash.setDeadline(field, deadline);
      return outcomes.changed;
    });
    if (replies.some((outcome) => outcome > 0)) items.putHash(key, hash);
    return replies;
  };
}

/** @param show what the client gets of a deadline */
function timeLeft(show: (deadline: Deadline, now: number) => number): ItemCommand["run"] {
  return (items, words) => {
    const hash = items.hash(words[1] ?? none);
    return fieldsAt(words, 2, noPositiveCount).map((field) => {
      if (!hash.has(field)) return outcomes.absent;
      const deadline = deadlineIn(hash, field);
      return deadline === undefined ? outcomes.endless : Math.ceil(show(deadline, items.now));
    });
  };
}

function persist(items: Items, words: Args): Reply {
  const [, key = none] = words;
  const hash = items.hash(key);
  const replies = fieldsAt(words, 2, noPositiveCount).map((field) => {
    if (!hash.has(field)) return outcomes.absent;
    if (!(hash instanceof ExpiringHash) || !hash.deadlineOf(field)) return outcomes.endless;
    hash.setDeadline(field, undefined);
    return outcomes.changed;
  });
  if (replies.includes(outcomes.changed)) items.putHash(key, hash);
  return replies;
}

const writes = { writes: true } as const;

export const fieldExpiryCommands = itemCommands("hash", {
  hexpire: [-6, "Sets the TTL of fields in seconds.", { ...writes, run: expire(1000, false) }],
  hpexpire: [-6, "Sets the TTL of fields in milliseconds.", { ...writes, run: expire(1, false) }],
  hexpireat: [
    -6,
    "Sets the expiry of fields as Unix time in seconds.",
    { ...writes, run: expire(1000, true) },
  ],
  hpexpireat: [
    -6,
    "Sets the expiry of fields as Unix time in milliseconds.",
    { ...writes, run: expire(1, true) },
  ],
  hpersist: [-5, "Removes the TTL of fields.", { ...writes, run: persist }],
  httl: [
    -5,
    "Returns the TTL of fields in seconds.",
    { run: timeLeft(({ at }, now) => (at - now) / 1000) },
  ],
  hpttl: [
    -5,
    "Returns the TTL of fields in milliseconds.",
    { run: timeLeft(({ at }, now) => at - now) },
  ],
  hexpiretime: [
    -5,
    "Returns the expiry of fields as Unix time in seconds.",
    { run: timeLeft(({ wall }) => wall / 1000) },
  ],
  hpexpiretime: [
    -5,
    "Returns the expiry of fields as Unix time in milliseconds.",
    { run: timeLeft(({ wall }) => wall) },
  ],
});
