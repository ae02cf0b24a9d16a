// A process exits as soon as it has closed its client, whatever is still pending.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, it, vi } from "vitest";
import { ShardLoads } from "../../src/driver/shard/shard-loads.js";
import { connect as connectClient, text } from "../../src/sdk/index.js";
import { userAgent } from "../../src/sdk/user-agent.js";
import { build } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { startRedisNode } from "../redis/redis-node.js";
import { PortBlock } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";
import { FakeCluster } from "./fake-cluster.js";

const sdk = JSON.stringify(join(repoRoot, "dist/src/sdk/index.js"));

function run(text: string, args: readonly string[] = []): ChildProcess {
  const flags = ["--expose-gc", "--input-type=module", "-e", text];
  return spawn(process.execPath, [...flags, ...args], { stdio: ["pipe", "pipe", "inherit"] });
}

async function* linesOf({ stdout }: ChildProcess): AsyncGenerator<string, undefined> {
  if (stdout !== null) yield* createInterface(stdout);
}

/** A program that listens, then hangs forever. */
const listener = `
  import { createServer } from "node:net";
  const server = createServer().listen({ port: 0, host: "127.0.0.1", backlog: 1 }, () => {
    const stop = () => process.kill(process.pid, "SIGSTOP");
    process.stdout.write(server.address().port + "\\n", stop);
  });`;

/** An address that neither accepts nor refuses connections, as if its machine had vanished. */
async function blackhole(): Promise<AsyncDisposable & { readonly address: string }> {
  const child = run(listener);
  const port = Number((await linesOf(child).next()).value);
  // The kernel accepts this many connections for the program, and then stops responding.
  const first = [connect(port, "127.0.0.1"), connect(port, "127.0.0.1")];
  await Promise.all(first.map((socket) => once(socket, "connect")));
  return {
    address: `127.0.0.1:${port}`,
    async [Symbol.asyncDispose]() {
      for (const socket of first) socket.destroy();
      const end = once(child, "exit");
      child.kill("SIGKILL");
      await end;
    },
  };
}

/** Far longer than an exit takes, but shorter than a connection attempt to a vanished address. */
const exitMsMax = 30_000;

const application = `
  import { once } from "node:events";
  import { connect } from ${sdk};
  const [dead, live] = process.argv.slice(1);
  await connect({ endpoints: [dead], timeoutMs: 100 }).catch(({ code }) => console.log(code));
  const cache = await connect({ endpoints: [dead, live], near: { maxBytes: "1mb" } });
  console.log("connected");
  await once(process.stdin, "data");
  process.stdin.destroy();
  const users = cache.namespace("default");
  const calls = [
    users.get("a"),
    users.set("a", Buffer.alloc(4_000_000)),
    users.getOrLoad("b", async () => undefined, { strict: true }),
    users.invalidateTags(["t"]),
    cache.admin.status(),
  ];
  const outcomes = Promise.allSettled(calls);
  // The node has received the requests, and does not respond.
  await new Promise((resolve) => setTimeout(resolve, 100));
  await cache.close();
  console.log((await outcomes).map(({ reason }) => reason?.code).join());
  setTimeout(() => {
    console.log("still open:", process.getActiveResourcesInfo().join());
    process.exit(1);
  }, ${exitMsMax}).unref();`;

it("exits immediately despite dead addresses and in-flight calls", async ({ skip }) => {
  skip(process.platform !== "linux", "needs SIGSTOP and the listen backlog of Linux");
  build();
  await using cluster = await FakeCluster.start({ nodes: 1 });
  await using dead = await blackhole();
  const child = run(application, [dead.address, ...cluster.endpoints]);
  const exited = once(child, "exit");
  const output: string[] = [];
  for await (const line of linesOf(child)) {
    output.push(line);
    if (line !== "connected") continue;
    cluster.node("n1").hung = true;
    child.stdin?.write("go\n");
  }
  const [code] = await exited;
  const closed = Array.from({ length: 5 }, () => "SHUTTING_DOWN").join();
  expect({ said: output, code }).toEqual({
    said: ["DEADLINE_EXCEEDED", "connected", closed],
    code: 0,
  });
});

it("waits for unawaited writes", async () => {
  await using cluster = await FakeCluster.start({ nodes: 1 });
  const client = await connectClient({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  const items = client.namespace("default", { codec: text });
  await items.set("gone", "1");
  void items.delete("gone");
  void items.set("kept", "1");
  void items.getOrLoad("loaded", () => "1");
  await client.close();
  expect([...cluster.items.keys()]).toEqual(["default/kept"]);
  await expect(items.get("kept")).rejects.toMatchObject({ code: "SHUTTING_DOWN" });
});

it("returns the lease of a failed load before it closes", async () => {
  await using node = await startRedisNode();
  const client = await connectClient({ endpoints: [node.endpoint], timeoutMs: 60_000 });
  const items = client.namespace("default", { codec: text });
  await items.set("ready", "yes");
  using onLoadDone = vi.spyOn(ShardLoads.prototype, "onLoadDone");
  const loading = items.getOrLoad("a", () => Promise.reject(new Error("origin down")));
  await expect(loading).rejects.toThrow("origin down");
  await client.close();
  expect(onLoadDone).toHaveBeenCalled();
});

it("shares one client among modules that are loaded again, until all have closed it", async () => {
  await using cluster = await FakeCluster.start({ nodes: 1 });
  const options = { endpoints: cluster.endpoints, timeoutMs: 60_000, shared: true };
  const clients = await Promise.all([1, 2, 3].map(() => connectClient({ ...options })));
  const [first, ...others] = clients.map((one) => one.namespace("default", { codec: text }));
  const listeners = clients.map((one) => {
    const call = vi.fn();
    one.on("call", call);
    return call;
  });
  await Promise.all([clients[0]?.close(), clients[0]?.close(), clients[1]?.close()]);
  await first?.set("a", "1");
  expect(await others[1]?.get("a")).toBe("1");
  expect(cluster.node("n1").watchers).toBe(1);
  // Removed listeners receive no more events.
  expect(listeners.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 2]);
  await clients[2]?.close();
  await expect(others[1]?.get("a")).rejects.toMatchObject({ code: "SHUTTING_DOWN" });
  await using next = await connectClient(options);
  expect(await next.namespace("default", { codec: text }).get("a")).toBe("1");
  await using unshared = await connectClient({ ...options, shared: false });
  expect(unshared.map.clusterId).toBe(next.map.clusterId);
  await eventually(() => expect(cluster.node("n1").watchers).toBe(2));
});

it("shares no client with another release of the SDK", async () => {
  await using cluster = await FakeCluster.start({ nodes: 1 });
  await using _client = await connectClient({ endpoints: cluster.endpoints, shared: true });
  const names = Object.getOwnPropertySymbols(globalThis).map(({ description }) => description);
  expect(names.filter((name) => name?.match(/^holdfast.*clients$/))).toEqual([
    `${userAgent} clients`,
  ]);
});

/** Prints how many more descriptors are open after 50 refused connections. */
const retrying = `
  import { readdirSync } from "node:fs";
  import { setTimeout as delay } from "node:timers/promises";
  import { connect } from ${sdk};
  const [address, collects] = process.argv.slice(1);
  async function countAfter(attempts) {
    const options = { endpoints: [address], timeoutMs: 20 };
    for (let i = 0; i < attempts; i++) await connect(options).catch(() => {});
    if (collects === "true") gc();
    await delay(100);
    return readdirSync("/dev/fd").length;
  }
  const before = await countAfter(1);
  console.log(String((await countAfter(50)) - before));`;

it.each([
  { host: "127.0.0.1", collects: false },
  { host: "[::1]", collects: false },
  // Node.js cannot close a DNS resolver, but nothing may retain it.
  { host: "localhost", collects: true },
])("keeps no descriptors of failed connections to $host", async ({ host, collects }) => {
  build();
  await using ports = await PortBlock.reserve();
  const child = run(retrying, [`${host}:${ports.base}`, `${collects}`]);
  expect(Number((await linesOf(child).next()).value)).toBeLessThan(10);
});
