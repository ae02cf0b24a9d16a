// The workload of the memory benchmark: values of 50 B to 1 MB whose typical size shifts twice,
// which fragments an allocator, with one read per four writes.

import { randomBytes } from "node:crypto";
import type { Redis } from "ioredis";
import { Random } from "../../../src/base/random.js";
import type { Protocol } from "./protocols.js";

/** Sizes are log-normal. `share` is the bytes to write, as a multiple of the capacity. */
export type Phase = Readonly<Record<"median" | "sigma" | "share", number>>;

export const largeValues: Phase = { median: 30_000, sigma: 1.3, share: 1 };
export const phases: readonly Phase[] = [
  { median: 600, sigma: 1.8, share: 1 },
  largeValues,
  { median: 1500, sigma: 1.5, share: 0.5 },
];

const valueBytes = { min: 50, max: 1_000_000 };
/** Requests are sent together until one of these is reached. */
const batchMax = { requests: 400, bytes: 2 ** 20 };
const recentKeys = 1000;
const filler = randomBytes(valueBytes.max);

const keyOf = (id: number): string => `app:object:${String(id).padStart(10, "0")}`;

export class Workload {
  /** The number of failed requests, by message. */
  readonly failures = new Map<string, number>();
  readonly #protocolFor: (valueBytes: number) => Protocol;
  readonly #random = new Random(1);
  readonly #sizes: number[] = [];

  constructor(protocolFor: (valueBytes: number) => Protocol) {
    this.#protocolFor = protocolFor;
  }

  async run(phase: Phase, capacityBytes: number): Promise<void> {
    for (let left = phase.share * capacityBytes; left > 0; ) {
      const requests: Promise<unknown>[] = [];
      for (const end = left - batchMax.bytes; requests.length < batchMax.requests && left > end; ) {
        const size = this.#nextSize(phase);
        const id = this.#sizes.push(size) - 1;
        requests.push(this.#protocolFor(size).set(keyOf(id), filler.subarray(0, size)));
        if (id % 4 === 0) requests.push(this.#readRecent(id));
        left -= size;
      }
      for (const result of await Promise.allSettled(requests)) {
        if (result.status === "fulfilled") continue;
        const message = String(result.reason);
        this.failures.set(message, (this.failures.get(message) ?? 0) + 1);
      }
    }
  }

  /** The bytes of the keys and values that the server still has. */
  async storedBytes(client: Redis): Promise<number> {
    let bytes = 0;
    for (let from = 0; from < this.#sizes.length; from += batchMax.requests) {
      const sizes = this.#sizes.slice(from, from + batchMax.requests);
      const found = await Promise.all(sizes.map((_, at) => client.exists(keyOf(from + at))));
      for (const [at, size] of sizes.entries()) {
        if (found[at] === 1) bytes += keyOf(from + at).length + size;
      }
    }
    return bytes;
  }

  #readRecent(newest: number): Promise<unknown> {
    const id = Math.max(0, newest - Math.floor(this.#random.float() * recentKeys));
    return this.#protocolFor(this.#sizes[id] ?? 0).get(keyOf(id));
  }

  #nextSize({ median, sigma }: Phase): number {
    const radius = Math.sqrt(-2 * Math.log(1 - this.#random.float()));
    const normal = radius * Math.cos(2 * Math.PI * this.#random.float());
    const size = Math.round(median * Math.exp(sigma * normal));
    return Math.max(valueBytes.min, Math.min(valueBytes.max, size));
  }
}
