// A workload that keeps small nodes full: skewed writes to two namespaces that share memory, beside
// items that must never be evicted. The other workloads' checkers then show that their reserved
// memory is respected.

import { utf8 } from "../../src/base/bytes.js";
import type { Random } from "../../src/base/random.js";
import { after } from "../../src/base/time.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { DataRequest } from "../../src/model/data-request.js";
import { persistentPrefix } from "../invariants/eviction.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import { setRequest } from "./directed/fixture/parts.js";

const mib = 1024 ** 2;

/** The memory of the nodes in such a run, and what the last one may have instead. */
export const fullNodeBytes = { usual: mib, last: [0.75 * mib, mib, 2 * mib] };

export const memoryNamespaces: readonly { name: string; config: Record<string, string> }[] = [
  { name: "pool-pages", config: { max_bytes: "auto" } },
  { name: "pool-volatile", config: { max_bytes: "auto", eviction: "volatile-lru" } },
  { name: "backlog", config: { max_bytes: "96kb", eviction: "none" } },
];

const values = new Uint8Array(80_000);
/** Mean milliseconds between two requests. */
const pauseMs = 80;

export class MemoryLoad {
  readonly #cluster: SimCluster;
  readonly #random: Random;
  /** The fraction of the pages that have one hash tag. */
  readonly #skew: number;
  #isStopped = false;

  constructor(cluster: SimCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
    this.#skew = random.pick([0, 0.5, 0.95]);
  }

  start(): void {
    if (this.#isStopped) return;
    this.#send(this.#next(), () => undefined);
    this.#cluster.scheduler.after(this.#random.float() * 2 * pauseMs, () => this.start());
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Checks I41 and I22 after healing: no node is out of memory, and a large write succeeds. */
  check(): void {
    const cluster = this.#cluster;
    let outcome: string | undefined;
    this.#send(write("pool-pages", "last", values.length), (ended) => {
      outcome = ended;
    });
    for (let waits = 0; outcome === undefined && waits < 50; waits++) cluster.runFor(100);
    demand(outcome === "ok", "I22", () => `a write to the healed cache ended: ${outcome}`);
    for (const { id, running } of cluster.nodes.values()) {
      for (const { shard, replica } of running?.driver.shardDrivers() ?? []) {
        demand(!replica.isOutOfMemory, "I41", () => `${id} has no memory for shard ${shard}`);
      }
    }
  }

  #next(): DataRequest {
    const random = this.#random;
    const draw = random.float();
    const tag = random.chance(this.#skew) ? "{hot}" : "";
    const bytes = random.chance(0.02) ? values.length : random.pick([500, 5000, 14_000]);
    if (draw < 0.2) {
      const key = utf8(`${tag}page-${random.between(0, 20)}`);
      return {
        kind: "get",
        namespace: "pool-pages",
        key,
        readMode: random.pick(["linearizable", "any"]),
      };
    }
    if (draw < 0.65) return write("pool-pages", `${tag}page-${random.between(0, 2000)}`, bytes);
    if (draw < 0.85) {
      return { ...write("pool-volatile", `entry-${random.between(0, 2000)}`, bytes), ttl: 600_000 };
    }
    const namespace = random.pick(["pool-volatile", "backlog"]);
    return write(namespace, `${persistentPrefix}${random.between(0, 60)}`, random.between(1, 4000));
  }

  #send(request: DataRequest, done: (outcome: string) => void): void {
    const running = this.#random.pick([...this.#cluster.nodes.values()]).running;
    running?.process.run("client", () => {
      const options = { deadline: after(running.clock.now(), 3000), mayForward: true, epoch: 0 };
      running.cache.execute(request, options, (executed) => {
        done(executed.ok ? "ok" : executed.error.message);
      });
    });
  }
}

function write(namespace: string, key: string, bytes: number) {
  return {
    ...setRequest(key, ""),
    namespace,
    value: values.subarray(0, bytes),
    writeConcern: undefined,
  };
}
