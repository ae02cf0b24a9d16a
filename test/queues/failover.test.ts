// A failover that takes longer than usual, on real nodes.
import { connect } from "node:net";
import { expect, it } from "vitest";
import { limits } from "../../src/model/limits.js";
import { PlainClient } from "../redis/plain-client.js";
import { ProcessCluster } from "../support/cluster.js";
import { PortBlock } from "../support/port-block.js";
import { createQueueDatabase, queueDatabase, queuePrimary } from "./all-programs.js";

it("holds a queue's commands through a failover with a long lease, but not a cache's", async () => {
  await using ports = await PortBlock.reserve();
  // The failover outlasts both the usual wait for a primary and the usual timeout.
  const leaseMs = limits.defaultDeadlineMs + 2000;
  const options = { nodes: 3, shards: 1, basePort: ports.base, leaseMs };
  await using cluster = await ProcessCluster.start(options);
  await createQueueDatabase(cluster.client);
  const primary = await queuePrimary(cluster.client);
  const open = () =>
    new PlainClient(connect(ports.base + (primary === "n1" ? 51 : 50), "127.0.0.1"));
  using plain = open();
  using scripts = open();
  using cache = open();
  for (const client of [plain, scripts]) await client.call("SELECT", queueDatabase);
  expect(await plain.call("RPUSH", "jobs", "first")).toBe(1);
  await cache.call("SET", "page", "text");

  cluster.program(primary).kill();
  await cluster.program(primary).ended();
  const replies = await Promise.all([
    plain.call("RPUSH", "jobs", "second"),
    scripts.call("EVAL", "return redis.call('INCR', KEYS[1])", 1, "finished"),
    cache.call("GET", "page"),
  ]);
  expect(replies).toEqual([2, 1, expect.stringMatching(/^-CLUSTERDOWN /)]);
});
