// The interface of a randomly injected fault, and the selection of the nodes that it targets.

import type { Random } from "../../../src/base/random.js";
import type { SimCluster } from "../../world/sim/sim-cluster.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import type { Load } from "../load.js";

export type FaultContext = {
  readonly cluster: SimCluster;
  readonly random: Random;
  /** How long it will last, in true milliseconds. */
  readonly duration: number;
  /** The clients and their workload. */
  readonly load: Load;
};

/** Enough for faults that involve no clients. */
export type FaultTarget = Pick<FaultContext, "cluster" | "random">;

/** The victim, and how to end the fault. */
export type ActiveFault = {
  readonly whom: string;
  readonly undo: () => void;
  /** Overrides the plan's duration, in simulator milliseconds. */
  readonly lastsMs?: number;
  /** How far it may move shard clocks, in either direction. */
  readonly shiftsTimeMs?: number;
};

/** Undefined if there was no suitable victim. */
export type Injected = ActiveFault | undefined;

/** Injects a fault. */
export type Fault = (context: FaultContext) => Injected;

/** For faults that need no cleanup. */
export const nothingToUndo = (): void => undefined;

/** A random node, running or not. */
export function anyNode({ cluster, random }: FaultTarget): SimNode {
  return random.pick([...cluster.nodes.values()]);
}

/** The primary of a random shard, according to the newest map. */
export function somePrimary({ cluster, random }: FaultContext): SimNode | undefined {
  return cluster.primaryOf(random.between(0, cluster.shardCount - 1));
}

export function others({ cluster }: FaultContext, ...nodes: readonly SimNode[]): SimNode[] {
  return [...cluster.nodes.values()].filter((other) => !nodes.includes(other));
}

/** Returns the values in random order. */
export function shuffled<T>(random: Random, values: readonly T[]): T[] {
  const rest = [...values];
  const drawn: T[] = [];
  while (rest.length > 0) drawn.push(...rest.splice(random.between(0, rest.length - 1), 1));
  return drawn;
}

/** Victims' names as text. */
export function namesOf(nodes: Iterable<SimNode>): string {
  return [...nodes].map(({ id }) => id).join(" ");
}
