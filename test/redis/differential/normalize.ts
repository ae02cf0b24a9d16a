// Removes from a reply what Redis leaves unspecified: order, random choices, times and internals.

import { fullScan } from "./generators.js";
import {
  type Command,
  has,
  isError,
  itemsOf,
  mapScalars,
  nameOf,
  type Reply,
  withItems,
} from "./messages.js";
import { hourMs } from "./values.js";

type Rule = (reply: Reply, command: Command, epoch: number) => Reply;

/** @param width the number of scalars in each sorted tuple */
function sorted(reply: Reply, width = 1): Reply {
  return withItems(reply, (items) => {
    const rows = items.flatMap((_, at) => (at % width === 0 ? [items.slice(at, at + width)] : []));
    return rows.sort(([a = ""], [b = ""]) => Number(a > b) - Number(a < b)).flat();
  });
}

const typeOnly = (reply: Reply): Reply =>
  mapScalars(reply, (scalar) => (/^[$:,]/.test(scalar) ? scalar.charAt(0) : scalar));

/** A positive count guarantees distinct elements, so their number is compared too. */
const sample: Rule = (reply, [, , count = "", withValues]) => {
  if (!(Number(count) > 0)) return typeOnly(reply);
  const scalars = itemsOf(reply).flatMap((item) => (typeof item === "string" ? item : item.items));
  const names = scalars.filter((_, at) => withValues === undefined || at % 2 === 0);
  return withItems(typeOnly(reply), (items) => [...items, `${new Set(names).size} distinct`]);
};

const scan =
  (width: number): Rule =>
  (reply, command) => {
    if (!command.includes(fullScan)) return "any page";
    const size = has(command, "NOVALUES") ? 1 : width;
    return withItems(reply, (items) => items.map((item) => sorted(item, size)));
  };

const time =
  (unitMs: number, isDate: boolean): Rule =>
  (reply, _command, epoch) =>
    mapScalars(reply, (scalar) => {
      if (!/^:\d/.test(scalar)) return scalar;
      const ms = Number(scalar.slice(1)) * unitMs - (isDate ? epoch : 0);
      return `${Math.round(ms / hourMs)} hours`;
    });

/** Masks the idle or delivery time, which is the second-to-last field of a pending entry. */
const pendingEntries = (reply: Reply): Reply =>
  withItems(reply, (entries) =>
    entries.map((entry) =>
      withItems(entry, (all) =>
        all.map((one, at) => (at === all.length - 2 ? typeOnly(one) : one)),
      ),
    ),
  );

const unspecifiedFields = /^\$(?:radix-tree-\w+|idle|inactive|seen-time|active-time)$/;

/** A Lua table does not preserve the order of a map. */
const sortedMaps = (reply: Reply): Reply =>
  typeof reply === "object" && reply.type === "%" ? sorted(reply, 2) : reply;

function streamInfo(reply: Reply): Reply {
  return withItems(sortedMaps(reply), (items) =>
    items.map((item, at) => {
      const name = at % 2 === 1 ? String(items[at - 1]) : "";
      if (name === "$pending") return pendingEntries(item);
      return unspecifiedFields.test(name) ? typeOnly(item) : streamInfo(item);
    }),
  );
}

/** Redis sometimes prints a double with one more digit than it needs. */
const shortestDoubles = (reply: Reply): Reply =>
  mapScalars(reply, (scalar) =>
    /^[$,]-?\d+\.\d{13,}$/.test(scalar) ? scalar.charAt(0) + Number(scalar.slice(1)) : scalar,
  );

const each = (names: string, rule: Rule) => names.split(" ").map((name) => [name, rule] as const);

const rules = new Map<string, Rule>([
  ...each("SMEMBERS SINTER SUNION SDIFF HKEYS HVALS KEYS", (reply) => sorted(reply)),
  ...each("HGETALL", (reply) => sorted(reply, 2)),
  ...each("SPOP SRANDMEMBER HRANDFIELD ZRANDMEMBER", sample),
  ...each("SSCAN", scan(1)),
  ...each("HSCAN ZSCAN", scan(2)),
  ...each("TTL HTTL", time(1000, false)),
  ...each("PTTL HPTTL", time(1, false)),
  ...each("EXPIRETIME HEXPIRETIME", time(1000, true)),
  ...each("PEXPIRETIME HPEXPIRETIME", time(1, true)),
  ...each("DUMP MEMORY OBJECT", typeOnly),
  ...each("XPENDING", (reply, command) => (command.length > 3 ? pendingEntries(reply) : reply)),
  ...each("XINFO", streamInfo),
  ...each("XREAD XREADGROUP LCS", sortedMaps),
]);

export function normalize(reply: Reply, command: Command, epoch: number): Reply {
  if (isError(reply)) return reply.replace("'holdfast.set'", "'set'");
  const name = nameOf(command);
  const exact = /^(?:GEO|B?Z)/.test(name) ? shortestDoubles(reply) : reply;
  return rules.get(name)?.(exact, command, epoch) ?? exact;
}
