// Compares the replicas of real processes with `cachectl shard verify` (invariant I58).

import { setTimeout as delay } from "node:timers/promises";
import { countCheck, demand, Violation } from "../../../src/drill/checkers/violation.js";
import type { LiveCluster } from "../../world/live/live-cluster.js";
import type { Operator } from "../../world/live/operator.js";

/** A busy machine may still cause a failover. */
const attemptsMax = 3;
const pauseMs = 200;

type Result = { readonly states: readonly string[]; readonly output: string };

/** A verification found replicas that differ, instead of failing to compare them. */
export class Divergence extends Violation {
  constructor(output: string) {
    super("I58", output);
  }
}

/**
 * There are no states if no node responded.
 * @throws {Divergence} if a shard has diverged
 */
export async function verify(operator: Pick<Operator, "cachectl">): Promise<Result> {
  const { output } = await operator.cachectl("shard", "verify", "-o", "json");
  // Progress lines precede the JSON document.
  const states = Array.from(output.matchAll(/"state": ?"(\w+)"/g), ([, state = ""]) => state);
  countCheck("I58");
  if (states.includes("diverged")) throw new Divergence(output);
  return { states: states.slice(1), output };
}

/**
 * @throws {Violation} unless every shard of a healthy cluster verifies as equal. A single node must
 * instead report for every shard that it has no backup to compare.
 */
export async function checkVerifiesAsEqual(cluster: LiveCluster): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const { states, output } = await verify(cluster.operator);
    const asExpected =
      cluster.nodes.size === 1
        ? [...output.matchAll(/"state": ?"incomplete",\s*"reason": ?"no-backup"/g)]
        : states.filter((state) => state === "equal");
    if (states.length > 0 && asExpected.length === states.length) return;
    demand(attempt < attemptsMax, "I58", () => output);
  }
}

/**
 * Verifies all shards repeatedly until the faults are over. Returns how many were equal.
 * @throws {Divergence} if one has diverged
 */
export async function verifyDuring(cluster: LiveCluster, faults: Promise<void>): Promise<number> {
  let isOver = false;
  const repeat = async (): Promise<number> => {
    let equal = 0;
    for (; !isOver; await delay(pauseMs)) {
      const { states } = await verify(cluster.operator);
      equal += states.filter((state) => state === "equal").length;
    }
    return equal;
  };
  const ended = faults.finally(() => {
    isOver = true;
  });
  return (await Promise.all([repeat(), ended]))[0];
}
