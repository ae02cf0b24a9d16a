// One seeded replication simulation: its random actions, and the invariants checked after each
// step.

import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { utf8 } from "../../../src/base/bytes.js";
import type { InvalidateShardRequest } from "../../../src/model/data-request.js";
import type { Sequence } from "../../../src/model/ids.js";
import { epoch as epochOf, shardTime, slot } from "../../../src/model/ids.js";
import { hasMember, replicasOf, sameMember, withoutMember } from "../../../src/model/shard-map.js";
import { type ReplicaNode, setRequest, testNamespace } from "./replica-node.js";
import { noFaults, World } from "./world.js";

type Write = { readonly node: ReplicaNode; readonly epoch: number; readonly sequence: Sequence };

const names = ["n1", "n2", "n3"];
const tags = ["t1", "t2", "t3", "t4", "t5", "t6", "t7", "t8"];

/** Runs one seed and returns coverage counts. @throws with the seed if an invariant fails */
export function runSeed(seed: number): Map<string, number> {
  const run = new RandomRun(seed);
  try {
    return run.run();
  } catch (error) {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    throw new Error(`seed ${seed}: ${text}\n${run.world.describe()}`);
  }
}

function invalidateRequest(invalidated: readonly string[]): InvalidateShardRequest {
  const slots = { lo: slot(0), hi: slot(16_383) };
  return { kind: "invalidate", namespace: "test", slots, tags: invalidated, wait: "IN_SYNC" };
}

class RandomRun {
  readonly world: World;
  #waiting: Write[] = [];
  #acked: Write[] = [];
  #checkedEpoch = 0;
  readonly #coverage = new Map<string, number>();
  readonly #releasedAt = new Map<string, Sequence>();
  /** The stamps of loads in progress, which may finish at any time. */
  readonly #loads: Sequence[] = [];

  constructor(seed: number) {
    const tight = seed % 4 === 0;
    const settings = {
      chunkBytes: 256,
      ...(tight ? { logRecordsMax: 40 } : {}),
      inFlightBytesMax: tight ? 1024 : 1 << 20,
    };
    this.world = new World(seed, settings, seed % 4 === 1 ? 32 * 1024 : undefined);
  }

  run(): Map<string, number> {
    const { world } = this;
    world.withReplicas(...names);
    world.faults = {
      lose: world.random.pick([0, 0.02, 0.2]),
      repeat: world.random.pick([0, 0.1]),
      delay: world.random.pick([
        [1, 1],
        [1, 30],
      ]),
    };
    const steps = world.random.between(150, 400);
    for (let i = 0; i < steps; i++) {
      this.#randomAction();
      world.step();
      this.#check();
    }
    this.#settle();
    for (const { event } of world.events) this.#count(event.kind);
    this.#count("loss", world.losses.length);
    this.#count("acked", this.#acked.length);
    return this.#coverage;
  }

  /** Performs a random action. */
  #randomAction(): void {
    const { random } = this.world;
    const writes = random.between(0, 4);
    for (let i = 0; i < writes; i++) this.#write();
    if (random.chance(0.02)) this.#partition();
    if (random.chance(0.02)) this.world.heal();
    if (random.chance(0.015)) this.world.stale.add(random.pick(names));
    if (random.chance(0.03)) this.#refreshStaleNode();
    if (random.chance(0.015)) this.#failOver();
    if (random.chance(0.004)) this.#restart(random.pick(names));
    if (random.chance(0.008)) this.#handOver();
    if (random.chance(0.02)) this.world.autoCommit = random.chance(0.6);
    if (random.chance(0.01)) this.#deliverLateProposal();
  }

  /** A client writes at any node that considers itself the primary. */
  #write(): void {
    const { random, instant } = this.world;
    const node = this.world.node(random.pick(names));
    if (!node.replica.isPrimary()) return;
    if (node.store.resolve("test") === undefined) node.configureNamespace(instant);
    const key = `k${random.between(1, 40)}`;
    const roll = random.float();
    let sequence: Sequence | undefined;
    if (roll < 0.6) {
      const ttl = random.chance(0.4) ? random.between(1, 300) : "none";
      const request = setRequest(key, `v${random.u32()}`, ttl, this.#someTags());
      sequence = node.mutate({ ...request, loadStamp: this.#loadStamp(node) }, instant);
    } else if (roll < 0.75) sequence = node.delete(key, instant);
    else if (roll < 0.88) {
      const ttl = random.chance(0.5) ? random.between(1, 400) : "none";
      const touch = { namespace: "test", key: utf8(key), ttl, writeConcern: undefined } as const;
      sequence = node.mutate({ kind: "touch", ...touch, identity: undefined }, instant);
    } else if (roll < 0.95) {
      const invalidated = [random.pick(tags), ...this.#someTags()];
      sequence = node.mutate(invalidateRequest(invalidated), instant);
    } else {
      sequence = node.append({ kind: "evict", namespace: testNamespace, key: utf8(key) }, instant);
    }
    if (sequence === undefined) return;
    this.#waiting.push({ node, epoch: node.replica.epoch(), sequence });
  }

  #someTags(): string[] {
    const { random } = this.world;
    return random.chance(0.4) ? [random.pick(tags), random.pick(tags)] : [];
  }

  /** The load stamp of this write, if it completes a load. */
  #loadStamp(node: ReplicaNode): Sequence | undefined {
    const { random } = this.world;
    if (random.chance(0.5)) this.#loads.push(node.replica.last());
    if (this.#loads.length > 20) this.#loads.shift();
    return this.#loads.length > 0 && random.chance(0.5) ? random.pick(this.#loads) : undefined;
  }

  #partition(): void {
    const { random } = this.world;
    if (random.chance(0.5)) this.world.isolate(random.pick(names));
    else this.world.cutLink(random.pick(names), random.pick(names));
  }

  /** A node that missed all updates receives the current record. */
  #refreshStaleNode(): void {
    const [name] = this.world.stale;
    if (name === undefined) return;
    this.world.stale.delete(name);
    this.world.broadcast();
  }

  #failOver(): void {
    const { random, shard } = this.world;
    const old = shard.primary;
    const candidates = shard.inSync.filter((one) => !sameMember(one, old));
    const to = random.chance(0.1) ? old : random.pick([...candidates, old]);
    if (to === undefined || !hasMember(shard.inSync, to)) return;
    const lost = old === undefined || sameMember(old, to) ? undefined : old.node;
    this.world.installPrimary(to.node, lost === undefined ? {} : { lost });
    this.#count("failover");
  }

  /** Kills a node's process and joins its next incarnation. */
  #restart(name: string): void {
    const { world } = this;
    const dead = world.node(name).member;
    const { shard } = world;
    const inSync = withoutMember(shard.inSync, dead);
    const next = world.start(name);
    world.stale.delete(name);
    const wasPrimary = sameMember(shard.primary, dead);
    world.commit({
      primary: wasPrimary ? undefined : shard.primary,
      backups: withoutMember(shard.backups, dead),
      joining: [...withoutMember(shard.joining, dead), next.member],
      inSync,
    });
    this.#count("restart");
    if (!wasPrimary) return;
    const successor = inSync[0];
    if (successor !== undefined) world.installPrimary(successor.node);
    else {
      this.#acked = [];
      this.#waiting = [];
      world.installPrimary(world.random.pick(replicasOf(world.shard)).node, { cold: true });
      this.#count("cold");
    }
  }

  #handOver(): void {
    const { world } = this;
    const { primary } = world.shard;
    if (primary !== undefined) world.node(primary.node).replica.beginRelease(1, world.instant);
  }

  /** Delivers a long-delayed proposal. */
  #deliverLateProposal(): void {
    const proposals = this.world.proposals.slice(-4);
    if (proposals.length > 0) this.world.tryCommit(this.world.random.pick(proposals));
  }

  #check(): void {
    const { world } = this;
    this.#checkReleases();
    for (const node of world.nodes.values()) {
      const key = `${node.member.node} ${node.replica.epoch()}`;
      const released = node.replica.released();
      if (released === undefined) continue;
      const last = this.#releasedAt.get(key) ?? node.replica.last();
      this.#releasedAt.set(key, last);
      if (last !== node.replica.last()) throw new Error("I13: appended after the release");
      if (node.replica.acked() !== last) throw new Error("I13: released with something un-acked");
    }
    this.#waiting = this.#waiting.filter((write) => {
      const { replica } = write.node;
      const serves = replica.role() === "primary" && replica.epoch() === write.epoch;
      if (!serves) return false;
      if (replica.acked() < write.sequence) return true;
      this.#acked.push(write);
      return false;
    });
    this.#checkNewEpoch();
  }

  #checkReleases(): void {
    const { world } = this;
    for (const release of world.releases.splice(0)) {
      this.#count("release");
      if (release.epoch !== world.shard.epoch) continue;
      const to = world.random.pick(world.shard.inSync);
      world.installPrimary(to.node);
    }
  }

  /** I10: the state that a new epoch begins with has everything that was acked before. */
  #checkNewEpoch(): void {
    const { shard } = this.world;
    if (shard.primary === undefined || shard.epoch === this.#checkedEpoch) return;
    const node = this.world.node(shard.primary.node);
    if (node.replica.epoch() !== epochOf(shard.epoch)) return;
    this.#checkedEpoch = shard.epoch;
    const last = node.replica.last();
    for (const { sequence } of this.#acked) {
      if (!this.world.journal.contains(last, sequence)) throw new Error(`I10: ${sequence} is gone`);
    }
    this.#checkState(node);
  }

  /** Asserts that a replica's items and tables equal a replay of its history. */
  #checkState(node: ReplicaNode): void {
    const expected = digestOf(this.world.journal.replay(node.replica.last()), shardTime(0));
    if (node.digest() !== expected) throw new Error(`I21: ${node.member.node} has diverged`);
    checkStore(node.store);
  }

  /** Heals all faults, then expects one primary and identical in-sync replicas (I22). */
  #settle(): void {
    const { world } = this;
    world.faults = noFaults;
    world.autoCommit = true;
    world.heal();
    if (world.primary.replica.releasing()) {
      world.run(1500);
      this.#checkReleases();
    }
    world.run(3000);
    this.#checkNewEpoch();
    world.dropInFlight();
    const { shard } = world;
    if (shard.inSync.length !== names.length) throw new Error("I22: not all copies are in sync");
    const last = world.primary.replica.last();
    for (const node of world.nodes.values()) {
      if (node.replica.last() !== last) throw new Error(`I22: ${node.member.node} is behind`);
      this.#checkState(node);
    }
    if (world.primary.replica.acked() !== last) throw new Error("I22: not all is acked");
    for (const { event } of world.events) {
      if (event.kind === "needs-full" && event.reason === "cannot-apply") {
        throw new Error(`a record did not apply: ${event.detail}`);
      }
    }
  }

  #count(name: string, by = 1): void {
    this.#coverage.set(name, (this.#coverage.get(name) ?? 0) + by);
  }
}
