// The ages of old clusters, and their extra client: one that never acknowledges an outcome, and
// repeats its requests at any later time. The record ledger detects one that runs twice (I16).

import { Random } from "../../src/base/random.js";
import { after } from "../../src/base/time.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { ShardDriver } from "../../src/driver/shard/shard-driver.js";
import { limits } from "../../src/model/limits.js";
import { counterOf, counterThresholds } from "../../src/model/sequence.js";
import type { ClusterAge } from "../world/sim/old-cluster.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import type { SimNode } from "../world/sim/sim-node.js";
import { identityOf, setRequest } from "./directed/fixture/parts.js";

const yearMs = 365 * 24 * 3_600_000;
const requestsPerBurst = 10;
const pauseMs = 250;

export function drawAge(seed: number): ClusterAge {
  const random = new Random(seed ^ 0xa6ee);
  const justBelow = (limit: number): number => limit - random.between(5, 80);
  const { renew, rejectWrites } = counterThresholds;
  const limitsAhead = [renew, renew, renew, rejectWrites, 2 ** 32 - 200];
  return {
    uptimeMs: random.between(1, 10) * yearMs,
    lastIndex: justBelow(random.pick([2 ** 31, 2 ** 32])),
    lastTerm: random.pick([2 ** 31, 2 ** 32]) - 2,
    pastEpochs: random.pick([2 ** 14, 2 ** 16]) - 3,
    removedNodes: seed % 5 === 0 ? limits.nodesMax : 40,
    counters: Array.from({ length: 8 }, () => justBelow(random.pick(limitsAhead))),
    dedupeBytesMax: 32 * 1024,
  };
}

export class UnackedLoad {
  readonly #cluster: SimCluster;
  readonly #random: Random;
  #last = 0;
  #isStopped = false;

  constructor(cluster: SimCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  start(): void {
    if (this.#isStopped) return;
    const numbers = Array.from({ length: requestsPerBurst }, () => ++this.#last);
    this.#send([...numbers, this.#random.between(1, this.#last)]);
    this.#cluster.scheduler.after(pauseMs, () => this.start());
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Checks the primaries of the healed cluster. Backups have the same tables (I21). */
  check(): void {
    const { nodes, knobs } = this.#cluster;
    const bytesMax = knobs.age?.dedupeBytesMax ?? limits.dedupeBytesMax;
    for (const node of nodes.values()) {
      const bytes = (): number =>
        primariesOf(node).reduce((sum, { store }) => sum + store.outcomes.bytes, 0);
      const fits = this.#holdsWithin(2000, () => bytes() <= bytesMax);
      demand(fits, "tables", () => `${node.id} has ${bytes()} bytes of outcomes, over ${bytesMax}`);
      const isRenewed = this.#holdsWithin(15_000, () =>
        primariesOf(node).every(
          ({ replica }) => counterOf(replica.last()) < counterThresholds.renew,
        ),
      );
      demand(isRenewed, "I22", () => `${node.id} stays in an epoch of more than 2³¹ records`);
    }
  }

  #holdsWithin(ms: number, holds: () => boolean): boolean {
    for (let waited = 0; waited < ms && !holds(); waited += 100) this.#cluster.runFor(100);
    return holds();
  }

  #send(numbers: readonly number[]): void {
    const running = this.#random.pick([...this.#cluster.nodes.values()]).running;
    running?.process.run("client", () => {
      const options = { deadline: after(running.clock.now(), 2000), mayForward: true, epoch: 0 };
      for (const number of numbers) {
        const fields = { namespace: "default", identity: identityOf("unacked", number) };
        running.cache.execute(setRequest("unacked", "x", fields), options, () => undefined);
      }
    });
  }
}

function primariesOf({ running }: SimNode): ShardDriver[] {
  return [...(running?.driver.shardDrivers() ?? [])].filter(
    ({ replica }) => replica.role() === "primary",
  );
}
