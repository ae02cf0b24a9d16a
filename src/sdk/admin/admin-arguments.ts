// Rejects unknown fields in the object arguments of the admin API, before anything is sent. An
// ignored `dryRun` would make a change, and a misspelled `keys` would select every item.

import type { OptionNames } from "../option-names.js";
import { checkOptions } from "../unknown-options.js";

type Call = (...args: never[]) => unknown;

/** For each parameter, its field names, or null if it has none or they are checked elsewhere. */
type FieldNames<Args> = {
  readonly [At in keyof Args]-?: OptionNames<NonNullable<Args[At]>> | null;
};

/** It has an entry for every method, so that the compiler reports a new method or option. */
type Signatures<Api> = {
  readonly [Name in keyof Api as Api[Name] extends Call ? Name : never]: Api[Name] extends Call
    ? FieldNames<Parameters<Api[Name]>> | "internal"
    : never;
};

function fields<const Name extends string>(...names: Name[]): Record<Name, true> {
  return Object.fromEntries(names.map((name) => [name, true])) as Record<Name, true>;
}

const common = fields("timeoutMs", "signal", "requestId", "onAnswer");
const change = { ...common, ...fields("dryRun") };
const loss = { ...common, ...fields("acceptLoss") };
const policy = { ...loss, ...fields("prune", "force", "preview", "onWarning") };
const sections = fields("cluster", "namespaces", "users");
// A preview accepts the argument of the change that it previews.
const move = fields("shard", "from", "to", "reason");
const nodeState = fields("node", "state", "reason");
const rebalance = fields("onto", "reason");

export const adminSignatures = {
  status: [common],
  nodes: [common],
  shards: [null, common],
  failover: [fields("shard", "to", "force", "reason"), common],
  moveShard: [move, common],
  planMove: [move, common],
  splitShard: [fields("shard", "at", "reason"), common],
  mergeShards: [fields("shard", "other", "reason"), common],
  setNodeState: [nodeState, loss],
  planDrain: [nodeState, common],
  planRebalance: [rebalance, common],
  rebalance: [rebalance, common],
  operations: [fields("ended", "ids"), common],
  cancelOperation: [fields("id", "reason"), common],
  namespaces: [common],
  namespace: [null, common],
  namespaceStats: [fields("name", "byShard"), common],
  describeItem: [null, null, common],
  hotKeys: [common],
  createNamespace: [null, null, change],
  setNamespace: [null, null, { ...change, ...loss, expectVersion: true }],
  recoverNamespace: [null, { ...common, locks: true }],
  flushNamespace: [null, { ...loss, wait: true }],
  deleteNamespace: [null, loss],
  waitEffective: [null, null, common],
  history: [null, { ...common, afterIndex: true }],
  traceInvalidation: [null, common],
  links: [common],
  incomingLinks: [common],
  removeLink: [null, common],
  forgetWorkers: [null, null, common],
  dismissFlush: [null, common],
  originWorkers: [common],
  inspectOrigin: [null, { ...common, sample: true }],
  failedWrites: [null, common],
  settleFailedWrites: [null, fields("action", "keys"), common],
  reclaimOrigins: [common],
  sampleKeys: [null, null, common],
  losses: [common],
  changeVoters: [fields("add", "remove", "force", "lead"), common],
  cluster: [common],
  regions: [common],
  setCluster: [null, { ...change, ...loss }],
  upgradeCluster: [fields("reason"), common],
  backUpCluster: [common],
  raftStatus: [null, common],
  reloadNode: [null, common],
  namespaceNames: "internal",
  exportShard: "internal",
  busiestKeys: "internal",
  acceptImportLoss: "internal",
  addLinks: "internal",
  linkHeartbeat: "internal",
} as const;

export const userSignatures = {
  list: [common],
  tokenUses: [common],
  create: [null, null, common],
  delete: [null, common],
  grant: [null, null, common],
  ungrant: [null, null, common],
  newToken: [null, { ...common, expiresAt: true }],
  revoke: [null, fields("tokens", "certificates"), common],
} as const;

export const memorySignatures = {
  report: [{ ...common, namespace: true, prefix: true }],
  // It also accepts the advice of a report.
  move: [fields("from", "to", "bytes", "missesPerSecond", "missesPerSecondAfter"), change],
} as const;

export const replicaSignatures = {
  verify: [{ ...common, shard: true, onProgress: true }],
  // Its first argument is a result of `verify`.
  repair: [null, null, loss],
} as const;

export const policySignatures = {
  export: [{ ...common, users: true }],
  diff: [sections, policy],
  apply: [sections, policy],
} as const;

/** Makes each method of a class check its arguments first. */
export function checkArguments<Api>(prototype: Api, signatures: Signatures<Api>): void {
  const methods = prototype as Record<string, (...args: unknown[]) => unknown>;
  for (const [name, parameters] of Object.entries<readonly (object | null)[] | "internal">(
    signatures,
  )) {
    const method = methods[name];
    if (parameters === "internal" || method === undefined) continue;
    methods[name] = async function (this: Api, ...args) {
      for (const [at, names] of parameters.entries()) {
        if (names !== null && args[at] !== undefined) checkOptions(name, args[at], names);
      }
      return method.apply(this, args);
    };
  }
}
