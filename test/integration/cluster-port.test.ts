// The cluster port against a real Redis Cluster: one scenario observes both through a slot move, a
// failover and a restart.
import { execFile } from "node:child_process";
import { connect as dial } from "node:net";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { slotOfText } from "../../src/model/slot.js";
import { eventually } from "../eventually.js";
import { redis8 } from "../redis/differential/servers.js";
import { PlainClient, type PlainReply, type Request } from "../redis/plain-client.js";
import { freePort } from "../support/port-block.js";
import { RealCluster } from "../support/real-cluster.js";
import { RedisProcess } from "../support/redis-server.js";

/** The first port stays up, and the last one belongs to the primary that fails. */
type Subject = {
  readonly ports: readonly number[];
  readonly move: () => Promise<unknown>;
  readonly kill: () => unknown;
  readonly restart: () => Promise<unknown>;
};

const keys = Array.from({ length: 60 }, (_, at) => `key:${at}`).sort();
const open = (port: number) => new PlainClient(dial(port, "127.0.0.1"));
const listOf = (reply: PlainReply | undefined) => reply as PlainReply[];
const fieldOf = (reply: PlainReply, name: string) => listOf(reply)[listOf(reply).indexOf(name) + 1];

async function call(port: number, ...request: Request): Promise<PlainReply> {
  using client = open(port);
  return await client.call(...request);
}

/** The port that serves each key, by SLOTS, SHARDS and NODES, and the ports flagged as failed. */
async function topology(port: number) {
  const owners = (ranges: number[][]) =>
    keys
      .map(slotOfText)
      .map((slot) => ranges.find(([lo = 0, hi = 0]) => lo <= slot && slot <= hi)?.[2] ?? 0);
  const slots = listOf(await call(port, "CLUSTER", "SLOTS"))
    .map(listOf)
    .map(([lo, hi, node]) => [lo, hi, listOf(node)[1]].map(Number));
  const shards = listOf(await call(port, "CLUSTER", "SHARDS")).flatMap((shard) => {
    const primary = listOf(fieldOf(shard, "nodes")).find(
      (node) => fieldOf(node, "role") === "master" && fieldOf(node, "health") === "online",
    );
    return listOf(fieldOf(shard, "slots")).flatMap((lo, at, all) =>
      at % 2 === 0 ? [[lo, all[at + 1], fieldOf(primary ?? [], "port")].map(Number)] : [],
    );
  });
  const lines = String(await call(port, "CLUSTER", "NODES"))
    .trim()
    .split("\n");
  const portOf = (line: string) => Number(/:(\d+)@/.exec(line)?.[1]);
  const nodes = lines.flatMap((line) =>
    line
      .split(" ")
      .slice(8)
      .map((range) => {
        const [lo = 0, hi = lo] = range.split("-").map(Number);
        return [lo, hi, portOf(line)];
      }),
  );
  const failed = lines.filter((line) => /,fail .* disconnected/.test(line)).map(portOf);
  return { slots: owners(slots), shards: owners(shards), nodes: owners(nodes), failed };
}

async function verifyTopology(
  { ports: [first = 0] }: Subject,
  failed: readonly number[],
): Promise<void> {
  const view = await topology(first);
  expect(view).toEqual({ slots: view.slots, shards: view.slots, nodes: view.slots, failed });
  for (const port of new Set(view.slots)) {
    using client = open(port);
    const owned = keys.filter((_, at) => view.slots[at] === port);
    const replies = keys.map((key, at) =>
      owned.includes(key) ? key : `-MOVED ${slotOfText(key)} 127.0.0.1:${view.slots[at]}`,
    );
    expect(await client.pipeline(keys.map((key) => ["GET", key]))).toEqual(replies);
    expect(listOf(await client.call("KEYS", "*")).sort()).toEqual(owned);
    const foreign = view.slots.findIndex((owner) => owner !== port);
    const requests = [["MULTI"], ["GET", keys[foreign] ?? ""], ["EXEC"], ["WAITAOF", 0, 0, 0]];
    const aborted = "-EXECABORT Transaction discarded because of previous errors.";
    expect(await client.pipeline(requests)).toEqual([
      "OK",
      replies[foreign],
      aborted,
      [0, expect.any(Number)],
    ]);
  }
}

async function scenario(subject: Subject): Promise<void> {
  const victim = subject.ports.at(-1) ?? 0;
  await eventually(async () => {
    const { slots } = await topology(victim);
    for (const port of new Set(slots)) {
      using client = open(port);
      const writes = keys.filter((_, at) => slots[at] === port).map((key) => ["SET", key, key]);
      expect(await client.pipeline(writes)).toEqual(writes.map(() => "OK"));
      if (port === victim) expect(await client.call("WAIT", 1, 5000)).toBe(1);
    }
    expect(await call(victim, "INFO", "replication")).toContain("connected_slaves:1");
  });
  await eventually(() => verifyTopology(subject, []), 250);
  await subject.move();
  await eventually(() => verifyTopology(subject, []), 250);
  subject.kill();
  await eventually(() => verifyTopology(subject, [victim]), 250);
  await subject.restart();
  await eventually(() => verifyTopology(subject, []), 250);
}

it.skipIf(redis8 === undefined)("Redis Cluster reports what it serves", async () => {
  const start = async () => {
    const settings =
      "--cluster-enabled yes --cluster-node-timeout 2000 " +
      `--cluster-port ${await freePort()} --repl-diskless-sync-delay 0`;
    return RedisProcess.start({ program: redis8, flags: settings.split(" ") });
  };
  await using first = await start();
  await using second = await start();
  await using victim = await start();
  await using replica = await start();
  const ports = [first.port, second.port, victim.port];
  const [from, to, last] = await Promise.all(ports.map((port) => call(port, "CLUSTER", "MYID")));
  const cli = (line: string) =>
    promisify(execFile)(
      `${redis8}`.replace(/server$/, "cli"),
      `--cluster ${line} --cluster-yes`.split(" "),
    );
  await cli(`create ${ports.map((port) => `127.0.0.1:${port}`).join(" ")}`);
  await cli(
    `add-node 127.0.0.1:${replica.port} 127.0.0.1:${victim.port} ` +
      `--cluster-slave --cluster-master-id ${last}`,
  );
  await scenario({
    ports,
    move: () =>
      cli(
        `reshard 127.0.0.1:${first.port} --cluster-from ${from} --cluster-to ${to} ` +
          `--cluster-slots ${Math.min(...keys.map(slotOfText)) + 1}`,
      ),
    kill: () => process.kill(victim.pid, "SIGKILL"),
    restart: () => victim.restart(),
  });
});

it("the cluster port reports what it serves, and fails scans after a slot move", async () => {
  await using cluster = await RealCluster.start({ flags: ["--shards", "6", "--lease-ms", "3000"] });
  const ports = ["n1", "n2", "n3"].map((node) => cluster.redisPort(node, "cluster"));
  const [first = 0] = ports;
  const { admin } = cluster.client;
  const move = async () => {
    using idle = open(first);
    await idle.call("PING");
    const owned = (await admin.shards()).find(({ record }) => record.primary?.node === "n1");
    const before = (await topology(first)).slots;
    await admin.failover({ shard: owned?.record.id ?? 0 });
    await eventually(async () => expect((await topology(first)).slots).not.toEqual(before));
    expect(await idle.call("SCAN", 0)).toMatch(/^-CLUSTERDOWN .* slots have changed/);
    await eventually(() => expect(idle.isClosed).toBe(true));
    await cluster.untilHealthy();
  };
  const restart = () => {
    cluster.restart("n3");
    return cluster.untilHealthy();
  };
  await scenario({ ports, move, kill: () => cluster.signal("n3", "SIGKILL"), restart });
});
