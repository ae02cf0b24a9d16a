// Takes screenshots of every console page with simulated clusters: `node --import tsx
// test/console/pictures.ts DIR`.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { openGuard } from "../../src/api/admission/guard.js";
import { Console } from "../../src/api/console/console.js";
import { HttpServer } from "../../src/api/http/server.js";
import { freePort } from "../support/port-block.js";
import { openBrowser } from "./browser.js";
import { SimulatedSource } from "./simulated-source.js";

const folder = process.argv[2] ?? "pictures";
mkdirSync(folder, { recursive: true });
const browser = await openBrowser();
for (const nodes of [3, 100]) {
  const source = new SimulatedSource(nodes, nodes === 3 ? 64 : 1024);
  const listener = {
    notReady: () => undefined,
    metrics: () => Promise.resolve(""),
    metricsType: "",
  };
  const http = new HttpServer({ ...listener, console: new Console(source, openGuard) });
  const address = `127.0.0.1:${await freePort()}`;
  await http.listen(address);
  for (const [variant, width, colorScheme] of [
    ["light", 1360, "light"],
    ["dark", 1360, "dark"],
    ["phone", 390, "light"],
  ] as const) {
    const page = await browser.newPage({ viewport: { width, height: 880 }, colorScheme });
    page.on("console", (message) => process.stderr.write(`${message.text()}\n`));
    page.on("pageerror", (error) => process.stderr.write(`${error.stack}\n`));
    for (const name of ["cluster", "traffic", "activity", "hot-keys"]) {
      await page.goto(`http://${address}/#${name}`);
      await page.getByRole("status").first().waitFor();
      await page.screenshot({
        path: join(folder, `${name}-${nodes}-${variant}.png`),
        fullPage: true,
      });
    }
    await page.close();
  }
  await http.close();
}
await browser.close();
