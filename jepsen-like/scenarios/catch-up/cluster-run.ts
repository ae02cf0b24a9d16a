// The catch-up fuzzer of a whole cluster, with its journals, checkpoints, merges and relays.

import { Random } from "../../../src/base/random.js";
import type { ShardDriver } from "../../../src/driver/shard/shard-driver.js";
import { settingsForLease } from "../../../src/model/settings.js";
import { allReplicasOf, followersOf, type Shard } from "../../../src/model/shard-map.js";
import { type Contents, differenceOf, lastingContentsOf } from "../../invariants/store-contents.js";
import { drawVerification } from "../../invariants/verification.js";
import { type Overlap, possibleOverlaps } from "../../world/sim/overlaps.js";
import type { ClusterKnobs } from "../../world/sim/sim-cluster.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { drawTuning } from "../../world/sim/tuning.js";
import { DataLoad } from "../data/data-load.js";
import { drawNamespaces, durable, someOf } from "../data/namespaces.js";
import { hasEditsAt } from "../data/traffic.js";
import { runDirected } from "../directed/directed.js";
import type { Stage } from "../directed/fixture/stage.js";
import { crashAll } from "../directed/persistence/durable-parts.js";
import type { RunWatch, SeedReport } from "../seed-report.js";
import { type Context, disturbances, starters } from "./actions.js";
import { needsReadReplica, provoke } from "./provoke.js";
import { SlowLinks } from "./slow-links.js";

const randomEpisodes = 2;
const slowBases = { journal: { slackBytes: 16_384, chunkBytes: 512, chunkPauseMs: 60 } };
const healMsMax = 60_000;

/** Consecutive seeds begin with each overlap in turn, and continue at random. */
export function runCluster(seed: number, watch: RunWatch): SeedReport {
  const random = new Random(seed ^ 0xca7c);
  const overlap = possibleOverlaps[seed % possibleOverlaps.length] as Overlap;
  const knobs = { ...drawKnobs(random, overlap), ...drawVerification(new Random(seed ^ 0x7e21f)) };
  const script = (stage: Stage): void =>
    new ClusterRun(stage, random, hasEditsAt(seed)).execute(overlap);
  return runDirected({ name: "catch-up", rule: "I21", knobs, script }, seed, watch);
}

function drawKnobs(random: Random, overlap: Overlap): Partial<ClusterKnobs> {
  // A failover needs a third replica. With one on every node, a merge needs no moves.
  const isEverywhere = overlap.event === "failover" || overlap.event === "merge";
  const copies = isEverywhere ? 3 : random.pick([2, 2, 3]);
  const knobs = {
    nodes: isEverywhere ? copies : copies + 1,
    shards: overlap.event === "merge" ? 2 : random.pick([1, 1, 2]),
    settings: { ...settingsForLease(1000), copies },
    tuning: { ...drawTuning(random), ...(overlap.activity === "journal-base" && slowBases) },
    isWatched: false,
  };
  if (!needsReadReplica(overlap) && random.chance(0.95)) return knobs;
  const of = ["eu", "eu", "eu", "us", "us"];
  const settings = { home: "eu", survive: "zone", followers: 2 } as const;
  return { ...knobs, nodes: of.length, regions: { of, distanceMs: { "eu us": 20 }, settings } };
}

type Target = { readonly node: SimNode; readonly copy: ShardDriver };

class ClusterRun {
  readonly #stage: Stage;
  readonly #random: Random;
  readonly #links: SlowLinks;
  readonly #load: DataLoad;

  constructor(stage: Stage, random: Random, hasEdits: boolean) {
    this.#stage = stage;
    this.#random = random;
    this.#links = new SlowLinks(stage.cluster);
    const namespaces = new Set([...drawNamespaces(random), durable]);
    this.#load = new DataLoad(stage.cluster, random.fork(), [...namespaces], hasEdits);
  }

  execute(overlap: Overlap): void {
    const [stage, random, load] = [this.#stage, this.#random, this.#load];
    for (const namespace of load.namespaces) {
      const isCreated = stage.admin(stage.leader(), namespace.name, (admin, options, done) => {
        admin.createNamespace(namespace, options, done);
      });
      stage.assume(isCreated, `${namespace.name} can be created`);
    }
    load.start();
    stage.runFor(200);
    this.#links.bytesPerMs = random.pick([2000, 10_000, 100_000]);
    const shard = stage.shard(stage.cluster.shardCount - 1);
    const { node } = random.pick(needsReadReplica(overlap) ? followersOf(shard) : shard.backups);
    provoke(this.#contextOf(shard, stage.cluster.nodes.get(node) as SimNode), overlap);
    this.#settle();
    for (let episode = 0; episode < randomEpisodes; episode++) this.#runEpisode();
    load.stop();
    this.#links.delayMs.clear();
    stage.runFor(500);
    this.#awaitHealth();
    stage.eventually("the flush of all writes", () => load.describeUnflushed() === undefined);
    this.#checkJournals();
  }

  #runEpisode(): void {
    const [stage, random] = [this.#stage, this.#random];
    const first = random.pick(Object.keys(starters));
    const later = someOf(random, [...Object.keys(disturbances), first], 0.35);
    const delayMs = random.pick([0, 5, 30, 120]);
    for (const { id } of stage.others()) this.#links.delayMs.set(id, delayMs);
    this.#act(first);
    for (let left = random.between(0, 3); left > 0; left--) {
      const end = stage.now + 300;
      while (stage.now < end && this.#inTransition().length === 0) stage.runFor(2);
      stage.runFor(random.float() * random.pick([0, 10, 4 * delayMs]));
      this.#act(random.pick(later));
    }
    this.#settle();
  }

  /** Prefers a replica that is catching up or being handed over. */
  #act(name: string): void {
    const [stage, random] = [this.#stage, this.#random];
    stage.eventually("a leader", () => stage.cluster.leader() !== undefined);
    const { shards } = stage.cluster.control.newest;
    const busy = this.#inTransition();
    const target = busy.length > 0 ? random.pick(busy) : undefined;
    const shard = shards[target?.copy.shard ?? -1] ?? random.pick(shards);
    const holders = stage.others().filter(({ id }) => {
      return allReplicasOf(shard).some((member) => member.node === id);
    });
    if (holders.length === 0) return;
    const node = target && random.chance(0.5) ? target.node : random.pick(holders);
    stage.note(`action ${name}: shard ${shard.id}, ${node.id}`);
    (starters[name] ?? disturbances[name])?.(this.#contextOf(shard, node));
    stage.cluster.bootAll();
  }

  #contextOf(shard: Shard, node: SimNode): Context {
    const shared = { stage: this.#stage, random: this.#random, links: this.#links };
    return { ...shared, load: this.#load, shard, node };
  }

  #replicas(): Target[] {
    return this.#stage.others().flatMap((node) => {
      return Array.from(node.running?.driver.shardDrivers() ?? [], (copy) => ({ node, copy }));
    });
  }

  #inTransition(): Target[] {
    return this.#replicas().filter(({ copy: { replica } }) => {
      const { complete, staged } = replica.position();
      return replica.role() !== "none" && (!complete || staged || replica.releasing());
    });
  }

  /** Lets the catch-ups end. The next fault might release a primary that is stuck. */
  #settle(): void {
    const stage = this.#stage;
    stage.runFor(300);
    this.#links.delayMs.clear();
    for (let left = 60; left > 0 && !this.#isReplicated(); left--) stage.runFor(50);
    for (const { node, copy } of this.#replicas()) {
      const { shard } = copy;
      const last = copy.replica.last();
      stage.eventually(`acknowledgements of shard ${shard} on ${node.id}`, () => {
        // A restore from the journal replaces the replica.
        const replica = node.running?.driver.shard(shard)?.replica;
        return !replica?.isPrimary() || replica.acked() >= last;
      });
    }
  }

  #isReplicated(): boolean {
    const { shards, settings } = this.#stage.cluster.control.newest;
    return shards.every(({ inSync, joining }) => inSync.length >= settings.copies && !joining[0]);
  }

  #awaitHealth(): void {
    const stage = this.#stage;
    // Polling costs less than a test after every event.
    for (const end = stage.now + healMsMax; stage.now < end && !stage.isHealthy(); ) {
      stage.runFor(50);
    }
    stage.eventually("a healthy cluster", () => stage.isHealthy(), 0);
  }

  /** After all these catch-ups, the journals must restore what is in memory. */
  #checkJournals(): void {
    const stage = this.#stage;
    const { settings, namespaces } = stage.cluster.control.newest;
    if (settings.journal === "off" || namespaces.get(durable)?.config.durable !== true) return;
    const before = this.#durableContents();
    const outcome = crashAll(stage);
    const difference = differenceOf(before, this.#durableContents());
    stage.demand(difference === "", "I44", `the ${outcome} recovery: ${difference}`);
  }

  #durableContents(): Contents {
    this.#awaitHealth();
    const primaries = this.#replicas().filter(({ copy }) => copy.replica.isPrimary());
    return new Map(primaries.flatMap(({ copy }) => [...lastingContentsOf(copy.store, durable)]));
  }
}
