// `npm run demo:regions`: what people in three regions see while a row changes, a region is cut off
// and comes back, and the home region dies.

import { parseArgs } from "node:util";
import { facts } from "../../cli/output/table.js";
import type { RegionClient } from "../bench/regions/region-client.js";
import { oneWayMs, RegionCluster } from "../bench/regions/region-cluster.js";
import { say } from "../support/command-line.js";
import { median, quantile, rounded } from "../support/samples.js";

const { values } = parseArgs({
  options: {
    quick: { type: "boolean", default: false },
    "base-port": { type: "string", default: "9801" },
  },
});
const basePort = Number(values["base-port"]);
const layout = { shards: 16, regions: ["eu", "eu", "us", "us", "ap"] };
const [home, away] = ["eu", "us"] as const;
const key = "price";
const readMs = values.quick ? 300 : 3000;

/** The same time in all processes of this machine. */
const clock = (): number => performance.timeOrigin + performance.now();

function tell(text: string): void {
  process.stdout.write(`${text}\n`);
}

function title(text: string): void {
  tell(`\n== ${text}`);
}

/** The answers to readers of one region in a while. */
async function readersOf(client: RegionClient): Promise<readonly [string, string]> {
  const { times, local, failed } = await client.ask("read", { keys: [key], ms: readMs });
  const all = times.length + failed;
  const near = all === 0 ? 0 : Math.round((100 * local) / all);
  const slowest = rounded(quantile(times, 0.99));
  const speed = `half of them in ${rounded(median(times))} ms, 99 % in ${slowest} ms`;
  const seen = times.length === 0 ? "none was answered" : speed;
  return [
    client.region,
    `${all} reads, ${near} % answered in the region, ${failed} refused; ${seen}`,
  ];
}

/** Changes the row, and says when each region saw it. */
async function change(writer: RegionClient, readers: readonly RegionClient[], value: string) {
  const begunAt = clock();
  const written = writer.ask("write", { keys: [key], value });
  const seen = await Promise.all(
    readers.map(async (client) => {
      const at = await client.ask("awaitValue", { key, value });
      const way = oneWayMs(writer.region, client.region);
      return [
        client.region,
        `sees ${value} after ${Math.round(at - begunAt)} ms (light: ${way})`,
      ] as const;
    }),
  );
  await written;
  tell(facts(seen));
}

async function demo(): Promise<void> {
  tell("Five nodes in three regions: eu (2, home), us (2), ap (1).");
  tell("Round trips: eu–us 80 ms, us–ap 110 ms, eu–ap 150 ms.");
  await using world = await RegionCluster.start({ ...layout, basePort });
  await world.settle(home, "region");
  const { admin } = world.operator;
  const fields = { read_mode: "bounded", max_staleness_ms: "1000", write_concern: "insync" };
  const { index } = await admin.createNamespace("bench", { ...fields, max_bytes: "16mb" });
  await admin.waitEffective("bench", index);
  const [eu, us, ap] = [
    await world.client("eu"),
    await world.client("us"),
    await world.client("ap"),
  ];
  const all = [eu, us, ap];
  await eu.ask("write", { keys: [key], value: "10 €" });

  title("Everybody reads, and the row changes in eu");
  const reading = Promise.all(all.map(readersOf));
  await change(eu, all, "11 €");
  tell(facts(await reading));

  title("us is cut off from everybody");
  world.setCut(away, true);
  tell(facts(await Promise.all(all.map(readersOf))));
  await change(eu, [eu, ap], "12 €");
  await world.until("a quick refusal", async () => {
    const { times } = await us.ask("tryWrites", { count: 3 });
    return times.length === 3 && Math.max(...times) < 50;
  });
  const { times } = await us.ask("tryWrites", { count: 50 });
  tell(facts([["us", `writes are refused, each within ${Math.ceil(quantile(times, 0.99))} ms`]]));

  title("us is back");
  const backAt = clock();
  world.setCut(away, false);
  const at = await us.ask("awaitValue", { key, value: "12 €" });
  tell(facts([["us", `sees 12 € after ${Math.round(at - backAt)} ms`]]));

  title("eu, the home region, dies");
  await world.settle(home, "region");
  const killedAt = clock();
  world.kill(home);
  const again = await us.ask("awaitWrites", { keys: ["another"] });
  const kept = await ap.ask("count", { keys: [key], value: "12 €" });
  if (kept !== 1) throw new Error("ap has lost the row");
  tell(
    facts([
      ["us", `writes again after ${Math.round(again - killedAt)} ms`],
      ["ap", "still reads 12 €"],
    ]),
  );
}

for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
say("starting the nodes");
demo().then(
  () => process.exit(0),
  (error: unknown) => {
    process.stderr.write(`demo:regions: ${error instanceof Error ? error.stack : String(error)}\n`);
    process.exit(1);
  },
);
