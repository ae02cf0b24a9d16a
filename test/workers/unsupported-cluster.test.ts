// Workers refuse a cluster below the oldest supported version before they change anything in it.
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { AdminClient } from "../../src/sdk/admin/admin-client.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { ensureNamespaces } from "../../src/workers/importer/databases.js";
import { linkSettings, type TargetSettings } from "../../src/workers/link/link-options.js";
import { LinkWorker } from "../../src/workers/link/link-worker.js";
import { TargetCluster } from "../../src/workers/link/target-cluster.js";
import { OriginWorker } from "../../src/workers/origin/index.js";
import { type OneNode, startOneNode } from "../server/one-node.js";

let node: OneNode;
let cache: CacheClient;
beforeAll(async () => {
  node = await startOneNode();
  cache = await connect({ endpoints: [node.address] });
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await cache?.close();
  await node?.[Symbol.asyncDispose]();
});

const version = supportedVersions.oldest - 1;
const refusalOf = (which: string) => ({
  code: "CONFLICT",
  message: expect.stringMatching(`^${which} has cluster version ${version},.* cluster upgrade$`),
});
const linkOptions = () => ({ cache: node.address, targets: { us: { cache: node.address } } });

async function reportUnsupportedVersion() {
  const view = { ...(await cache.admin.cluster()), version };
  return vi.spyOn(AdminClient.prototype, "cluster").mockResolvedValue(view);
}

it("an import creates no namespace", async () => {
  await reportUnsupportedVersion();
  await expect(ensureNamespaces(cache, [3], undefined)).rejects.toMatchObject(
    refusalOf("the cluster"),
  );
  expect(await cache.admin.namespaces()).toMatchObject([{ name: "default" }]);
});

it("an origin worker does not start", async () => {
  await reportUnsupportedVersion();
  const services = { default: { url: `http://${node.httpAddress}/{key}` } };
  await expect(OriginWorker.start({ cache: node.address, services })).rejects.toMatchObject(
    refusalOf("the cluster"),
  );
});

it("a link worker registers no link in its source", async () => {
  const spy = await reportUnsupportedVersion();
  const starting = LinkWorker.start(linkOptions(), { onInfo: vi.fn(), onWarning: vi.fn() });
  await expect(starting).rejects.toMatchObject(refusalOf("the source"));
  spy.mockRestore();
  expect(await cache.admin.cluster()).not.toHaveProperty("links");
});

it("a link delivers to its target only once that is upgraded", async () => {
  const items = cache.namespace("default", { codec: text });
  await items.set("k", "v");
  const settings = linkSettings(linkOptions()).targets[0] as TargetSettings;
  const target = new TargetCluster(settings, { map: { clusterId: "source" } } as CacheClient);
  await using _ = { [Symbol.asyncDispose]: () => target.close() };
  const names = { namespace: "default", kind: "keys", soft: false, names: ["k"] } as const;
  const spy = await reportUnsupportedVersion();
  await expect(target.invalidate(names)).rejects.toMatchObject(refusalOf("the target"));
  expect(await items.get("k")).toBe("v");
  spy.mockRestore();
  expect(await target.invalidate(names)).toBe("complete");
  expect(await items.get("k")).toBeUndefined();
});
