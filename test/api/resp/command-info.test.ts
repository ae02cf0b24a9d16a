// COMMAND INFO against Redis 8, for everything that clients route by.
import { expect, it } from "vitest";
import { allCommands } from "../../../src/api/resp/all-commands.js";
import { redis8 } from "../../redis/differential/servers.js";
import { startRedisNode } from "../../redis/redis-node.js";
import { RedisProcess } from "../../support/redis-server.js";

type Info = [string, number, string[], number, number, number, unknown, string[]] | null;
/**
 * Redis describes these commands' keys per subcommand. Holdfast does so per command, like Redis 6.
 */
const subcommands: Record<string, string> = {
  object: "object|freq",
  memory: "memory|usage",
  xgroup: "xgroup|create",
  xinfo: "xinfo|stream",
};
const routing = ["write", "readonly", "pubsub", "blocking", "movablekeys"];

it.skipIf(redis8 === undefined)("reports the arity, flags, keys and tips of Redis", async () => {
  await using node = await startRedisNode();
  await using redis = await RedisProcess.start({ program: redis8 });
  const names = allCommands
    .map(({ name }) => name)
    .filter((name) => !/^holdfast\.|^delifeq$/.test(name));
  const [ours, theirs] = await Promise.all(
    [node, redis].map(async (server) => {
      const infos = (await server
        .client()
        .call(
          "COMMAND",
          "INFO",
          ...names.map((name) => (server === redis && subcommands[name]) || name),
        )) as Info[];
      return infos.map((info) => {
        const [name, arity, flags, ...keys] = info ?? expect.unreachable();
        const head = name.includes("|") ? `${name.split("|")[0]} -2` : `${name} ${arity}`;
        const tips = name.includes("|") ? [] : keys[4].filter((tip) => tip.startsWith("nondet"));
        const routed = routing.filter((flag) => flags.includes(flag));
        return `${head} ${routed} ${keys.slice(0, 3)} ${tips}`;
      });
    }),
  );
  expect(ours).toEqual(theirs);
});
