// The key browser, client list and sign-in in a real browser. Two secure nodes serve the console
// under a sub-path of nginx, with nginx's default settings.
import { spawn } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { shortKeyName } from "../../src/model/key-name.js";
import { connect } from "../../src/sdk/index.js";
import { build } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { databases, type SharedCluster, startSharedCluster } from "../security/shared-cluster.js";
import { freePort } from "../support/port-block.js";
import { noBrowser, openBrowser, takePictures } from "./browser.js";

const nginx = "/usr/sbin/nginx";
const missing = noBrowser ?? (existsSync(nginx) ? undefined : "no nginx (apt-get install nginx)");
if (missing !== undefined) process.stderr.write(`console: skipped, ${missing}\n`);

async function startProxy({ first }: SharedCluster) {
  const [port, { folder }] = [await freePort(), first.authority];
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path ${folder}/${name};`,
  );
  const config = `daemon off; master_process off; pid ${folder}/pid; events {}
    http { access_log off; ${paths.join(" ")} server { listen 127.0.0.1:${port};
      location /ops/cache/ { proxy_pass https://${first.node.httpAddress}/;
        proxy_ssl_protocols TLSv1.2 TLSv1.3; } } }`;
  writeFileSync(join(folder, "nginx.conf"), config);
  const child = spawn(nginx, ["-p", folder, "-c", "nginx.conf", "-e", "stderr"], {
    stdio: "ignore",
  });
  const closed = once(child, "close");
  return { url: `http://127.0.0.1:${port}/ops/cache/`, stop: () => child.kill() && closed };
}

describe.skipIf(missing !== undefined)("the console behind a reverse proxy", () => {
  const markup = "<img src=x onerror=alert(1)>";
  let cluster: SharedCluster;
  let proxy: Awaited<ReturnType<typeof startProxy>>;
  let browser: Browser;

  beforeAll(async () => {
    build();
    cluster = await startSharedCluster();
    proxy = await startProxy(cluster);
    // The browser trusts only the certificate of n2.
    const certificate = readFileSync(join(cluster.first.authority.folder, "node-n2.pem"));
    const key = new X509Certificate(certificate).publicKey.export({ type: "spki", format: "der" });
    const fingerprint = createHash("sha256").update(key).digest("base64");
    browser = await openBrowser([`--ignore-certificate-errors-spki-list=${fingerprint}`]);
    await eventually(async () => expect((await fetch(`${proxy.url}livez`)).status).toBe(200));
  });

  afterAll(async () => {
    await browser?.close();
    await proxy?.stop();
    await cluster?.[Symbol.asyncDispose]();
  });

  async function openAs(role: string, name: string, url = proxy.url): Promise<Page> {
    const token = await cluster.createUser(`${role}-${name}`, [`${role} shop`]);
    const page = await browser.newPage({ viewport: { width: 360, height: 800 } });
    page.setDefaultTimeout(120_000);
    // The nodes share this process. If it stalls, the page must not try to leave the proxy.
    await page.addInitScript("performance.now = () => 0");
    await page.goto(`${url}#${name}`);
    await page.getByLabel("Token").fill(token);
    await page.getByRole("button", { name: "Sign in" }).click();
    return page;
  }

  async function select(page: Page, key: string): Promise<string | null> {
    await page.getByRole("listitem").getByText(key, { exact: true }).click();
    const item = page.getByRole("region", { name: "Item" }).filter({ hasText: key });
    await item.getByText("Replicas").waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    return item.textContent();
  }

  it("lets a writer search, inspect, delete and invalidate, and shows values as text", async () => {
    const shop = cluster.first.admin.namespace("shop");
    const binary = Buffer.concat([Buffer.from("u:"), Buffer.alloc(30_000, 0xff)]);
    await shop.set(`u:${markup}`, markup, { ttl: "20h", tags: ["<b>people</b>"] });
    await shop.set("other", "x", { tags: ["<b>people</b>"] });
    for (const key of [binary, "untouched"]) await shop.set(key, "x");
    await (await cluster.redis(cluster.root, databases.shop)).call("HSET", "u:1", "name", markup);
    await using page = await openAs("writer", "keys");
    await page.getByLabel("Key, prefix or pattern").fill("u:*");
    await page.keyboard.press("Enter");
    await page.getByText("3 keys").waitFor();
    const remove = async (button: string, remaining: string): Promise<void> => {
      expect(await page.locator("img").count()).toBe(0);
      await page.getByRole("button", { name: button }).click();
      await page
        .getByRole("dialog")
        .getByRole("button", { name: /Delete|Invalidate/ })
        .click();
      await page.getByText(remaining).waitFor();
    };
    expect(await select(page, "u:1")).toMatch(/hash.*1 element.*n\d \(primary\).*name<img/s);
    await remove("Delete…", "2 keys");
    expect(await select(page, `u:${markup}`)).toMatch(/string.*\d h.*<b>people<\/b>.*<img/s);
    await remove("Invalidate tag", "1 key");
    const shown = shortKeyName(binary, 200);
    await page.getByLabel("Key, prefix or pattern").fill(shown);
    await page.keyboard.press("Enter");
    await select(page, shown);
    await remove("Invalidate…", "0 keys");
    expect((await shop.getMany(["other", "untouched"])).map(Boolean)).toEqual([false, true]);
  });

  it("shows a reader only its namespace, without actions, and its budget as capacity", async () => {
    await cluster.first.admin.namespace("shop").set("visible", "x");
    await using page = await openAs("reader", "keys");
    expect(await select(page, "visible")).not.toMatch(/Delete|Invalidate/);
    expect(await page.getByRole("option").allTextContents()).toEqual(["shop"]);
    await page.getByRole("link", { name: "Cluster" }).click();
    await page.getByText("Memory used, of 16 MB").waitFor();
  });

  it("lists another node's clients and slow commands, but not another team's", async () => {
    for (const [team, database] of Object.entries(databases)) {
      const client = await cluster.redis(cluster.root, database, "second");
      await client.call("CONFIG", "SET", "slowlog-log-slower-than", 0);
      await client.call("CLIENT", "SETNAME", `worker-of-${team}`);
      await client.call("HGET", `key-of-${team}`, markup);
      await client.pipeline(new Array(database).fill(["NO-SUCH-COMMAND"]));
    }
    await using page = await openAs("reader", "clients");
    await page.getByText(`HGET key-of-shop ${markup}`).waitFor();
    await page.getByRole("region", { name: "Clients" }).getByText("worker-of-shop").waitFor();
    expect(await page.textContent("body")).not.toContain("-of-pay");
    await page
      .getByRole("row", { name: new RegExp(`unsupported .*\\b${databases.shop}\\b`) })
      .waitFor();
    const token = await cluster.createUser("counter", ["reader pay"]);
    const tls = { ca: cluster.first.authority.ca };
    await using client = await connect({ endpoints: [cluster.first.node.address], tls, token });
    expect((await client.admin.status()).redisRejections).toEqual({ unsupported: databases.pay });
  });

  it("closes a dialog when its user is removed, and names a token's wrong character", async () => {
    await cluster.first.admin.namespace("shop").set("revoked", "x");
    await using page = await openAs("writer", "cluster");
    await page.getByRole("link", { name: "Keys", exact: true }).click();
    await select(page, "revoked");
    await page.getByRole("button", { name: "Delete…" }).click();
    await page.getByRole("dialog").waitFor();
    await cluster.admin.users.delete("writer-cluster");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.getByLabel("Token").fill(`“${cluster.root}”`);
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByText("cannot contain the character “").waitFor();
    await page.reload();
    await page.getByText("cannot contain the character “").waitFor();
  });

  it("explains a failover to an untrusted node, and signs out without its own", async () => {
    await using page = await openAs("reader", "activity", `https://${cluster.second.http}/`);
    await page.getByRole("heading", { name: "Lost writes" }).waitFor();
    await cluster.second.stop();
    const banner = page.getByRole("alert").filter({ hasText: "may not trust their certificates" });
    expect(await banner.getByRole("link", { name: "n1" }).getAttribute("href")).toBe(
      `https://${cluster.first.node.httpAddress}/#activity`,
    );
    expect(await page.getByRole("heading", { level: 1 }).textContent()).toBe("State unknown");
    await takePictures(page, "untrusted");
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByRole("heading", { name: "Lost writes" }).waitFor({ state: "detached" });
    await page.getByRole("link", { name: "Holdfast" }).waitFor();
    expect(await page.evaluate("sessionStorage.getItem('holdfast-token')")).toBeNull();
  });
});
