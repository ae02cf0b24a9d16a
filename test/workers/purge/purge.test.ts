// Cluster invalidations purge proxy and CDN caches: real servers where Debian packages them, and
// mocks of the documented APIs otherwise.
import { type ChildProcess, spawn } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type CacheClient, connect, tagHeaders } from "../../../src/sdk/index.js";
import { NginxFiles } from "../../../src/workers/purge/nginx-files.js";
import type { PurgeOptions, TargetOptions } from "../../../src/workers/purge/purge-options.js";
import { PurgeWorker } from "../../../src/workers/purge/purge-worker.js";
import { build } from "../../built-programs.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { freePort } from "../../support/port-block.js";
import { RealCluster } from "../../support/real-cluster.js";

let node: RedisNode;
let cache: CacheClient;
let folder = "";
/** An application whose pages show what is in the cache. */
let pages: Server;
let pagesPort = 0;
let rendered = 0;
const programs: ChildProcess[] = [];
const workers: PurgeWorker[] = [];

beforeAll(async () => {
  node = await startRedisNode();
  cache = await connect({ endpoints: [node.endpoint], shared: false });
  folder = mkdtempSync(join(tmpdir(), "holdfast-purge-"));
  // Varnish runs as another user.
  chmodSync(folder, 0o755);
  pages = createServer((request, response) => {
    rendered++;
    // In the path, "+" separates tags, ";" header lines, and "," values joined into one line.
    const keysOf = (tags: string): string => tagHeaders(tags.split("+"))["surrogate-key"];
    const lines = (request.url ?? "").slice(1).split(";");
    const keys = lines.map((line) => line.split(",").map(keysOf).join(", "));
    response.writeHead(200, { "surrogate-key": keys, "cache-control": "max-age=600" });
    response.end(`page ${rendered}`);
  });
  pagesPort = await freePort();
  await new Promise<void>((resolve) => pages.listen(pagesPort, "127.0.0.1", resolve));
});
afterEach(async () => {
  for (const worker of workers.splice(0)) await worker.close();
  // Invalidations still wait briefly for workers that have disconnected, and for registered jobs.
  await eventually(async () => {
    await cache.admin.forgetWorkers("purge", "all");
    await cache.namespace("default").invalidateTags(["none"], { wait: "all" });
  });
});
afterAll(async () => {
  for (const program of programs) {
    program.kill("SIGTERM");
    if (program.exitCode === null) await new Promise((resolve) => program.once("exit", resolve));
  }
  pages.closeAllConnections();
  pages.close();
  await cache.close();
  await node[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

async function startWorker(target: TargetOptions, overrides: Partial<PurgeOptions> = {}) {
  const lines: string[] = [];
  const options = { cache: node.endpoint, purge: [target], again: 0, ...overrides };
  const worker = await PurgeWorker.start(options, {
    onFullPurge: (reason) => lines.push(`all: ${reason}`),
    onFailure: (_name, error) => lines.push(`failed: ${String(error)}`),
    onPurged: (_name, keys) => lines.push(keys === undefined ? "purged all" : keys.join(" ")),
    onWarning: (message) => lines.push(message),
  });
  workers.push(worker);
  await eventually(() => {
    const { shards, of } = worker.status().following;
    if (shards === 0 || shards < of) throw new Error("it does not follow all shards yet");
  });
  return { worker, lines };
}

/** Starts a program that listens on a port, and waits until it responds. */
async function run(
  program: string,
  args: readonly string[],
  port: number,
  env = process.env,
): Promise<string> {
  const child = spawn(program, args, { env, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (data) => {
      output += data;
    });
  }
  programs.push(child);
  const url = `http://127.0.0.1:${port}`;
  await eventually(async () => {
    if (child.exitCode !== null) throw new Error(`${program} has ended: ${output}`);
    await fetch(`${url}/ready`);
  });
  return url;
}

const bodyOf = async (url: string) => (await fetch(url)).text();

/**
 * Checks that a page is cached until one of its tags is invalidated, and that others stay cached.
 */
async function expectPurges(url: string, target: TargetOptions): Promise<void> {
  const { lines } = await startWorker(target);
  // A new worker cannot know what it has missed.
  await eventually(() => expect(lines).toContain("purged all"));
  const [first, other] = [`${url}/product:7+a.b`, `${url}/product:77+a-b`];
  const before = [await bodyOf(first), await bodyOf(other)];
  expect([await bodyOf(first), await bodyOf(other)]).toEqual(before);
  const receipt = await cache.namespace("default").invalidateTags(["product:7"], { wait: "all" });
  // The receipt guarantees that the old page is no longer served.
  const after = await bodyOf(first);
  expect(after).not.toBe(before[0]);
  expect(await bodyOf(first)).toBe(after);
  expect(await bodyOf(other)).toBe(before[1]);
  const { nearCaches } = await cache.admin.traceInvalidation(receipt.id);
  expect(nearCaches).toContainEqual({ name: "purge", ms: expect.any(Number) });
  await cache.namespace("default").invalidateTags(["a.b"], { wait: "all" });
  expect(await bodyOf(first)).not.toBe(after);
  expect(await bodyOf(other)).toBe(before[1]);
  for (const tag of ["layout", "menu", "route"]) {
    const page = `${url}/layout;menu,route`;
    const cached = await bodyOf(page);
    expect(await bodyOf(page)).toBe(cached);
    await cache.namespace("default").invalidateTags([tag], { wait: "all" });
    expect(await bodyOf(page), tag).not.toBe(cached);
  }
  await cache.namespace("default").invalidateAll({ wait: "all" });
  expect(await bodyOf(other)).not.toBe(before[1]);
}

describe.skipIf(!existsSync("/usr/sbin/varnishd"))("Varnish", () => {
  const modules = "/usr/lib/x86_64-linux-gnu/varnish/vmods";
  const methods = existsSync(join(modules, "libvmod_xkey.so")) ? ["bans", "xkey"] : ["bans"];
  const examples = { bans: "varnish.vcl", xkey: "varnish-xkey.vcl" } as const;

  async function startVarnish(by: keyof typeof examples, backendPort: number): Promise<string> {
    const port = await freePort();
    const example = readFileSync(`docs/examples/purge/${examples[by]}`, "utf8");
    const vcl = join(folder, `${port}.vcl`);
    writeFileSync(vcl, example.replace('.port = "3000"', `.port = "${backendPort}"`));
    const args = [
      "-F",
      "-a",
      `127.0.0.1:${port}`,
      "-f",
      vcl,
      "-n",
      join(folder, `varnish-${port}`),
    ];
    return run("/usr/sbin/varnishd", [...args, "-s", "malloc,16m", "-T", "none"], port);
  }

  it("keeps no stale page of the example, after a soft invalidation or an outage", async () => {
    const flags = {
      data: join(folder, "node"),
      "lease-ms": "2000",
      listen: `127.0.0.1:${await freePort()}`,
    };
    let own = await startRedisNode(flags);
    onTestFinished(async () => own[Symbol.asyncDispose]());
    await using client = await connect({ endpoints: [flags.listen], timeoutMs: 60_000 });
    const { index } = await client.admin.createNamespace("pages", { trusted_outage: "1ms" });
    await client.admin.waitEffective("pages", index);
    const [port, product] = [await freePort(), join(folder, "product.txt")];
    const env = { HOLDFAST_ENDPOINTS: flags.listen, PORT: `${port}`, PRODUCT_FILE: product };
    build();
    const app = await run(process.execPath, ["docs/examples/purge/server.mjs"], port, env);
    const varnish = await startVarnish("bans", port);
    const { lines } = await startWorker(
      { varnish },
      { cache: flags.listen, namespaces: ["pages"] },
    );
    const page = `${varnish}/products/7`;
    const expectCached = (price: string) =>
      eventually(async () => {
        const response = await fetch(page);
        // A hit has the ids of two requests.
        expect([await response.text(), response.headers.get("x-varnish")]).toEqual([
          price,
          expect.stringContaining(" "),
        ]);
      });
    // A refresh may run at any time, and would cache a file that is still empty.
    const setPrice = (price: string): void => {
      writeFileSync(`${product}.new`, price);
      renameSync(`${product}.new`, product);
    };
    // While the product cannot be read, the application has only the stale page.
    const expectStaleUntil = async (old: string, price: string): Promise<void> => {
      await eventually(async () => expect(await bodyOf(`${app}/products/7`)).toBe(old));
      await eventually(async () => {
        const response = await fetch(page);
        expect([await response.text(), response.headers.get("cache-control")]).toEqual([
          old,
          "private, no-store",
        ]);
      });
      setPrice(price);
      await expectCached(price);
      rmSync(product);
    };
    setPrice("10 EUR");
    await expectCached("10 EUR");
    rmSync(product);
    await client.namespace("pages").invalidateTags(["product:7"], { soft: true, wait: "all" });
    await expectStaleUntil("10 EUR", "20 EUR");
    await own.running.shutDown({ timeoutMs: 60_000, handsOver: false });
    await own[Symbol.asyncDispose]();
    lines.length = 0;
    own = await startRedisNode(flags);
    await eventually(() => expect(lines).toContain("purged all"));
    await expectStaleUntil("20 EUR", "30 EUR");
  });

  it("confirms nothing that another handler has answered, unless configured to", async () => {
    const [port, vcl] = [await freePort(), join(folder, "foreign.vcl")];
    const handler = 'sub vcl_recv { ban("req.url == " + req.url); return (synth(200)); }';
    writeFileSync(vcl, `vcl 4.1; backend default none; ${handler}`);
    const args = ["-F", "-a", `127.0.0.1:${port}`, "-f", vcl, "-n", join(folder, "foreign")];
    const varnish = await run("/usr/sbin/varnishd", [...args, "-s", "malloc,16m"], port);
    const { lines } = await startWorker({ varnish });
    await eventually(() => expect(lines.join()).toContain("lacks the header holdfast-purged"));
    const trusting = await startWorker({ varnish, confirmed_by: "status" });
    await eventually(() => expect(trusting.lines).toContain("purged all"));
  });

  it.each(methods as (keyof typeof examples)[])("purges a tag's pages by %s", async (by) => {
    const url = await startVarnish(by, pagesPort);
    await expectPurges(url, { varnish: url, by });
    const response = await fetch(`${url}/product:7`);
    for (const name of ["surrogate-key", "xkey"]) expect(response.headers.get(name)).toBeNull();
  });
});

describe.skipIf(!existsSync("/usr/sbin/nginx"))("nginx", () => {
  it("deletes a tag's cache files before the receipt is sent", async () => {
    const port = await freePort();
    const root = join(folder, "nginx");
    mkdirSync(root);
    const example = readFileSync("docs/examples/purge/nginx.conf", "utf8")
      .replaceAll("/var/cache/nginx", root)
      .replace("listen 127.0.0.1:8080", `listen 127.0.0.1:${port}`)
      .replace("127.0.0.1:3000", `127.0.0.1:${pagesPort}`);
    const globals = `daemon off; pid ${root}/pid; error_log ${root}/error.log; user root;\n`;
    const config = join(root, "nginx.conf");
    const temporary = ["client_body", "fastcgi", "uwsgi", "scgi"]
      .map((name) => `${name}_temp_path ${root}/${name};`)
      .join(" ");
    const inherited = `access_log off; open_file_cache max=1000; ${temporary}`;
    writeFileSync(config, globals + example.replace("http {", `http { ${inherited}`));
    const url = await run("/usr/sbin/nginx", ["-p", root, "-c", config], port);
    await expectPurges(url, { nginx: join(root, "pages") });
  });
});

it("fails a purge of nginx's tags while a file has binary headers", async () => {
  const root = mkdtempSync(join(folder, "frames-"));
  const [plain, binary] = [join(root, "0".repeat(32)), join(root, "1".repeat(32))];
  writeFileSync(plain, "\0\nKEY: /a\nHTTP/1.1 200 OK\r\nSurrogate-Key: a\r\n\r\n\0");
  writeFileSync(
    binary,
    "\0\nKEY: /b\n\0\0\x01\x01\x04\0\0\0\x01x\0\0\x08\0\x01\0\0\0\x01page\r\n\r\n",
  );
  const [target, { signal }] = [new NginxFiles(root), new AbortController()];
  await expect(target.purge(["a"], signal)).rejects.toThrow(binary);
  expect([existsSync(plain), existsSync(binary)]).toEqual([false, true]);
  await target.purge(undefined, signal);
  expect(existsSync(binary)).toBe(false);
});

it("runs as a process that reports readiness", async () => {
  const port = await freePort();
  const config = join(folder, "purge.yaml");
  const cacheDir = join(folder, "no-pages-yet");
  mkdirSync(cacheDir);
  const lines = [`cache: ${node.endpoint}`, `http: 127.0.0.1:${port}`, "purge:"];
  writeFileSync(config, [...lines, `  - nginx: ${cacheDir}`].join("\n"));
  build();
  const program = ["dist/src/server/main.js", "purge", "--config", config];
  const url = await run(process.execPath, program, port);
  await eventually(async () => expect((await fetch(`${url}/readyz`)).status).toBe(200));
  expect(await bodyOf(`${url}/metrics`)).toMatch(/^holdfast_purged_total /m);
});

type ApiRequest = { readonly path: string; readonly headers: object; readonly body: unknown };

/** A mock of a documented API. It first responds with each of `refusals`. */
async function mock(refusals: { status: number; headers?: Record<string, string> }[] = []) {
  const requests: ApiRequest[] = [];
  const server = createServer(async (request, response) => {
    let body = "";
    for await (const part of request) body += part;
    const { url = "", headers } = request;
    requests.push({ path: url, headers, body: body === "" ? undefined : JSON.parse(body) });
    const refusal = refusals.shift();
    response.writeHead(refusal?.status ?? 200, refusal?.headers);
    response.end(refusal === undefined ? '{"status":"ok","success":true}' : "busy");
  });
  const port = await freePort();
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  return {
    api: `http://127.0.0.1:${port}`,
    requests,
    [Symbol.dispose]: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}

describe("content delivery networks", () => {
  const withRetries = { wait: "all", timeoutMs: 60_000 } as const;
  const manyTags = Array.from({ length: 300 }, (_, at) => `tag:${at}`);

  it("purges Fastly in batches of 256 keys and retries on rejection", async () => {
    using fastly = await mock([{ status: 200 }, { status: 429, headers: { "retry-after": "0" } }]);
    const { api, requests } = fastly;
    const state = join(folder, "fastly.json");
    const target = { fastly: "SERVICE", token: "secret", api, soft: true };
    const { lines, worker } = await startWorker(target, { state });
    await eventually(() => expect(lines).toContain("purged all"));
    expect(requests[0]).toMatchObject({
      path: "/service/SERVICE/purge_all",
      headers: { "fastly-key": "secret" },
    });
    await cache.namespace("default").invalidateTags(manyTags, withRetries);
    const batches = requests.slice(1).map(({ body }) => body as { surrogate_keys: string[] });
    for (const { surrogate_keys: keys } of batches) expect(keys.length).toBeLessThanOrEqual(256);
    expect(new Set(batches.flatMap((one) => one.surrogate_keys))).toEqual(new Set(manyTags));
    expect(requests[1]).toMatchObject({
      path: "/service/SERVICE/purge",
      headers: { "fastly-soft-purge": "1" },
    });
    expect(lines.some((line) => line.includes("HTTP 429"))).toBe(true);
    expect(worker.status().errors.size).toBe(0);
    // A restarted worker resumes from its saved position.
    await worker.close();
    workers.length = 0;
    await cache.namespace("default").invalidateTags(["meanwhile"]);
    const next = await startWorker(target, { state });
    await eventually(() => expect(next.lines.join(" ")).toContain("meanwhile"));
    expect(next.lines).not.toContain("purged all");
  });

  it("purges everything after many unrelated writes, unless two workers overlap", async () => {
    using fastly = await mock();
    const target = { fastly: "SERVICE", token: "secret", api: fastly.api };
    const start = (name: string) => startWorker(target, { name, state: join(folder, name) });
    const items = cache.namespace("default");
    const first = await start("first");
    await eventually(() => expect(first.lines).toContain("purged all"));
    await eventually(() => {
      copyFileSync(join(folder, "first"), join(folder, "second"));
      const { shards, pending } = JSON.parse(readFileSync(join(folder, "second"), "utf8"));
      expect(
        Object.values<{ epoch: number }>(shards).filter(({ epoch }) => epoch > 0),
      ).toHaveLength(8);
      expect(pending).toMatchObject([{ keys: [] }]);
    });
    const second = await start("second");
    await workers.shift()?.close();
    for (let count = 0; count < 40; count++) await items.set("unrelated", Buffer.alloc(2 ** 20));
    await items.invalidateTags(["afterwards"], withRetries);
    expect(second.lines).toContain("afterwards");
    expect(second.lines).not.toContain("purged all");
    const restarted = await start("first");
    await eventually(() => expect(restarted.lines.join()).toContain("were missed"));
  });

  it("warns about a namespace that is misspelt or sends no events", async () => {
    await cache.admin.createNamespace("silent", { max_bytes: "1mb", near_allowed: false });
    using fastly = await mock();
    const target = { fastly: "SERVICE", token: "secret", api: fastly.api };
    const { lines } = await startWorker(target, { namespaces: ["default", "defualt", "silent"] });
    expect(lines.filter((line) => line.includes("does not exist"))).toHaveLength(1);
    expect(lines.filter((line) => line.includes("near_allowed=false"))).toHaveLength(1);
  });

  it("reports a failing proxy in the receipt, without affecting cached queries", async () => {
    const { index } = await cache.admin.createNamespace("queries", {});
    await cache.admin.waitEffective("queries", index, { timeoutMs: 60_000 });
    const refusals: { status: number }[] = [];
    using cloudflare = await mock(refusals);
    const { lines } = await startWorker({
      cloudflare: "ZONE",
      token: "secret",
      api: cloudflare.api,
    });
    await eventually(() => expect(lines).toContain("purged all"));
    refusals.push(...Array.from({ length: 1000 }, () => ({ status: 503 })));
    await cache.namespace("default").invalidateTags(["page"]);
    await eventually(() => expect(lines.join()).toContain("HTTP 503"));
    const unconfirmed = cache.namespace("default").invalidateTags(["page"], { wait: "all" });
    await expect(unconfirmed).rejects.toThrow("near cache purge");
    await eventually(() => cache.namespace("queries").invalidateTags(["row"], { wait: "all" }));
    expect(lines[0]).toContain("namespaces is not set");
    refusals.length = 0;
    await cache.namespace("default").invalidateTags(["last"]);
    await eventually(() => expect(lines.join(" ")).toContain("last"));
    expect(lines.join(" ")).not.toContain("row");
  });

  it("isolates a failing target, and resumes its purges after a restart", async () => {
    await using cluster = await RealCluster.start({
      flags: ["--shards", "3", "--lease-ms", "10000"],
    });
    const { client } = cluster;
    const { index } = await client.admin.createNamespace("pages", {});
    await client.admin.waitEffective("pages", index, { timeoutMs: 60_000 });
    const refusals = [{ status: 429, headers: { "retry-after": "3600" } }];
    using failing = await mock(refusals);
    using healthy = await mock();
    const purge = [failing, healthy].map(({ api }, at) => ({ fastly: `${at}`, token: "t", api }));
    const state = join(folder, "two.json");
    const options = { cache: cluster.endpoints, namespaces: ["pages"], state, purge, again: 50 };
    const { worker, lines } = await startWorker({}, options);
    const count = (line: string): number => lines.filter((one) => one === line).length;
    await eventually(() => expect(lines).toContain("purged all"));
    await client.namespace("pages").invalidateTags(["page"]);
    await eventually(() => expect(count("page")).toBeGreaterThanOrEqual(2));
    // These keys have primaries on several nodes.
    await client.namespace("pages").invalidateKeys(manyTags.slice(0, 20), withRetries);
    await client.namespace("default").invalidateTags(["other"], withRetries);
    expect(lines.join()).not.toContain("namespaces is not set");
    await worker.close();
    workers.length = 0;
    expect(failing.requests).toHaveLength(1);
    await startWorker({}, options);
    await eventually(() => expect(failing.requests[1]?.path).toBe("/service/0/purge_all"));
  });

  it("purges Cloudflare in batches of 100 tags", async () => {
    using cloudflare = await mock();
    const { api, requests } = cloudflare;
    const target = { cloudflare: "ZONE", token: "secret", api, per_second: 100 };
    const { lines } = await startWorker(target);
    await eventually(() => expect(lines).toContain("purged all"));
    expect(requests[0]).toMatchObject({
      path: "/zones/ZONE/purge_cache",
      headers: { authorization: "Bearer secret" },
      body: { purge_everything: true },
    });
    await cache.namespace("default").invalidateTags(manyTags, withRetries);
    const batches = requests.slice(1).map(({ body }) => (body as { tags: string[] }).tags);
    for (const tags of batches) expect(tags.length).toBeLessThanOrEqual(100);
    expect(new Set(batches.flat())).toEqual(new Set(manyTags));
  });
});

describe("tagHeaders", () => {
  it("formats tags for proxy and CDN caches", () => {
    expect(tagHeaders(["product:7", "a b,c", "ü", "product:7"])).toEqual({
      "surrogate-key": "product:7 a%20b%2Cc %C3%BC",
      "cache-tag": "product:7,a%20b%2Cc,%C3%BC",
    });
    expect(() => tagHeaders("product:7" as never)).toThrow("an array of non-empty strings");
    expect(() => tagHeaders([""])).toThrow("an array of non-empty strings");
    const long = Array.from({ length: 2000 }, (_, at) => `product:${at}`);
    expect(() => tagHeaders(long)).toThrow("use fewer, broader tags");
  });
});
