// A link does not forward the invalidations of an origin worker, so its target needs its own.
import { expect, it } from "vitest";
import type { CacheClient } from "../../../src/sdk/index.js";
import { NodeLinks } from "../../../src/sdk/node-links.js";
import { unfollowedNamespaces } from "../../../src/workers/link/origin-coverage.js";
import { linkNotice } from "../../../src/workers/origin/linked-namespaces.js";
import { originSettings } from "../../../src/workers/origin/origin-options.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { startLinkedPair } from "./linked-pair.js";

const namespaces = { shop: { link: "deletes" }, users: { link: "deletes" }, local: {} };

function connectWorker(cache: CacheClient, followsFor: string[]): Disposable {
  const links = new NodeLinks({
    cache,
    dial: (address) => cache.dial(address),
    describe: () => ({ name: "cdc", state: "following", followsFor }),
    perform: () => Promise.reject(new Error("it has no tasks")),
  });
  return { [Symbol.dispose]: () => links.close() };
}

it("names the linked namespaces that have an origin worker only in the source", async () => {
  await using pair = await startLinkedPair(namespaces);
  const { eu, us } = pair;
  const expectUnfollowed = (names: string[]) =>
    eventually(async () => expect(await unfollowedNamespaces(eu, us)).toEqual(names));
  using _inEu = connectWorker(eu, ["shop", "users", "local"]);
  await expectUnfollowed(["shop", "users"]);
  using _inUs = connectWorker(us, ["users"]);
  await expectUnfollowed(["shop"]);
  const [node] = eu.map.nodes.values();
  await eventually(async () => {
    const { out } = await cachectl(["--endpoints", `${node?.address}`, "health"]);
    expect(out).toContain("link to us has no origin worker for namespace shop");
  });

  const noticeFor = (namespace: string) => {
    const tables = { products: { namespace, key: "{id}" } };
    const options = { cache: `${node?.address}`, postgres: "postgres://unused/shop", tables };
    return linkNotice(originSettings(options), eu.map);
  };
  expect([noticeFor("shop"), noticeFor("local")]).toEqual([
    expect.stringContaining("links do not forward this worker's invalidations of shop"),
    undefined,
  ]);
});
