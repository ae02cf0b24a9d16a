// Links forward an origin worker's invalidations to the regions without one, on real nodes. The
// simulator covers replicas, flushes and faults (`npm run chaos -- --scenario link-cdc-forwarded`).
import { expect, it } from "vitest";
import { Targets } from "../../../src/core/changes/targets.js";
import { type CacheClient, text } from "../../../src/sdk/index.js";
import { NodeLinks } from "../../../src/sdk/node-links.js";
import { Invalidations } from "../../../src/workers/origin/cdc/invalidations.js";
import { eventually } from "../../eventually.js";
import { startLinkedPair } from "./linked-pair.js";

const names = ["shop", "users", "local"];

function reportCdc(cache: CacheClient, namespaces: readonly string[]): Disposable {
  const jobs = namespaces.map((name) => ({ kind: "cdc", name, active: true }));
  const dial = (address: string) => cache.dial(address);
  const links = new NodeLinks({ cache, dial, describe: () => ({ name: "cdc", jobs }) });
  return { [Symbol.dispose]: () => links.close() };
}

it("invalidates the linked namespaces for which the target has no registered job", async () => {
  const linked = { link: "deletes" };
  await using pair = await startLinkedPair({ shop: linked, users: linked, local: {} });
  const { eu, us } = pair;
  const cdc = new Invalidations(eu, { requireFlushable: () => Promise.resolve() });
  const items = names.map((name) => us.namespace(name, { codec: text }));
  const survivors = async (change: (targets: Targets, namespace: string) => void) => {
    for (const one of items) await one.set("row", "old", { tags: ["table"] });
    const targets = new Targets();
    for (const name of names) change(targets, name);
    await cdc.send(targets, { signal: new AbortController().signal, onFailure: () => undefined });
    await pair.awaitDelivery();
    const values = await Promise.all(items.map((one) => one.get("row")));
    return names.filter((_, at) => values[at] !== undefined);
  };
  const byKey = (targets: Targets, name: string) => targets.addKey(name, "row");
  using _inEu = reportCdc(eu, names);
  expect(await survivors(byKey)).toEqual(["local"]);

  using _inUs = reportCdc(us, ["users"]);
  await eventually(async () => expect(await survivors(byKey)).toEqual(["users", "local"]), 200);
  expect(await survivors((all, name) => all.addTag(name, "table"))).toEqual(["users", "local"]);
  expect(await survivors((all, name) => all.addNamespace(name))).toEqual(["users", "local"]);
});
