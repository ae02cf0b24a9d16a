// What health reports about standbys, depending on the node that is asked.
import { expect, it } from "vitest";
import { expectationOf } from "../../../src/model/shard-map.js";
import { healthFacts } from "../../../src/service/admin/health-facts.js";
import { World } from "../../core/control/leader/coordinator-world.js";

it("lists a standby that the asked node cannot reach, but not a fenced one", () => {
  const world = World.serving({ shards: 1 });
  const shard = world.shard(0);
  const [primary, backup] = [shard.primary, shard.backups[0]];
  if (!primary || !backup) throw new Error("the shard lacks a replica");
  const standbyOnly = () => {
    const polled = { reports: new Map(), serving: new Set([shard.id]) };
    const sources = { state: world.state, leader: undefined, voters: [], lostVotes: [], polled };
    return healthFacts(sources).shards.standbyOnly;
  };

  const expected = expectationOf(shard);
  world.commit({ kind: "change-in-sync", expect: expected, by: primary, inSync: [primary] });
  expect(standbyOnly()).toEqual([shard.id]);

  world.node(backup.node).alive = false;
  world.run(2000);
  expect(standbyOnly()).toEqual([]);
});
