// Replica catch-up: full synchronization (tables, scan and stream), resuming from the replication
// log, and limits.

import { describe, expect, it, vi } from "vitest";
import { digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import type { ReplicationMessage, Tables } from "../../../src/core/replication/message.js";
import { TablesAssembler } from "../../../src/core/replication/tables-transfer.js";
import { epoch, sequence, shardTime } from "../../../src/model/ids.js";
import { setRequest, testNamespace } from "./replica-node.js";
import { testShard, World } from "./world.js";

function expectEqual(world: World, name: string): void {
  const { replica } = world.primary;
  expect(world.node(name).replica.last()).toBe(replica.last());
  expect(world.node(name).digest()).toBe(
    digestOf(world.journal.replay(replica.last()), shardTime(0)),
  );
}

function count(world: World, kind: string): number {
  return world.events.filter(({ event }) => event.kind === kind).length;
}

/** A primary without backups, with plain, tagged and expiring items. */
function populatedPrimary(settings = {}): World {
  const world = new World(5, { chunkBytes: 512, ...settings }).withReplicas("n1");
  for (let i = 0; i < 300; i++) {
    const ttl = i % 5 === 0 ? 400 : "none";
    world.primary.mutate(setRequest(`k${i}`, `v${i}`, ttl, [`t${i % 7}`]), world.instant);
  }
  return world;
}

describe("a replica that missed more than the log holds", () => {
  /**
   * The items resent to n2 after it missed some writes. `shouldDrop` selects the messages to drop.
   */
  function countResent(
    missed: number,
    shouldDrop: (message: ReplicationMessage) => boolean,
  ): number {
    const world = new World(3, { logRecordsMax: 20 }).withReplicas("n1", "n2");
    const write = (i: number, value: string) => {
      world.primary.mutate(setRequest(`k${i}`, value, "none", [`t${i % 7}`]), world.instant);
    };
    for (let i = 0; i < 2000; i++) {
      write(i, "old");
      if (i % 10 === 0) world.step();
    }
    world.run(100);
    world.cutLink("n1", "n2");
    for (let i = 0; i < missed; i++) write(i * 7, "new");
    world.primary.delete("k1", world.instant);
    world.run(1500);
    expect(world.shard.inSync).toHaveLength(1);
    let items = 0;
    world.onSend = (_from, _to, message) => {
      if ("items" in message && message.kind !== "kept") items += message.items.length;
      return !shouldDrop(message);
    };
    world.heal();
    world.run(4000);
    expect(count(world, "snapshot-begun")).toBe(2);
    expectEqual(world, "n2");
    return items;
  }

  it("is sent what has changed, and keeps the rest", () => {
    expect(countResent(100, () => false)).toBe(100);
  });

  it("gets a full sync if its inventory does not reach the primary", () => {
    expect(countResent(100, ({ kind }) => kind === "kept")).toBeGreaterThan(1900);
  });

  it("resumes from its position after message loss", () => {
    let seen = 0;
    expect(countResent(50, ({ kind }) => kind === "changes" && ++seen === 1)).toBeGreaterThan(0);
  });
});

describe("a joining replica", () => {
  it("converges under concurrent writes of every kind", () => {
    const world = populatedPrimary();
    world.start("n2");
    world.join("n2");
    for (let i = 0; i < 200; i++) {
      const { primary, instant } = world;
      primary.set(`k${(i * 37) % 300}`, `w${i}`, instant, i % 3 === 0 ? 300 : "none");
      primary.delete(`k${(i * 53) % 300}`, instant);
      if (i % 20 === 0) {
        const tag = `t${i % 7}`;
        primary.append({ kind: "invalidate-tag", namespace: testNamespace, tag }, instant);
      }
      world.step();
    }
    world.run(500);
    expectEqual(world, "n2");
    expect(world.shard.inSync).toHaveLength(2);
    expect(count(world, "caught-up")).toBe(1);
  });

  it("makes its primary scan only in a turn of background work", () => {
    const world = populatedPrimary();
    const { pacer, store } = world.primary;
    using walk = vi.spyOn(Object.getPrototypeOf(store), "walk");
    pacer.takeTurn = () => false;
    world.start("n2");
    world.join("n2");
    world.run(100);
    expect(count(world, "snapshot-begun")).toBe(1);
    expect(walk).not.toHaveBeenCalled();
    pacer.takeTurn = () => true;
    world.run(500);
    expect(walk).toHaveBeenCalled();
    expectEqual(world, "n2");
  });

  it("is not in sync before its scan ends, and its acks do not count", () => {
    const world = populatedPrimary();
    world.start("n2");
    world.onSend = (_from, _to, message) => message.kind !== "chunk";
    world.join("n2");
    world.run(1000);
    const written = world.primary.set("a", "1", world.instant);
    world.run(50);
    expect(world.node("n2").replica.last()).toBe(written);
    expect(world.node("n2").replica.position()).toMatchObject({ complete: false });
    expect(world.primary.replica.achieved(written)).toBe(1);
    expect(world.primary.replica.acked()).toBe(written);
    expect(world.proposals).toHaveLength(0);
  });

  it("resumes its scan when chunks are lost", () => {
    const world = populatedPrimary();
    world.start("n2");
    let chunks = 0;
    const cursors: number[] = [];
    world.onSend = (_from, _to, message) => {
      if (message.kind === "resume") cursors.push(message.cursor);
      return message.kind !== "chunk" || ++chunks % 5 !== 4;
    };
    world.join("n2");
    world.run(6000);
    expectEqual(world, "n2");
    expect(count(world, "snapshot-begun")).toBe(1);
    expect(cursors.some((cursor) => cursor > 0 && cursor < 2 ** 32)).toBe(true);
  });

  it("notices the loss of the last chunk though nothing follows it", () => {
    const world = populatedPrimary();
    world.start("n2");
    let lost = 0;
    world.onSend = (_from, _to, message) =>
      message.kind !== "chunk" || message.to < 2 ** 32 || ++lost > 1;
    world.join("n2");
    world.run(2000);
    expect(lost).toBe(2);
    expectEqual(world, "n2");
    expect(count(world, "snapshot-begun")).toBe(1);
  });

  it("resumes under a new primary whose log reaches back far enough", () => {
    const world = new World(5, { chunkBytes: 512 }).withReplicas("n1", "n2");
    for (let i = 0; i < 300; i++) world.primary.set(`k${i}`, `v${i}`, world.instant);
    world.run(50);
    world.start("n3");
    let chunks = 0;
    world.onSend = (_from, _to, message) => message.kind !== "chunk" || ++chunks <= 6;
    world.join("n3");
    world.run(300);
    expect(chunks).toBeGreaterThan(6);
    world.installPrimary("n2");
    world.onSend = undefined;
    world.run(1000);
    expectEqual(world, "n3");
    expect(count(world, "snapshot-begun")).toBe(2);
  });

  it("gets tables larger than a chunk in parts, and survives the loss of one", () => {
    const world = populatedPrimary();
    for (let i = 0; i < 400; i++) {
      const tag = `tag-number-${i}`;
      world.primary.append(
        { kind: "invalidate-tag", namespace: testNamespace, tag },
        world.instant,
      );
    }
    world.start("n2");
    let parts = 0;
    world.onSend = (_from, _to, message) => message.kind !== "tables" || ++parts !== 3;
    world.join("n2");
    world.run(1500);
    expect(parts).toBeGreaterThan(10);
    expectEqual(world, "n2");
  });

  it("restarts when it receives corrupt tables", () => {
    const world = populatedPrimary();
    world.start("n2");
    world.join("n2");
    world.onSend = (_from, _to, message) =>
      message.kind !== "tables" || message.bytes.fill(9) === undefined;
    world.run(100);
    world.onSend = (from, to, message) => {
      if (message.kind !== "tables") return true;
      const forged = { ...message, bytes: new Uint8Array(message.bytes.length).fill(9) };
      world.node(to.node).replica.receive(from, forged, world.instant);
      return false;
    };
    world.run(400);
    expect(world.dropped).toContain("malformed-tables");
    expect(world.node("n2").replica.last()).toBe(0);
    world.onSend = undefined;
    world.run(600);
    expectEqual(world, "n2");
  });
});

describe("chunked tables", () => {
  /** Three parts of an export; every byte is the sequence at which it was made. */
  const partsOf = (at: number): Tables[] => {
    const head = { shard: testShard, epoch: epoch(1), round: 1, lineage: [], time: shardTime(0) };
    const common = { ...head, kind: "tables", full: true, at: sequence(at), total: 12 } as const;
    return [0, 4, 8].map((offset) => ({ ...common, offset, bytes: new Uint8Array(4).fill(at) }));
  };

  const assemble = (...parts: readonly (Tables | undefined)[]): (number[] | undefined)[] => {
    const assembly = new TablesAssembler();
    return parts.map((part) => {
      const complete = part === undefined ? undefined : assembly.add(part);
      return complete === undefined ? undefined : [...complete.bytes];
    });
  };

  it("are complete with the last part, if all parts are from one snapshot", () => {
    const [old, newer] = [partsOf(7), partsOf(9)];
    const complete = [undefined, undefined, new Array(12).fill(9)];
    expect(assemble(...newer)).toEqual(complete);
    expect(assemble(old[0], newer[1], newer[2])).toEqual([undefined, undefined, undefined]);
    expect(assemble(old[0], old[1], newer[2], ...newer)).toEqual([...new Array(3), ...complete]);
  });

  it("are incomplete if a part is missing or duplicated", () => {
    const [first, second, third] = partsOf(7);
    expect(assemble(first, third, third)).toEqual(new Array(3).fill(undefined));
    expect(assemble(first, second, second)).toEqual(new Array(3).fill(undefined));
    expect(assemble(first, second, second, third)[3]).toEqual(new Array(12).fill(7));
  });
});

describe("a replica that lags", () => {
  it("catches up from the replication log", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.autoCommit = false;
    world.cutLink("n1", "n2");
    for (let i = 0; i < 2000; i++) world.primary.set(`k${i}`, "1", world.instant);
    world.run(1000);
    world.heal();
    world.run(500);
    expectEqual(world, "n2");
    expect(count(world, "snapshot-begun")).toBe(1);
  });

  it("catches up from the log although fully acknowledged records are trimmed", () => {
    const memoryBytes = 2 ** 20;
    const world = new World(1, {}, memoryBytes).withReplicas("n1", "n2", "n3");
    const write = (count: number) => {
      for (let i = 0; i < count; i++) world.primary.set(`k${i}`, "x".repeat(100), world.instant);
    };
    world.cutLink("n1", "n3");
    write(1000);
    world.run(1000);
    expect(world.shard.inSync).toHaveLength(2);
    expect(world.primary.replica.status().logBytes).toBeGreaterThan(100_000);
    world.heal();
    world.run(500);
    expectEqual(world, "n3");
    expect(count(world, "snapshot-begun")).toBe(2);
    write(1000);
    // The next heartbeat tells backups which records all replicas have.
    world.run(500);
    for (const name of ["n1", "n2", "n3"]) {
      const { logBytes, logRecords } = world.node(name).replica.status();
      expect(logBytes).toBeLessThanOrEqual(memoryBytes / 16);
      expect(logRecords).toBeGreaterThan(100);
    }
  });

  it("does not pin the log indefinitely if it never returns", () => {
    const memoryBytes = 2 ** 20;
    const world = new World(1, {}, memoryBytes).withReplicas("n1", "n2", "n3");
    world.isolate("n3");
    for (let round = 0; round < 30; round++) {
      for (let i = 0; i < 100; i++) world.primary.set(`k${i}`, "x".repeat(100), world.instant);
      world.run(50);
    }
    expect(world.primary.replica.status().logBytes).toBeLessThanOrEqual(memoryBytes / 16);
  });

  it("receives a value larger than the logs' memory limit", () => {
    const world = new World(1, {}, 64 * 1024).withReplicas("n1", "n2");
    for (const key of ["a", "b"]) {
      world.primary.set(key, "x".repeat(50_000), world.instant);
      world.run(100);
    }
    expectEqual(world, "n2");
    expect(count(world, "snapshot-begun")).toBe(1);
    expect(world.proposals).toHaveLength(1);
  });

  it("beyond the window is first removed from the set, then caught up in full", () => {
    const world = new World(1, { logRecordsMax: 50 }).withReplicas("n1", "n2");
    world.autoCommit = false;
    world.cutLink("n1", "n2");
    for (let i = 0; i < 100; i++) world.primary.set(`k${i}`, "1", world.instant);
    world.run(100);
    const lastBefore = world.node("n2").replica.last();
    world.heal();
    world.run(1500);
    expect(world.node("n2").replica.last()).toBe(lastBefore);
    expect(world.proposals.at(-1)?.inSync).toEqual([world.primary.member]);
    world.autoCommit = true;
    world.run(1500);
    expectEqual(world, "n2");
    expect(count(world, "snapshot-begun")).toBe(2);
    expect(world.shard.inSync).toHaveLength(2);
  });

  it("is sent no more than the window admits until it acks", () => {
    const world = new World(1, { inFlightBytesMax: 10_000 }).withReplicas("n1", "n2");
    let sent = 0;
    world.onSend = (_from, _to, message) => {
      if (message.kind === "append") sent += message.records.length;
      return message.kind !== "ack";
    };
    for (let i = 0; i < 1000; i++) world.primary.set(`k${i}`, "x".repeat(100), world.instant);
    world.run(150);
    expect(sent).toBeLessThan(10_000 / 100);
    expect(world.primary.replica.status().replicas[0]?.inFlightBytes).toBeLessThan(11_000);
    world.onSend = undefined;
    world.run(1500);
    expectEqual(world, "n2");
  });

  it("gets a record that is larger than the window by itself", () => {
    const world = new World(1, { inFlightBytesMax: 1000 }).withReplicas("n1", "n2");
    for (let i = 0; i < 3; i++) world.primary.set(`k${i}`, "x".repeat(5000), world.instant);
    world.run(200);
    expectEqual(world, "n2");
  });
});

it("a replica to which a record does not apply stops acking, with an alarm, and is rebuilt", () => {
  const world = new World(1).withReplicas("n1", "n2");
  world.primary.set("a", "1", world.instant);
  world.run(50);
  let failing = true;
  const { store } = world.node("n2");
  const apply = store.apply.bind(store);
  store.apply = (...args) => {
    if (failing) throw new Error("no room");
    apply(...args);
  };
  world.autoCommit = false;
  const written = world.primary.set("b", "2", world.instant);
  world.run(300);
  const alarm = world.events.find(({ event }) => event.kind === "needs-full");
  expect(alarm?.event).toMatchObject({ reason: "cannot-apply", detail: "no room" });
  expect(world.primary.replica.acked()).toBeLessThan(written);
  expect(world.node("n2").valueOf("a")).toBe("1");
  failing = false;
  world.autoCommit = true;
  world.run(1000);
  expectEqual(world, "n2");
  expect(world.shard.inSync).toHaveLength(2);
});

it("a replica that does not fit requests evictions, but not indefinitely", () => {
  const world = populatedPrimary();
  const joining = world.start("n2");
  joining.store.seed = () => {
    throw new Error("no room");
  };
  world.join("n2");
  world.run(5000);
  expect(joining.replica.isOutOfMemory).toBe(true);
  world.run(85_000);
  expect(joining.replica.isOutOfMemory).toBe(false);
});

it("an idle primary and backup exchange only heartbeats, about ten per second", () => {
  const world = new World(1).withReplicas("n1", "n2");
  world.run(500);
  const seen: ReplicationMessage["kind"][] = [];
  world.onSend = (_from, _to, message) => seen.push(message.kind) > 0;
  world.run(1000);
  expect(seen.filter((kind) => kind === "append").length).toBeLessThanOrEqual(10);
  expect(new Set(seen)).toEqual(new Set(["append", "ack"]));
});
