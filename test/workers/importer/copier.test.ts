// The relay and the copier in isolation, so that their commands can be counted.
import { Duplex } from "node:stream";
import { expect, it } from "vitest";
import { Connection, textOf } from "../../../src/workers/importer/connection.js";
import { Copier } from "../../../src/workers/importer/copier.js";
import { openSource } from "../../../src/workers/importer/databases.js";
import { RedisServer } from "../../../src/workers/importer/redis-server.js";
import { Relay } from "../../../src/workers/importer/relay.js";
import { sourceAddressOf } from "../../../src/workers/importer/source-address.js";
import { hasRedis7, RedisProcess } from "../../support/redis-server.js";
import { contentsOf } from "./sample-keys.js";

function relayTo(sourceServer: RedisServer, copier: Copier): Relay {
  const relay = new Relay({
    sourceServer,
    onWritten: () => copier.requestFullPass(),
    beginWrite: (write) => copier.beginWrite(write),
    catchUp: () => copier.catchUp(),
    ttls: () => ({ ttlDefaultMs: 0, ttlNegativeMs: 0 }),
  });
  relay.open("old");
  return relay;
}

it.skipIf(!hasRedis7())(
  "copies only the changed members of large keys (needs redis-server 7 or newer)",
  async () => {
    await using source = await RedisProcess.start();
    await using target = await RedisProcess.start();
    const [original, copy] = [source.client({ protocol: 2 }), target.client({ protocol: 2 })];
    const open = ({ url }: RedisProcess) => openSource(sourceAddressOf({ url }), 0);
    const [from, to] = [await open(source), await open(target)];
    const copier = new Copier({ from, to });
    const relay = relayTo(from, copier);
    const relayed = async (line: string): Promise<void> => {
      const args = line.split(" ").map((arg) => Buffer.from(arg));
      const [, key = Buffer.alloc(0)] = args;
      const rest = { version: 2, key, isRead: false, watched: [], written: [key] } as const;
      await relay.execute({ kind: "commands", commands: [args], ...rest }, 60_000);
      await copier.drain();
    };
    await copier.listen();
    copier.start(true);
    try {
      const fill =
        "redis.call('HSET', 'h', i, i) redis.call('SADD', 's', i) redis.call('ZADD', 'z', i, i)";
      await original.eval(`for i = 1, 1500 do ${fill} end`, 0);
      await copier.drain();
      await original.config("RESETSTAT");
      for (const line of [
        ...[
          "HSET h 1 a new b",
          "HDEL h 2 3",
          "HINCRBY h 4 5",
          "EXPIRE h 7200",
          "SADD s a 1",
          "SREM s 2",
        ],
        ...["ZADD z CH 7 1 0 new", "ZINCRBY z 0.1 2", "ZREM z 3 4", "EXPIRE z 7200", "PERSIST z"],
      ])
        await relayed(line);
      expect(await original.info("commandstats")).not.toMatch(/dump|scan/);
      expect(await contentsOf(copy)).toEqual(await contentsOf(original));
      await copy.del("h");
      await original.sadd("s", "direct");
      for (const line of ["HSET h 1 evicted", "SADD s b", "ZPOPMIN z"]) await relayed(line);
      expect(await contentsOf(copy)).toEqual(await contentsOf(original));
    } finally {
      await copier.stop();
      for (const server of [from, to]) server.close();
    }
  },
);

it("follows 64-bit SCAN cursors, and gives clients short ones", async () => {
  const cursors = ["0", "18446744073709551615", "9007199254740993", "7"];
  const stream: Duplex = new Duplex({
    read: () => undefined,
    write: (request: Buffer, _encoding, done) => {
      const at = cursors.indexOf(String(request).split("\r\n")[4] ?? "");
      stream.push(`*2\r\n+${cursors[at + 1] ?? 0}\r\n*1\r\n+key${at}\r\n`);
      done();
    },
  });
  const old = new RedisServer("source", async () => new Connection(stream, "source"));
  const relay = relayTo(old, new Copier({ from: old, to: old }));
  const [scanned, relayed]: [string[], string[]] = [[], []];
  for await (const keys of old.keyPages()) scanned.push(...keys.map(textOf));
  let cursor = 0;
  do {
    const page = await relay.execute(
      { kind: "scan", cursor, count: 1, pattern: Buffer.from("*"), type: "" },
      60_000,
    );
    if (page.kind !== "keys") throw new Error(JSON.stringify(page));
    expect(page.cursor).toBeLessThan(2 ** 52);
    relayed.push(...page.keys.map(textOf));
    cursor = page.cursor;
  } while (cursor !== 0);
  old.close();
  expect(scanned).toEqual(["key0", "key1", "key2", "key3"]);
  expect(relayed).toEqual(scanned);
});
