// Invariant I7 under message loss, delays, pauses, restarts, elections and bounded clock drift: two
// processes never serve one shard at the same time.
import { expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { FaultyCluster } from "./lease-world.js";

const shardCount = 4;
const seeds = Array.from({ length: 12 }, (_, seed) => seed + 1);

function check(world: FaultyCluster, seed: number): number {
  let served = 0;
  for (let shard = 0; shard < shardCount; shard++) {
    const servers = world.servers(shard);
    served += servers.length;
    if (servers.length > 1) {
      const trace = world.history.slice(-12).join("\n");
      expect.fail(`seed ${seed}, t ${world.t}, shard ${shard}: ${servers.join(" and ")}\n${trace}`);
    }
  }
  return served;
}

it.each(seeds)("no two processes serve one shard at the same instant (seed %d)", (seed) => {
  const world = new FaultyCluster(new Random(seed));
  let served = 0;
  while (world.t < 20_000) {
    world.step();
    if (world.t > 1500 && world.random.chance(0.008)) world.injectFault();
    served += check(world, seed);
  }
  world.heal();
  const end = world.t + 8000;
  let healthySteps = 0;
  while (world.t < end && healthySteps < 50) {
    world.step();
    healthySteps = check(world, seed) === shardCount ? healthySteps + 1 : 0;
  }
  // Rule out a vacuous pass: shards were served during the faults, and all are served afterwards.
  expect(served).toBeGreaterThan(3000);
  expect(healthySteps).toBe(50);
});
