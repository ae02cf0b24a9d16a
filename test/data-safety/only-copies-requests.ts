// What every admin RPC and every setting may do to items that cannot be loaded again.

import { utf8 } from "../../src/base/bytes.js";
import { cache } from "../../src/gen/messages.js";
import { supportedVersions } from "../../src/model/cluster-version.js";
import {
  allKinds,
  type Holder,
  type Kind,
  type OnlyCopies,
  type Rpc,
  type Settings,
  unevictableKinds,
  variantsOf,
} from "./only-copies.js";

type Fields = object | Promise<object>;

export type RpcCase = {
  /** Prepares the cluster, and returns the fields of a request that concerns no namespace. */
  readonly once?: (site: OnlyCopies) => Fields;
  /** Likewise for a request that is sent for each namespace. */
  readonly each?: (holder: Holder, site: OnlyCopies) => Fields;
  /** The kinds for which it needs `accept_loss`. */
  readonly loses?: readonly Kind[];
  /** The code with which it is refused otherwise, if it is. */
  readonly refusal?: string;
};

const { DRAINING, GONE } = cache.v1.NodeAddress.State;
const plain: RpcCase = { once: () => ({}) };
const named: RpcCase = { each: ({ name }) => ({ name }) };
const fixed = (fields: object): RpcCase => ({ once: () => fields });

const backupOf = ({ state }: OnlyCopies): string | undefined =>
  state.shards[0]?.inSync.find(({ node }) => node !== state.shards[0]?.primary?.node)?.node;

function moveOf({ state, stage }: OnlyCopies): object {
  const holders = state.shards[0]?.inSync.map(({ node }) => node);
  return { shard: 0, to: stage.others().find(({ id }) => !holders?.includes(id))?.id };
}

/** Sends another request first. */
const afterCall = (rpc: Rpc, first: object, fields: object): RpcCase => ({
  once: (site) => site.call(rpc, first).then(() => fields),
});
const withUser = (fields: object = {}): RpcCase =>
  afterCall("createUser", { name: "ada" }, { name: "ada", ...fields });

async function drainThird(site: OnlyCopies): Promise<void> {
  await site.call("setNodeState", { node: "n3", state: DRAINING });
  site.settle();
}

async function verify(site: OnlyCopies): Promise<object> {
  let report = await site.call("verifyShard", { shard: 0 });
  while (report["state"] === "running")
    report = await site.call("verifyShard", { shard: 0, pass: report["pass"] });
  return { shard: 0, pass: report["pass"] };
}

/** A policy that prunes one namespace, or lists it without any setting. */
const policyFor =
  (isPruned: boolean): NonNullable<RpcCase["each"]> =>
  async ({ name }, site) => {
    const exported = (await site.call("exportPolicy")) as unknown as cache.v1.Policy;
    const others = exported.namespaces.filter((one) => one.name !== name);
    const namespaces = isPruned ? others : [...others, { name, settings: {} }];
    return { policy: { namespaces }, pruneNamespaces: true };
  };

const queries = {
  getStatus: plain,
  listNodes: plain,
  listShards: plain,
  listNamespaces: plain,
  listHotKeys: plain,
  listOperations: plain,
  listHistory: plain,
  listLosses: plain,
  listRegions: plain,
  listUsers: plain,
  listTokenUses: plain,
  raftStatus: plain,
  reloadNode: plain,
  getCluster: plain,
  backUpCluster: plain,
  exportPolicy: plain,
  planRebalance: plain,
  planDrain: fixed({ node: "n3" }),
  planMove: { once: moveOf },
  getNamespace: named,
  getNamespaceStats: named,
  getMemory: named,
  waitEffective: named,
  describeItem: {
    each: ({ name, kind }, { stage }) => {
      return { namespace: name, key: utf8(stage.keyIn(0, variantsOf(kind)[0])) };
    },
  },
  exportShard: {
    once: ({ stage, state }) => {
      const own = state.shards.find(({ primary }) => primary?.node === stage.leader().id);
      return {
        namespaces: allKinds,
        slot: own?.slots.lo,
        clusterVersion: supportedVersions.newest,
      };
    },
  },
} satisfies Partial<Record<Rpc, RpcCase>>;

export const isQuery = (rpc: Rpc): boolean => rpc in queries;

export const rpcCases: Readonly<Record<Rpc, RpcCase | readonly RpcCase[]>> = {
  ...queries,
  dismissFlush: named,
  acceptImportLoss: named,
  recoverNamespace: [named, { each: ({ name }) => ({ name, locks: true }) }],
  setNodeState: [
    fixed({ node: "n3", state: DRAINING }),
    { once: (site) => drainThird(site).then(() => ({ node: "n3", state: GONE })) },
    { once: ({ stage }) => ({ node: stage.primary(0).id, state: GONE }), refusal: "CONFLICT" },
  ],
  failoverShard: fixed({ shard: 0 }),
  moveShard: { once: moveOf },
  splitShard: fixed({ shard: 0 }),
  mergeShards: fixed({ shard: 0, other: 1 }),
  rebalance: {
    async once(site) {
      await drainThird(site);
      await site.call("setCluster", { settings: { auto_balance: "off" } });
      await site.call("setNodeState", { node: "n3", state: cache.v1.NodeAddress.State.ACTIVE });
      return {};
    },
  },
  cancelOperation: {
    once: async (site) => ({ id: (await site.call("moveShard", moveOf(site)))["id"] }),
  },
  verifyShard: { once: verify },
  repairShard: {
    async once(site) {
      // A repair is refused while writes need the replica.
      await site.call("setCluster", { settings: { copies: "3" } });
      site.stage.until("the third replicas", () => site.state.shards[0]?.inSync.length === 3);
      site.settle();
      return { ...(await verify(site)), node: backupOf(site) };
    },
  },
  changeVoters: [fixed({ lead: "n2" }), fixed({ remove: ["n3"] })],
  createNamespace: [
    fixed({ name: "other", config: { max_bytes: "auto" } }),
    { ...named, refusal: "NAMESPACE_EXISTS" },
  ],
  setNamespace: {
    each: ({ name }) => ({ name, config: { eviction: "lru", durable: "false" } }),
    loses: unevictableKinds,
  },
  moveMemory: [
    { each: ({ name }) => ({ from: "default", to: name, bytes: 1024 }) },
    {
      each: ({ name }) => ({ from: name, to: "default", bytes: 1024 }),
      refusal: "INVALID_ARGUMENT",
    },
  ],
  flushNamespace: { ...named, loses: unevictableKinds },
  deleteNamespace: { ...named, loses: allKinds },
  diffPolicy: { each: policyFor(true), loses: allKinds },
  applyPolicy: [{ each: policyFor(true), loses: allKinds }, { each: policyFor(false) }],
  setCluster: [
    fixed({ settings: { copies: "3", lease: "2s", journal: "off" } }),
    // The namespace for locks needs two replicas.
    { ...fixed({ settings: { copies: "1" } }), refusal: "CONFLICT" },
  ],
  upgradeCluster: { ...plain, refusal: "CONFLICT" },
  addLinks: fixed({ names: ["us"] }),
  removeLink: afterCall("addLinks", { names: ["us"] }, { name: "us" }),
  forgetWorkers: fixed({ kind: "cdc", all: true }),
  createUser: fixed({ name: "ada" }),
  deleteUser: withUser(),
  changeGrants: withUser({ add: [{ role: "reader", namespaces: "*" }] }),
  addToken: withUser({ id: "0123456789ab", hash: "0".repeat(64) }),
  revokeAccess: withUser({ allTokens: true }),
};

export type SettingCase = {
  /** Other settings that its values need. */
  readonly needs?: Settings;
  /** The values that need `accept_loss`, and for which kinds. */
  readonly loses?: Readonly<Record<string, readonly Kind[]>>;
  /** Values that let a long stop discard items, with a loss record. They need `accept_loss`. */
  readonly distrusts?: readonly string[];
};

const harmless: SettingCase = {};
const evicting = ["lru", "lfu", "tinylfu", "s3fifo", "adaptive"];

/** The test derives the values from each setting's type and range. */
export const settingCases: Readonly<Record<string, SettingCase>> = {
  eviction: {
    needs: { durable: "false" },
    loses: {
      ...Object.fromEntries(evicting.map((policy) => [policy, unevictableKinds])),
      // Only a lock has a TTL.
      "volatile-lru": ["lock"],
      "volatile-lfu": ["lock"],
    },
  },
  write_policy: {
    needs: { origin: "read_through", durable: "false" },
    loses: { write_behind: unevictableKinds },
  },
  import: { loses: { following: unevictableKinds, returning: unevictableKinds } },
  trusted_outage: { distrusts: ["1ms"] },
  trusted_outage_auto: { distrusts: ["false"] },
  link: { needs: { ttl_max: "1h" } },
  origin_adaptive: { needs: { origin_concurrency: "1" } },
  ...Object.fromEntries(
    `max_bytes max_items max_item_bytes max_bytes_pct balance balance_min_bytes ttl_default ttl_max
    ttl_jitter_pct ttl_negative ttl_grace write_concern min_in_sync read_mode max_staleness_ms
    near_allowed near_max_ttl_ms stale_if_cut_off origin origin_concurrency origin_rate
    origin_timeout origin_rest origin_breaker_pct redis_db one_slot max_step_elements
    keyspace_events durable on_loss`
      .split(/\s+/)
      .map((name) => [name, harmless]),
  ),
};
