// The remedy that health reports for shards that wait for their unevictable items.
import { expect, it } from "vitest";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { shardWaits } from "../../../src/service/admin/shard-waits.js";
import { World } from "../../core/control/leader/coordinator-world.js";

it("advises a region failover only if all of home is lost, and a leader responds", () => {
  const world = World.serving({ regions: ["eu", "eu", "eu", "us", "ap"], shards: 1 });
  const config = { ...defaultNamespaceConfig, eviction: "none" } as const;
  world.commit({ kind: "create-namespace", name: "sessions", config });

  for (const { node } of world.shard(0).inSync) world.node(node).alive = false;
  world.run(5000);
  expect(shardWaits(world.state, []).join()).toContain("`cachectl node remove` for each");

  for (const node of ["n1", "n2", "n3"]) world.node(node).alive = false;
  world.run(5000);
  expect(shardWaits(world.state, []).join()).toContain("`cachectl region home <ap|us> --lost`");
  expect(shardWaits(world.state, undefined).join()).not.toContain("--lost");
});
