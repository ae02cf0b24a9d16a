// Joining a cluster through a single seed address.
import dns from "node:dns/promises";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { openLogStore } from "../../../src/platform/level-log-store.js";
import { type NodeConfig, readNodeConfig } from "../../../src/server/config/node-config.js";
import { withClusterVoters } from "../../../src/server/node/join-cluster.js";
import { startNode } from "../../../src/server/node/start-node.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";
import { type OneNode, startOneNode } from "../one-node.js";

let first: OneNode;
let data: string;

beforeAll(async () => {
  first = await startOneNode();
  data = mkdtempSync(join(tmpdir(), "holdfast-join-"));
});

afterAll(async () => {
  await first[Symbol.asyncDispose]();
  rmSync(data, { recursive: true, force: true });
});

async function configOf(id: string, address: string): Promise<NodeConfig> {
  const flags = {
    id,
    data: join(data, id),
    listen: `127.0.0.1:${await freePort()}`,
    http: "none",
    join: address,
  };
  return readNodeConfig(new Map(Object.entries({ ...flags, log: join(data, "log") })), "/");
}

describe("--join", () => {
  it("brings a node into the cluster, which gets replicas of the shards", async () => {
    const config = await configOf("n2", first.address);
    const second = await startNode(config, (reason) => expect.unreachable(reason));
    const completeReplicas = () =>
      [...second.node.shardDrivers()].filter(({ replica }) => replica.position().complete);
    await eventually(() => expect(completeReplicas()).toHaveLength(8));
    await second.shutDown({ timeoutMs: 10_000, handsOver: true });
    await second.stop();
  });

  it("allows for a name server that is slower than a request's timeout", async () => {
    const config = await configOf("slow", first.address.replace("127.0.0.1", "slow.test"));
    const answer = () => delay(2200, [{ address: "127.0.0.1", family: 4 }]);
    const lookup = vi.spyOn(dns, "lookup").mockImplementation(answer as never);
    onTestFinished(() => lookup.mockRestore());
    expect((await withClusterVoters(config)).voters.map(({ id }) => id)).toContain("n1");
  });

  it("rejects a live node's id, and restarts without the join address", async () => {
    await expect(withClusterVoters(await configOf("n1", first.address))).rejects.toThrow(
      /n1 is in use at 127/,
    );
    const restarted = await withClusterVoters(await configOf("n2", "127.0.0.1:1"));
    expect(restarted.voters).toMatchObject([{ id: "n1", address: first.address }]);
  });

  it("refuses a cluster below the supported versions, with the upgrade step", async () => {
    const config = await configOf("late", first.address);
    const { node } = first.running;
    const old = vi.spyOn(node, "state", "get");
    old.mockImplementation(() => ({ ...node.machine.state, clusterVersion: 9 }));
    onTestFinished(() => old.mockRestore());
    const timeoutMs = { silent: Number.POSITIVE_INFINITY, leaderless: 0 };
    await expect(withClusterVoters(config, undefined, timeoutMs)).rejects.toThrow(
      /^n1 at \S+ runs below cluster version 10: stop all nodes/,
    );
    expect(existsSync(join(config.data, "cluster.json"))).toBe(false);
  });

  it("logs what it waits for, and leaves a directory in use unchanged", async () => {
    const config = await configOf("n3", `127.0.0.1:${await freePort()}`);
    const output: string[] = [];
    // The wait ends once it has been reported, however slow the machine is.
    const timeoutMs = { silent: Number.POSITIVE_INFINITY, leaderless: 0 };
    const print = (line: string): void => {
      output.push(line);
      timeoutMs.silent = 0;
    };
    await expect(withClusterVoters(config, print, timeoutMs)).rejects.toThrow(
      /^cannot join a cluster at --join 127.0.0.1:\d+: .*ECONNREFUSED/,
    );
    expect(output).toEqual([expect.stringMatching(/^n3 is waiting to join: 127.0.0.1:\d+: /)]);
    const running = await openLogStore(config.data);
    const joinConfig = { ...config, join: first.address };
    await expect(startNode(joinConfig, expect.unreachable)).rejects.toThrow(
      /is in use by another process/,
    );
    expect(existsSync(join(config.data, "cluster.json"))).toBe(false);
    await running.close();
  });
});
