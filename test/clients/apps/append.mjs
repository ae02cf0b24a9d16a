// Appends numbers through ioredis, which resends unanswered commands itself; see ../run.ts.
import { setTimeout as delay } from "node:timers/promises";
import { Cluster, Redis } from "ioredis";

const [prefix, mode, ...ports] = process.argv.slice(2);
const nodes = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const client = mode === "proxy" ? new Redis(nodes[0]) : new Cluster(nodes);
client.on("error", () => undefined);
for (let number = 0; ; number++) {
  const line = await client.rpush(`${prefix}:${number % 16}`, number).then(
    () => `ok ${number}`,
    (error) => `error ${error.message}`,
  );
  process.stdout.write(`${line}\n`);
  await delay(20);
}
