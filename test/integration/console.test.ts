// The console of a real cluster in a real browser, while the node that serves the page is killed.
import { expect, it } from "vitest";
import { noBrowser, openBrowser } from "../console/browser.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

it.skipIf(noBrowser !== undefined)(
  "shows real requests, reports a killed node and explains the failover",
  async () => {
    await using cluster = await RealCluster.start({ flags: ["--shards", "16"] });
    const items = cluster.client.namespace("default");
    await items.set("greeting", new Uint8Array(1000));
    const browser = await openBrowser();
    try {
      const page = await browser.newPage();
      await page.goto(`http://${cluster.httpOf("n1")}/#traffic`);
      await page.getByRole("heading", { name: "Healthy" }).waitFor();
      await page.getByRole("heading", { name: "default 1 item" }).waitFor();
      // Only recent reads count as "now", however long the browser took to start.
      await eventually(async () => {
        await items.get("greeting");
        expect(await page.getByRole("img", { name: /^Hit ratio .* now 100 %/ }).count()).toBe(1);
      });
      cluster.signal("n1", "SIGKILL");
      await page
        .getByTitle(/^release /)
        .getByText(/^n[23]$/)
        .waitFor();
      await page.getByRole("link", { name: "Activity" }).click();
      await page
        .getByText(/shards? .*failed over from n1 to n[23]/i)
        .first()
        .waitFor();
      expect(await page.getByRole("heading", { level: 1 }).textContent()).not.toBe("Healthy");
    } finally {
      await browser.close();
    }
  },
);
