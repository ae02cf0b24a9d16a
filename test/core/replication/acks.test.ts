// A replica acknowledges immediately if a reply may be waiting, and otherwise on its next tick.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import type { Append } from "../../../src/core/replication/message.js";
import { World } from "./world.js";

/** A primary and a backup that receives messages immediately, but ticks only on demand. */
function pair() {
  const world = new World(1).withReplicas("n1", "n2");
  const { primary } = world;
  const backup = world.node("n2");
  let acks = 0;
  const exchange = () => {
    for (let hasMore = true; hasMore; ) {
      hasMore = false;
      for (const [from, to] of [
        [primary, backup],
        [backup, primary],
      ] as const) {
        for (const { message } of from.drain()?.messages ?? []) {
          hasMore = true;
          if (message.kind === "ack") acks++;
          to.replica.receive(from.member, message, world.instant);
        }
      }
    }
    const sent = acks;
    acks = 0;
    return sent;
  };
  exchange();
  return { world, primary, backup, exchange };
}

it("batches acks of asynchronous sets until the next tick", () => {
  const { world, primary, backup, exchange } = pair();
  for (const key of ["a", "b", "c"]) {
    primary.set(key, "1", world.instant);
    expect(exchange()).toBe(0);
  }
  expect(backup.replica.last()).toBe(primary.replica.last());
  backup.replica.tick(instant(world.now + 25));
  expect(exchange()).toBe(1);
  expect(primary.replica.acked()).toBe(primary.replica.last());
});

it("immediately acks a record that may be awaited, and all earlier ones", () => {
  const { world, primary, exchange } = pair();
  primary.set("a", "1", world.instant);
  exchange();
  const deleted = primary.delete("a", world.instant);
  expect(exchange()).toBe(1);
  expect(primary.replica.acked()).toBe(deleted);
});

it("acks immediately when a reply or handover starts waiting", () => {
  const { world, primary, exchange } = pair();
  const written = primary.set("a", "1", world.instant);
  exchange();
  primary.replica.requestAcks();
  expect(exchange()).toBe(1);
  expect(primary.replica.acked()).toBe(written);
  primary.set("b", "1", world.instant);
  exchange();
  primary.replica.beginRelease(5, world.instant);
  exchange();
  expect(primary.replica.released()).toBeDefined();
});

it("acks large amounts immediately, since the primary's window is limited", () => {
  const { world, primary, exchange } = pair();
  primary.set("a", "x".repeat(100_000), world.instant);
  expect(exchange()).toBe(1);
});

it("omits an ack only if the frame's cumulative ack covers it for the same primary", () => {
  const { world, primary, backup } = pair();
  const appendOf = (key: string) => {
    primary.delete(key, world.instant);
    return primary.drain()?.messages.at(-1)?.message as Append;
  };
  const [earlier, append] = [appendOf("a"), appendOf("b")];
  const { replica } = backup;
  for (const one of [earlier, append]) replica.receive(primary.member, one, world.instant);
  expect(replica.coalesceAck(backup.member, append)).toBe(false);
  for (const other of [{ epoch: append.epoch - 1 }, { round: append.round + 1 }, earlier]) {
    expect(replica.coalesceAck(primary.member, { ...append, ...other } as Append)).toBe(false);
  }
  expect(replica.coalesceAck(primary.member, append)).toBe(true);
  expect(replica.coalesceAck(primary.member, append)).toBe(false);
  expect(backup.drain()).toBeUndefined();
});
