// `cachectl size` recommends clusters that pass the control plane's budget check with one node
// down.
import fc from "fast-check";
import { expect, it } from "vitest";
import { type ClusterSize, coresFor, sizeCluster, type Workload } from "../../cli/sizing.js";
import { type BudgetState, largestFittingSize } from "../../src/core/control/commands/budget.js";
import { defaultSettings } from "../../src/model/settings.js";
import { cachectl, cachectlJson } from "./run-cachectl.js";

const workloads: fc.Arbitrary<Workload> = fc.record({
  items: fc.integer({ min: 0, max: 5_000_000 }),
  keyBytes: fc.integer({ min: 1, max: 200 }),
  valueBytes: fc.integer({ min: 0, max: 20_000 }),
  tags: fc.integer({ min: 0, max: 4 }),
  reads: fc.integer({ min: 0, max: 500_000 }),
  writes: fc.integer({ min: 0, max: 50_000 }),
  inFlight: fc.integer({ min: 1, max: 512 }),
  copies: fc.integer({ min: 1, max: 4 }),
  regions: fc.constant(1),
  survive: fc.constant("zone"),
  memoryBytesMax: fc.constantFrom(1000 * 1024 ** 2, 8 * 1024 ** 3),
});

it("recommends clusters that keep budget, replicas and throughput with one node down", () => {
  const property = fc.property(workloads, (workload) => {
    const { maxBytes, regions } = sizeCluster(workload);
    const [home] = regions;
    if (home === undefined) throw new Error("no home region");
    const survivors = home.nodes - 1;
    const node = { state: "ACTIVE", memoryBytes: home.memoryBytes };
    const basis = {
      nodes: new Map(Array.from({ length: survivors }, (_, at) => [`n${at}`, node])),
      namespaces: new Map(),
      settings: { ...defaultSettings, copies: workload.copies },
    };
    expect(largestFittingSize("all", basis as unknown as BudgetState)).toBeGreaterThanOrEqual(
      maxBytes,
    );
    expect(survivors).toBeGreaterThanOrEqual(Math.max(2, workload.copies));
    expect(coresFor(home, survivors, workload) / survivors).toBeLessThanOrEqual(0.6);
    expect(home.memoryBytes).toBeLessThanOrEqual(workload.memoryBytesMax);
  });
  fc.assert(property, { seed: 47, numRuns: 200 });
});

it("needs no cluster, and sizes every region", async () => {
  const args = ["size", "--items", "20m", "--value-bytes", "1kb", "--regions", "2"];
  const { json } = await cachectlJson([...args, "--survive", "region"]);
  const region = { copies: 1, nodes: 5, limitedBy: "memory" };
  const expected = { nodes: 10, itemBytes: 1160, needsWitness: true, regions: [region, region] };
  expect(json).toMatchObject(expected);
  expect((await cachectl(args)).out).toMatch(/^home +2 +9 +\d+mb/m);
});

it.each([
  ["1000", 16],
  ["40m", 64],
  ["400m", 1024],
])("recommends enough shards for the nodes that %s items need", async (items, shards) => {
  const args = ["size", "--items", items, "--value-bytes", "1000"];
  const { json } = await cachectlJson(args);
  expect(shards).toBeGreaterThanOrEqual(4 * (json as { nodes: number }).nodes);
  expect((await cachectl(args)).out).toMatch(new RegExp(`^--shards +${shards},`, "m"));
});

it("recommends no more memory than a node can address", async () => {
  const args = ["size", "--items", "10b", "--value-bytes", "100", "--memory"];
  const { out } = await cachectl([...args, "31gb"]);
  expect(out).toMatch(/^home +2 +146 /m);
  expect((await cachectl([...args, "128gb"])).out).toBe(out);
});

it("reports an invalidation capacity that rises with concurrency, but not with nodes", async () => {
  const args = (items: string) => ["size", "--items", items, "--value-bytes", "100"];
  const ratesFor = async (items: string): Promise<number[]> => {
    const { json } = await cachectlJson(args(items));
    return (json as ClusterSize).tagInvalidations.map(({ perSecond }) => perSecond);
  };
  const [[small = 0], [single = 0, shared = 0]] = [await ratesFor("1m"), await ratesFor("1b")];
  expect(single).toBeLessThan(small);
  expect(shared).toBeGreaterThan(5 * single);
  const rates = `${single}/s with 1 in flight, ${shared}/s with 64 in flight`;
  expect((await cachectl(args("1b"))).out).toContain(rates);
});

it.each([
  [["--items", "many"], "a count such as"],
  [["--items", "1gb"], "a count such as"],
  [["--items", "900b"], "a cluster supports at most"],
  [["--items", "1", "--memory", "1mb"], "at least 16mb"],
  [["--items", "1", "--key-bytes", "1mb"], "--key-bytes must be at most"],
  [["--items", "1", "--survive", "region"], "--regions and --copies of at least 2"],
  [[], "--items"],
])("refuses %j", async (args, message) => {
  const { code, err } = await cachectl(["size", "--value-bytes", "100", ...args]);
  expect([code, err]).toEqual([2, expect.stringContaining(message)]);
});
