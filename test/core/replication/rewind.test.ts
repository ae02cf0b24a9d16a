// Rewind by key: how a replica rolls back records that the new primary does not have.

import { describe, expect, it } from "vitest";
import { digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { utf8 } from "../../../src/base/bytes.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { CheckpointReader } from "../../../src/core/replication/checkpoint-reader.js";
import type { ReplicationMessage } from "../../../src/core/replication/message.js";
import type { ReplicaEvent } from "../../../src/core/replication/ready.js";
import { shardTime } from "../../../src/model/ids.js";
import { type ReplicaNode, setRequest, testNamespace } from "./replica-node.js";
import { allParts } from "./sealed-parts.js";
import { World } from "./world.js";

/** The primary n1 runs `diverge` without replicating it. Then n2 takes over, unnoticed by n1. */
function splitBrain(world: World, diverge: (deposed: ReplicaNode) => void): ReplicaNode {
  const deposed = world.primary;
  world.isolate("n1");
  diverge(deposed);
  world.run(20);
  world.installPrimary("n2", { lost: "n1" });
  return deposed;
}

function rewinds(world: World): Extract<ReplicaEvent, { kind: "rewound" }>[] {
  const rewinds: Extract<ReplicaEvent, { kind: "rewound" }>[] = [];
  for (const { event } of world.events) if (event.kind === "rewound") rewinds.push(event);
  return rewinds;
}

/** Every replica equals the replay of the primary's history. */
function expectEqualReplicas(world: World, names = [...world.nodes.keys()]): void {
  const last = world.primary.replica.last();
  const expected = digestOf(world.journal.replay(last), shardTime(0));
  for (const node of names.map((name) => world.node(name))) {
    expect(node.replica.last()).toBe(last);
    expect(node.digest()).toBe(expected);
  }
}

const isKind =
  (...kinds: readonly ReplicationMessage["kind"][]) =>
  (message: ReplicationMessage) =>
    kinds.includes(message.kind);

describe("after an isolated primary with 10,000 un-replicated keys returns", () => {
  it("only the touched keys are fetched, and the loss is counted exactly", () => {
    const world = new World(1).withReplicas("n1", "n2");
    for (let i = 0; i < 500; i++) world.primary.set(`old${i}`, "kept", world.instant);
    world.run(100);
    splitBrain(world, (deposed) => {
      for (let i = 0; i < 10_000; i++) deposed.set(`new${i}`, "lost", world.instant);
    });
    world.primary.set("fresh", "1", world.instant);
    world.heal();
    world.run(600);
    expect(rewinds(world)).toHaveLength(1);
    expect(rewinds(world)[0]).toMatchObject({ keysFetched: 10_000 });
    expect(world.losses).toHaveLength(1);
    expect(world.losses[0]).toMatchObject({ lostCount: 10_000, toEpoch: world.shard.epoch });
    expect(world.node("n1").valueOf("new77")).toBeUndefined();
    expect(world.node("n1").valueOf("old77")).toBe("kept");
    expectEqualReplicas(world);
    expect(world.shard.inSync).toHaveLength(2);
  });
});

it("checkpoints a rewinding replica in its old state", () => {
  const world = new World(1).withReplicas("n1", "n2");
  const deposed = splitBrain(world, (one) => one.set("a", "lost", world.instant));
  const before = { last: deposed.replica.last(), digest: deposed.digest() };
  world.onSend = (_from, _to, message) => message.kind !== "rewind-answer";
  world.heal();
  world.run(300);
  expect(deposed.replica.position().staged).toBe(true);
  const restored: object[] = [];
  const reader = new CheckpointReader(
    (shard) => createCacheEngine().open(shard),
    (store, { last }) => restored.push({ last, digest: digestOf(store, shardTime(0)) }),
  );
  for (const part of allParts(deposed.replica.seal(world.instant))) reader.addPart(part);
  expect(restored).toEqual([before]);
});

describe("a replica that does not yet know that it must rewind", () => {
  it("frees no item that only its own records invalidated", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.primary.mutate(setRequest("a", "1", "none", ["red"]), world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      const red = { kind: "invalidate-tag", namespace: testNamespace, tag: "red" } as const;
      deposed.append(red, world.instant);
    });
    const isRewind = isKind("diverged");
    world.onSend = (_from, _to, message) => !isRewind(message);
    world.heal();
    world.run(400);
    world.onSend = undefined;
    world.run(600);
    expect(rewinds(world)).toHaveLength(1);
    expect(world.node("n1").valueOf("a")).toBe("1");
    expectEqualReplicas(world);
  });
});

describe("the loss report", () => {
  it("counts distinct keys that clients changed, no evictions", () => {
    const world = new World(1).withReplicas("n1", "n2");
    for (const key of ["a", "b", "c", "d"]) world.primary.set(key, "1", world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      deposed.set("a", "2", world.instant);
      deposed.set("a", "3", world.instant);
      deposed.delete("b", world.instant);
      deposed.append({ kind: "evict", namespace: testNamespace, key: utf8("c") }, world.instant);
    });
    world.heal();
    world.run(600);
    expect(world.losses).toMatchObject([{ lostCount: 2 }]);
    expect(rewinds(world)).toMatchObject([{ keysFetched: 3 }]);
    expect(world.node("n1").valueOf("c")).toBe("1");
    expectEqualReplicas(world);
  });

  it("comes from the deposed primary, not from one of its backups", () => {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    world.cutLink("n1", "n3");
    world.cutLink("n2", "n3");
    world.primary.set("a", "lost", world.instant);
    world.run(20);
    expect(world.node("n2").valueOf("a")).toBe("lost");
    world.stale.add("n1");
    world.installPrimary("n3", { lost: "n1" });
    world.cutLinks.clear();
    world.run(400);
    expect(world.node("n2").valueOf("a")).toBeUndefined();
    expect(rewinds(world)).toHaveLength(1);
    expect(world.losses).toHaveLength(0);
    world.heal();
    world.run(400);
    expect(world.losses).toMatchObject([{ lostCount: 1 }]);
    expectEqualReplicas(world);
  });

  it("makes the new primary invalidate keys overwritten only on the old one", () => {
    const world = new World(1).withReplicas("n1", "n2");
    for (const key of ["a", "b"]) world.primary.set(key, "old", world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      deposed.set("a", "lost", world.instant);
      deposed.set("b", "lost", world.instant);
    });
    world.primary.set("b", "newer", world.instant);
    world.heal();
    world.run(600);
    expect(world.primary.valueOf("a")).toBeUndefined();
    expect(world.primary.valueOf("b")).toBe("newer");
    expect(
      world.events.filter(({ event }) => event.kind === "lost-keys-invalidated"),
    ).toMatchObject([{ event: { records: [{ kind: "delete" }] } }]);
    expectEqualReplicas(world);
  });

  it("keeps keys written since, even under an intermediate primary", () => {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    for (const key of ["a", "b"]) world.primary.set(key, "old", world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      deposed.set("a", "lost", world.instant);
      deposed.set("b", "lost", world.instant);
    });
    world.primary.set("b", "newer", world.instant);
    world.run(50);
    world.installPrimary("n3");
    world.heal();
    world.run(600);
    expect(world.primary.valueOf("a")).toBeUndefined();
    expect(world.primary.valueOf("b")).toBe("newer");
    expectEqualReplicas(world);
  });

  it("keeps keys whose lost overwrite or delete was never acknowledged", () => {
    const world = new World(1).withReplicas("n1", "n2");
    for (const key of ["a", "b"]) world.primary.set(key, "acked", world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      const insync = { ...setRequest("a", "lost", "none"), writeConcern: "insync" } as const;
      deposed.mutate(insync, world.instant);
      deposed.delete("b", world.instant);
    });
    world.heal();
    world.run(600);
    expect(world.primary.valueOf("a")).toBe("acked");
    expect(world.primary.valueOf("b")).toBe("acked");
    expect(world.losses).toMatchObject([{ lostCount: 2 }]);
    expectEqualReplicas(world);
  });
});

describe("a deposed primary that lost nothing", () => {
  it("reports that once when it resumes in the next epoch", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.primary.set("a", "1", world.instant);
    world.run(50);
    const fromEpoch = world.shard.epoch;
    splitBrain(world, () => undefined);
    world.primary.set("b", "1", world.instant);
    world.heal();
    world.run(600);
    expect(rewinds(world)).toHaveLength(0);
    const toEpoch = world.shard.epoch;
    const of = world.node("n1").member;
    expect(world.losses).toEqual([{ fromEpoch, toEpoch, lostCount: 0, of }]);
    expectEqualReplicas(world);
  });

  it("reports that even if too far behind to resume, but not for data it no longer holds", () => {
    const world = new World(1, { logRecordsMax: 5 }).withReplicas("n1", "n2", "n3");
    world.primary.set("a", "1", world.instant);
    world.run(50);
    const fromEpoch = world.shard.epoch;
    const overrun = (prefix: string) => {
      for (let i = 0; i < 20; i++) world.primary.set(`${prefix}${i}`, "1", world.instant);
    };
    splitBrain(world, () => undefined);
    overrun("b");
    world.heal();
    world.run(900);
    expect(world.losses).toMatchObject([{ fromEpoch, lostCount: 0 }]);
    world.isolate("n1");
    world.run(900);
    overrun("c");
    world.heal();
    world.run(900);
    expect(world.losses).toHaveLength(1);
    expectEqualReplicas(world);
  });
});

describe("until the switch, the replica", () => {
  /** Promotes n3, which is behind n2. Messages to n2 that match `blocked` are dropped. */
  function startRewind(blocked: (message: ReplicationMessage) => boolean): World {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    world.primary.set("kept", "1", world.instant);
    world.run(50);
    world.cutLink("n1", "n3");
    world.cutLink("n2", "n3");
    world.primary.set("a", "suffix", world.instant);
    world.run(20);
    world.stale.add("n1");
    world.installPrimary("n3", { lost: "n1" });
    world.cutLinks.clear();
    world.cutLink("n1", "n2");
    world.cutLink("n1", "n3");
    world.onSend = (_from, to, message) => !(to.node === "n2" && blocked(message));
    world.run(300);
    return world;
  }

  it("reports its old position, acks nothing of the new epoch and discards nothing", () => {
    const world = startRewind(isKind("tables"));
    const replica = world.node("n2");
    expect(replica.replica.position()).toMatchObject({ staged: true, complete: true });
    expect(replica.replica.position().epoch).toBeLessThan(world.shard.epoch);
    expect(replica.valueOf("a")).toBe("suffix");
    expect(world.primary.replica.acked()).toBe(0);
    world.onSend = undefined;
    world.run(300);
    expect(replica.replica.position()).toMatchObject({ staged: false, epoch: world.shard.epoch });
    expect(replica.valueOf("a")).toBeUndefined();
    expect(world.primary.replica.acked()).toBe(world.primary.replica.last());
  });

  it("can be promoted with its pre-rewind data", () => {
    const world = startRewind(isKind("tables"));
    world.stale.add("n3");
    world.installPrimary("n2", { lost: "n3" });
    expect(world.primary.valueOf("a")).toBe("suffix");
    world.onSend = undefined;
    world.heal();
    world.run(800);
    for (const { lostCount } of world.losses) expect(lostCount).toBe(0);
    for (const node of world.nodes.values()) expect(node.valueOf("a")).toBe("suffix");
    expectEqualReplicas(world);
  });

  it("does not switch before the stream reaches the fetched items' position", () => {
    const world = startRewind(isKind("append"));
    world.primary.set("later", "1", world.instant);
    world.run(100);
    const replica = world.node("n2");
    expect(replica.replica.position()).toMatchObject({ staged: true });
    expect(replica.valueOf("a")).toBe("suffix");
    world.onSend = undefined;
    world.run(500);
    expect(replica.valueOf("later")).toBe("1");
    expectEqualReplicas(world, ["n2", "n3"]);
  });

  it("retries when the divergence notice is lost after a gap", () => {
    const world = startRewind(isKind("tables"));
    let lost = 0;
    world.onSend = (_from, to, message) => {
      if (to.node !== "n2") return true;
      if (message.kind === "diverged") return ++lost > 1;
      // Until then, no fetch gets a response and one record is missing.
      return lost > 0 || (message.kind === "append" && message.records.length === 0);
    };
    world.primary.set("later", "1", world.instant);
    world.run(400);
    expect(lost).toBeGreaterThan(0);
    world.run(1000);
    expectEqualReplicas(world, ["n2", "n3"]);
  });

  it("loses no new-epoch write made between fetches", () => {
    const world = startRewind(isKind("rewind-answer"));
    world.primary.set("a", "new", world.instant);
    world.primary.set("kept", "2", world.instant);
    world.onSend = (_from, _to, message) => {
      // Each response is immediately followed by a write.
      if (message.kind === "rewind-answer") world.primary.set("a", "newer", world.instant);
      return true;
    };
    world.run(400);
    const replica = world.node("n2");
    expect(replica.valueOf("a")).toBe("newer");
    expect(replica.valueOf("kept")).toBe("2");
    expectEqualReplicas(world, ["n2"]);
  });
});

it("a switch that fails half-way leaves nothing that could be promoted", () => {
  const world = new World(1).withReplicas("n1", "n2");
  world.primary.set("kept", "1", world.instant);
  world.run(50);
  const deposed = splitBrain(world, (node) => node.set("a", "lost", world.instant));
  const { importTables } = deposed.store;
  deposed.store.importTables = () => {
    throw new Error("no room");
  };
  world.onSend = (_from, _to, message) => message.kind !== "tables" || !message.full;
  world.heal();
  world.run(300);
  expect(deposed.replica.position()).toMatchObject({ complete: false, last: 0 });
  expect(deposed.valueOf("kept")).toBeUndefined();
  deposed.store.importTables = importTables;
  world.onSend = undefined;
  world.run(800);
  expectEqualReplicas(world);
});

it("a handover lets an in-sync replica rewind first", () => {
  const world = new World(1).withReplicas("n1", "n2");
  world.primary.set("a", "old", world.instant);
  world.run(50);
  world.isolate("n1");
  world.primary.set("a", "lost", world.instant);
  world.installPrimary("n2");
  world.primary.replica.beginRelease(5, world.instant);
  world.heal();
  world.run(400);
  expect(world.primary.replica.released()).toBeDefined();
  expect(world.shard.inSync).toHaveLength(2);
  expectEqualReplicas(world);
});

describe("state that is not per key", () => {
  it("is rewound too: a lost tag invalidation no longer applies", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.primary.mutate(setRequest("a", "1", "none", ["t"]), world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      const lost = { kind: "invalidate-tag", namespace: testNamespace, tag: "t" } as const;
      deposed.append(lost, world.instant);
      deposed.set("x", "1", world.instant);
    });
    expect(world.node("n1").valueOf("a")).toBeUndefined();
    world.heal();
    world.run(600);
    expect(world.node("n1").valueOf("a")).toBe("1");
    expectEqualReplicas(world);
  });

  it("restores items that a lost TIME record expired", () => {
    const world = new World(1).withReplicas("n1", "n2");
    for (let i = 0; i < 5; i++) world.primary.set(`e${i}`, "1", world.instant, 200);
    world.primary.set("stays", "1", world.instant, 60_000);
    world.run(50);
    splitBrain(world, () => world.run(2500));
    expect(world.node("n1").copyOf("e0")).toBeUndefined();
    // The new primary touched one item before it expired, so that item survives.
    const touch = { namespace: "test", key: utf8("e0"), ttl: 60_000, identity: undefined } as const;
    world.primary.append(
      {
        kind: "touch",
        namespace: testNamespace,
        key: touch.key,
        expiresAt: shardTime(90_000),
        dedupe: undefined,
      },
      world.instant,
    );
    world.heal();
    world.run(600);
    expect(rewinds(world)).toMatchObject([{ keysFetched: 0 }]);
    expect(world.losses).toMatchObject([{ lostCount: 0 }]);
    expect(world.node("n1").valueOf("e0")).toBe("1");
    expectEqualReplicas(world);
  });
});

describe("a replica that cannot rewind", () => {
  it("is removed by a committed entry before it is cleared", () => {
    const world = new World(1, { logRecordsMax: 5 }).withReplicas("n1", "n2", "n3");
    world.primary.set("kept", "1", world.instant);
    world.run(50);
    world.cutLink("n1", "n3");
    world.cutLink("n2", "n3");
    for (let i = 0; i < 20; i++) {
      world.primary.set(`s${i}`, "suffix", world.instant);
      world.step();
    }
    world.stale.add("n1");
    let tablesSent = 0;
    world.onSend = (_from, _to, message) => {
      if (message.kind === "tables") tablesSent++;
      return true;
    };
    world.autoCommit = false;
    world.installPrimary("n3", { lost: "n1" });
    world.cutLinks.clear();
    world.run(1000);
    const replica = world.node("n2");
    expect(tablesSent).toBe(0);
    const proposed = world.proposals.findLast(({ expect }) => expect.epoch === world.shard.epoch);
    expect(proposed?.inSync).toEqual([world.primary.member]);
    expect(replica.valueOf("s3")).toBe("suffix");
    world.autoCommit = true;
    world.run(800);
    expect(world.events.filter(({ event }) => event.kind === "needs-full")).not.toHaveLength(0);
    world.heal();
    world.run(800);
    expect(replica.valueOf("s3")).toBeUndefined();
    // The former primary n1 lost more records than its log retains.
    expect(world.events.some(({ event }) => event.kind === "loss-uncounted")).toBe(true);
    expectEqualReplicas(world);
  });

  it("is also removed when the rewind is too large, and still counts the loss", () => {
    const world = new World(1, { rewindBytesMax: 4000 }).withReplicas("n1", "n2");
    world.primary.set("kept", "1", world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      for (let i = 0; i < 20; i++) deposed.set(`s${i}`, "x", world.instant);
    });
    for (let i = 0; i < 12; i++) world.primary.set(`s${i}`, "y".repeat(200), world.instant);
    world.heal();
    world.run(900);
    expect(world.events.some(({ event }) => event.kind === "rewound")).toBe(false);
    expect(world.losses).toMatchObject([{ lostCount: 20 }]);
    expectEqualReplicas(world);
  });

  it("includes one whose lost records dropped a namespace", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.primary.set("a", "1", world.instant);
    world.run(50);
    splitBrain(world, (deposed) => {
      deposed.append({ kind: "drop", namespace: testNamespace, version: 9 }, world.instant);
    });
    world.primary.set("b", "2", world.instant);
    world.heal();
    world.run(900);
    expect(world.node("n1").valueOf("a")).toBe("1");
    expectEqualReplicas(world);
    expect(rewinds(world)).toHaveLength(0);
    const reasons = world.events.map(({ event }) => event.kind === "needs-full" && event.reason);
    expect(reasons).toContain("log-too-short");
    expect(reasons).not.toContain("cannot-apply");
  });
});

it.each([1, 2, 3, 4, 5])("frees the fetched pages of a deleted list of %i notes", (notes) => {
  for (let steps = 0; steps < 4; steps++) {
    const world = new World(1);
    world.withReplicas("n1", "n2", "n3");
    const note = (node: ReplicaNode, text: string) => {
      const step = {
        kind: "step",
        namespace: "test",
        isRead: false,
        key: utf8("list"),
        writeConcern: undefined,
        identity: undefined,
      } as const;
      node.mutate({ ...step, call: utf8(`note ${text} list`) }, world.instant);
    };
    for (let i = 0; i < notes; i++) note(world.primary, `${i}`);
    world.run(100);
    splitBrain(world, (deposed) => note(deposed, "lost"));
    world.heal();
    // Without this replica's ack, the primary keeps the pages.
    world.cutLink("n2", "n3");
    world.run(5 * steps);
    world.primary.delete("list", world.instant);
    world.run(1500);
    expect(world.node("n1").digest()).toBe(world.primary.digest());
  }
});
