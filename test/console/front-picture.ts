// Takes the README's screenshot: the console of a real cluster under load, showing the failover
// after kill -9. Run `npm run picture` on an idle machine and review the result.
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { text } from "../../src/sdk/index.js";
import { slotMs } from "../../src/service/traffic/traffic-history.js";
import { ProcessCluster } from "../support/cluster.js";
import { repoRoot } from "../support/machine.js";
import { openBrowser } from "./browser.js";

const file = join(repoRoot, "docs/console.png");
const { values } = parseArgs({ options: { "base-port": { type: "string", default: "9601" } } });
const basePort = Number(values["base-port"]);
/** The offset of the nodes' HTTP ports from the base port. */
const httpOffset = 100;
const callers = 8;
/** Seconds of load before the kill, so that the charts have something to show. */
const warmUpSeconds = 100;

await using cluster = await ProcessCluster.start({ nodes: 3, basePort });
const items = cluster.client.namespace("default", { codec: text });
await using browser = await openBrowser();
let isStopped = false;
const load = Array.from({ length: callers }, async (_, caller) => {
  for (let at = caller; !isStopped; at += callers) {
    const key = `user:${at % 2000}`;
    await items.getOrLoad(key, () => `name of ${key}`, { ttl: "10m" }).catch(() => undefined);
    await delay(5);
  }
});
const page = await browser.newPage({
  viewport: { width: 1200, height: 872 },
  colorScheme: "light",
});
await page.goto(`http://127.0.0.1:${basePort + httpOffset}/#cluster`);
await delay(warmUpSeconds * 1000);
// Wait for the middle of a chart interval, since its start has no data yet.
await delay((1.5 * slotMs - (Date.now() % slotMs)) % slotMs);
// Kill neither the leader nor the node that serves the page, as in a typical failure.
const { leader } = await cluster.client.admin.status();
cluster.program(leader === "n2" ? "n3" : "n2").kill();
const killedAt = performance.now();
await page.getByText("failed over from").first().waitFor();
await page.getByText("unavailable").first().waitFor({ state: "hidden" });
const seconds = (performance.now() - killedAt) / 1000;
await page.screenshot({ path: file });
isStopped = true;
await Promise.all(load);
process.stdout.write(`${file}, ${seconds.toFixed(1)} s after the kill\n`);
