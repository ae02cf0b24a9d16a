// A wait for all fails while a registered purge worker is absent, but only where it would purge.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { PurgeWorker } from "../../../src/workers/purge/purge-worker.js";
import { eventually } from "../../eventually.js";
import { type SecureNode, startSecureNode } from "../../security/secure-node.js";

let secure: SecureNode;
const folder = mkdtempSync(join(tmpdir(), "holdfast-purge-"));
const tokens = new Map<string, string>();
const ignore = () => undefined;

beforeAll(async () => {
  secure = await startSecureNode();
  const { admin } = secure.admin;
  for (const name of ["pages", "users", "queries"])
    await admin.createNamespace(name, { max_bytes: "1mb" });
  for (const [user, namespaces] of Object.entries({ cdn: "*", team: "pages" })) {
    await admin.users.create(user, [
      { role: user === "cdn" ? "invalidator" : "reader", namespaces },
    ]);
    tokens.set(user, (await admin.users.newToken(user)).token);
  }
});
afterEach(() => secure.admin.admin.forgetWorkers("purge", "all"));
afterAll(async () => {
  await secure[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

function start(user: string, namespaces: string[], path = folder): Promise<PurgeWorker> {
  const access = { tls: { ca: secure.authority.ca }, token: tokens.get(user) };
  const options = { cache: secure.node.address, purge: [{ nginx: path }], namespaces, again: 0 };
  const listener = { onFullPurge: ignore, onFailure: ignore, onPurged: ignore, onWarning: ignore };
  return PurgeWorker.start({ ...options, ...access }, listener);
}

function invalidate(namespace: string, timeoutMs?: number) {
  return secure.admin.namespace(namespace).invalidateTags(["t"], { wait: "all", timeoutMs });
}

/** Runs a worker until the cluster has registered it, which only its absence reveals. */
function runAndStop(user: string, namespaces: string[], blocked = "pages"): Promise<void> {
  return eventually(async () => {
    const worker = await start(user, namespaces);
    await new Promise((resolve) => setTimeout(resolve, 1100));
    await worker.close();
    await expect(invalidate(blocked, 2000)).rejects.toThrow(/purge worker of .*not connected/);
  });
}

it("fails until the worker returns, and follows a change of its namespaces", async () => {
  await runAndStop("cdn", ["pages"]);
  const pages = secure.admin.namespace("pages");
  await invalidate("users");
  await pages.invalidateKeys(["k"], { wait: "all" });
  await pages.invalidateTags(["t"], { wait: "region" });
  {
    await using _other = await start("team", ["pages"]);
    await expect(invalidate("pages", 1000)).rejects.toMatchObject({ code: "INDETERMINATE" });
  }
  await secure.admin.admin.forgetWorkers("purge", "all");
  await invalidate("pages");

  await runAndStop("cdn", ["pages"]);
  {
    const waiting = invalidate("pages", 30_000);
    await using _returned = await start("cdn", ["pages"]);
    await waiting;
  }
  await runAndStop("cdn", ["users"], "users");
  await invalidate("pages");
});

it.each([
  ["cdn", "queries"],
  ["team", "users"],
])("without a list of namespaces, the worker of %s does not block %s", async (user, spared) => {
  await runAndStop(user, []);
  await expect(invalidate(spared)).resolves.toMatchObject({ shards: expect.any(Array) });
});
