// The request sequences of the hits benchmark. All are deterministic.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { mix32 } from "../../../src/base/hash.js";
import { readTrace } from "../../support/traces/trace.js";

export type Request = {
  /** Selects the namespace, if there are several. */
  readonly group: number;
  readonly key: string;
  readonly bytes: number;
  /** A scan is a read whose miss no cache can avoid, so it is not counted. */
  readonly kind: "read" | "write" | "scan";
};

export type Workload = { readonly length: number; readonly next: () => Request };

export const groups = 5;
const usualLength = 70_000;
/** With its key and header, such a value fills a size class in both Holdfast and Redis. */
const valueBytesFor = (sizeClass: number): number => sizeClass - 56;
const usualBytes = valueBytesFor(2560);

function request(group: number, id: number, bytes = usualBytes): Request {
  return { group, key: `${group}:${`${id}`.padStart(7, "0")}`, bytes, kind: "read" };
}

function uniform(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x9e3779b9) | 0;
    return mix32(state) / 2 ** 32;
  };
}

/** Draws ranks from 1 to `keys`, by the continuous approximation of Zipf's law. */
function ranks(keys: number, exponent: number, seed: number): () => number {
  const draw = uniform(seed);
  const power = 1 - exponent;
  return () => Math.floor((1 + draw() * (keys ** power - 1)) ** (1 / power));
}

function zipf(scale: number, bytesOf: (id: number) => number): Workload {
  const draw = ranks(30_000 * scale, 0.9, 1);
  const next = (): Request => {
    const id = draw();
    return request(id % groups, id, bytesOf(id));
  };
  return { length: usualLength * scale, next };
}

/** One large and two small read sets, events that are written but hardly read, and a scan. */
function mixed(): Workload {
  const draw = uniform(2);
  const [products, users, pages] = [ranks(6000, 0.6, 3), ranks(600, 0.9, 4), ranks(1200, 0.9, 5)];
  let events = 0;
  let rows = 0;
  const next = (): Request => {
    const choice = draw();
    if (choice < 0.6) return request(0, products());
    if (choice < 0.7) return request(1, users());
    if (choice < 0.8) return request(2, pages());
    if (choice < 0.9) return { ...request(3, ++events), kind: "write" };
    if (choice < 0.902) return request(3, Math.max(1, events - 150));
    return { ...request(4, ++rows), kind: "scan" };
  };
  return { length: usualLength, next };
}

/** The beginning of a trace in the folder $TRACES; undefined if it is not there. */
async function trace(name: string, bytes: number): Promise<Workload | undefined> {
  const path = join(process.env["TRACES"] ?? "../shared/traces", `${name}.txt.gz`);
  if (!existsSync(path)) return undefined;
  const { requests } = await readTrace(path);
  let at = 0;
  const next = (): Request => {
    const id = 1 + (requests[at++] ?? 0);
    return request(id % groups, id, bytes);
  };
  return { length: Math.min(usualLength, requests.length), next };
}

/** These traces have few keys, so they need larger values to fill the cluster. */
const shortTrace = (name: string) => () => trace(name, valueBytesFor(16_384));

export const workloads = {
  zipf: () => zipf(1, () => usualBytes),
  small: () => zipf(20, () => 100),
  /** Log-uniform sizes from 64 B to 16 KiB. */
  sizes: () => zipf(1, (id) => Math.round(64 * 256 ** (mix32(id) / 2 ** 32))),
  mixed,
  oltp: () => trace("arc-OLTP", usualBytes),
  web12: shortTrace("cache2k-web12"),
  pools: shortTrace("lirs-2_pools"),
  multi3: shortTrace("lirs-multi3"),
  ps: shortTrace("lirs-ps"),
  sprite: shortTrace("lirs-sprite"),
};
