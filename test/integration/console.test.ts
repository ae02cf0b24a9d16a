// The console of a real cluster in a real browser. The effect of each action is checked through the
// admin API. The tests share one cluster, and the last ones kill its nodes.
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { text } from "../../src/sdk/index.js";
import { OriginWorker } from "../../src/workers/origin/index.js";
import { noBrowser, openBrowser, takePictures } from "../console/browser.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";
import { postgresBinDir, TestPostgres } from "../workers/origin/own-postgres.js";

let cluster: RealCluster;
let browser: Browser;

beforeAll(async () => {
  if (noBrowser !== undefined) return;
  [cluster, browser] = await Promise.all([
    RealCluster.start({ flags: ["--shards", "6"] }),
    openBrowser(),
  ]);
});

afterAll(async () => {
  await browser?.close();
  await cluster?.[Symbol.asyncDispose]();
});

const admin = () => cluster.client.admin;
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const times = (count: number, work: (at: number) => Promise<unknown>) =>
  Promise.all(Array.from({ length: count }, (_, at) => work(at)));

async function open(name: string, node = "n1"): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(120_000);
  await page.goto(`http://${cluster.httpOf(node)}/#${name}`);
  return page;
}

async function confirm(page: Page, verb: string): Promise<void> {
  await page.getByRole("dialog").getByRole("button", { name: verb, exact: true }).click();
  await page.getByRole("dialog").waitFor({ state: "hidden" });
}

async function create(name: string, config: Record<string, string>) {
  const { index } = await admin().createNamespace(name, { max_bytes: "4mb", ...config });
  await admin().waitEffective(name, index);
  return cluster.client.namespace(name, { codec: text });
}

async function configOf(name: string) {
  return (await admin().namespaces()).find((one) => one.name === name)?.config;
}

/** Searches on the Keys page, and returns the listed names. */
async function search(page: Page, query: string): Promise<string[]> {
  await page.getByLabel("Key, prefix or pattern").fill(query);
  // The response to an earlier listing may still be under way.
  const response = page.waitForResponse(
    (one) => new URL(one.url()).searchParams.get("prefix") === query,
  );
  await page.keyboard.press("Enter");
  await response;
  await page.getByText(/^\d+ keys?/).waitFor();
  return page.getByRole("listitem").locator("code").allInnerTexts();
}

async function openKeys(namespace: string): Promise<Page> {
  const page = await open("keys");
  await page.getByLabel("Namespace").selectOption(namespace);
  await page.getByText(/^\d+ keys?/).waitFor();
  return page;
}

describe.skipIf(noBrowser !== undefined)("the actions of the console", () => {
  it("fails a shard over", async () => {
    const before = (await admin().shards())[4];
    await using page = await open("cluster");
    await page.getByRole("spinbutton", { name: "Shard" }).fill("4");
    await takePictures(page, "cluster");
    await button(page, "Fail over…").click();
    const prompt = await page.getByRole("dialog").getByRole("paragraph").textContent();
    const to = prompt?.split(" ")[0];
    expect(to).not.toBe(before?.record.primary?.node);
    await confirm(page, "Fail over");
    await eventually(async () =>
      expect((await admin().shards())[4]?.record.primary?.node).toBe(to),
    );
    expect((await admin().losses()).filter(({ clean }) => !clean)).toEqual([]);
  });

  it("drains a node, and gives it shards again when it is reactivated", async () => {
    const replicas = async () => {
      const node = (await admin().nodes()).find(({ id }) => id === "n2");
      return [node?.state, (node?.primaries ?? 0) + (node?.backups ?? 0)];
    };
    await using page = await open("cluster");
    await page.getByRole("button", { name: /^n2/ }).click();
    await button(page, "Drain…").click();
    await confirm(page, "Drain");
    await eventually(async () => expect(await replicas()).toEqual(["DRAINING", 0]), 100);
    await button(page, "Reactivate…").click();
    await confirm(page, "Reactivate");
    await eventually(async () => expect(await admin().operations()).toEqual([]), 100);
    // An even share is 4, and the planner stops within a tolerance.
    expect(await replicas()).toEqual(["ACTIVE", expect.toBeOneOf([3, 4])]);
    await cluster.untilHealthy();
  });

  it("requires a unit before the review, and keeps edits after a concurrent change", async () => {
    await create("edited", {});
    await using page = await open("traffic");
    await page.getByRole("region", { name: "edited" }).getByRole("button").click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("ttl_default").fill("3600");
    await button(page, "Review…").click();
    await dialog
      .getByRole("alert")
      .getByText(/ttl_default.*unit/)
      .waitFor();
    expect(await button(page, "Apply").count()).toBe(0);
    expect(await dialog.textContent()).not.toContain("`");
    await dialog.getByLabel("ttl_default").fill("3600s");
    await button(page, "Review…").click();
    await button(page, "Apply").waitFor();
    await admin().setNamespace("edited", { eviction: "lru" });
    await dialog.getByText("eviction is now lru").waitFor();
    await takePictures(page, "settings");
    await button(page, "Review…").click();
    await confirm(page, "Apply");
    expect(await configOf("edited")).toMatchObject({ ttlDefaultMs: 3_600_000, eviction: "lru" });
    await takePictures(page, "traffic");
  });

  it("moves memory once, and shows the new limits at once", async () => {
    const items = await create("tight", {
      max_bytes: "256kb",
      max_item_bytes: "4kb",
      eviction: "lru",
    });
    const advice = await eventually(async () => {
      await times(
        600,
        async (at) => (await items.get(`k${at}`)) ?? items.set(`k${at}`, "x".repeat(500)),
      );
      const move = (await admin().memory.report()).advice.find(({ to }) => to === "tight");
      if (move === undefined) throw new Error("no advice yet");
      return move;
    });
    expect(advice.bytes).toBeGreaterThan(0);
    await using page = await open("memory");
    await button(page, "Move…").click();
    await page.getByText("tight grows from 256 KB to").waitFor();
    await takePictures(page, "memory");
    const sent = page.waitForRequest((one) => one.method() === "POST");
    await confirm(page, "Move");
    const action = (await sent).postDataJSON();
    await page.getByRole("row", { name: /^tight/ }).waitFor();
    expect(await page.getByRole("main").textContent()).not.toMatch(/of 256 KB|Move…/);
    // The same move from another tab.
    const origin = `http://${cluster.httpOf("n1")}`;
    const again = await fetch(`${origin}/console/action`, {
      method: "POST",
      headers: { origin, "content-type": "application/json" },
      body: JSON.stringify({ ...action, requestId: "another request id" }),
    });
    expect(await again.text()).toMatch(/CONFLICT.*is now .*nothing was moved/);
    expect((await configOf("tight"))?.maxBytes).toBe(256 * 1024 + action.bytes);
  });

  it("tells similar keys apart, and removes exactly the chosen ones", async () => {
    const items = await create("similar", {});
    const long = "x".repeat(300);
    const keys = [
      "a b",
      "a  b",
      "a\u00a0b",
      "ab",
      "a\u200bb",
      "a\0b",
      `${long}1${long}`,
      `${long}2${long}`,
    ];
    for (const key of keys) await items.set(key, "\0\0\0*");
    for (const key of ["t1", "t2"]) await items.set(key, "v", { tags: ["a\0tag"] });
    const stored = async (all: string[]) => (await items.getMany(all)).map(Boolean);
    await using page = await openKeys("similar");
    const names = await search(page, "");
    expect(new Set(names).size).toBe(keys.length + 2);
    const choose = async (name = "", action = "Delete…"): Promise<string> => {
      expect((await search(page, name))[0]).toBe(name);
      await page.getByRole("listitem").getByRole("button").first().click();
      await page.getByRole("button", { name: action }).click();
      return (await page.getByRole("dialog").getByRole("heading").allInnerTexts()).join();
    };
    expect(await choose("a  b")).toBe("Delete a  b?");
    expect(await page.locator("pre").textContent()).toBe("\\u0000\\u0000\\u0000*");
    await takePictures(page, "delete");
    await confirm(page, "Delete");
    await choose("base64:YQBi", "Invalidate…");
    await confirm(page, "Invalidate");
    await choose("t1", "Invalidate tag base64:");
    await confirm(page, "Invalidate");
    expect(await stored(["t1", "t2"])).toEqual([false, false]);
    const longName = names.at(-1);
    expect(await choose(longName)).toBe(`Delete ${longName}?`);
    const fullName = await page.locator("details code").textContent();
    await takePictures(page, "long-key");
    await confirm(page, "Delete");
    const removed = ["a  b", "a\0b", fullName];
    expect(await stored(keys)).toEqual(keys.map((key) => !removed.includes(key)));
    await page.reload();
    expect(await page.getByLabel("Namespace").inputValue()).toBe("similar");
  });

  it.skipIf(postgresBinDir() === undefined)(
    "deletes the row of a write-through key, but not when it invalidates",
    async () => {
      await using postgres = await TestPostgres.start();
      await postgres.sql(`CREATE TABLE users (id int PRIMARY KEY);
        INSERT INTO users VALUES (1), (2), (3); CREATE PUBLICATION holdfast FOR TABLE users`);
      const items = await create("users", {
        origin: "read_through",
        write_policy: "write_through",
      });
      const tables = { users: { namespace: "users", key: "{id}" } };
      const cache = cluster.addressOf("n1");
      const worker = await OriginWorker.start({ cache, postgres: postgres.url, tables });
      try {
        await eventually(async () => {
          expect(worker.status()).toMatchObject({ state: "following" });
          await items.getMany(["1", "2", "3"]);
          for (const key of "123") await admin().describeItem("users", key);
        });
        await using page = await openKeys("users");
        for (const [key, verb, warning] of [
          ["1", "Invalidate", "Its origin is not changed"],
          ["2", "Delete", "DELETED FROM THE ORIGIN DATABASE"],
        ] as const) {
          await button(page, `${key} string`).click();
          await button(page, `${verb}…`).click();
          await page.getByText(warning).waitFor();
          await confirm(page, verb);
          await expect(admin().describeItem("users", key)).rejects.toThrow("no such key");
        }
        expect(await postgres.sql("SELECT id FROM users ORDER BY id")).toEqual([
          { id: 1 },
          { id: 3 },
        ]);
      } finally {
        await worker.close();
      }
    },
  );
});

describe.skipIf(noBrowser !== undefined)("the pages of the console", () => {
  it("lists an exact match first, takes patterns, and counts a TTL down", async () => {
    const items = await create("many", {});
    await times(500, (at) => items.set(`user:${at + 4000}`, "v"));
    await items.set("user:4", "v", { ttl: "1h" });
    await using page = await openKeys("many");
    expect((await search(page, "user:4"))[0]).toBe("user:4");
    await takePictures(page, "keys");
    await page.clock.install();
    await button(page, "user:4 string").click();
    await page.getByText(/^\d+ min$|^1 h$/).waitFor();
    await page.clock.fastForward("01:00:01");
    await page.getByText("expired").waitFor();
    const pattern = "*:4[12]?7";
    const listed = [];
    for await (const key of items.keys({ pattern })) listed.push(key);
    expect(listed).toHaveLength(20);
    expect(await search(page, pattern)).toEqual(listed.sort());
  });

  it("shows the busiest key, its client, and a hit ratio without a curve", async () => {
    const items = await create("unevictable", { eviction: "none" });
    await items.set("popular", "v");
    await using page = await open("hot-keys");
    await eventually(async () => {
      await times(20, () => items.get("popular"));
      expect(await page.getByText("These are the busiest keys").count()).toBe(1);
      expect(await page.getByRole("cell", { name: "popular" }).count()).toBe(1);
    }, 50);
    await takePictures(page, "hot-keys");
    await page.getByRole("link", { name: "Memory" }).click();
    await page.getByRole("row", { name: /^unevictable .* 100\.0 % –$/ }).waitFor();
    await page.getByRole("link", { name: "Clients" }).click();
    await page
      .getByRole("row")
      .nth(1)
      .getByText(/^holdfast-sdk/)
      .waitFor();
    expect(await page.getByRole("heading", { level: 2 }).first().textContent()).toBe("Clients");
    await takePictures(page, "clients");
  });

  it("explains a failover, marks partial history, and knows nothing without nodes", async () => {
    await using page = await open("traffic");
    await page.getByRole("heading", { name: "unevictable 1 item" }).waitFor();
    await eventually(async () => {
      await cluster.client.namespace("unevictable").get("popular");
      const chart = page.getByRole("region", { name: "unevictable" });
      expect(await chart.getByRole("img", { name: /^Hit ratio .* now 100 %/ }).count()).toBe(1);
    });
    expect(await page.getByText("may be partial").count()).toBe(0);
    cluster.signal("n1", "SIGKILL");
    await page.getByText("the history of n1 is unavailable").waitFor();
    await page.getByRole("link", { name: "Activity" }).click();
    await page
      .getByText(/shards? .*failed over from n1 to n[23]/i)
      .first()
      .waitFor();
    expect(await page.getByRole("heading", { level: 1 }).textContent()).not.toBe("Healthy");
    for (const node of ["n2", "n3"]) cluster.signal(node, "SIGKILL");
    await page.getByRole("link", { name: "Cluster" }).click();
    await page.getByRole("heading", { name: "State unknown" }).waitFor();
    await takePictures(page, "unknown");
  });
});
