// GEOSEARCH and the older GEORADIUS: find the members of a sorted set within a circle or a box.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bytesOf,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
} from "../types/args.js";
import type { Scores } from "../types/collection-access.js";
import { distanceWithin, type Point, pointOf, rangesAround, type Shape } from "../types/geohash.js";
import type { Items } from "../types/items.js";
import { scoreOf } from "../types/score-range.js";
import { SmallScores } from "../types/small-collections.js";
import { type ItemCommand, itemCommands, requireOneSlot } from "./command.js";
import { distanceReply, parsePoint, pointOfMember, pointReply, unitOf } from "./geo.js";

const none = emptyBytes;

/** A shape, and the length of the client's distance unit in meters. */
type Area = { readonly shape: Shape; readonly unit: number };

type Search = {
  /** The options that specified the center and the area, once parsed. */
  from?: "FROMMEMBER" | "FROMLONLAT";
  by?: "BYRADIUS" | "BYBOX";
  centre?: Point;
  area?: Area;
  order?: "ASC" | "DESC";
  count?: number;
  /** Options without a value. */
  readonly flags: Set<string>;
  target?: Uint8Array;
};

type Hit = { readonly member: string; readonly score: number; readonly distance: number };

const details = ["WITHDIST", "WITHHASH", "WITHCOORD"];

function parseCircle(args: Args, at: number): Area {
  const radius = scoreOf(args[at], "ERR need numeric radius");
  if (radius < 0) throw new CommandError("ERR radius cannot be negative");
  const unit = unitOf(args[at + 1]);
  return { shape: { radius: radius * unit }, unit };
}

function parseBox(args: Args, at: number): Area {
  const width = scoreOf(args[at], "ERR need numeric width");
  const height = scoreOf(args[at + 1], "ERR need numeric height");
  if (width < 0 || height < 0) throw new CommandError("ERR height or width cannot be negative");
  const unit = unitOf(args[at + 2]);
  return { shape: { width: width * unit, height: height * unit }, unit };
}

/** The centre is irrelevant if the set is empty. */
function memberCentre(scores: Scores, member: Uint8Array | undefined): Point {
  const centre = scores.size === 0 ? pointOf(0) : pointOfMember(scores, member);
  if (centre === undefined) throw new CommandError("ERR could not decode requested zset member");
  return centre;
}

/** Parses the option at an index into `search`. Returns its argument count, or 0 if unknown. */
type OptionReader = (search: Search, args: Args, at: number, scores: Scores) => number;

const commonOption: OptionReader = (search, args, at) => {
  const option = upper(args[at]);
  if (option === "COUNT" && at + 1 < args.length) {
    search.count = integerOf(args[at + 1]);
    if (search.count <= 0) throw new CommandError("ERR COUNT must be > 0");
    return 2;
  }
  if (option === "ASC" || option === "DESC") search.order = option;
  else if (option === "ANY" || details.includes(option)) search.flags.add(option);
  else return 0;
  return 1;
};

const storeOption: OptionReader = (search, args, at) => {
  const [option, target] = [upper(args[at]), args[at + 1]];
  if (target === undefined || (option !== "STORE" && option !== "STOREDIST")) return 0;
  search.target = target;
  search.flags.delete("STOREDIST");
  search.flags.add(option);
  return 2;
};

const areaOption: OptionReader = (search, args, at, scores) => {
  const option = upper(args[at]);
  if (option === "STOREDIST" && search.target !== undefined) {
    search.flags.add(option);
    return 1;
  }
  if (option === "FROMMEMBER" || option === "FROMLONLAT") {
    const length = option === "FROMMEMBER" ? 2 : 3;
    if (at + length > args.length || (search.from ?? option) !== option) return 0;
    search.from = option;
    search.centre = length === 2 ? memberCentre(scores, args[at + 1]) : parsePoint(args, at + 1);
    return length;
  }
  if (option !== "BYRADIUS" && option !== "BYBOX") return 0;
  const length = option === "BYRADIUS" ? 3 : 4;
  if (at + length > args.length || (search.by ?? option) !== option) return 0;
  search.by = option;
  search.area = length === 3 ? parseCircle(args, at + 1) : parseBox(args, at + 1);
  return length;
};

/** The argument syntax of one search command. */
type Syntax = {
  readonly keyIndex: number;
  readonly optionsIndex: number;
  /** Parses the arguments that precede the options. */
  readonly head: (args: Args, scores: Scores) => Omit<Search, "flags">;
  readonly ownOption?: OptionReader;
};

/** @throws {CommandError} when the arguments are malformed */
function parseSearch(
  args: Args,
  scores: Scores,
  syntax: Syntax,
): Search & Area & { centre: Point } {
  const search: Search = { flags: new Set(), ...syntax.head(args, scores) };
  for (let at = syntax.optionsIndex; at < args.length; ) {
    const length =
      commonOption(search, args, at, scores) || syntax.ownOption?.(search, args, at, scores);
    if (!length) throw new CommandError(syntaxError);
    at += length;
  }
  const { centre, area, flags, target, count } = search;
  const name = textOf(args[0] ?? none);
  if (target !== undefined && details.some((detail) => flags.has(detail))) {
    const what = syntax.keyIndex === 2 ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS";
    const others = "WITHDIST, WITHHASH and WITHCOORD options";
    throw new CommandError(`ERR ${what} is not compatible with ${others}`);
  }
  if (centre === undefined || area === undefined) {
    const choice = centre === undefined ? "FROMMEMBER or FROMLONLAT" : "BYRADIUS and BYBOX";
    throw new CommandError(`ERR exactly one of ${choice} can be specified for ${name}`);
  }
  if (flags.has("ANY") && count === undefined) {
    throw new CommandError("ERR the ANY argument requires COUNT argument");
  }
  return { ...search, ...area, centre };
}

function findHits(items: Items, scores: Scores, search: ReturnType<typeof parseSearch>): Hit[] {
  const { centre, shape, unit, count, flags } = search;
  const limit = flags.has("ANY") ? count : undefined;
  const hits: Hit[] = [];
  const ranges = rangesAround(centre, shape).map(({ min, max }) => {
    const index = scores.countBelow(min, false);
    return { index, length: scores.countBelow(max, false) - index };
  });
  const hint = "search a smaller area, or use COUNT … ANY";
  const candidates = ranges.reduce((sum, { length }) => sum + length, 0);
  if (limit === undefined) items.work.spend(candidates, hint);
  for (const { index, length } of ranges) {
    if (length === 0) continue;
    for (const [member, score] of scores.from(index, length)) {
      if (limit !== undefined) items.work.spend(1, hint);
      const meters = distanceWithin(centre, shape, pointOf(score));
      if (meters === undefined) continue;
      if (hits.push({ member, score, distance: meters / unit }) === limit) return hits;
    }
  }
  return hits;
}

function hitReply({ member, score, distance }: Hit, flags: ReadonlySet<string>): Reply {
  const reply: Reply[] = [bytesOf(member)];
  if (flags.has("WITHDIST")) reply.push(distanceReply(distance));
  if (flags.has("WITHHASH")) reply.push(Math.trunc(score));
  if (flags.has("WITHCOORD")) reply.push(pointReply(pointOf(score)));
  return reply.length === 1 ? bytesOf(member) : reply;
}

function searchHandler(syntax: Syntax): ItemCommand["run"] {
  return (items, args) => {
    const key = args[syntax.keyIndex] ?? none;
    const scores = items.scores(key);
    const search = parseSearch(args, scores, syntax);
    const { count, flags, target } = search;
    if (target !== undefined) items.requireSameSlot(key, target);
    const all = findHits(items, scores, search);
    // COUNT implies nearest first, unless ANY is given.
    const order = search.order ?? (count === undefined || flags.has("ANY") ? undefined : "ASC");
    if (order !== undefined)
      all.sort((a, b) => (a.distance - b.distance) * (order === "ASC" ? 1 : -1));
    const hits = all.slice(0, count);
    if (target === undefined) return hits.map((hit) => hitReply(hit, flags));
    const value = flags.has("STOREDIST") ? "distance" : "score";
    items.remove(target);
    items.putScores(target, new SmallScores(hits.map((hit) => [hit.member, hit[value]])));
    return hits.length;
  };
}

const aroundPoint: Syntax = {
  keyIndex: 1,
  optionsIndex: 6,
  head: (args) => ({ centre: parsePoint(args, 2), area: parseCircle(args, 4) }),
};
const aroundMember: Syntax = {
  keyIndex: 1,
  optionsIndex: 5,
  head: (args, scores) => ({
    centre: memberCentre(scores, args[2]),
    // Redis does not read the radius if the key is missing.
    area: scores.size === 0 ? { shape: { radius: 0 }, unit: 1 } : parseCircle(args, 3),
  }),
};

/** A search whose options may name a key for its result. */
function storeHandler(syntax: Syntax): Pick<ItemCommand, "writes" | "run" | "precheck"> {
  return {
    writes: true,
    run: searchHandler({ ...syntax, ownOption: storeOption }),
    precheck: (args, slotOf) => {
      const options = args.slice(syntax.optionsIndex);
      const target = options.findLast((_, at) => /^STORE(?:DIST)?$/.test(upper(options[at - 1])));
      if (target !== undefined) requireOneSlot([args[syntax.keyIndex] ?? none, target], slotOf);
    },
  };
}

export const geoSearchCommands = itemCommands("geo", {
  geosearch: [
    -7,
    "Returns the members in a circle or a box.",
    {
      run: searchHandler({ keyIndex: 1, optionsIndex: 2, head: () => ({}), ownOption: areaOption }),
    },
  ],
  geosearchstore: [
    -8,
    "Stores the members in a circle or a box in another key.",
    {
      writes: true,
      keys: { first: 1, last: 2, step: 1 },
      run: searchHandler({
        keyIndex: 2,
        optionsIndex: 3,
        head: ([, target = none]) => ({ target }),
        ownOption: areaOption,
      }),
    },
  ],
  georadius: [-6, "Returns or stores the members around a point.", storeHandler(aroundPoint)],
  georadius_ro: [-6, "Returns the members around a point.", { run: searchHandler(aroundPoint) }],
  georadiusbymember: [
    -5,
    "Returns or stores the members around a member.",
    storeHandler(aroundMember),
  ],
  georadiusbymember_ro: [
    -5,
    "Returns the members around a member.",
    { run: searchHandler(aroundMember) },
  ],
});
