// Encodes positions as sorted set scores, as Redis does: 26 bits each of longitude and latitude,
// interleaved. Nearby points usually share their leading bits, so an area maps to a few score
// ranges.

/** In degrees. */
export type Point = { readonly longitude: number; readonly latitude: number };

/** A search area around a point, in meters. */
export type Shape =
  | { readonly radius: number }
  | { readonly width: number; readonly height: number };

/** A half-open score range, [min, max). */
export type ScoreRange = { readonly min: number; readonly max: number };

/** The latitude limit of the Web Mercator projection. */
export const latitudeMax = 85.05112878;
export const longitudeMax = 180;

const bitsPerAxis = 26;
const cellsPerAxis = 2 ** bitsPerAxis;
/** In meters. This must match Redis's constant for distances to agree. */
const earthRadius = 6_372_797.560856;
const radiansPerDegree = Math.PI / 180;
/** The maximum cells that cover an area. More give a tighter fit, but each costs two searches. */
const coverMax = 16;
const alphabet = "0123456789bcdefghjkmnpqrstuvwxyz";

/** The full-precision cell index on an axis from −max to max. */
function cellOf(degrees: number, max: number): number {
  const cell = Math.floor(((degrees + max) / (2 * max)) * cellsPerAxis);
  return Math.min(Math.max(cell, 0), cellsPerAxis - 1);
}

function middleOf(cell: number, max: number): number {
  const edge = (at: number): number => -max + (at / cellsPerAxis) * (2 * max);
  return (edge(cell) + edge(cell + 1)) / 2;
}

function interleaved(column: number, row: number): number {
  let bits = 0;
  for (let bit = bitsPerAxis - 1; bit >= 0; bit--) {
    bits = bits * 4 + ((column >> bit) & 1) * 2 + ((row >> bit) & 1);
  }
  return bits;
}

/** Packs the even bits of a 32-bit number together. */
function evenBits(word: number): number {
  let bits = word & 0x5555_5555;
  bits = (bits | (bits >>> 1)) & 0x3333_3333;
  bits = (bits | (bits >>> 2)) & 0x0f0f_0f0f;
  bits = (bits | (bits >>> 4)) & 0x00ff_00ff;
  return (bits | (bits >>> 8)) & 0xffff;
}

export function scoreOfPoint({ longitude, latitude }: Point): number {
  return interleaved(cellOf(longitude, longitudeMax), cellOf(latitude, latitudeMax));
}

/** The centre of the cell that a score encodes. */
export function pointOf(score: number): Point {
  const [high, low] = [(score / 2 ** 32) >>> 0, score >>> 0];
  const axis = (shift: number, max: number): number => {
    const cell = evenBits(high >>> shift) * 0x1_0000 + evenBits(low >>> shift);
    return Math.min(middleOf(cell, max), max);
  };
  return { longitude: axis(1, longitudeMax), latitude: axis(0, latitudeMax) };
}

/**
 * The standard geohash, whose latitudes reach the poles. The last of its 11 letters is always 0.
 */
export function geohashOf({ longitude, latitude }: Point): string {
  const bits = interleaved(cellOf(longitude, longitudeMax), cellOf(latitude, 90));
  const letter = (_: unknown, at: number) => alphabet[Math.floor(bits / 2 ** (47 - 5 * at)) % 32];
  return `${Array.from({ length: 10 }, letter).join("")}0`;
}

/** Meters on a great circle, by the haversine formula. */
export function distanceOf(from: Point, to: Point): number {
  const [a, b] = [from.latitude * radiansPerDegree, to.latitude * radiansPerDegree];
  const east = Math.sin((to.longitude * radiansPerDegree - from.longitude * radiansPerDegree) / 2);
  if (east === 0) return earthRadius * Math.abs(b - a);
  const north = Math.sin((b - a) / 2);
  const haversine = north * north + Math.cos(a) * Math.cos(b) * east * east;
  return 2 * earthRadius * Math.asin(Math.min(1, Math.sqrt(haversine)));
}

/** The distance of a point from the centre; undefined if it is outside of the shape. */
export function distanceWithin(centre: Point, shape: Shape, point: Point): number | undefined {
  if ("radius" in shape) {
    const distance = distanceOf(centre, point);
    return distance <= shape.radius ? distance : undefined;
  }
  const corner = { longitude: centre.longitude, latitude: point.latitude };
  if (distanceOf(centre, corner) > shape.height / 2) return undefined;
  return distanceOf(point, corner) > shape.width / 2 ? undefined : distanceOf(centre, point);
}

/** A shape's extent from its center, in degrees. */
function extentOf({ latitude }: Point, shape: Shape): Point {
  const north = ("radius" in shape ? shape.radius : shape.height / 2) / earthRadius;
  // Widens an angle by scaling its sine for the latitude; a half circle if out of range.
  const widened = (angle: number, at: number): number => {
    const sine = Math.sin(angle) / Math.cos(at);
    return angle < Math.PI / 2 && sine < 1 ? Math.asin(sine) : Math.PI;
  };
  const middle = Math.abs(latitude) * radiansPerDegree;
  const farthest = Math.min(middle + north, latitudeMax * radiansPerDegree);
  const east =
    "radius" in shape
      ? widened(north, middle)
      : 2 * widened(shape.width / 4 / earthRadius, farthest);
  return { longitude: east / radiansPerDegree, latitude: north / radiansPerDegree };
}

/** Ascending, disjoint score ranges that cover all points of a shape. */
export function rangesAround(centre: Point, shape: Shape): ScoreRange[] {
  const extent = extentOf(centre, shape);
  // Columns may lie beyond the date line. One more on each side makes up for rounding.
  const column = (sign: number): number => {
    const degrees = centre.longitude + sign * Math.min(extent.longitude, longitudeMax);
    return Math.floor(((degrees + longitudeMax) / (2 * longitudeMax)) * cellsPerAxis) + sign;
  };
  const row = (sign: number) =>
    cellOf(centre.latitude + sign * (extent.latitude + 1e-6), latitudeMax);
  const [west, east, south, north] = [column(-1), column(1), row(-1), row(1)];
  const span = (from: number, to: number, shift: number) => (to >> shift) - (from >> shift) + 1;
  let shift = 0;
  while (span(west, east, shift) * span(south, north, shift) > coverMax) shift++;
  const starts = new Set<number>();
  for (let x = west >> shift; x <= east >> shift; x++) {
    for (let y = south >> shift; y <= north >> shift; y++) {
      starts.add(interleaved(x << shift, y << shift));
    }
  }
  const cellScores = 4 ** shift;
  const ranges: { min: number; max: number }[] = [];
  for (const min of [...starts].sort((a, b) => a - b)) {
    const last = ranges.at(-1);
    if (last?.max === min) last.max += cellScores;
    else ranges.push({ min, max: min + cellScores });
  }
  // Redis gives points on the eastern and northern edge of the map one more bit.
  return [...ranges, { min: cellsPerAxis ** 2, max: 4 * cellsPerAxis ** 2 }];
}
