// A failover that takes longer than usual, on real nodes.
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { expect, it } from "vitest";
import { limits } from "../../src/model/limits.js";
import { PlainClient } from "../redis/plain-client.js";
import { ProcessCluster } from "../support/cluster.js";
import { PortBlock } from "../support/port-block.js";
import { createQueueDatabase, queueDatabase, queuePrimary } from "./all-programs.js";

/** The failover outlasts both the usual wait for a primary and the usual timeout. */
const leaseMs = limits.defaultDeadlineMs + 2000;
const increment = ["EVAL", "return redis.call('INCR', KEYS[1])", 1, "finished"] as const;

it.each(["SIGKILL", "SIGSTOP"] as const)(
  "holds a queue's commands, but not a cache's, through a long failover after %s",
  async (signal) => {
    await using ports = await PortBlock.reserve();
    const options = { nodes: 3, shards: 1, basePort: ports.base, leaseMs };
    await using cluster = await ProcessCluster.start(options);
    await createQueueDatabase(cluster.client);
    const primary = await queuePrimary(cluster.client);
    const port = ports.base + (primary === "n1" ? 51 : 50);
    const open = () => new PlainClient(connect(port, "127.0.0.1"));
    using plain = open();
    using scripts = open();
    using cache = open();
    for (const client of [plain, scripts]) await client.call("SELECT", queueDatabase);
    expect(await plain.call("RPUSH", "jobs", "first")).toBe(1);
    await cache.call("SET", "page", "text");
    // Scripts are still queued when the fault begins, and each must take effect once.
    const count = 1000;
    const counting = scripts.pipeline(Array.from({ length: count }, () => increment));
    while (Number(await plain.call("GET", "finished")) < 10);

    cluster.program(primary).signal(signal);
    await delay(100);
    const replies = await Promise.all([
      plain.call("RPUSH", "jobs", "second"),
      cache.call("GET", "page"),
    ]);
    cluster.program(primary).kill();
    expect(replies).toEqual([2, expect.stringMatching(/^-CLUSTERDOWN /)]);
    expect(await counting).toEqual(Array.from({ length: count }, (_, at) => at + 1));
  },
);
