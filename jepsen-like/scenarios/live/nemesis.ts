// The interface of a nemesis: a fault that is injected into a real cluster from outside, and
// reports whether it took effect.

import type { Random } from "../../../src/base/random.js";
import type { LiveCluster } from "../../world/live/live-cluster.js";
import type { LiveNode } from "../../world/live/live-node.js";
import type { MixedWorkload } from "../workload.js";

/** The context passed to a nemesis. */
export type NemesisContext = {
  readonly cluster: LiveCluster;
  readonly random: Random;
  readonly leaseMs: number;
  /** Records when the fault takes effect, to measure failover time. */
  readonly markStart: () => void;
};

/** The context of a nemesis that needs the register workloads. */
export type RegisterContext = NemesisContext & {
  /** The clients' workload, which a nemesis may change. */
  readonly workload: Pick<MixedWorkload, "heat" | "press" | "policy">;
  /** Starts clients that contact only this node, for its own shards; they end with the nemesis. */
  readonly probe: (node: string, shards: readonly number[]) => Probes;
};

export type Probes = { readonly ids: readonly number[]; stop(): Promise<void> };

/** A fault that took effect. */
export type Installed = {
  readonly kind: "installed";
  /** Nodes, links or shards, as text. */
  readonly whom: string;
  /** A change of the control plane and its result, for the summary: "split done". */
  readonly change?: string;
  /** Nodes whose shards must fail over or resume during the fault. */
  readonly victims: readonly string[];
  /** A node without any link to the others, or to the leader alone: its lease must run out. */
  readonly cutOff?: {
    readonly node: string;
    readonly fromLeaderOnly: boolean;
    readonly probes?: readonly number[];
  };
  /** Milliseconds until it is undone. */
  readonly lastsMs: number;
  readonly undo: () => Promise<void>;
};

/** The outcome of a nemesis; anything else is a failure of the suite and is inconclusive. */
export type Outcome =
  | Installed
  /** Nothing was done, because this machine or this cluster does not support it. */
  | { readonly kind: "skipped"; readonly why: string }
  /** It was started, but it is unknown whether it took effect. Everything is undone already. */
  | { readonly kind: "indeterminate"; readonly why: string };

export type Nemesis<Context = NemesisContext> = (context: Context) => Promise<Outcome>;

/** There was no victim. */
export const noVictim: Outcome = { kind: "indeterminate", why: "nobody to hit was known" };

/** A random node with primaries, preferably not the Raft leader. */
export async function somePrimary({
  cluster,
  random,
}: NemesisContext): Promise<LiveNode | undefined> {
  const [led, leader] = await Promise.all([cluster.primaries(), cluster.leader()]);
  const names = [...led.keys()];
  const others = names.filter((name) => name !== leader?.id);
  const choice = others.length === 0 ? names : others;
  return choice.length === 0 ? undefined : cluster.nodes.get(random.pick(choice));
}

export function anyNode({ cluster, random }: NemesisContext): LiveNode {
  return random.pick([...cluster.nodes.values()]);
}

/** The nodes whose processes a nemesis may end. */
export function restartable(nodes: Iterable<LiveNode | undefined>): LiveNode[] {
  return [...new Set(nodes)].flatMap((node) => (node?.isNeverRestarted === false ? node : []));
}

export function anyRestartable({ cluster, random }: NemesisContext): LiveNode {
  return random.pick(restartable(cluster.nodes.values()));
}

export function othersThan({ cluster }: NemesisContext, names: readonly string[]): string[] {
  return [...cluster.nodes.keys()].filter((name) => !names.includes(name));
}

/** The ids of the shards for which a node is primary. */
export async function shardsOf({ cluster }: NemesisContext, node: string): Promise<number[]> {
  return ((await cluster.primaries()).get(node) ?? []).map(({ id }) => Number(id));
}

/** The values in random order. */
export function shuffled<T>(random: Random, values: readonly T[]): T[] {
  const drawn = values.map((value) => ({ value, at: random.float() }));
  return drawn.sort((a, b) => a.at - b.at).map(({ value }) => value);
}
