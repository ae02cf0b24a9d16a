// The earliest time at which a new primary may serve a shard, as tracked by the leader over any
// sequence of entries.
import { describe, expect, it } from "vitest";
import { distantPast, type Instant } from "../../../../src/base/time.js";
import { ServeTimes } from "../../../../src/core/control/leader/serve-times.js";
import {
  type ControlState,
  initialControlState,
} from "../../../../src/core/control/state/control-state.js";
import {
  configVersion,
  epoch,
  incarnation,
  nodeId,
  type ShardId,
  shardId,
  slot,
} from "../../../../src/model/ids.js";
import { maxLeaseDuration, settingsForLease } from "../../../../src/model/settings.js";
import { type Member, memberText, type Shard } from "../../../../src/model/shard-map.js";
import { World } from "./coordinator-world.js";

const settings = settingsForLease(1000);
const fullLeaseMs = maxLeaseDuration(settings);
const id: ShardId = shardId(0);
const [p0, p1, p2] = ["n1", "n2", "n3"].map(
  (name): Member => ({ node: nodeId(name), incarnation: incarnation(5) }),
) as [Member, Member, Member];

function shardAt(ordinal: number, primary: Member | undefined, change: Partial<Shard> = {}): Shard {
  return {
    id,
    slots: { lo: slot(0), hi: slot(16_383) },
    epoch: epoch(ordinal * 10),
    ordinal,
    configVersion: configVersion(ordinal * 10),
    primary,
    takeover: "fenced",
    beginning: "kept",
    coldEpoch: epoch(0),
    backups: [],
    joining: [],
    inSync: [],
    pendingOp: undefined,
    ...change,
  };
}

/** Tracks serve times for a leader elected at time 0 while shard records are applied. */
class Harness {
  #state: ControlState;
  readonly times: ServeTimes;
  readonly #leases = new Map<string, number>();

  constructor(shard: Shard) {
    this.#state = { ...initialControlState, settings, shards: [shard] };
    this.times = new ServeTimes(this.#state, 0 as Instant);
  }

  lease(member: Member, end: number): this {
    this.#leases.set(memberText(member), end);
    return this;
  }

  applyShard(shard: Shard, now: number): this {
    const before = this.#state;
    this.#state = { ...before, shards: [shard] };
    this.times.observe({
      before,
      after: this.#state,
      now: now as Instant,
      leaseEnd: (member) => (this.#leases.get(memberText(member)) ?? distantPast) as Instant,
    });
    return this;
  }

  get notBefore(): number {
    return this.times.notBefore(id);
  }

  waits(member: Member, now: number) {
    return this.times.waitsOf(member, this.#state, now as Instant);
  }
}

describe("a shard's earliest serve time", () => {
  it("is a full lease after the election for shards that a new leader inherits ⚑", () => {
    expect(new Harness(shardAt(3, p0)).notBefore).toBe(fullLeaseMs);
    expect(new Harness(shardAt(0, undefined)).notBefore).toBe(distantPast);
  });

  it("is the latest lease expiry of all primaries, even those that died waiting ⚑", () => {
    const bench = new Harness(shardAt(3, p0)).lease(p0, 9000).lease(p1, 7000);
    bench.applyShard(shardAt(4, p1), 6000).applyShard(shardAt(5, p2), 6500);
    expect(bench.notBefore).toBe(9000);
  });

  it("counts a primary that a registration removed, when it is removed", () => {
    const bench = new Harness(shardAt(3, p0)).lease(p0, 9000);
    bench.applyShard(shardAt(3, undefined), 6000).lease(p0, 0).applyShard(shardAt(4, p1), 6500);
    expect(bench.notBefore).toBe(9000);
  });

  it("is cleared by a clean takeover, since a release follows the primary's own wait", () => {
    const bench = new Harness(shardAt(3, p0)).lease(p0, 9000);
    bench.applyShard(shardAt(4, p1), 6000).applyShard(shardAt(5, p2, { takeover: "clean" }), 9500);
    expect(bench.notBefore).toBe(distantPast);
  });

  it("is unchanged when the same process is reinstalled, cleanly or not ⚑", () => {
    for (const takeover of ["clean", "fenced"] as const) {
      const bench = new Harness(shardAt(3, p0)).lease(p0, 9000).lease(p1, 99_000);
      bench.applyShard(shardAt(4, p1), 6000).applyShard(shardAt(5, p1, { takeover }), 6500);
      expect(bench.notBefore).toBe(9000);
    }
  });

  it("allows a full lease to a primary that came and went within one batch ⚑", () => {
    const bench = new Harness(shardAt(3, p0)).lease(p0, 6100);
    bench.applyShard(shardAt(5, p2), 6000);
    expect(bench.notBefore).toBe(6000 + fullLeaseMs);
    const gone = new Harness(shardAt(3, p0)).lease(p0, 6100);
    gone.applyShard(shardAt(4, undefined), 6000);
    expect(gone.notBefore).toBe(6000 + fullLeaseMs);
  });

  it("is sent only to the primary, as remaining time, until its own wait has passed", () => {
    const bench = new Harness(shardAt(3, p0)).lease(p0, 6100.5);
    bench.applyShard(shardAt(4, p1), 6000);
    const at = { shard: id, epoch: epoch(40) };
    expect(bench.waits(p1, 6050)).toEqual([{ ...at, remainingMs: 51 }]);
    expect(bench.waits(p1, 6200)).toEqual([{ ...at, remainingMs: 0 }]);
    expect(bench.waits(p0, 6050)).toEqual([]);
    expect(bench.waits(p1, 6001 + 3 * fullLeaseMs)).toEqual([]);
  });
});

describe("a new leader", () => {
  it("lets no primary from inherited entries serve until a lease after the election ⚑", () => {
    for (const applied of ["before the election", "after it"]) {
      const world = World.serving({ shards: 1 });
      world.run(2000);
      world.node(world.shard(0).primary?.node ?? "").alive = false;
      world.holdProposals = true;
      world.run(1500, () => world.heldProposals.some(({ command }) => command.kind === "failover"));
      const held = world.heldProposals.find(({ command }) => command.kind === "failover");
      if (held === undefined) throw new Error("no failover");
      world.holdProposals = false;
      if (applied === "before the election") world.commit(held.command);
      world.electLeader();
      const electedAt = world.now;
      if (applied === "after it") world.commit(held.command);
      // The node is sent the full wait up front; only the leader could shorten it.
      world.run(3000, () => world.servers(0).length > 0);
      expect(world.now - electedAt).toBeGreaterThanOrEqual(fullLeaseMs);
    }
  });

  it("fails nothing over before a full lease, not even for a process that is proved dead ⚑", () => {
    const world = World.serving({ shards: 6 });
    world.electLeader();
    const electedAt = world.now;
    world.start("n1");
    world.run(2000, () => world.commands("failover", electedAt).length > 0);
    expect(world.now - electedAt).toBeGreaterThanOrEqual(fullLeaseMs);
    world.run(300);
    expect(world.allShardsServing()).toBe(true);
  });
});
