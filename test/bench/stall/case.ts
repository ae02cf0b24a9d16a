// What the cases of the stall benchmark share.

import type { CacheClient } from "../../../src/sdk/index.js";
import { batchOf, type Command, type RespClient } from "../mix/resp-client.js";

export const proxyOffset = 50;
export const httpOffset = 100;

export type Setup = {
  readonly client: RespClient;
  readonly cache: CacheClient;
  readonly basePort: number;
  /** Disposes of it after the case. */
  readonly use: <T extends Disposable>(resource: T) => T;
};

/** Prepares the data, and returns the request to measure. */
export type Case = (setup: Setup) => Promise<(round: number) => Promise<unknown>>;

export function many<T>(length: number, make: (at: number) => T): T[] {
  return Array.from({ length }, (_, at) => make(at));
}

/** @param before commands that prepare the data once */
export function repeated(commands: (round: number) => Command[], before?: () => Command[]): Case {
  return async ({ client }) => {
    await client.load(before?.() ?? []);
    return (round) => client.send(batchOf(commands(round)));
  };
}

/** Commands that add elements, a thousand at a time. */
export function filled(head: Command, count: number, make: (at: number) => Command): Command[] {
  return many(Math.ceil(count / 1000), (part) => {
    const elements = many(Math.min(1000, count - 1000 * part), (at) => make(1000 * part + at));
    return [...head, ...elements.flat()];
  });
}
