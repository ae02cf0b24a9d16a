// Runs the product's own comparison of replicas, which must find nothing where the independent
// digests find nothing (invariant I58).

import type { Random } from "../../src/base/random.js";
import { instant } from "../../src/base/time.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { VerificationPace } from "../../src/driver/shard/verifier.js";
import { allReplicasOf } from "../../src/model/shard-map.js";
import type { ShardVerification } from "../../src/model/verification.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import type { RunningNode } from "../world/sim/sim-node.js";

const limitMs = 60_000;
/** Balancing may still move a replica of a healthy cluster. */
const attemptsMax = 5;

/** Makes half of the seeds verify continuously, in small ranges. */
export function drawVerification(random: Random): { readonly verificationPace?: VerificationPace } {
  if (random.chance(0.5)) return {};
  const sizes = { rangeMs: random.pick([20, 50]), itemsPerRange: random.pick([4, 32, 128]) };
  return { verificationPace: { delayMs: 50, intervalMs: 100, ...sizes } };
}

/** Starts a verification through a node. The returned function gives its result, if any. */
export function beginVerification(
  { process, clock, verifications }: RunningNode,
  shard: number,
): () => ShardVerification | undefined {
  let result: ShardVerification | undefined;
  const poll = (pass: string): void => {
    verifications.verify({ shard, pass }, instant(clock.now() + 5000), (report) => {
      if (report.state === "running") poll(report.pass);
      else result = report;
    });
  };
  process.run("client", () => poll(""));
  return () => result;
}

/** Checks that every shard of a healthy cluster verifies as equal. */
export function checkVerifiesAsEqual(cluster: SimCluster): void {
  for (let attempt = 1; ; attempt++) {
    const { shards } = cluster.control.newest;
    const pending = shards.map(({ id }) => {
      const primary = cluster.primaryOf(id)?.running;
      return primary && beginVerification(primary, id);
    });
    const deadline = cluster.now + limitMs;
    while (cluster.now < deadline && pending.some((one) => one && !one())) cluster.runFor(10);
    const others = shards.flatMap((shard) => {
      const result = pending[shard.id]?.();
      const isAlone = allReplicasOf(shard).length === 1 && result?.reason === "no-backup";
      return result?.state === (isAlone ? "incomplete" : "equal") ? [] : [result];
    });
    if (others.length === 0) return;
    const mayRepeat = attempt < attemptsMax && others.every((one) => one?.state !== "diverged");
    demand(mayRepeat, "I58", () => `a healed cluster verifies as ${JSON.stringify(others)}`);
    cluster.runFor(1000);
  }
}
