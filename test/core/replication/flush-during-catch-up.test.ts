// A write-behind flush reaches a joining replica before the scan has delivered the flushed item.
import { expect, it, vi } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { testNamespace as namespace, setRequest } from "./replica-node.js";
import { World } from "./world.js";

const key = utf8("k");
const changes = {
  set: { kind: "set", value: key, condition: { kind: "none" } },
  delete: { kind: "delete" },
} as const;
const invalidations = {
  key: { kind: "delete", namespace, key },
  namespace: { kind: "invalidate-namespace", namespace },
} as const;
const cases = (["set", "delete"] as const).flatMap((change) =>
  (["none", "key", "namespace"] as const).flatMap((invalidation) =>
    [false, true].map((isDropped) => ({ change, invalidation, isDropped })),
  ),
);

it.each(cases)(
  "rejects the same loads as the primary: %o",
  ({ change, invalidation, isDropped }) => {
    const world = new World(1);
    const { primary } = world.withReplicas("n1");
    const write = {
      kind: "behind",
      namespace: "test",
      key,
      ttl: "none",
      change: changes[change],
      writeConcern: undefined,
      identity: undefined,
    } as const;
    const version = primary.mutate(write, world.instant) ?? expect.unreachable();
    if (invalidation !== "none") primary.append(invalidations[invalidation], world.instant);
    const loadStamp = primary.set("other", "x", world.instant);
    const paused = vi.spyOn(primary.pacer, "isPaused").mockReturnValue(true);
    const replica = world.start("n2");
    world.join("n2");
    world.run(50);
    primary.append(
      { kind: "clean", namespace, items: [{ key, version }], isDropped },
      world.instant,
    );
    paused.mockRestore();
    world.run(1000);
    expect(replica.digest()).toBe(primary.digest());

    world.installPrimary("n2");
    world.run(100);
    const [before, after] = [primary, replica].map((node) =>
      node.store.evaluate(
        { ...setRequest("k", "old row"), loadStamp },
        { now: node.replica.shardTime(world.instant), last: node.replica.last() },
      ),
    );
    expect(after?.kind).toBe(before?.kind);
  },
);
