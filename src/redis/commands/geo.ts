// GEOADD, GEODIST, GEOHASH and GEOPOS. Positions are stored as sorted set scores (see
// ../types/geohash.ts).

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, bytesOf, CommandError, syntaxError, textOf, upper } from "../types/args.js";
import type { Scores } from "../types/collection-access.js";
import {
  distanceOf,
  geohashOf,
  latitudeMax,
  longitudeMax,
  type Point,
  pointOf,
  scoreOfPoint,
} from "../types/geohash.js";
import type { Items } from "../types/items.js";
import { scoreOf } from "../types/score-range.js";
import { itemCommands } from "./command.js";
import { addScores } from "./sorted-sets.js";

const none = emptyBytes;
const metersByUnit = new Map(Object.entries({ M: 1, KM: 1000, FT: 0.3048, MI: 1609.34 }));

/** Returns a unit's length in meters. @throws {CommandError} when it is unknown */
export function unitOf(arg: Uint8Array | undefined): number {
  const meters = metersByUnit.get(upper(arg));
  if (meters !== undefined) return meters;
  throw new CommandError("ERR unsupported unit provided. please use M, KM, FT, MI");
}

/** Parses a point from two arguments. @throws {CommandError} when it is out of range */
export function parsePoint(args: Args, at: number): Point {
  const [longitude, latitude] = [scoreOf(args[at]), scoreOf(args[at + 1])];
  if (Math.abs(longitude) <= longitudeMax && Math.abs(latitude) <= latitudeMax) {
    return { longitude, latitude };
  }
  const pair = `${longitude.toFixed(6)},${latitude.toFixed(6)}`;
  throw new CommandError(`ERR invalid longitude,latitude pair ${pair}`);
}

export function pointOfMember(scores: Scores, member: Uint8Array = none): Point | undefined {
  const score = scores.get(textOf(member));
  return score === undefined ? undefined : pointOf(score);
}

export function pointReply({ longitude, latitude }: Point): Reply {
  return [longitude, latitude].map((value) => ({ kind: "double", value }));
}

export function distanceReply(distance: number): Reply {
  return distance.toFixed(4);
}

function add(items: Items, args: Args): Reply {
  let first = 2;
  while (["NX", "XX", "CH"].includes(upper(args[first]))) first++;
  const options = args.slice(2, first).map(upper);
  const isConflicting = options.includes("NX") && options.includes("XX");
  if ((args.length - first) % 3 !== 0 || isConflicting) throw new CommandError(syntaxError);
  const scored = args.slice(0, first);
  for (let at = first; at < args.length; at += 3) {
    scored.push(bytesOf(String(scoreOfPoint(parsePoint(args, at)))), args[at + 2] ?? none);
  }
  return addScores(items, scored);
}

function distance(items: Items, args: Args): Reply {
  if (args.length > 5) throw new CommandError(syntaxError);
  const unit = args.length === 5 ? unitOf(args[4]) : 1;
  const scores = items.scores(args[1] ?? none);
  const [from, to] = [pointOfMember(scores, args[2]), pointOfMember(scores, args[3])];
  return from && to ? distanceReply(distanceOf(from, to) / unit) : null;
}

function forMembers(format: (point: Point) => Reply, absent: Reply) {
  return (items: Items, [, key = none, ...members]: Args): Reply => {
    const scores = items.scores(key);
    return members.map((member) => {
      const point = pointOfMember(scores, member);
      return point === undefined ? absent : format(point);
    });
  };
}

export const geoCommands = itemCommands("geo", {
  geoadd: [-5, "Adds members with their positions.", { writes: true, run: add }],
  geodist: [-4, "Returns the distance between two members.", { run: distance }],
  geohash: [
    -2,
    "Returns the positions of members as geohashes.",
    { run: forMembers(geohashOf, null) },
  ],
  geopos: [
    -2,
    "Returns the positions of members.",
    { run: forMembers(pointReply, { kind: "null-array" }) },
  ],
});
