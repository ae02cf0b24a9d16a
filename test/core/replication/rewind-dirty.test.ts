// A failover loses one change of a write-behind key, and the new primary makes another at any point
// of the former primary's rewind.
import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import type { Instant } from "../../../src/base/time.js";
import { testNamespace as namespace, type ReplicaNode } from "./replica-node.js";
import { World } from "./world.js";

const key = utf8("k");

function write(node: ReplicaNode, now: Instant) {
  const common = { namespace: "test", key, writeConcern: undefined, identity: undefined };
  const change = { kind: "set", value: utf8(`${now}`), condition: { kind: "none" } } as const;
  node.mutate({ kind: "behind", ...common, ttl: 60_000, change }, now);
}

function flush(node: ReplicaNode, now: Instant) {
  const items = [...node.store.dirtyItems(namespace)].map(({ version }) => ({ key, version }));
  if (items.length > 0) node.append({ kind: "clean", namespace, items, isDropped: false }, now);
}

function invalidate(node: ReplicaNode, now: Instant) {
  node.delete("k", now);
}

function fillAndInvalidate(node: ReplicaNode, now: Instant) {
  if (!node.store.hasDirty()) node.set("k", "loaded", now);
  invalidate(node, now);
}

const changes = [write, flush, invalidate];
const cases = changes.flatMap((shared) =>
  changes.flatMap((lost) =>
    [...changes, fillAndInvalidate].map((later) => ({ shared, lost, later })),
  ),
);

it.each(cases)(
  "after $shared.name, loses $lost.name and replays $later.name",
  ({ shared, lost, later }) => {
    for (let delayMs = 0; delayMs <= 40; delayMs += 5) {
      const world = new World(1);
      const { primary: former } = world.withReplicas("n1", "n2");
      write(former, world.instant);
      shared(former, world.instant);
      world.run(100);
      world.isolate("n1");
      lost(former, world.instant);
      world.run(20);
      world.installPrimary("n2", { lost: "n1" });
      world.heal();
      world.run(delayMs);
      later(world.primary, world.instant);
      world.run(1000);
      expect(world.shard.inSync).toHaveLength(2);
      expect(former.digest(), `after ${delayMs} ms`).toBe(world.primary.digest());
      const kinds = world.events.map(({ event }) => event.kind);
      if (lost === write) expect(kinds).toContain("needs-full");
      const isClean = shared === flush && lost === invalidate && later !== write;
      if (isClean) expect(kinds).not.toContain("needs-full");
    }
  },
);
