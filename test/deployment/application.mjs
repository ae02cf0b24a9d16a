// An application that reads and writes until SIGTERM, and then prints its errors. The key `kept` is
// written by the first such application, and must still exist for all later ones.
import { connect } from "/opt/holdfast/dist/src/sdk/index.js";

const [endpoints, mode] = process.argv.slice(2);
const secured =
  mode === "secure"
    ? {
        tls: {
          ca: "/run/holdfast/tls/ca.pem",
          cert: "/run/holdfast/tls/client-admin.pem",
          key: "/run/holdfast/tls/client-admin.key",
        },
      }
    : {};
const cache = await connect({ endpoints: endpoints.split(","), timeoutMs: 30_000, ...secured });
const items = cache.namespace("default");
const errors = [];
let operations = 0;
let isOver = false;

async function work(worker) {
  for (let turn = 0; !isOver; turn++) {
    const key = `${worker}.${turn % 100}`;
    try {
      await items.set(key, Buffer.from(`${turn}`), { writeConcern: "insync" });
      const found = await items.get(key);
      if (Buffer.from(found ?? []).toString() !== `${turn}`) throw new Error(`${key} is ${found}`);
      operations += 2;
    } catch (error) {
      errors.push(String(error));
    }
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
}

const kept = await items.get("kept");
if (kept === undefined) await items.set("kept", Buffer.from("yes"), { writeConcern: "insync" });
process.once("SIGTERM", () => {
  isOver = true;
});
process.stdout.write("working\n");
await Promise.all([0, 1, 2, 3].map(work));
await cache.close();
process.stdout.write(`${JSON.stringify({ operations, errors, foundKept: kept !== undefined })}\n`);
// grpc-js cannot cancel a connection attempt to an unreachable address, which would keep the
// process alive for two minutes.
process.exit(0);
