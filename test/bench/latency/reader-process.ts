// The client of the latency benchmark. It has its own process, so that filling and administering
// the clusters does not delay its reads.

import { Client, credentials } from "@grpc/grpc-js";
import { Cluster, Redis } from "ioredis";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import { quantile } from "../../support/samples.js";
import { type Path, readAtFixedRate } from "./fixed-rate.js";
import { firstReadItem, keyOf } from "./items.js";
import { type PathName, type ReaderOptions, sdkOf } from "./reader.js";

const options: ReaderOptions = JSON.parse(process.argv[2] ?? "");
const { build, endpoint, items, proxyPort, redisPort } = options;
const nearKeys = 100;
const randomKey = (among = items - firstReadItem): string =>
  keyOf(firstReadItem + Math.floor(Math.random() * among));

const { connect } = await sdkOf(build);
const endpoints = [endpoint];
const sdk = (await connect({ endpoints })).namespace("default");
const near = (await connect({ endpoints, near: { maxBytes: "8mb" } })).namespace("default");
const proxy = new Redis(proxyPort, "127.0.0.1", { lazyConnect: true }).on("error", () => undefined);
const redis = new Cluster([{ host: "127.0.0.1", port: redisPort }], { lazyConnect: true });
const grpc = new Client(endpoint, credentials.createInsecure());

function grpcGet(): Promise<boolean> {
  const { path, requestSerialize, responseDeserialize } = cacheServiceDefinition.get;
  const request = { namespace: "default", key: Buffer.from(randomKey()) };
  return new Promise((resolve, reject) => {
    grpc.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, reply) =>
      reply === undefined ? reject(error) : resolve(reply.value.length > 0),
    );
  });
}

const reads: Record<PathName, Path["read"]> = {
  empty: async () => true,
  near: async () => (await near.get(randomKey(nearKeys))) !== undefined,
  sdk: async () => (await sdk.get(randomKey())) !== undefined,
  proxy: async () => (await proxy.getBuffer(randomKey())) !== null,
  grpc: grpcGet,
  redis: async () => (await redis.getBuffer(randomKey())) !== null,
};

/** A thousand unary gRPC calls a second would saturate a slow core. */
const rateOf = (name: PathName): number => (name === "grpc" ? 200 : 1000);

async function warmUp(name: PathName): Promise<void> {
  const caller = async (): Promise<void> => {
    for (let left = 5 * rateOf(name); left > 0; left--) await reads[name]();
  };
  await Promise.all(Array.from({ length: 4 }, caller));
}

for (const name of options.paths) await warmUp(name);
let stop: ReturnType<typeof readAtFixedRate> | undefined;
process.on("disconnect", () => process.exit());
process.on("message", async (message: readonly PathName[] | "stop") => {
  if (message !== "stop") {
    stop = readAtFixedRate(
      message.map((name) => ({ name, perSecond: rateOf(name), read: reads[name] })),
    );
    return;
  }
  const paths = Object.entries((await stop?.()) ?? {}).map(([name, { ms, ...counts }]) => {
    const [p50, p99, p999] = [0.5, 0.99, 0.999].map((one) => +quantile(ms, one).toFixed(3));
    return [name, { p50, p99, p999, reads: ms.length, ...counts }];
  });
  process.send?.(Object.fromEntries(paths));
});
process.send?.("ready");
