// One Next.js application gives the same responses on our handlers and on the built-in cache.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { Random } from "../../../src/base/random.js";
import { connect } from "../../../src/sdk/index.js";
import { build } from "../../built-programs.js";
import { eventually } from "../../eventually.js";
import { nextMajor, peerModules } from "../../frameworks/frameworks.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { freePort } from "../../support/port-block.js";
import { repoRoot } from "../../tooling/scratch.js";

const next = join(peerModules("next"), "next/dist/bin/next");
const folder = mkdtempSync(join(peerModules("next"), "../.next-test-"));
const [ourFolder, theirFolder] = [join(folder, "ours"), join(folder, "theirs")];
const EDITION_FILE = join(folder, "edition");
const setEdition = (edition: number | "unreadable") => writeFileSync(EDITION_FILE, `${edition}`);
let node: OneNode;

function optionsOf(cwd: string, NEXT_DEPLOYMENT_ID = "first") {
  const HOLDFAST_DIST = cwd === ourFolder ? pathToFileURL(join(repoRoot, "dist")).href : "";
  const own = { EDITION_FILE, NEXT_DEPLOYMENT_ID, HOLDFAST_DIST, HOLDFAST_ENDPOINTS: node.address };
  return { cwd, env: { PATH: process.env["PATH"], NEXT_TELEMETRY_DISABLED: "1", ...own } };
}

/** Starts an instance. Its requests resolve with the response's edition, or else its status. */
async function serve(cwd: string, deployment?: string) {
  const port = await freePort();
  const args = [next, "start", "--hostname", "127.0.0.1", "--port", `${port}`];
  const child = spawn(process.execPath, args, { ...optionsOf(cwd, deployment), stdio: "ignore" });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  const request = async (path: string, method = "GET") => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { method });
    return /edition-\d+/.exec(await response.text())?.[0] ?? response.status;
  };
  await eventually(() => request("/tag/none", "DELETE"));
  return request;
}

/** Next.js stores an entry after its response. A stored one is served without the datum. */
async function untilStored(request: () => Promise<unknown>, edition: number): Promise<void> {
  await eventually(async () => {
    const expected = await request();
    setEdition("unreadable");
    expect(await request().finally(() => setEdition(edition))).toBe(expected);
  });
}

beforeAll(async () => {
  const run = promisify(execFile);
  build();
  node = await startOneNode();
  setEdition(0);
  const flag = nextMajor() === 15 ? "--no-lint" : "--webpack";
  for (const cwd of [ourFolder, theirFolder]) {
    cpSync(join(repoRoot, "test/frameworks/next-app"), cwd, { recursive: true });
    writeFileSync(join(cwd, "package.json"), "{}");
    await run(process.execPath, [next, "build", flag], optionsOf(cwd));
  }
});
afterAll(async () => {
  await node?.[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

it("serves what the built-in cache serves, through random changes and revalidations", async () => {
  const [ours, theirs] = await Promise.all([serve(ourFolder), serve(theirFolder)]);
  const paths = ["/draft", "/story/built", "/story/new", "/tag/local", "/tag/remote", "/tag/data"];
  await untilStored(() => ours("/tag/data"), 0);
  await theirs("/tag/data");
  const random = new Random(1);
  let hits = 0;
  for (let edition = 0; edition < 80; edition++) {
    setEdition(edition);
    const path = paths[edition] ?? random.pick(paths);
    const isRevalidated = edition >= paths.length && random.float() < 0.4;
    const responses = [];
    for (const request of [ours, theirs]) {
      if (isRevalidated && path === "/draft") await request("/api/publish");
      else if (isRevalidated) await request(path.replace("story", "tag"), "DELETE");
      responses.push(await request(path));
      await untilStored(() => request(path), edition);
    }
    expect(responses[0], `${path} in edition ${edition}`).toBe(responses[1]);
    if (responses[0] !== `edition-${edition}`) hits++;
  }
  expect(hits).toBeGreaterThan(20);
});

it("gives a new deployment its own pages, and keeps a published page after a flush", async () => {
  const [first, second] = await Promise.all([serve(ourFolder), serve(ourFolder, "second")]);
  setEdition(99);
  // An instance that is still connecting stores no render.
  await untilStored(() => first("/draft"), 99);
  setEdition(100);
  await first("/api/publish");
  await untilStored(() => first("/draft"), 100);
  setEdition(101);
  expect(await second("/draft")).toBe("edition-101");
  expect(await first("/draft")).toBe("edition-100");
  await using cache = await connect({ endpoints: [node.address] });
  await cache.namespace("default").invalidateAll();
  setEdition("unreadable");
  expect(await first("/draft")).toBe(500);
  setEdition(101);
  expect(await first("/draft")).toBe("edition-101");
  await untilStored(() => first("/draft"), 101);
  await cache.namespace("default").invalidateAll();
  setEdition(0);
  expect(await first("/draft")).toBe(404);
});
