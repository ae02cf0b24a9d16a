// An operation costs in proportion to those it concerns, not to the size of the fleet. This counts
// the frames and bytes of each kind of operation in the simulator, then triples the nodes or the
// clients. A cost may grow only if it is listed in `exceptions`.
import { setImmediate as nextTurn } from "node:timers/promises";
import { beforeAll, expect, it } from "vitest";
import { type Costs, measureCosts } from "./operation-costs.js";

const small = { nodes: 4, clients: 3 };
const factor = 3;
/** Allows for background traffic, which varies a little from one second to the next. */
const tolerance = { ratio: 1.5, frames: 1, bytes: 40 };

/** The costs that grow, and why they must. */
const exceptions: Record<keyof typeof small, Record<string, string>> = {
  nodes: {
    "tag invalidation": "any primary may have items with the tag",
    "32 concurrent tag invalidations": "the same",
    DBSIZE: "an exact count needs every primary",
  },
  clients: {
    "write in a near-cached namespace": "primaries do not track which keys a near cache has",
    "a period of near cache hits": "each reading client needs its own proof of freshness",
  },
};

let base: Costs;
let larger: Record<keyof typeof small, Costs>;

beforeAll(async () => {
  // The test runner restores `process.nextTick`, which the simulator replaces, one tick later.
  await nextTurn();
  base = await measureCosts(small);
  larger = {
    nodes: await measureCosts({ ...small, nodes: factor * small.nodes }),
    clients: await measureCosts({ ...small, clients: factor * small.clients }),
  };
});

/** Describes each cost that has grown by more than this ratio. */
function growthOf(costs: Costs, ratio: number): Record<string, string> {
  const grown: Record<string, string> = {};
  for (const [name, cost] of costs) {
    for (const unit of ["bytes", "frames"] as const) {
      const before = base.get(name)?.[unit] ?? 0;
      if (cost[unit] <= before * ratio * tolerance.ratio + tolerance[unit]) continue;
      grown[name] = `from ${before.toFixed(1)} to ${cost[unit].toFixed(1)} ${unit}`;
    }
  }
  return grown;
}

it.each(["nodes", "clients"] as const)("only the listed costs grow with the %s", (dimension) => {
  const listed = Object.keys(exceptions[dimension]).map((name) => [name, expect.any(String)]);
  expect(growthOf(larger[dimension], 1)).toEqual(Object.fromEntries(listed));
});

it.each(["nodes", "clients"] as const)("no cost grows faster than the %s", (dimension) => {
  expect(growthOf(larger[dimension], factor)).toEqual({});
});

it("concurrent tag invalidations share their frames", () => {
  for (const costs of [base, larger.nodes]) {
    const single = costs.get("tag invalidation")?.frames ?? 0;
    expect(costs.get("32 concurrent tag invalidations")?.frames).toBeLessThan(4 * single);
  }
});
