// The `fetch` clients, bundled and run in an edge runtime without Node.js or sockets, against a
// real node.
import { EdgeRuntime } from "edge-runtime";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
beforeAll(async () => {
  node = await startRedisNode();
});
afterAll(async () => node[Symbol.asyncDispose]());

/** Runs a program as an edge function, and returns what it exports as `result`. */
async function runInEdgeRuntime(program: string): Promise<unknown> {
  const url = JSON.stringify(node.url);
  const { outputFiles } = await build({
    stdin: {
      contents: `const url = ${url};\n${program}\nglobalThis.result = main().then(JSON.stringify);`,
      resolveDir: process.cwd(),
      loader: "ts",
    },
    bundle: true,
    write: false,
    platform: "browser",
    format: "iife",
  });
  const runtime = new EdgeRuntime();
  runtime.evaluate(outputFiles[0]?.text ?? "");
  return JSON.parse(await runtime.evaluate<Promise<string>>("globalThis.result"));
}

it("@upstash/redis works", async () => {
  const result = await runInEdgeRuntime(`
    import { Redis } from "@upstash/redis/cloudflare";
    async function main() {
      const redis = new Redis({ url, token: "any", enableTelemetry: false });
      await redis.set("edge", { from: "here" });
      const done = await redis.pipeline().incr("visits").get("edge").get("absent").exec();
      const script = "return redis.call('INCRBY', KEYS[1], ARGV[1])";
      const sum = await redis.eval(script, ["visits"], [2]);
      return [...done, sum];
    }`);
  expect(result).toEqual([1, { from: "here" }, null, 3]);
});

it("@upstash/ratelimit works", async () => {
  const result = await runInEdgeRuntime(`
    import { Ratelimit } from "@upstash/ratelimit";
    import { Redis } from "@upstash/redis/cloudflare";
    async function main() {
      const redis = new Redis({ url, token: "any", enableTelemetry: false });
      const ratelimit = new Ratelimit({ redis, limiter: Ratelimit.slidingWindow(2, "10000 d") });
      const passed = [];
      for (let at = 0; at < 3; at++) passed.push((await ratelimit.limit("10.0.0.1")).success);
      return passed;
    }`);
  expect(result).toEqual([true, true, false]);
});

it("holdfast-client/fetch works", async () => {
  const result = await runInEdgeRuntime(`
    import { connect, json, CacheError } from "./src/sdk/fetch.ts";
    async function main() {
      const cache = connect({ endpoints: [url] });
      const pages = cache.namespace("default", { codec: json<{ at: number }>() });
      let loads = 0;
      const tags = ["product:7"];
      const load = () => pages.getOrLoad("page", async () => ({ at: ++loads }), { tags });
      const together = await Promise.all([load(), load(), load()]);
      const again = await load();
      await cache.invalidateTags(["product:7"]);
      const later = await load();
      const unknown = await cache.namespace("nowhere").get("a").catch((error) => {
        return [error instanceof CacheError, error.code];
      });
      return { together, again, later, unknown };
    }`);
  expect(result).toEqual({
    together: [{ at: 1 }, { at: 1 }, { at: 1 }],
    again: { at: 1 },
    later: { at: 2 },
    unknown: [true, "UNKNOWN_NAMESPACE"],
  });
});
