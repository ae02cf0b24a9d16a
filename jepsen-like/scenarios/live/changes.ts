// The changes of the shard map and of the Raft group that nemeses request through `cachectl`.

import { randomUUID } from "node:crypto";
import type { ShardView } from "../../../src/sdk/map/shard-view.js";
import type { LiveCluster } from "../../world/live/live-cluster.js";
import type { ClusterOperation } from "../../world/live/operator.js";
import { retryCachectl } from "./healing.js";
import { anyNode, type NemesisContext, othersThan } from "./nemesis.js";

/** This many slots get 16 KiB of a 2 MiB namespace, several times what a probe writes. */
const shardSlotsMin = 128;

/** What has become of a change. `id` is that of its operation, if it has one. */
export type Progress = {
  readonly phase: "absent" | "running" | "done" | "aborted";
  readonly id?: number | null | undefined;
  /** The Raft index at which its operation ended. */
  readonly endedAt?: number | undefined;
};

export type Change = {
  readonly kind: string;
  readonly args: readonly string[];
  /** Further arguments, which logs omit. */
  readonly flags?: readonly string[];
  readonly source: string;
  readonly target: string;
  /** Undefined if the cluster does not respond. */
  readonly progress: () => Promise<Progress | undefined>;
  /** Returns the cluster to a state in which any other nemesis can run. */
  readonly revert?: () => Promise<void>;
};

export type ChangeContext = NemesisContext & {
  /** A slot of the shard to change. Default: any shard. */
  readonly slot?: number;
};

/** Returns undefined if the cluster offers no such change. */
export type ChangePlanner = (context: ChangeContext) => Promise<Change | undefined>;

export const changes = {
  "move-shard": async (context) => {
    const { shard, source, backup } = await chooseShard(context);
    const target = context.random.pick(othersThan(context, [source, backup]));
    const args = ["shard", "move", `${shard.id}`, "--to", target];
    return { ...(await operation(context.cluster, "move")), args, source, target };
  },
  "split-shard": async (context) => {
    const { shard, source, backup } = await chooseShard(context, isSplittable);
    if (!isSplittable(shard)) return undefined;
    const args = ["shard", "split", `${shard.id}`];
    return { ...(await operation(context.cluster, "split")), args, source, target: backup };
  },
  "merge-shards": async (context) => {
    const { shard, all, source } = await chooseShard(context);
    const { lo, hi } = shard.slots;
    const other = all.find(({ slots }) => slots.lo === hi + 1 || slots.hi === lo - 1);
    if (other?.primary === undefined) return undefined;
    const args = ["shard", "merge", `${shard.id}`, `${other.id}`];
    return {
      ...(await operation(context.cluster, "merge")),
      args,
      source,
      target: other.primary.node,
    };
  },
  "drain-node": async (context) => {
    const { source, backup: target } = await chooseShard(context);
    const revert = () => retryCachectl(context.cluster, "node", "add", source);
    const args = ["node", "drain", source];
    return { ...(await operation(context.cluster, "drain")), args, source, target, revert };
  },
  /** A balanced cluster has nothing to move, so a node is drained first. */
  rebalance: async (context) => {
    const { source: target, backup: source } = await chooseShard(context);
    await retryCachectl(context.cluster, "node", "drain", target);
    const args = ["node", "add", target];
    const revert = () => retryCachectl(context.cluster, ...args);
    // If the node restarted recently, the leader may start this rebalance first, and `cachectl`
    // then follows that one.
    const isEquivalent: IsEquivalent = (one, all) => refillsDrainedNode(one, all, target);
    const tracked = await operation(context.cluster, "rebalance", isEquivalent);
    return { ...tracked, args, source, target, revert };
  },
  "change-voters": changeVoters,
} as const satisfies Record<string, ChangePlanner>;

/**
 * Random splits and merges would make some shard ever narrower. Its share of a namespace's limit
 * shrinks with it, until it evicts the items that the checkers require to stay.
 */
function isSplittable({ slots }: ShardView): boolean {
  return slots.hi - slots.lo + 1 >= 2 * shardSlotsMin;
}

async function chooseShard(
  { cluster, random, slot }: ChangeContext,
  isPreferred: (shard: ShardView) => boolean = () => true,
) {
  const all = [...(await cluster.primaries()).values()].flat().sort((a, b) => a.id - b.id);
  const hasSlot = ({ slots }: ShardView): boolean =>
    slot !== undefined && slots.lo <= slot && slot <= slots.hi;
  const preferred = all.filter(isPreferred);
  const shard = all.find(hasSlot) ?? random.pick(preferred.length > 0 ? preferred : all);
  const source = shard.primary?.node ?? "";
  return { shard, all, source, backup: shard.backups[0]?.node ?? source };
}

/** Whether an operation that the leader started makes the requested change. */
type IsEquivalent = (one: ClusterOperation, all: readonly ClusterOperation[]) => boolean;

/** Whether the operation began after the last drain, and moves a shard to this node. */
export function refillsDrainedNode(
  { id }: ClusterOperation,
  all: readonly ClusterOperation[],
  node: string,
): boolean {
  const isAfterDrain = all.every((other) => other.kind !== "drain" || (other.id ?? 0) < (id ?? 0));
  return isAfterDrain && all.some(({ parent, to }) => parent === id && to?.node === node);
}

/** Finds the operation by a unique reason, so that nothing depends on what `cachectl` prints. */
async function operation(
  cluster: LiveCluster,
  kind: string,
  isEquivalent?: IsEquivalent,
): Promise<Pick<Change, "kind" | "flags" | "progress">> {
  const leader = await cluster.leader();
  const reason = randomUUID();
  const progress = async (): Promise<Progress | undefined> => {
    const all = await cluster.operator.operations(true, leader?.id);
    const own =
      all?.find((one) => one.kind === kind && one.reason === reason && !one.parent) ??
      all?.find((one) => one.kind === kind && !one.parent && isEquivalent?.(one, all));
    if (own === undefined) return all && { phase: "absent" };
    const { id, endedAt, phase } = own;
    if (!endedAt) return { id, phase: "running" };
    return { id, endedAt, phase: phase === "done" ? "done" : "aborted" };
  };
  return { kind, flags: ["--reason", reason], progress };
}

/** Demotes a voter, or promotes one that was just demoted. */
async function changeVoters(context: ChangeContext): Promise<Change> {
  const { cluster, random } = context;
  const target = anyNode(context).id;
  const isPromotion = random.chance(0.5);
  if (isPromotion) await retryCachectl(cluster, "raft", "remove", target);
  return {
    kind: "voter change",
    args: ["raft", isPromotion ? "promote" : "remove", target],
    source: (await cluster.leader())?.id ?? target,
    target,
    progress: async () => {
      const views = await Promise.all(
        [...cluster.nodes.keys()].map((id) => cluster.operator.raftOf(id).catch(() => undefined)),
      );
      const { length } = views.filter((view) => view?.voters.includes(target) === isPromotion);
      if (length === views.length) return { phase: "done" };
      return { phase: length === 0 ? "absent" : "running" };
    },
    revert: () => retryCachectl(cluster, "raft", "promote", target),
  };
}
