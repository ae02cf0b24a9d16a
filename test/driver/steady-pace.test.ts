// Ordinary writes must not make nodes tick fast, but writes that wait for a backup must.

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { SimFleet } from "../support/sim-fleet.js";

it("ticks fast only while replication is stalled", async () => {
  await nextTurn();
  using fleet = new SimFleet({ nodes: 3, shards: 1 });
  await fleet.boot([]);
  await fleet.runFor(5000);
  const { control, listener, network } = fleet.cluster;
  const shard = control.newest.shards[0] ?? expect.unreachable();
  const primary = fleet.cluster.primaryOf(shard.id) ?? expect.unreachable();
  let [ticks, replies] = [0, 0];
  primary.running?.driver.onTick(() => void ticks++);
  const ticksWhileWriting = async () => {
    ticks = 0;
    for (let write = 0; write < 60; write++) {
      const request = {
        kind: "increment",
        namespace: "default",
        key: utf8(`${write}`),
        ttl: "none",
        delta: 1,
        initial: 0,
        writeConcern: "insync",
        identity: undefined,
      } as const;
      listener.ask(primary.id, { kind: "data", epoch: 0, request }, 2000, ({ kind }) => {
        if (kind === "reply") replies++;
      });
      await fleet.runFor(10);
    }
    return ticks;
  };
  expect(await ticksWhileWriting()).toBeLessThanOrEqual(10);
  expect(replies).toBe(60);
  network.intercept = ({ message }) => message.kind === "replication";
  expect(await ticksWhileWriting()).toBeGreaterThanOrEqual(18);
});
