// Two in-process nodes with every shard in sync on both, as write-behind requires.
import { expect } from "vitest";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { cachectl, type Run, type TerminalOptions } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

export type TwoNodes = AsyncDisposable & {
  readonly first: RedisNode;
  readonly cache: CacheClient;
  /** Runs `cachectl` with the words of a line. */
  attempt(line: string, options?: TerminalOptions): Promise<Run>;
  /** Also expects success, and returns stdout and stderr. */
  run(line: string, options?: TerminalOptions): Promise<string>;
};

export async function startTwoNodes(): Promise<TwoNodes> {
  const first = await startRedisNode({ memory: "128mb" });
  const second = await startRedisNode({ id: "n2", join: first.endpoint, memory: "128mb" });
  const cache = await connect({ endpoints: [first.endpoint], timeoutMs: 60_000 });
  await eventually(async () => {
    const shards = await cache.admin.shards();
    expect(shards.filter(({ record }) => record.inSync.length < 2)).toEqual([]);
    expect([first, second].map(({ running }) => running.node.servingShards().length)).toEqual([
      4, 4,
    ]);
  });
  const attempt: TwoNodes["attempt"] = (line, options) =>
    cachectl([...line.split(" "), "--endpoints", first.endpoint, "--timeout", "60s"], options);
  return {
    first,
    cache,
    attempt,
    async run(line, options) {
      const { code, out, err } = await attempt(line, options);
      expect(code, err + out).toBe(0);
      return out + err;
    },
    async [Symbol.asyncDispose]() {
      await cache.close();
      await Promise.all([first, second].map((node) => node[Symbol.asyncDispose]()));
    },
  };
}
