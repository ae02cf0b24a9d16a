// The console's page in a real browser, with simulated clusters.
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type AccessGuard, openGuard } from "../../src/api/admission/guard.js";
import { Console } from "../../src/api/console/console.js";
import { HttpServer } from "../../src/api/http/server.js";
import { CacheError } from "../../src/model/cache-error.js";
import { build } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { freePort } from "../support/port-block.js";
import { noBrowser, openBrowser } from "./browser.js";
import { SimulatedSource } from "./simulated-source.js";

if (noBrowser !== undefined) process.stderr.write(`console: skipped, ${noBrowser}\n`);

describe.skipIf(noBrowser !== undefined)("the console's page", () => {
  let browser: Browser;
  const servers: HttpServer[] = [];

  beforeAll(async () => {
    build();
    browser = await openBrowser();
  });

  afterAll(async () => {
    await browser?.close();
    for (const server of servers) await server.close();
  });

  async function serve(
    source: SimulatedSource,
    guard: AccessGuard = openGuard,
  ): Promise<{ url: string; http: HttpServer }> {
    const listener = {
      notReady: () => undefined,
      metrics: () => Promise.resolve(""),
      metricsType: "",
    };
    const http = new HttpServer({ ...listener, console: new Console(source, guard) });
    const address = `127.0.0.1:${await freePort()}`;
    await http.listen(address);
    servers.push(http);
    return { url: `http://${address}`, http };
  }

  /** Opens a page, and collects its errors and its requests to other origins. */
  async function open(url: string, width = 1300): Promise<{ page: Page; faults: string[] }> {
    const page = await browser.newPage({ viewport: { width, height: 800 } });
    const faults: string[] = [];
    page.on("pageerror", (error) => faults.push(String(error)));
    page.on("console", (message) => {
      if (message.type() === "error") faults.push(message.text());
    });
    page.on("request", (request) => {
      const requestUrl = request.url();
      if (!requestUrl.startsWith(url) && !requestUrl.startsWith("data:")) faults.push(requestUrl);
    });
    await page.goto(url);
    await page.getByRole("heading", { level: 1 }).waitFor();
    return { page, faults };
  }

  it("shows 100 nodes on every page, fits a phone and supports the keyboard", async () => {
    const { url } = await serve(new SimulatedSource(100, 256));
    const { page, faults } = await open(url, 360);
    for (const name of [
      "Cluster",
      "Traffic",
      "Keys",
      "Memory",
      "Clients",
      "Activity",
      "Hot keys",
    ]) {
      await page.getByRole("link", { name, exact: true }).focus();
      await page.keyboard.press("Enter");
      await page.locator(`nav [aria-current=page]:text("${name}")`).waitFor();
      const widths = "[document.documentElement.scrollWidth, innerWidth]";
      const [content, screen] = (await page.evaluate(widths)) as [number, number];
      expect([name, content]).toEqual([name, screen]);
    }
    await page.getByRole("cell", { name: "user:4711:cart" }).waitFor();
    await page.goto(`${url}/#cluster`);
    await page.getByRole("button", { name: "n42" }).press("Enter");
    await page.getByRole("img", { name: "primaries on n42" }).waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });

  it("asks for confirmation before a change, and shows why one is rejected", async () => {
    const source = new SimulatedSource(3, 16);
    const { url } = await serve(source);
    const { page, faults } = await open(url);
    await page.getByRole("spinbutton", { name: "Shard" }).fill("5");
    await page.getByRole("button", { name: "Fail over…" }).click();
    const dialog = page.getByRole("dialog", { name: "Fail over shard 5?" });
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "hidden" });
    expect(source.actions).toEqual([]);
    await page.getByRole("button", { name: "Fail over…" }).click();
    source.refusal = new CacheError("CONFLICT", "no copy is <b>in sync</b>");
    await dialog.getByRole("button", { name: "Fail over" }).click();
    await dialog.getByText("no copy is <b>in sync</b>").waitFor();
    source.refusal = undefined;
    await dialog.getByRole("button", { name: "Fail over" }).click();
    await dialog.waitFor({ state: "hidden" });
    const { primary, copies } = source.shards[5] ?? {};
    expect(copies).not.toContain(primary);
    const request = { kind: "fail-over", shard: 5, to: copies?.[0] };
    expect(source.actions).toEqual([
      expect.objectContaining(request),
      expect.objectContaining(request),
    ]);
    // The browser itself logs the 409 response.
    expect(faults.filter((fault) => !fault.includes("409"))).toEqual([]);
    await page.close();
  });

  it("keeps the chosen shard, and cannot cancel a request that was sent", async () => {
    const source = new SimulatedSource(3, 16);
    const { page } = await open((await serve(source)).url);
    const field = page.getByRole("spinbutton", { name: "Shard" });
    await field.fill("");
    source.problems = ["A redraw."];
    source.changed();
    await page.getByText("A redraw.").waitFor();
    expect(await field.inputValue()).toBe("");
    const arcOf = (shard: number) => page.locator(".ring > g > g").nth(shard).locator("path");
    await arcOf(3).first().click();
    await arcOf(7).first().hover();
    await page.getByRole("img", { name: /^Shard 7/ }).waitFor();
    await page.getByRole("button", { name: "Fail over…" }).click();
    const dialog = page.getByRole("dialog", { name: "Fail over shard 3?" });
    let finish: (() => void) | undefined;
    source.act = (_action, _viewer, respond) => {
      finish = () => respond(new CacheError("CONFLICT", "too late"));
    };
    await dialog.getByRole("button", { name: "Fail over" }).click();
    await dialog.getByRole("button", { name: "Cancel", disabled: true }).waitFor();
    for (let count = 0; count < 3; count++) await page.keyboard.press("Escape");
    await eventually(() => expect(finish).toBeDefined());
    finish?.();
    await dialog.getByText("too late").waitFor();
    await page.close();
  });

  it("aligns its charts", async () => {
    const { page } = await open((await serve(new SimulatedSource(3, 16))).url, 1280);
    const charts = await page.locator(".chart svg").all();
    const tops = await Promise.all(charts.map(async (one) => (await one.boundingBox())?.y));
    expect(tops).toEqual(new Array(4).fill(tops[0]));
    await page.close();
  });

  it("shows memory usage and keys as text, and reassigns memory after confirmation", async () => {
    const source = new SimulatedSource(3, 16);
    const { url } = await serve(source);
    const { page, faults } = await open(url, 360);
    await page.getByRole("link", { name: "Memory", exact: true }).click();
    await page.getByRole("cell", { name: "<img src=x>:long" }).waitFor();
    await page.getByText("95.0 %").waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    await page.getByRole("button", { name: "Move…" }).click();
    const dialog = page.getByRole("dialog", { name: "Move 200 MB from prices to sessions?" });
    await dialog.getByRole("button", { name: "Move" }).click();
    await dialog.waitFor({ state: "hidden" });
    expect(source.actions).toMatchObject([{ kind: "move-memory", bytes: 200 * 2 ** 20 }]);
    expect(faults).toEqual([]);
    await page.close();
  });

  it("validates a policy change first and sends only the differences", async () => {
    const source = new SimulatedSource(3, 16);
    const { url } = await serve(source);
    const { page } = await open(`${url}/#traffic`);
    await page.getByRole("button", { name: "Settings…" }).first().click();
    await page.getByRole("dialog").getByLabel("eviction").selectOption("lru");
    await page.getByRole("button", { name: "Review…" }).click();
    await page.getByText("adaptive → lru").waitFor();
    await page.getByRole("button", { name: "Apply" }).click();
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    const change = { namespace: "sessions", version: 5, config: { eviction: "lru" } };
    expect(source.actions).toEqual([
      expect.objectContaining({ ...change, isTrial: true }),
      expect.objectContaining({ ...change, isTrial: false }),
    ]);
    await page.close();
  });

  it("accepts a loss only after it has shown the refusal", async () => {
    const source = new SimulatedSource(3, 16);
    const { url } = await serve(source);
    const { page } = await open(`${url}/#traffic`);
    source.refusal = new CacheError("LOSS_NOT_ACCEPTED", "it would evict 20 unevictable items");
    await page.getByRole("button", { name: "Settings…" }).first().click();
    await page.getByRole("dialog").getByLabel("eviction").selectOption("lru");
    await page.getByRole("button", { name: "Review…" }).click();
    await page.getByText("20 unevictable items").waitFor();
    source.refusal = undefined;
    await page.getByRole("button", { name: "Accept the loss" }).click();
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    expect(source.actions).toMatchObject([
      { isTrial: true, acceptLoss: false },
      { isTrial: false, acceptLoss: true },
    ]);
    await page.close();
  });

  it("formats commands as code and notes what the user's roles hide", async () => {
    const source = new SimulatedSource(3, 16);
    source.problems = ["2 of 3 votes are left (`cachectl raft status`)."];
    const view = () => ({ has: (name: string) => name === "sessions" });
    const { url } = await serve(source, { ...openGuard, view });
    const { page } = await open(url);
    await page.locator("code", { hasText: /^cachectl raft status$/ }).waitFor();
    await page.getByText("Showing only the namespaces that your roles allow").waitFor();
    await page.close();
  });

  it("offers sign-out only to signed-in users", async () => {
    const guard: AccessGuard = { ...openGuard, isOpen: false };
    let refusal: CacheError | undefined = new CacheError("UNAUTHENTICATED", "no such token");
    const { url } = await serve(new SimulatedSource(3, 16), {
      ...guard,
      checkAccess: () => refusal,
    });
    const { page } = await open(url);
    const signOut = page.getByRole("button", { name: /^Sign .*out$/ });
    const signIn = async (token: string) => {
      await page.getByLabel("Token").fill(token);
      await page.getByRole("button", { name: "Sign in" }).click();
    };
    await signIn("wrong");
    await page.getByRole("alert").getByText("no such token").waitFor();
    expect(await signOut.count()).toBe(0);
    refusal = undefined;
    await signIn("right");
    await signOut.waitFor();
    await page.close();
  });

  it("fails over to another node, and shows a banner only while disconnected", async () => {
    const [first, second] = [new SimulatedSource(3, 16), new SimulatedSource(3, 16)];
    const [from, to] = [await serve(first), await serve(second)];
    Object.assign(second, { self: "n2", release: "0.2.0" });
    const addresses = [from, to].map(({ url }) => ({ address: "", httpAddress: url.slice(7) }));
    for (const source of [first, second]) {
      source.nodes = () => addresses as never;
      source.nodeViews[0] = { ...source.nodeViews[0], url: from.url } as never;
      source.nodeViews[1] = { ...source.nodeViews[1], url: to.url } as never;
    }
    const page = await browser.newPage();
    await page.goto(from.url);
    await eventually(() => expect(first.watchers).toBe(1));
    await page.getByRole("heading", { level: 1 }).waitFor();
    await from.http.close();
    await page
      .getByTitle(/^release /)
      .getByText("n2")
      .waitFor();
    await page.getByRole("alert").waitFor({ state: "detached" });
    await eventually(() => expect(second.watchers).toBe(1));
    await page.getByRole("link", { name: "Clients" }).click();
    await page.getByText("from release 0.1.0, but n2 runs 0.2.0").waitFor();
    await page.getByRole("link", { name: "Cluster" }).click();
    await to.http.close();
    await page.getByRole("alert").getByText("n2 is not responding.").waitFor();
    await page.getByRole("heading", { name: "State unknown" }).waitFor();
    await page.close();
  });
});
