// A node in a process of its own, which damages one of its items when its parent asks.
import { type DamageKind, damageItem } from "../../jepsen-like/world/item-damage.js";
import { readNodeConfig } from "../../src/server/config/node-config.js";
import { startNode } from "../../src/server/node/start-node.js";

process.on("disconnect", () => process.exit());
const flags = new Map<string, string>(Object.entries(JSON.parse(process.argv[2] ?? "")));
const { node } = await startNode(readNodeConfig(flags, "/"), (reason) => {
  throw new Error(reason);
});
process.on("message", (request: [kind: DamageKind, namespace: string, key: string]) => {
  process.send?.([...node.shardDrivers()].some(({ store }) => damageItem(store, ...request)));
});
