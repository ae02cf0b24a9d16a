// Hash field TTL commands, such as HEXPIRE, HTTL, HGETEX and HSETEX (see
// ../types/paged/expiring-hash.ts).

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, textOf } from "../types/args.js";
import type { Hash } from "../types/collection-access.js";
import type { Items } from "../types/items.js";
import { type Deadline, ExpiringHash } from "../types/paged/expiring-hash.js";
import { type ItemCommand, itemCommands, removalCommand } from "./command.js";
import { accessOptions, expireOptions, fieldsOf, parseExpiry } from "./field-options.js";

const none = emptyBytes;

/** The per-field reply codes. */
const outcomes = { absent: -2, noExpiry: -1, unchanged: 0, changed: 1, deleted: 2 } as const;

/** Whether a new deadline may replace the current one, which is infinite if unset. */
const conditions = new Map<string, (given: number, current: number) => boolean>([
  ["NX", (_given, current) => !Number.isFinite(current)],
  ["XX", (_given, current) => Number.isFinite(current)],
  ["GT", (given, current) => given > current],
  ["LT", (given, current) => given < current],
]);

function deadlineIn(hash: Hash, field: string): Deadline | undefined {
  return hash instanceof ExpiringHash ? hash.deadlineOf(field) : undefined;
}

/** Gives an existing field a deadline, or deletes it if that has passed. */
function expireField(items: Items, hash: ExpiringHash, field: string, wall: number): number {
  if (wall <= items.wall) return hash.delete(field) ? outcomes.deleted : outcomes.absent;
  hash.setDeadline(field, { at: Math.floor(items.now) + wall - items.wall, wall });
  return outcomes.changed;
}

function expire(unitMs: 1 | 1000, isAbsolute: boolean): ItemCommand["run"] {
  return (items, args) => {
    const [, key = none] = args;
    const exists = items.hash(key).size > 0;
    const wall = parseExpiry(args, 2, { unitMs, isAbsolute }, items.wall);
    const { fields, condition } = expireOptions(args);
    if (!exists) return fields.map(() => outcomes.absent);
    const hash = items.expiringHash(key);
    const replies = fields.map((field) => {
      if (!hash.has(field)) return outcomes.absent;
      const current = hash.deadlineOf(field)?.wall ?? Number.POSITIVE_INFINITY;
      if (conditions.get(condition)?.(wall, current) === false) return outcomes.unchanged;
      if (wall < current) items.awaitReplicas();
      return expireField(items, hash, field, wall);
    });
    if (replies.some((outcome) => outcome > 0)) items.putHash(key, hash);
    return replies;
  };
}

function getAndDelete(items: Items, args: Args): Reply {
  const [, key = none] = args;
  const hash = items.hash(key);
  const values = fieldsOf(args).map((field) => {
    const value = hash.get(field)?.slice() ?? null;
    if (value !== null) hash.delete(field);
    return value;
  });
  if (values.some((value) => value !== null)) items.putHash(key, hash);
  return values;
}

function getAndExpire(items: Items, args: Args): Reply {
  const [, key = none] = args;
  const current = items.hash(key);
  const { fields, expiry } = accessOptions(args, "HGETEX", items.wall);
  const hash = typeof expiry === "number" && current.size > 0 ? items.expiringHash(key) : current;
  let event: string | undefined;
  const values = fields.map(textOf).map((field) => {
    const value = hash.get(field) ?? null;
    if (value === null || !(hash instanceof ExpiringHash)) return value;
    if (typeof expiry === "number") {
      if (expiry < (hash.deadlineOf(field)?.wall ?? Number.POSITIVE_INFINITY))
        items.awaitReplicas();
      event = expireField(items, hash, field, expiry) === outcomes.deleted ? "hdel" : "hexpire";
    } else if (expiry === "PERSIST" && hash.deadlineOf(field) !== undefined) {
      hash.setDeadline(field, undefined);
      event = "hpersist";
    }
    return value;
  });
  if (event === undefined) return values;
  items.putHash(key, hash);
  items.notify(key, event);
  return values;
}

function setAndExpire(items: Items, args: Args): Reply {
  const [, key = none] = args;
  const { fields: pairs, expiry, condition } = accessOptions(args, "HSETEX", items.wall);
  const hash = typeof expiry === "number" ? items.expiringHash(key) : items.hash(key);
  const fields = pairs.filter((_, at) => at % 2 === 0).map(textOf);
  const fails = (field: string): boolean => hash.has(field) === (condition === "FNX");
  if (condition !== undefined && fields.some(fails)) return 0;
  for (const [at, field] of fields.entries()) {
    const value = pairs[2 * at + 1] ?? none;
    if (expiry === "KEEPTTL") hash.update(field, value);
    else hash.set(field, value);
    if (typeof expiry === "number") expireField(items, hash as ExpiringHash, field, expiry);
  }
  items.putHash(key, hash);
  items.notify(key, "hset");
  if (typeof expiry === "number") items.notify(key, expiry > items.wall ? "hexpire" : "hdel");
  return 1;
}

/** @param format converts a deadline to the reply value */
function ttlHandler(format: (deadline: Deadline, now: number) => number): ItemCommand["run"] {
  return (items, args) => {
    const hash = items.hash(args[1] ?? none);
    return fieldsOf(args).map((field) => {
      if (!hash.has(field)) return outcomes.absent;
      const deadline = deadlineIn(hash, field);
      return deadline === undefined ? outcomes.noExpiry : Math.ceil(format(deadline, items.now));
    });
  };
}

function persist(items: Items, args: Args): Reply {
  const [, key = none] = args;
  const hash = items.hash(key);
  const replies = fieldsOf(args).map((field) => {
    if (!hash.has(field)) return outcomes.absent;
    if (!(hash instanceof ExpiringHash) || !hash.deadlineOf(field)) return outcomes.noExpiry;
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
  hgetdel: [
    -5,
    "Returns fields and deletes them.",
    { reads: true, ...removalCommand(getAndDelete) },
  ],
  hgetex: [
    -5,
    "Returns fields and changes their TTL.",
    { ...writes, reads: true, run: getAndExpire },
  ],
  hsetex: [
    -6,
    "Sets fields, with an optional condition and TTL.",
    { ...writes, run: setAndExpire },
  ],
  httl: [
    -5,
    "Returns the TTL of fields in seconds.",
    { run: ttlHandler(({ at }, now) => (at - now) / 1000) },
  ],
  hpttl: [
    -5,
    "Returns the TTL of fields in milliseconds.",
    { run: ttlHandler(({ at }, now) => at - now) },
  ],
  hexpiretime: [
    -5,
    "Returns the expiry of fields as Unix time in seconds.",
    { run: ttlHandler(({ wall }) => wall / 1000) },
  ],
  hpexpiretime: [
    -5,
    "Returns the expiry of fields as Unix time in milliseconds.",
    { run: ttlHandler(({ wall }) => wall) },
  ],
});
