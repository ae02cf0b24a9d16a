// Large multi-key requests and replies take several turns, and keep their order and contents.

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { ReplyQueue } from "../../../src/api/resp/reply-queue.js";
import { runInRounds } from "../../../src/api/resp/slot-rounds.js";
import { ReplyWriter } from "../../../src/protocol/resp/reply-writer.js";
import { startRedisNode } from "../../redis/redis-node.js";

const mib = 1024 * 1024;

it("limits the reads in flight by the size of their values", async () => {
  const slots = Array.from({ length: 100 }, (_, at) => at);
  const inFlight: number[] = [];
  let done = 0;
  const read = async (slot: number): Promise<number> => {
    inFlight.push(slot + 1 - done);
    await nextTurn();
    done++;
    return slot;
  };
  expect(await runInRounds(slots, read, { bytes: () => done * mib, isRead: true })).toEqual(slots);
  expect([Math.max(...inFlight), Math.max(...inFlight.slice(64))]).toEqual([64, 8]);
});

it("writes one part of a long reply in each turn, while the client reads", async () => {
  const writer = new ReplyWriter();
  const queue = new ReplyQueue(() => undefined);
  queue.push({ kind: "encoded", bytes: new Uint8Array(9 * mib) }, 2);
  const writeMib = (portion: "all" | "part" | "none"): number => {
    queue.write(writer, portion);
    return writer.take().length / mib;
  };
  expect([writeMib("part"), writeMib("part")]).toEqual([2, 0]);
  await nextTurn();
  expect([writeMib("none"), writeMib("part"), writeMib("all"), queue.length]).toEqual([0, 2, 5, 0]);
});

it("keeps a pipeline in order around a large MSET and MGET", async () => {
  await using node = await startRedisNode();
  const keys = Array.from({ length: 20 }, (_, at) => `page:${at}`);
  const values = keys.map((key) => key.padEnd(300_000, key));
  const replies = await node
    .client()
    .pipeline()
    .mset(keys.flatMap((key, at) => [key, values[at] ?? ""]))
    .strlen("page:19")
    .mget(keys)
    .set("page:19", "new")
    .get("page:19")
    .exec();
  expect(replies?.map(([, reply]) => reply)).toEqual(["OK", 300_000, values, "OK", "new"]);
});
