// Samples of what cluster version 4 added: new kinds, and the older ones with new fields.
import { member } from "./control.js";
import { requests } from "./service.js";
import { thirdSamples } from "./third.js";

const by = member("n1", 5);
const epoch = 2 ** 32 + 70;
const shard = 300;

const config = {
  ...thirdSamples["namespace-config"]["with the settings of version 3"],
  eviction: "volatile-lfu",
  link: "writes",
  trustedOutageAuto: true,
  durable: true,
  onLoss: "empty",
};

const change = { journal: "synced", recoveryTimeoutMs: 90_000, links: "us,ap" };
const journal = {
  last: 5 * 2 ** 32 + 900,
  isWhole: true,
  lacking: [3],
  isIntact: true,
  isFailed: false,
  isOverdue: false,
};

const commands = {
  "change-settings of version 4": { kind: "change-settings", change },
  "apply-policy": {
    kind: "apply-policy",
    settings: change,
    namespaces: [{ name: "users", config }],
    users: [{ name: "shop", grants: [{ role: "writer", namespaces: "shop-*" }] }],
    prunesNamespaces: true,
    prunesUsers: false,
    discards: [300],
  },
  "raise-lock-ttl": { kind: "raise-lock-ttl", name: "locks", ttlMs: 30_000 },
  "end-lock-wait": { kind: "end-lock-wait", since: epoch, ttlMs: 30_000 },
  "report-stale": { kind: "report-stale", shard, epoch, namespaces: ["users"], items: 7000 },
  offer: { kind: "offer", by, items: [{ shard, since: epoch, ...journal }] },
  restore: { kind: "restore", shard, since: epoch, by },
  "recover-namespace": { kind: "recover-namespace", name: "jobs", locks: true },
};

/** By format and name; see formats.ts. */
export const fourthSamples = {
  command: Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
    ]),
  ),
  "namespace-config": { "with the settings of version 4": config },
  forward: {
    "of a set that ignores deletes": { epoch, request: { ...requests.set, ignoreDeletes: true } },
    "of a local delete": { epoch, request: { ...requests.delete, local: true } },
  },
};
