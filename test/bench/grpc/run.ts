// `npm run bench -- grpc`: the latency of unary reads from a Go client, on the key's primary and
// through another node, beside etcd. Needs Go, and grpc-go in GOPATH or from Debian.

import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { table } from "../../../cli/output/table.js";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, runBench } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { summarize } from "../../support/samples.js";
import { EtcdPeer, etcdVersion, rangeRequest } from "../control/etcd-peer.js";

/** `request` is in base64. */
type Target = Readonly<Record<"name" | "address" | "method" | "request", string>>;

const key = "greeting";
const value = "v".repeat(100);
const fullRun = { warmUpCalls: 10_000, turns: 10, callsPerTurn: 250 };
const quickRun = { warmUpCalls: 100, turns: 2, callsPerTurn: 50 };

async function bench({ basePort, quick }: BenchOptions): Promise<BenchResult> {
  // With one shard, the key's primary is the only one.
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort, shards: 1 });
  const peer = etcdVersion();
  await using etcd = peer === undefined ? undefined : await EtcdPeer.start(basePort + 150);
  const primary = await primaryOf(cluster);
  const targets = [
    ...(await holdfastTargets(cluster, primary)),
    ...(etcd ? await etcdTargets(etcd) : []),
  ];
  const latencies = await runClient({ targets, value, ...(quick ? quickRun : fullRun) });
  if ((await primaryOf(cluster)) !== primary) throw new Error("the primary changed during the run");
  const rows = targets.map(({ name }, at) => ({ name, ...summarize(latencies[at] ?? []) }));
  const heads = ["READ", "P50 MS", "P99 MS", "MAX MS", "CALLS"].map((head) => ({ head }));
  return {
    versions: { Holdfast: holdfastVersion(), ...(peer && { etcd: peer }) },
    text: table(
      heads,
      rows.map((row) => Object.values(row)),
    ),
    record: { rows },
  };
}

async function primaryOf(cluster: ProcessCluster): Promise<string> {
  const [shard, ...others] = await cluster.client.admin.shards();
  if (others.length > 0) throw new Error("the shard was split");
  return cluster.program(shard?.record.primary?.node ?? "").address;
}

async function holdfastTargets(cluster: ProcessCluster, primary: string): Promise<Target[]> {
  await cluster.client.namespace("default").set(key, Buffer.from(value), { ttl: "1h" });
  const { path: method, requestSerialize } = cacheServiceDefinition.get;
  const request = requestSerialize({ namespace: "default", key: Buffer.from(key) }).toString(
    "base64",
  );
  const other = cluster.addresses.find((address) => address !== primary) ?? "";
  return [
    { name: "Holdfast, local", address: primary, method, request },
    { name: "Holdfast, forwarded", address: other, method, request },
  ];
}

async function etcdTargets(etcd: EtcdPeer): Promise<Target[]> {
  await etcd.put(key, value);
  const method = "/etcdserverpb.KV/Range";
  const [linearizable = "", serializable = ""] = [false, true].map((isSerializable) =>
    rangeRequest(key, isSerializable).toString("base64"),
  );
  const { leader, follower } = etcd.addresses;
  return [
    { name: "etcd, leader", address: leader, method, request: linearizable },
    { name: "etcd, follower", address: follower, method, request: linearizable },
    { name: "etcd, serializable", address: leader, method, request: serializable },
  ];
}

async function runClient(plan: object): Promise<number[][]> {
  const source = fileURLToPath(new URL("client.go", import.meta.url));
  const paths = [process.env["GOPATH"], "/usr/share/gocode"].filter(Boolean);
  const env = { ...process.env, GOPATH: paths.join(":"), GO111MODULE: "off" };
  const options = { env, maxBuffer: 2 ** 26 };
  const { stdout } = await promisify(execFile)(
    "go",
    ["run", source, JSON.stringify(plan)],
    options,
  );
  return JSON.parse(stdout);
}

runBench("bench grpc", bench);
