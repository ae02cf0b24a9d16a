// Workers and exports of releases before 1.0.0-rc.3 are refused instead of served wrongly.
import { afterAll, beforeAll, expect, it } from "vitest";
import type { cache } from "../../src/gen/messages.js";
import { originServiceDefinition } from "../../src/gen/services.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { ShardExports } from "../../src/service/admin/shard-exports.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

let node: RedisNode;
let sdk: CacheClient;
beforeAll(async () => {
  node = await startRedisNode();
  sdk = await connect({ endpoints: [node.endpoint], timeoutMs: 60_000 });
});
afterAll(async () => {
  await sdk.close();
  await node[Symbol.asyncDispose]();
});

/** Opens a stream, and waits for the node's verdict on its first message. */
async function open(method: "work" | "import", first: object) {
  const { path, requestSerialize } = originServiceDefinition[method];
  const client = sdk.dial(node.endpoint);
  const unchanged = (bytes: Buffer) => bytes;
  const stream = client.makeBidiStreamRequest(path, unchanged, unchanged);
  stream.write(requestSerialize(first as never));
  const verdict = await new Promise<string>((resolve) => {
    stream.once("data", () => resolve("accepted"));
    stream.on("error", ({ message }) => resolve(message));
  });
  const close = (): void => {
    stream.cancel();
    client.close();
  };
  return { verdict, [Symbol.dispose]: close };
}

type Worker = cache.v1.OriginWorker.$Properties;
const name = "default";

it("refuses a worker that offers tasks but reports no jobs, and raises one warning", async () => {
  const offers: Worker[] = [
    { loadsFor: [name] },
    { writesFor: [name] },
    { flushesFor: [name] },
    { relaysFor: { [name]: 7 } },
  ];
  for (const offer of offers) {
    using link = await open("work", { worker: { name: "w", ...offer } });
    expect(link.verdict).toContain("older than 1.0.0-rc.3; upgrade it");
  }
  expect(node.running.node.warnings.list()).toMatchObject([
    { kind: "worker_failing", text: expect.stringContaining("worker w is older than 1.0.0-rc.3") },
  ]);
});

it.each<[string, Worker]>([
  ["with jobs", { loadsFor: [name], jobs: [{ kind: "origin", name }] }],
  ["that offers nothing", { state: "waiting" }],
  ["that only reserves a namespace", { relaysFor: { db1: 1 } }],
])("accepts a worker %s", async (_what, worker) => {
  using link = await open("work", { worker });
  expect(link.verdict).toBe("accepted");
});

it("gives an importer access to the items only if it is accepted as a worker", async () => {
  const [header, relaysFor] = [{ namespace: name, term: 7 }, { [name]: 7 }];
  using _refused = await open("work", { worker: { relaysFor } });
  using early = await open("import", header);
  expect(early.verdict).toContain("has not accepted the importer as a worker");
  using _accepted = await open("work", { worker: { relaysFor, jobs: [{ kind: "import", name }] } });
  using late = await open("import", header);
  expect(late.verdict).toBe("accepted");
});

it("refuses the export of a cachectl that cannot read cluster version 10", () => {
  const exports = new ShardExports(node.running.node);
  const run = (clusterVersion: number) =>
    exports.next({ namespaces: [name], slot: 0, session: "", part: 0, clusterVersion });
  for (const version of [0, 5, 9])
    expect(() => run(version)).toThrow("this cachectl is older than the cluster; update it");
  expect(run(10).done).toBe(true);
});
