// A run of random steps from one seed: three nodes, up to three shards that share their memory,
// each with its replicas on different nodes. A seed always produces the same steps.

import { Random } from "../../../src/base/random.js";
import { shardId } from "../../../src/model/ids.js";
import { check, checkEqual } from "./check.js";
import type { FuzzLimits } from "./fuzz-model.js";
import { FuzzNode } from "./fuzz-node.js";
import { FuzzShard } from "./fuzz-shard.js";
import { Replicas } from "./replicas.js";
import { randomSwarm, type Swarm } from "./swarm.js";

/** The failure, and the number of steps before it. */
export type Failure = { readonly step: number; readonly error: Error; readonly request: unknown };

/** Small, so that every table overflows. */
const limits: FuzzLimits = {
  keyStampBuckets: 512,
  dedupe: { clientsMax: 3, rowsPerClientMax: 4, sessionMs: 5000 },
};

/** Free pages that an engine without items may keep. */
const sparePages = 4;

export class Episode {
  readonly #random: Random;
  readonly #swarm: Swarm;
  readonly #nodes: readonly [FuzzNode, FuzzNode, FuzzNode];
  readonly #shards: readonly FuzzShard[];
  #steps = 0;

  constructor(seed: number) {
    this.#random = new Random(seed);
    const random = this.#random;
    const swarm = randomSwarm(random);
    this.#swarm = swarm;
    const node = () => new FuzzNode(limits, swarm.pageBytes);
    const [a, b, c] = [node(), node(), node()];
    this.#nodes = [a, b, c];
    const rotations = [[a, b, c] as const, [b, c, a] as const, [c, a, b] as const];
    this.#shards = rotations.slice(0, swarm.shards).map((nodes, at) => {
      const replicas = new Replicas(shardId(at), nodes, {
        random,
        acksImmediately: swarm.acksImmediately,
      });
      return new FuzzShard(replicas, { random, swarm, limits, logsTagFloors: seed % 2 === 1 });
    });
  }

  /** Runs this many steps, checking all invariants after each `every` steps. */
  run(steps: number, every: number): Failure | undefined {
    let shard = this.#shards[0];
    try {
      while (this.#steps < steps) {
        this.#steps++;
        shard = this.#random.pick(this.#shards);
        const kind = this.#swarm.nextKind(this.#random);
        const node = this.#random.pick(this.#nodes);
        if (kind === "tidy") node.engine.maintain();
        else if (kind === "starve") node.isOutOfMemory = !node.isOutOfMemory;
        else shard.step(kind);
        if (this.#steps % every === 0 || this.#steps === steps) {
          for (shard of this.#shards) shard.check();
        }
      }
      this.#checkNoLeaks();
      return undefined;
    } catch (error) {
      return { step: this.#steps, error: error as Error, request: shard?.lastRequest };
    }
  }

  /** Frees the dead items, then all shards, and checks that nothing leaks. */
  #checkNoLeaks(): void {
    for (const shard of this.#shards) shard.sweepAll();
    for (const { engine } of this.#nodes) while (engine.maintain());
    const stats = this.#shards.flatMap(({ replicas }) =>
      replicas.stores().flatMap((one) => one.stats()),
    );
    const bytes = stats.reduce((sum, one) => sum + one.bytes, 0);
    const used = this.#nodes.reduce((sum, { engine }) => sum + engine.bytesUsed(), 0);
    checkEqual("Σ footprint of all nodes", used, bytes);
    for (const { replicas } of this.#shards) replicas.dropAll();
    for (const { engine } of this.#nodes) {
      while (engine.maintain());
      checkEqual("bytes used without a shard", engine.bytesUsed(), 0);
      checkEqual("segments of the index without a shard", engine.segmentsHeld(), 0);
      check("memory is given back", engine.bytesHeld() <= sparePages * this.#swarm.pageBytes);
    }
  }
}

/**
 * Finds the first failing step by bisection, since a check often detects a violation long after its
 * cause.
 */
export function shrink(seed: number, failure: Failure, every: number): Failure {
  let earliest = failure;
  let lastPassing = Math.max(0, (Math.ceil(failure.step / every) - 1) * every);
  while (earliest.step - lastPassing > 1) {
    const middle = Math.floor((lastPassing + earliest.step) / 2);
    const rerun = new Episode(seed).run(middle, Number.POSITIVE_INFINITY);
    if (rerun === undefined) lastPassing = middle;
    else earliest = rerun;
  }
  return earliest;
}
