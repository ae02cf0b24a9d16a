// A migration under seeded random writes and restarts, compared with a Redis that runs the same
// commands. The importer has exactly the ACL of the guide. MIGRATION_SEEDS=2,3 runs other seeds.
import type { Redis } from "ioredis";
import { expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { connect } from "../../../src/sdk/index.js";
import { clusterOf, Importer } from "../../../src/workers/importer/index.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { startRedisNode } from "../../redis/redis-node.js";
import { documentedAcl } from "../../support/documented-users.js";
import { hasRedis7, RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { RandomWrites, type Write } from "./random-writes.js";
import { contentsOf } from "./sample-keys.js";

const seeds = (process.env["MIGRATION_SEEDS"] ?? "1").split(",").map(Number);
const acl = documentedAcl("mover");

type Server = Pick<RedisProcess, "client">;

/** Runs work with a client for each of two databases. An open client would block the cutover. */
async function withClients<T>(
  server: Server,
  work: (clients: readonly Redis[]) => Promise<T>,
): Promise<T> {
  const clients = [0, 1].map((db) => server.client({ db, protocol: 2 }));
  try {
    return await work(clients);
  } finally {
    for (const client of clients) client.disconnect();
  }
}

const contents = (server: Server) => withClients(server, (all) => Promise.all(all.map(contentsOf)));

/** Errors are reduced to their prefix. A request that no importer received is repeated. */
async function replyOf(client: Redis | undefined, [name, ...args]: Write): Promise<unknown> {
  return eventually(() =>
    client?.call(name, ...args).catch((error: Error) => {
      if (error.message.includes("see cachectl import status")) throw error;
      return error.message.split(" ")[0];
    }),
  );
}

it.skipIf(!hasRedis7()).each(seeds)(
  "migrates and rolls back without a difference (seed %i, needs redis-server 7 or newer)",
  async (seed) => {
    const random = new Random(seed);
    const writes = new RandomWrites(random.fork());
    const programs = redisPrograms();
    const program = programs[seed % programs.length]?.program;
    await using source = await RedisProcess.start({ program, flags: ["--user", ...acl] });
    await using reference = await RedisProcess.start({ program });
    await using node = await startRedisNode();
    await using cache = await connect({ endpoints: [node.endpoint] });
    const expected = [0, 1].map((db) => reference.client({ db, protocol: 2 }));
    const url = source.url.replace("//", "//mover:PASSWORD@");
    const follow = () => Importer.start({ url }, clusterOf(cache));
    const run = async (clients: readonly Redis[], db: number, commands: readonly Write[]) => {
      for (const one of commands) {
        const [reply, expectedReply] = await Promise.all(
          [clients, expected].map((side) => replyOf(side[db], one)),
        );
        expect(reply, one.slice(0, 12).join(" ")).toEqual(expectedReply);
      }
    };
    const load = (server: Server, count: number, pause?: () => Promise<unknown>) =>
      withClients(server, async (clients) => {
        for (let done = 0; done < count; done++) {
          await run(clients, random.chance(0.2) ? 1 : 0, writes.next());
          await pause?.();
        }
      });
    const runPhase = async (verb: string) => {
      const args = ["import", verb, "--endpoints", node.endpoint];
      const cutover = eventually(async () =>
        expect(await cachectl(args, { confirms: true })).toMatchObject({ code: 0 }),
      );
      // The writes are spread over the phase change, but their number does not depend on its
      // duration.
      await load(node, 200, () =>
        Promise.race([cutover, new Promise((done) => setTimeout(done, 5))]),
      );
      await cutover;
    };
    const restartSource = async (mode: "SAVE" | "NOSAVE") => {
      const admin = source.client({ retryStrategy: () => null, protocol: 2 });
      expect(await admin.call("ACL", "LOG")).toEqual([]);
      await admin.call("SHUTDOWN", mode).catch(() => undefined);
      await source.restart();
      await withClients(node, (all) =>
        eventually(() => Promise.all(all.map((one) => one.get("k")))),
      );
    };

    await withClients(source, (clients) => run(clients, 0, writes.large()));
    let importer = await follow();
    await using _last = { [Symbol.asyncDispose]: () => importer.close() };
    const restartImporter = async (authority: Server) => {
      await importer.close();
      await load(authority, 40);
      importer = await follow();
    };
    const inAnyOrder = async (...faults: (() => Promise<void>)[]) => {
      for (const fault of random.chance(0.5) ? faults : faults.reverse()) {
        await fault();
        await load(node, 40);
      }
    };
    await eventually(() => node.client().get("k"));
    for (let burst = 0; burst < 8; burst++) await load(random.chance(0.5) ? source : node, 20);
    await inAnyOrder(
      () => restartImporter(source),
      () => restartSource("SAVE"),
    );
    await load(source, 60);
    await runPhase("switch");
    expect(await contents(node)).toEqual(await contents(reference));
    if (random.chance(0.5)) await withClients(node, (clients) => run(clients, 1, [["FLUSHDB"]]));
    // The source restarts from its snapshot from before the cutover.
    await inAnyOrder(
      () => restartImporter(node),
      () => restartSource("NOSAVE"),
    );
    await runPhase("back");
    expect(await contents(source)).toEqual(await contents(reference));
  },
);
