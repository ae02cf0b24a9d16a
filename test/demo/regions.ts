// `npm run demo:regions`: what clients in three regions see while a row changes, a region is
// partitioned and recovers, and the home region dies.

import { propertyTable } from "../../cli/output/table.js";
import { oneWayMs, type RegionClient, RegionCluster } from "../bench/regions/region-cluster.js";
import { log, readFlags, runMain } from "../support/command-line.js";
import { median, quantile, rounded } from "../support/samples.js";

const flags = readFlags({ quick: false, "base-port": 9801 });
const basePort = flags["base-port"];
const layout = { shards: 16, regions: ["eu", "eu", "us", "us", "ap"] };
const [home, remote] = ["eu", "us"] as const;
const key = "price";
const readMs = flags.quick ? 300 : 3000;

/** A clock that all processes on this machine share. */
const clock = (): number => performance.timeOrigin + performance.now();

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

function printTitle(text: string): void {
  print(`\n== ${text}`);
}

/** The responses that one region's readers get over an interval. */
async function measureReads(client: RegionClient): Promise<readonly [string, string]> {
  const { times, local, failed } = await client.call("read", { keys: [key], ms: readMs });
  const all = times.length + failed;
  const localPct = all === 0 ? 0 : Math.round((100 * local) / all);
  const slowest = rounded(quantile(times, 0.99));
  const speed = `half of them in ${rounded(median(times))} ms, 99 % in ${slowest} ms`;
  const seen = times.length === 0 ? "none was answered" : speed;
  return [
    client.region,
    `${all} reads, ${localPct} % answered in the region, ${failed} refused; ${seen}`,
  ];
}

/** Changes the row, and reports when each region saw it. */
async function change(writer: RegionClient, readers: readonly RegionClient[], value: string) {
  const startedAt = clock();
  const written = writer.call("write", { keys: [key], value });
  const seen = await Promise.all(
    readers.map(async (client) => {
      const at = await client.call("awaitValue", { key, value });
      const latencyMs = oneWayMs(writer.region, client.region);
      return [
        client.region,
        `sees ${value} after ${Math.round(at - startedAt)} ms (light: ${latencyMs})`,
      ] as const;
    }),
  );
  await written;
  print(propertyTable(seen));
}

async function demo(): Promise<void> {
  print("Five nodes in three regions: eu (2, home), us (2), ap (1).");
  print("Round trips: eu–us 80 ms, us–ap 110 ms, eu–ap 150 ms.");
  await using world = await RegionCluster.start({ ...layout, basePort });
  await world.setHome(home, "region");
  await world.createNamespace();
  const [eu, us, ap] = [
    await world.client("eu"),
    await world.client("us"),
    await world.client("ap"),
  ];
  const all = [eu, us, ap];
  await eu.call("write", { keys: [key], value: "10 €" });

  printTitle("Everybody reads, and the row changes in eu");
  const reading = Promise.all(all.map(measureReads));
  await change(eu, all, "11 €");
  print(propertyTable(await reading));

  printTitle("us is cut off from everybody");
  world.setCut(remote, true);
  print(propertyTable(await Promise.all(all.map(measureReads))));
  await change(eu, [eu, ap], "12 €");
  await world.untilRejecting(us);
  const { times } = await us.call("tryWrites", { count: 50 });
  print(
    propertyTable([
      ["us", `writes are refused, each within ${Math.ceil(quantile(times, 0.99))} ms`],
    ]),
  );

  printTitle("us is back");
  const healedAt = clock();
  world.setCut(remote, false);
  const at = await us.call("awaitValue", { key, value: "12 €" });
  print(propertyTable([["us", `sees 12 € after ${Math.round(at - healedAt)} ms`]]));

  printTitle("eu, the home region, dies");
  await world.setHome(home, "region");
  const killedAt = clock();
  world.kill(home);
  const resumedAt = await us.call("awaitWrites", { keys: ["another"] });
  const foundCount = await ap.call("count", { keys: [key], value: "12 €" });
  if (foundCount !== 1) throw new Error("ap has lost the row");
  print(
    propertyTable([
      ["us", `writes again after ${Math.round(resumedAt - killedAt)} ms`],
      ["ap", "still reads 12 €"],
    ]),
  );
}

log("starting the nodes");
runMain("demo:regions", demo);
