// `npm run fuzz -- doors --minutes 60 --seed 1`: fuzzes a secured node's listeners with no
// credentials or a restricted user's. Exits with 1 if the node crashes, stops serving or leaks
// memory, or if a request causes an internal error.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Redis } from "ioredis";
import { internalErrorMessage } from "../../src/driver/internal-errors.js";
import { ProcessCluster } from "../support/cluster.js";
import { residentBytes } from "../support/machine.js";
import { FuzzClients } from "./listeners/fuzz-clients.js";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "1" },
    seed: { type: "string", default: "1" },
    "base-port": { type: "string", default: "9601" },
  },
});

const perRound = 2000;
/** The permitted memory growth after the warm-up rounds. */
const growthMax = 96 * 1024 * 1024;
const warmRounds = 5;
/** Script threads exit after a minute without work. */
const restMs = 75_000;

/** Offsets from the base port of the first node's Redis listeners. */
const redisOffsets = [50, 150];

/** Creates a user restricted to database 1 and returns its token. */
async function newRestrictedUser({ client }: ProcessCluster): Promise<string> {
  const { admin } = client;
  // The first namespace has all the memory.
  await admin.setNamespace("default", { max_bytes: "16mb" });
  const { index } = await admin.createNamespace("strangers", { redis_db: "1", max_bytes: "16mb" });
  await admin.waitEffective("strangers", index, { timeoutMs: 20_000 });
  await admin.users.create("stranger", [{ role: "writer", namespaces: "strangers" }]);
  return (await admin.users.newToken("stranger")).token;
}

const inMb = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MB`;

/** Under load, the garbage of runaway scripts varies by far more than the permitted growth. */
async function bytesAtRest(pid: number): Promise<number> {
  await delay(restMs);
  const bytes = residentBytes(pid);
  process.stdout.write(`at rest: ${inMb(bytes)}\n`);
  return bytes;
}

async function main(): Promise<void> {
  const endsAt = performance.now() + Number(values.minutes) * 60_000;
  const basePort = Number(values["base-port"]);
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort, secure: true });
  const items = cluster.client.namespace("default");
  await items.set("k", Buffer.from("v"));
  const [folder, pid] = [cluster.folderOf("n1"), cluster.program("n1").pid ?? 0];
  const [cert, key] = [join(folder, "node.pem"), join(folder, "node.key")];
  const [address = ""] = cluster.addresses;
  const ports = redisOffsets.map((offset) => basePort + offset);
  const listeners = { redis: { ports, token: await newRestrictedUser(cluster) } };
  const target = { address, httpAddress: `127.0.0.1:${basePort + 100}`, cert, key, ...listeners };
  const { HOLDFAST_CA: ca = "", HOLDFAST_TOKEN: password = "" } = await cluster.environment();
  const tls = { ca: readFileSync(ca) };
  const redis = new Redis(ports[0] ?? 0, "127.0.0.1", { tls, password });
  let before = 0;
  for (let round = 1; performance.now() < endsAt || round <= warmRounds; round++) {
    const seed = Number(values.seed) + round - 1;
    await new FuzzClients(seed, target).run(perRound);
    if ((await items.get("k")) === undefined) throw new Error(`seed ${seed}: the item is gone`);
    if ((await redis.get("k")) !== "v") throw new Error(`seed ${seed}: Redis has no item`);
    if (cluster.program("n1").pid !== pid) throw new Error(`seed ${seed}: the node has ended`);
    const log = readFileSync(join(folder, "node.log"), "utf8").split("\n");
    const failure = log.find((line) => line.includes(internalErrorMessage));
    if (failure !== undefined) throw new Error(`seed ${seed}: ${failure}`);
    process.stdout.write(`seed ${seed}: ${perRound} strangers, ${inMb(residentBytes(pid))}\n`);
    if (round === warmRounds) before = await bytesAtRest(pid);
  }
  const growth = (await bytesAtRest(pid)) - before;
  if (growth > growthMax) throw new Error(`the node has grown by ${inMb(growth)}`);
  redis.disconnect();
}

await main();
